import { randomBytes } from 'node:crypto';
import { millis } from '../../crds/duration.ts';
import type { Checker } from '../../crds/preflight.ts';
import type { Pod } from '../inject/pod-spec.ts';
import { checkerPod, LABELS, withoutSidecars } from './checker-pod.ts';
import { digest, endOf, type Job, JOBS, MADE_FOR, MANAGED_BY, ONE_TRY } from '../kube/jobs.ts';
import { lastWordsOf } from '../kube/jobs.ts';
import type { Kube } from '../kube/client.ts';
import { isKube } from '../kube/errors.ts';
import { pathOf } from '../kube/paths.ts';
import { referencesIn, type Referring } from '../kube/references.ts';
import { troubleOf, type Troubled } from '../kube/containers.ts';
import { WORKLOADS } from '../kube/workloads.ts';
import { withOtherSources } from '../inject/pin.ts';
import type { SourceContent } from '../sources/content.ts';
import { kinds, type SourceData } from '../sources/source-kinds.ts';

/** What is to be judged, and as whose config. */
export type Checked = {
  readonly namespace: string;
  /** Of the Job, and in front of the names of the objects that it reads. */
  readonly name: string;
  readonly checker: Checker;
  readonly sources: readonly SourceContent[];
  /** `Deployment web`: it makes the pods that will read them. Null where nothing of that kind does. */
  readonly owner: string | null;
  /** The policy's selector would select the check's pod. */
  readonly isOfFleet: boolean;
  /** What of it changes with every content. */
  readonly revision: string;
  /** On the Job, beside those of every Job of ours. */
  readonly metadata?: { readonly labels?: object; readonly ownerReferences?: readonly object[] };
  /** On the objects that it reads. The operator's mark protects them: who writes ConfigMaps could put good content in their place. */
  readonly marks?: Readonly<Record<string, string>>;
};

export type Verdict =
  | { readonly kind: 'passed' }
  | { readonly kind: 'running' }
  /** In words for the user. */
  | { readonly kind: 'failed'; readonly message: string };

export type Check = {
  /** One look; the first one begins the check. What it finds is the cluster's memory, so that the next leader goes on with it. */
  readonly look: () => Promise<Verdict>;
  /** Takes all of it away. */
  readonly end: () => Promise<void>;
};

/** Kept for so long, for people who want to read its log. */
const KEPT_SECONDS = 3600;
const RUNNING: Verdict = { kind: 'running' };

/** On the Job: in the names of the objects that it reads. Those of an earlier Job may still be on their way out. */
const TRY = 'fleetreload.dev/try';

type Looked = { readonly status?: Troubled & { readonly phase?: string } };

/** Runs the app's own checker, or the app itself, on content that no pod has yet. */
export function createCheck(kube: Pick<Kube, 'get' | 'list' | 'create' | 'remove'>, its: Checked, now: () => number = Date.now): Check {
  const { namespace, name, checker, sources, marks = {} } = its;
  const path = pathOf(JOBS, { namespace, name });
  /** Of the Job whose objects are all there. */
  let complete: string | null = null;
  let runsSince: number | null = null;
  let trouble: string | null = null;

  return { look, end: async () => void (await kube.remove(path, { propagationPolicy: 'Background' })) };

  async function look(): Promise<Verdict> {
    if (its.isOfFleet) return failed('spec.targets selects all pods, and so this one, too: name labels of the app there');
    const template = its.owner === null ? null : await templateOf(its.owner);
    if (template === null) return failed('no Deployment, StatefulSet or DaemonSet makes the pods, which would say what to run');
    const spec = specOf(template, '');
    if (typeof spec === 'string') return failed(spec);
    const madeFor = digest(JSON.stringify([its.revision, checker, spec])).slice(0, 16);
    const job = await kube.get<Job>(path);
    if (job === null) return await make(template, madeFor);
    if (job.metadata.deletionTimestamp !== undefined) return RUNNING;
    if (job.metadata.labels?.[MANAGED_BY] !== 'fleet-reload') return failed(`a Job ${name} is there that is not ours: delete it`);
    if (job.metadata.annotations?.[MADE_FOR] !== madeFor) {
      await kube.remove(path, { propagationPolicy: 'Background', preconditions: { uid: job.metadata.uid } });
      return RUNNING;
    }
    if (complete !== job.metadata.uid) {
      const filled = await fill(job);
      if (filled.kind === 'failed') return filled;
    }
    return await judge(
      job,
      referencesIn(spec as Referring).every((ref) => !ref.startsWith('Secret/')),
    );
  }

  async function judge(job: Job, isQuoted: boolean): Promise<Verdict> {
    const end = endOf(job);
    if (end?.type === 'Complete')
      return checker.staysUp === undefined ? { kind: 'passed' } : failed('it ended by itself, with exit code 0');
    if (end?.reason === 'DeadlineExceeded')
      return failed(`it had not passed after ${checker.timeout}${trouble === null ? '' : `: ${trouble}`}`);
    if (end !== null) {
      const words = (await lastWordsOf(kube, job, isQuoted)) ?? end.message ?? 'its pod is gone';
      return failed(isQuoted ? words : `${words}; its pod reads a Secret, so only kubectl logs -n ${namespace} job/${name} says more`);
    }
    const [pod] = await podsOf(job);
    trouble =
      pod === undefined ? 'no pod was made for it, which kubectl describe job explains' : (troubleOf(pod.status ?? {})?.message ?? null);
    if (checker.staysUp === undefined || pod?.status?.phase !== 'Running') return RUNNING;
    runsSince ??= now();
    return now() - runsSince < millis(checker.staysUp) ? RUNNING : { kind: 'passed' };
  }

  async function make(template: Pod, madeFor: string): Promise<Verdict> {
    const run = randomBytes(4).toString('hex');
    const { labels = {}, ownerReferences = [] } = its.metadata ?? {};
    const job = await kube.create<Job>(pathOf(JOBS, { namespace }), {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: {
        name,
        labels: { [MANAGED_BY]: 'fleet-reload', ...labels },
        annotations: { [MADE_FOR]: madeFor, [TRY]: run },
        ownerReferences,
      },
      spec: {
        ...ONE_TRY,
        activeDeadlineSeconds: Math.ceil(millis(checker.timeout) / 1000),
        ttlSecondsAfterFinished: KEPT_SECONDS,
        template: { metadata: { labels: LABELS }, spec: specOf(template, run) },
      },
    });
    runsSince = null;
    return await fill(job);
  }

  /** Makes the objects that the Job's pod waits for. They go when the Job goes. */
  async function fill({ metadata }: Job): Promise<Verdict> {
    const run = metadata.annotations?.[TRY] ?? '';
    const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name, uid: metadata.uid, controller: true }];
    for (const [i, source] of sources.entries()) {
      if (source.digest === null && source.files.length === 0) continue;
      const { plural, bodyOf } = kinds[source.kind];
      const object = { ...bodyOf(source.files), immutable: true, metadata: { name: nameIn(run, i), labels: marks, ownerReferences } };
      try {
        await kube.create(pathOf({ apiVersion: 'v1', plural }, { namespace }), object);
      } catch (error) {
        if (!isKube(error, 'AlreadyExists')) throw error;
        // The leader before us made it, or somebody who wants the check to read other content. The next Job reads objects of other names.
        if (await isMarked(plural, nameIn(run, i))) continue;
        await kube.remove(path, { propagationPolicy: 'Background', preconditions: { uid: metadata.uid } });
        return failed(`somebody else made ${source.kind} ${nameIn(run, i)}, which the check would read`);
      }
    }
    complete = metadata.uid;
    return RUNNING;
  }

  async function isMarked(plural: string, object: string): Promise<boolean> {
    const found = await kube.get<SourceData>(pathOf({ apiVersion: 'v1', plural }, { namespace, name: object }));
    return Object.entries(marks).every(([label, value]) => found?.metadata.labels?.[label] === value);
  }

  function specOf(template: Pod, run: string): Readonly<Record<string, unknown>> | string {
    // A volume that a sidecar fills is empty in a template.
    const app = withoutSidecars(template);
    if (app === null)
      return 'preflight.command cannot run: the sidecar in the manifest does not list the volumes that it fills. Remove the sidecar from the manifest, and let the webhook add it';
    const own = withOtherSources(app, (kind, source) => {
      const i = sources.findIndex((it) => it.kind === kind && it.name === source);
      return i < 0 ? null : nameIn(run, i);
    });
    return checkerPod(own ?? app, checker);
  }

  function nameIn(run: string, i: number): string {
    return `${name}-${run}-${i}`;
  }

  /** As its user wrote it, so without what webhooks add to pods. */
  async function templateOf(owner: string): Promise<Pod | null> {
    const [kind, its = ''] = owner.split(' ');
    const plural = WORKLOADS.find((it) => it.kind === kind)?.plural;
    if (plural === undefined) return null;
    // By a list, which the operator may: it watches them.
    const { items } = await kube.list<{ readonly spec: { readonly template: Pod } }>(
      pathOf({ apiVersion: 'apps/v1', plural }, { namespace }),
      {
        query: { fieldSelector: `metadata.name=${its}` },
      },
    );
    return items[0]?.spec.template ?? null;
  }

  async function podsOf({ metadata: { uid } }: Job): Promise<readonly Looked[]> {
    const query = { labelSelector: `batch.kubernetes.io/controller-uid=${uid}` };
    return (await kube.list<Looked>(pathOf({ apiVersion: 'v1', plural: 'pods' }, { namespace }), { query })).items;
  }

  function failed(words: string): Verdict {
    const what =
      checker.staysUp === undefined ? `${checker.command?.join(' ')} failed` : `a trial start did not stay up for ${checker.staysUp}`;
    return { kind: 'failed', message: `${what}: ${words}` };
  }
}
