/** Observes the workloads of the selected pods: their pod templates, and their releases. A release is a workload's change to a new pod spec. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { replacesPods } from '../../lib/inject/claim.ts';
import { lacksPods } from '../../lib/kube/kube-events.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { selects } from '../../lib/kube/selector.ts';
import { type Template, templateName, type Workload } from '../../lib/kube/workloads.ts';
import { selectedPods, withOtherWorkloads } from './selected-pods.ts';
import type { Millis, NewestTemplate, Progress, TargetPod } from '../plan/situation.ts';
import type { Context } from '../runtime/context.ts';

/** The pods that a policy selects, and their workloads. */
export type Workloads = {
  /** All selected pods, including terminating and ended ones. */
  readonly selected: readonly Pod[];
  /** The workloads of custom kinds, such as Argo Rollouts. */
  readonly others: readonly string[];
  readonly workloadOf: (owner: string) => Workload | undefined;
  /** The current and earlier pod templates of the workloads. */
  readonly templates: readonly Template[];
  /** The newest template of each workload whose pods got another spec. */
  readonly newest: readonly NewestTemplate[];
  /** A workload has a change that its controller has not observed yet. */
  readonly isChanging: boolean;
};

export async function observeWorkloads(policy: ReloadPolicy, progress: Progress | null, context: Context): Promise<Workloads> {
  const { namespace } = policy.metadata;
  const pods = selectedPods(policy, context.pods.list(namespace));
  const found = replacesPods(policy) ? await withOtherWorkloads(pods, context.scales) : { pods, workloads: new Map<string, Workload>() };
  const owners = new Set(found.pods.map(({ owner }) => owner));
  // A workload that has no pod yet is known by the labels that its pods will have.
  const templates = context
    .templatesOf(namespace)
    .filter((template) => owners.has(template.owner) || selects(policy.spec.targets, template));
  const podsByOwner = Map.groupBy(found.pods, ({ owner }) => owner);
  const stuck = new Map<string, Workload>();
  for (const owner of new Set(templates.map((template) => template.owner))) {
    const workload = context.workloadOf(namespace, owner);
    const pods = (podsByOwner.get(owner) ?? []).filter(({ phase }) => phase !== 'ended');
    if (workload !== undefined && lacksPods(workload, pods)) stuck.set(owner, await context.refusals.withStuckReason(workload, pods));
  }
  const workloadOf = (owner: string) => found.workloads.get(owner) ?? stuck.get(owner) ?? context.workloadOf(namespace, owner);
  // A workload whose pods a person updates one by one has no release that config could belong to.
  const newest = changedTemplates(found.pods, templates, progress).filter(({ owner }) => workloadOf(owner)?.keepsPods === undefined);
  const isChanging = [...owners].some((owner) => owner !== null && workloadOf(owner)?.isChanging === true);
  return { selected: found.pods, others: [...found.workloads.keys()], workloadOf, templates, newest, isChanging };
}

/** A pod younger than this shows that its owner is still replacing pods. */
const RECENT_POD_MS: Millis = 30_000;
/** An owner that creates no pod for this long is stuck, or was paused half way. */
const STUCK_MS: Millis = 600_000;

type TemplateLookup = (pod: Pick<Pod, 'owner' | 'templateHash'>) => TargetPod['template'];

/** Returns a lookup from a pod to its template, which gives undefined for an unknown template. `templates` must be from the pods' namespace. */
export function createTemplateLookup(templates: readonly Template[]): TemplateLookup {
  const specs = new Map(templates.map(({ name, spec }) => [name, spec]));
  return ({ owner, templateHash }) => {
    const spec = owner === null || templateHash === null ? undefined : specs.get(templateName(owner, templateHash));
    return owner === null || spec === undefined ? undefined : { owner, spec };
  };
}

/** Maps each owner to its template with the highest number. */
export function newestTemplates(templates: readonly Template[]): ReadonlyMap<string, Template> {
  const newest = new Map<string, Template>();
  for (const template of templates)
    if (template.number > (newest.get(template.owner)?.number ?? Number.NEGATIVE_INFINITY)) newest.set(template.owner, template);
  return newest;
}

/** The newest template of each owner whose pod spec changed. `pods`: all selected pods, including terminating ones. */
export function changedTemplates(
  pods: readonly Pod[],
  templates: readonly Template[],
  progress: Progress | null,
): readonly NewestTemplate[] {
  const templateOf = createTemplateLookup(templates);
  const podsByOwner = Map.groupBy(
    pods.filter(({ phase }) => phase !== 'ended'),
    ({ owner }) => owner ?? '',
  );
  return [...Map.groupBy(templates, ({ owner }) => owner)]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([owner, all]): readonly NewestTemplate[] => {
      const ownPods = podsByOwner.get(owner) ?? [];
      const [newest, ...older] = all.toSorted((a, b) => b.number - a.number);
      if (owner === '' || newest === undefined || ownPods.length === 0) return [];
      const { name: template, spec, isBack } = newest;
      const otherSpecIndex = older.findIndex((it) => it.spec !== spec);
      if (otherSpecIndex === -1) return [];
      const changedAt = (older[otherSpecIndex - 1] ?? newest).since;
      const specsWithPods = new Set(ownPods.map((pod) => templateOf(pod)?.spec));
      specsWithPods.delete(spec);
      // A spec leaves the set when it is found, so only its newest template is named.
      const before = older.filter((it) => specsWithPods.delete(it.spec)).map((it) => ({ template: it.name, spec: it.spec }));
      const ranOn = progress?.templates.find((it) => it.owner === owner && it.spec === spec)?.revision ?? null;
      return [
        { owner, template, spec, isBack, changedAt, before, ranOn, until: before.length === 0 ? 0 : replacesUntil(ownPods, changedAt) },
      ];
    });
}

/** The time after which the owner counts as finished with replacing its pods, unless a pod changes again. */
function replacesUntil(pods: readonly Pod[], changedAt: Millis): Millis {
  const youngest = pods.reduce((last, { bornAt }) => Math.max(last, bornAt), changedAt);
  return youngest + (pods.some(isStartingOrEnding) ? STUCK_MS : RECENT_POD_MS);
}

function isStartingOrEnding({ terminating, containers }: Pod): boolean {
  return terminating || containers.length === 0 || containers.some(({ ready }) => !ready);
}
