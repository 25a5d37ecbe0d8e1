import { sayReasons } from '../../../lib/model/reasons.ts';
import type {
  Actions,
  Assignment,
  Plan,
  Policy,
  Progress,
  Revision,
  Situation,
  Source,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { type RevokedVersion, type SourceRecord } from '../../../lib/model/source-table.ts';
import {
  digestOf,
  type RevisionContent,
  revisionOf,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import { isRevoked } from '../../../lib/sources/revisions.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Template } from '../../../lib/workloads/templates.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import { limitSlots } from '../../../operator/act/restart.ts';
import { findShrunkSets } from '../../../operator/act/write-bounds.ts';
import { describeNamespacePods } from '../../../operator/observe/pods/namespace-pods.ts';
import {
  describeRevoked,
  findStableWithNewSecrets,
} from '../../../operator/observe/revisions/old-secrets.ts';
import { renewalFirst } from '../../../operator/observe/revisions/renewal-first.ts';
import { digestRevisions } from '../../../operator/observe/revisions/revision-digests.ts';
import { findSecretsAlone } from '../../../operator/observe/revisions/secrets-first.ts';
import { type Burst, burstOf } from '../../../operator/plan/holds/index.ts';
import { mayChangeDriver } from '../../../operator/plan/move/index.ts';
import { plan } from '../../../operator/plan/steps/index.ts';
import { createSlots } from '../../../operator/webhook/slots/slots.ts';
import type { AppConfig } from './app-reads.ts';
import { writeSets } from './kubernetes.ts';
import { isSameData } from './same-data.ts';
import { App, aTemplate, Cluster, REFUSAL } from './settings.ts';
import type { AppReload, PodFiles } from './sidecars.ts';
import { findLost, recordSources } from './source-table.ts';

/**
 * How the pods get config: `scripted-pods.ts` or `replaced-pods.ts`. A driver has no state of its
 * own.
 */
export type Driver = {
  /** What the planner sees of pods and workloads. */
  readonly observe: (
    fake: FakeCluster,
  ) => Pick<Situation, 'pods' | 'driver' | 'workloads' | 'removed' | 'kept' | 'budgets'> &
    Partial<Situation>;
  /** Carries the plan out. Returns the assignments that were sent to a sidecar. */
  readonly act: (fake: FakeCluster, situation: Situation, plan: Plan) => readonly Assignment[];
  /** All that happens in one second of `FakeCluster.runs`. */
  readonly playSecond: (fake: FakeCluster) => Promise<void> | void;
};

type Content = RevisionContent & { readonly text: string; readonly secret: string | null };

const DIGEST_KEY = Buffer.alloc(32, 7);

/**
 * One policy and its pods in memory, around the real planner. Time passes only when a test says so.
 */
export class FakeCluster {
  driver: Driver;
  now = 1_000_000;

  policy: Policy;
  /** The policy has `handle.restartOn`. */
  hasRestartOn = false;
  /** With `hasRestartOn`: the pods have no pin, as with a handle that only reloads. */
  onlyReloads = false;
  /** `mode: Leave`. */
  isLeaving = false;
  /** `mode: Pin`. */
  isPinning = false;
  isGenerated = false;
  /** Why no serving pod may be replaced for an edit. */
  harm: Situation['harm'];
  progress: Progress | null = null;
  last: Plan | null = null;
  /** What the last plan was made from. Null: the next reconcile is due in any case. */
  reconciledInputs: readonly unknown[] | null = null;
  readonly logEntries: { readonly at: number; readonly what: string }[] = [];

  leaderSince = 0;
  isCaughtUp = false;
  isWebhookAway = false;
  /** Nothing is reconciled or held until `takeOver`. The webhook goes by the status. */
  isLeaderAway = false;
  /** These three are parts of the status: see source-table.ts. */
  table: readonly SourceRecord[] = [];
  lost: readonly RevokedVersion[] = [];
  knownTemplates: readonly string[] | undefined;
  wasOff = false;
  sourceBeforeOff: string | undefined;
  blockedWebhookPort: number | undefined;
  slots = createSlots({ now: () => this.now });
  /** Since when reconciles have failed, because the status cannot be written. */
  failingSince: number | null = null;
  /** By uid: the refusals of the last reconcile's writes to pods. */
  refusedPods: ReadonlyMap<string, string> = new Map();
  /** The revisions that have immutable copies. */
  private readonly copied = new Set<Revision | null>([null]);

  source: Source = { kind: 'present', revision: 'r1' };
  edited: Burst | null = null;
  /** The revision in `<source>-stable`. */
  bootable: Revision | null = null;
  readonly expiries = new Map<Revision, number>();
  /** Revisions that were made from a `text`. Scripted pods need only a name, such as `r2`. */
  readonly contents = new Map<Revision, Content>();
  private live: Content | null = null;
  private textEditedAt = 0;
  /** The last write of a Secret that the pods read live. */
  liveSecretWrittenAt = 0;
  private secretEditedAt = 0;
  /** False: a person writes Secret db, and not a machine. */
  isSecretRenewed = true;
  /** The sources that pods mount as a directory. */
  readonly mounted = new Set<string>();

  actions: Actions | null = null;
  requests: Situation['requests'] = [];
  freeze: string | null = null;
  window: Situation['window'] = { open: true, changesAt: null };
  measured: Situation['measured'] = null;

  workload: Workload;
  /** The newest template is the last. */
  templates: Template[];

  /** Scripted pods, by name. */
  readonly scriptedPods = new Map<string, TargetPod>();
  /** With `restartOn`, by revision: the part that scripted pods read only as they start. */
  readonly starts = new Map<Revision, string>();

  /** The pods that `kubernetes.ts` makes and runs. */
  pods: Pod[] = [];
  /** The uids that `drain` was called with. */
  readonly drained = new Set<string>();
  readonly cluster = new Cluster();
  readonly app = new App();
  /** The controller's memory: how many pods it has made, and those that are yet to appear. */
  readonly controller = { made: 0, coming: [] as { readonly pod: Pod; readonly at: number }[] };
  /** By uid: the revision of the pod's files. */
  readonly files = new Map<string, PodFiles>();
  /** With `App.reader`, by uid. */
  readonly configs = new Map<string, AppConfig>();
  /** By uid: the reloads that are under way. */
  readonly reloads = new Map<string, AppReload>();
  /** Uids of pods whose app got a signal while it was starting. */
  readonly endedByTrigger = new Set<string>();
  /** With `App.probe`: the uids of pods whose app does not answer, even if they are still Ready. */
  readonly down = new Set<string>();
  /** With `App.otherPart`, by uid: what the pod's Ready condition is made of. */
  readonly parts = new Map<string, { readonly isAppReady: boolean; readonly failures: number }>();
  /** By uid: how many probes in a row have failed. */
  readonly failedProbes = new Map<string, number>();
  /** By uid: the text with which the app started. */
  readonly startedOn = new Map<string, string>();
  /** By uid: what a pod without a pin has read from the ConfigMap as it started. */
  readonly liveTexts = new Map<string, string>();
  /** Values of Secret db that no further pod may get. */
  revoked: readonly RevokedVersion[] = [];
  /** The pods of other workloads in the namespace. */
  listNeighbours: () => readonly Pod[] = () => [];
  /** By uid: the content of the Secret that the pod was created with. */
  readonly startedWith = new Map<string, string | null>();

  /** A test's assertions: `check` after each second of `runs`, `checkPlan` after each reconcile. */
  check = (): void => {};
  checkPlan = (_situation: Situation, _plan: Plan, _podsBefore: readonly Pod[]): void => {};

  constructor(driver: Driver, policy: Policy, workload: Workload) {
    this.driver = driver;
    this.policy = policy;
    this.workload = workload;
    this.templates = [aTemplate(workload.owner, 'v1', 1)];
  }

  situation(): Situation {
    const { now, policy, isLeaving, isPinning, progress, leaderSince, isCaughtUp, isWebhookAway } =
      this;
    const { source, edited, bootable, actions, requests, freeze, window, measured } = this;
    const operator = {
      now,
      policy,
      isLeaving,
      isPinning,
      progress,
      leaderSince,
      isCaughtUp,
      isWebhookAway,
      blockedWebhookPort: this.blockedWebhookPort,
      wasOff: this.wasOff,
      sourceBeforeOff: this.sourceBeforeOff,
      turn: null,
      isGenerated: this.isGenerated,
      ...(this.harm && { harm: this.harm }),
      expiries: this.expiries,
      lastWrites: { configMap: this.textEditedAt, secret: this.liveSecretWrittenAt },
    };
    const observed = this.driver.observe(this);
    return {
      ...operator,
      source,
      edited,
      bootable,
      stableWithNewSecrets: this.readWayBack(),
      actions,
      requests,
      freeze,
      window,
      measured,
      digests: digestRevisions([...this.contents.values()], this.mounted),
      ...observed,
      ...describeNamespacePods(observed.pods, () => [...this.pods, ...this.listNeighbours()], now),
      ...describeRevoked(this.allRevoked, [...this.contents.values()]),
      knownTemplates: this.knownTemplates,
    };
  }

  /**
   * Plans, records the progress, and acts, as operator/runtime/reconcile.ts does. With `dies`, the
   * operator crashes before it acts. `news` are the assignments that were sent to sidecars.
   */
  reconcile(dies = false): Plan & { readonly news: readonly Assignment[] } {
    const { progress: before, message, pods } = this;
    this.lost = findLost(this);
    this.noteEdit();
    const situation = this.situation();
    const planned = this.planAndKeep(situation);
    const { progress, answer } = planned;
    if (this.cluster.refused.includes('status') && !isSameData(progress, before)) {
      this.failingSince ??= this.now;
      limitSlots('web', { situation, selected: pods }, planned, this);
      writeSets(this, findShrunkSets(situation));
      return { ...planned, news: [], restarts: null };
    }
    this.failingSince = null;
    this.last = planned;
    this.reconciledInputs = null;
    this.progress = progress;
    recordSources(this, situation, planned);
    if (message !== this.message) this.log(`${progress.phase}: ${this.message}`);
    // A new rollout has a new Reload, without actions.
    if (progress.rollout !== before?.rollout) this.actions = null;
    if (!dies) this.requests = this.requests.filter(({ reload }) => reload !== answer?.reload);
    // With `restartOn`, only the next reconcile knows whether a new revision reloads pods or
    // replaces them.
    const awaitsDriver = this.hasRestartOn && mayChangeDriver(before, progress);
    const news = dies || awaitsDriver ? [] : this.driver.act(this, situation, planned);
    this.checkPlan(situation, planned, pods);
    return { ...planned, news, restarts: awaitsDriver ? null : planned.restarts };
  }

  /** If the plan needs a copy that cannot be stored, the planner is told so and decides again. */
  private planAndKeep(situation: Situation): Plan {
    const planned = plan(situation);
    const needed = [planned.progress.stable, planned.progress.candidate];
    if (!this.cluster.refused.includes('copies')) for (const name of needed) this.copied.add(name);
    if (needed.every((name) => this.copied.has(name))) return planned;
    return plan({
      ...situation,
      source: { kind: 'blocked', reason: 'RevisionNotKept', message: REFUSAL },
    });
  }

  /** Plays up to `seconds` seconds. Stops and returns true as soon as `isDone` does. */
  async runs(seconds: number, isDone: () => boolean = () => false): Promise<boolean> {
    for (let i = 0; i < seconds; i++, this.now += 1_000) {
      await this.driver.playSecond(this);
      this.check();
      if (isDone()) return true;
    }
    return false;
  }

  /**
   * Another leader begins. It knows only the status and the pods, until sidecars report and gates
   * are measured again.
   */
  takeOver(isCaughtUp = false): void {
    this.leaderSince = this.now;
    this.isLeaderAway = false;
    this.isCaughtUp = isCaughtUp;
    this.slots = createSlots({ now: () => this.now });
    this.measured = null;
    this.failingSince = null;
    this.refusedPods = new Map();
    this.reconciledInputs = null;
    for (const [uid, { isServing: _, ...files }] of this.files) this.files.set(uid, files);
    for (const [name, pod] of this.scriptedPods)
      this.scriptedPods.set(name, {
        ...pod,
        link: { kind: 'unreported' },
        running: null,
        asked: null,
        refused: null,
      });
  }

  /** The operator sees the sources: in each reconcile, or at once if a test calls this. */
  noteEdit(): void {
    this.readRenewal();
    this.readSecretsAlone();
    if (this.source.kind === 'present')
      this.edited = burstOf(this.edited, this.source.revision, this.progress, this.now);
  }

  /** Writes actions on the Reload of the present rollout. Null takes one back. */
  say(actions: Partial<Actions>): void {
    this.actions = {
      abort: null,
      pause: null,
      promote: null,
      approve: null,
      ...this.actions,
      ...actions,
    };
  }

  /**
   * Gives the workload a new template, or returns to an earlier one. The webhook holds a
   * Deployment's ReplicaSet at its current size. `hash` also describes the template:
   * - `v2 needs 2` starts only on config that contains a 2.
   * - `v1#a` has the pod spec of `v1`, and another checksum annotation.
   */
  release(hash: string): void {
    const { owner } = this.workload;
    const fresh = aTemplate(owner, hash, (this.templates.at(-1)?.number ?? 0) + 1);
    const before = this.templates.find(({ name }) => name === fresh.name);
    const isHeld =
      owner.kind === 'Deployment' &&
      this.isBounding &&
      !['stable', 'rest'].includes(before?.bound?.role ?? '');
    const held = isHeld && { bound: { role: 'candidate', pods: before?.size ?? 0 } as const };
    const next = {
      ...fresh,
      ...before,
      number: fresh.number,
      createdAt: before === undefined ? this.now : (before.createdAt ?? 0),
      since: this.now,
      ...held,
    };
    this.templates = [...this.templates.filter((it) => it !== before), next];
  }

  /** Whether the webhook limits the pace of a release. */
  get isBounding(): boolean {
    const isEnforced = this.cluster.webhook === 'answers' && !this.isLeaderAway;
    return this.policy.releases !== 'None' && !this.isLeaving && isEnforced;
  }

  /**
   * The content of ConfigMap web. In `good 1, port 80` the second part is listen.conf, which apps
   * read only as they start.
   */
  get text(): string {
    return this.live?.text ?? '';
  }

  set text(text: string) {
    this.textEditedAt = this.now;
    this.write(text, this.secret);
  }

  /**
   * The content of Secret db, which a machine renews and apps read as they start. Null: they read
   * none.
   */
  get secret(): string | null {
    return this.live?.secret ?? null;
  }

  set secret(secret: string | null) {
    this.secretEditedAt = this.now;
    this.write(this.text, secret);
  }

  get allRevoked(): readonly RevokedVersion[] {
    return [...this.revoked, ...this.lost];
  }

  /** Null for scripted pods. The API server writes the times of edits in whole seconds. */
  readSources() {
    if (this.live === null) return null;
    const timeOf = (at: number) => Math.floor((at + this.cluster.serverAheadMs) / 1000) * 1000;
    const editedAt = new Map([
      ['ConfigMap/web', timeOf(this.textEditedAt)],
      ['Secret/db', timeOf(this.secretEditedAt)],
    ]);
    return {
      kind: 'present',
      revision: this.live,
      observed: [],
      changedBy: null,
      editedAt,
    } as const;
  }

  private write(text: string, secret: string | null): void {
    const files = text
      .split(', ')
      .map((part, i) => ({ key: i === 0 ? 'app.conf' : 'listen.conf', bytes: Buffer.from(part) }));
    const sources: SourceContent[] = [
      { kind: 'ConfigMap', name: 'web', digest: digestOf(files, DIGEST_KEY), files },
    ];
    if (secret !== null) {
      const password = [{ key: 'password', bytes: Buffer.from(secret) }];
      sources.push({
        kind: 'Secret',
        name: 'db',
        digest: digestOf(password, DIGEST_KEY),
        files: password,
      });
    }
    this.live = { ...revisionOf(sources), text, secret };
    this.contents.set(this.live.name, this.live);
    this.source = { kind: 'present', revision: this.live.name };
  }

  /** Builds the way back of a rollout that began at zero replicas, as the operator does. */
  private readWayBack(): Revision | undefined {
    const { progress, contents } = this;
    const stable = contents.get(progress?.stable ?? '');
    const candidate = contents.get(progress?.candidate ?? '');
    if (stable === undefined || candidate === undefined) return undefined;
    const mixed = findStableWithNewSecrets(progress, [stable, candidate]);
    if (mixed !== undefined && !contents.has(mixed.name))
      contents.set(mixed.name, { ...mixed, text: stable.text, secret: candidate.secret });
    return mixed?.name;
  }

  /** Puts a renewal before an edit, as the operator does when it reads the sources. */
  private readRenewal(): void {
    const { live, progress, contents, now } = this;
    if (live?.secret == null || !this.isSecretRenewed || this.source.kind !== 'present') return;
    const stable = contents.get(progress?.stable ?? '');
    const { revision, ...traits } = renewalFirst({
      live,
      renewed: live.sources.filter(({ kind }) => kind === 'Secret'),
      contents: [stable, contents.get(progress?.candidate ?? '')].filter((it) => it !== undefined),
      editedAt: new Map([['ConfigMap/web', this.textEditedAt]]),
      sourcesOf: (name) => contents.get(name)?.sources,
      workloads:
        this.templates.length > 1 || progress?.isAtZero ? this.driver.observe(this).workloads : [],
      progress,
      now,
    });
    if (revision.sources.some((it) => isRevoked(this.lost, it))) {
      this.source = { kind: 'present', revision: live.name, includesRenewal: true };
      return;
    }
    if (!contents.has(revision.name))
      contents.set(revision.name, { ...revision, text: stable?.text ?? '', secret: live.secret });
    this.source = { kind: 'present', revision: revision.name, ...traits };
  }

  /** Takes a person's Secret past a refused edit, as the operator does. */
  private readSecretsAlone(): void {
    const { live, progress, contents, source, mounted } = this;
    const stable = contents.get(progress?.stable ?? '');
    if (live?.secret == null || this.isSecretRenewed || source.kind !== 'present') return;
    if (progress === null || stable === undefined) return;
    const editedAt = new Map([
      ['ConfigMap/web', this.textEditedAt],
      ['Secret/db', this.secretEditedAt],
    ]);
    const failsPreflight = () => false;
    const alone = findSecretsAlone({ progress, stable, live, editedAt, mounted, failsPreflight });
    if (alone === undefined || alone.revision.sources.some((it) => isRevoked(this.lost, it))) {
      if (source.hidesEdit) this.source = { kind: 'present', revision: live.name };
      return;
    }
    const { revision, traits } = alone;
    contents.set(revision.name, { ...revision, text: stable.text, secret: live.secret });
    this.source = { kind: 'present', revision: revision.name, ...traits };
  }

  /** `live`: the pod has no revision, and reads the ConfigMap itself. */
  textOf({ uid }: Pod): string {
    return this.contents.get(this.files.get(uid)?.revision ?? '')?.text ?? 'live';
  }

  /** How many pods have that text and are not terminating. */
  with(text: string): number {
    return this.pods.filter((pod) => this.textOf(pod) === text && !pod.terminating).length;
  }

  /**
   * Undefined for a pod that reads the sources itself. Two revisions may differ only in the Secret.
   */
  revisionOf({ uid }: Pod): Revision | undefined {
    return this.files.get(uid)?.revision;
  }

  /** How many pods have that revision and are not terminating. */
  countOn(revision: Revision | null): number {
    return this.pods.filter((pod) => this.revisionOf(pod) === revision && !pod.terminating).length;
  }

  /** The pods that get requests, and answer them. */
  get serving(): readonly Pod[] {
    return this.down.size === 0 ? this.ready : this.ready.filter(({ uid }) => !this.down.has(uid));
  }

  /** The pods that Kubernetes believes to serve. */
  get ready(): readonly Pod[] {
    return this.pods.filter(
      ({ readySince, terminating }) => readySince !== undefined && !terminating,
    );
  }

  get message(): string {
    return sayReasons(this.progress?.reasons ?? []);
  }

  change(uid: string, changes: Partial<Pod>): void {
    this.pods = this.pods.map((pod) => (pod.uid === uid ? { ...pod, ...changes } : pod));
  }

  /** Somebody else takes the pod away. */
  drain(uid: string): void {
    this.drained.add(uid);
    this.change(uid, { terminating: true });
  }

  log(what: string): void {
    this.logEntries.push({ at: this.now, what });
  }
}
