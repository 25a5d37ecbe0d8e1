import type { Pod } from '../../lib/kube/pods.ts';
import { type Template, templateName } from '../../lib/kube/workloads.ts';
import type { TargetPod, Millis, Newest, Progress } from '../plan/situation.ts';

/** A pod so young is a sign that its owner is at it: the next one may be replaced in a moment. */
const YOUNG_MS: Millis = 30_000;
/** An owner that makes no new pod for so long is stuck, or was stopped half way. */
const STUCK_MS: Millis = 600_000;

type TemplateOf = (pod: Pick<Pod, 'owner' | 'templateHash'>) => TargetPod['template'];

/** From which template a pod was made; undefined where that is not known. `templates`: those of the pods' namespace. */
export function templatesIn(templates: readonly Template[]): TemplateOf {
  const specs = new Map(templates.map(({ name, spec }) => [name, spec]));
  return ({ owner, templateHash }) => {
    const spec = owner === null || templateHash === null ? undefined : specs.get(templateName(owner, templateHash));
    return owner === null || spec === undefined ? undefined : { owner, spec };
  };
}

/** By owner: its template with the highest number. */
export function newestTemplates(templates: readonly Template[]): ReadonlyMap<string, Template> {
  const newest = new Map<string, Template>();
  for (const template of templates)
    if (template.number > (newest.get(template.owner)?.number ?? Number.NEGATIVE_INFINITY)) newest.set(template.owner, template);
  return newest;
}

/** The newest template of each owner whose pods got another spec. `pods`: all that the selector selects, also those on their way out. */
export function newestOf(pods: readonly Pod[], templates: readonly Template[], progress: Progress | null): readonly Newest[] {
  const templateOf = templatesIn(templates);
  const podsOf = Map.groupBy(
    pods.filter(({ phase }) => phase !== 'ended'),
    ({ owner }) => owner ?? '',
  );
  return [...Map.groupBy(templates, ({ owner }) => owner)]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([owner, all]): readonly Newest[] => {
      const its = podsOf.get(owner) ?? [];
      const [newest, ...older] = all.toSorted((a, b) => b.number - a.number);
      if (owner === '' || newest === undefined || its.length === 0) return [];
      const { name: template, spec, isBack } = newest;
      const changed = older.findIndex((it) => it.spec !== spec);
      if (changed === -1) return [];
      const changedAt = (older[changed - 1] ?? newest).since;
      const present = new Set(its.map((pod) => templateOf(pod)?.spec));
      present.delete(spec);
      // A spec leaves the set when it is found, so only its newest template is named.
      const before = older.filter((it) => present.delete(it.spec)).map((it) => ({ template: it.name, spec: it.spec }));
      const ranOn = progress?.templates.find((it) => it.owner === owner && it.spec === spec)?.revision ?? null;
      return [{ owner, template, spec, isBack, changedAt, before, ranOn, until: before.length === 0 ? 0 : replacesUntil(its, changedAt) }];
    });
}

/** When the owner is done with replacing its pods, if none of them changes any more. */
function replacesUntil(pods: readonly Pod[], changedAt: Millis): Millis {
  const youngest = pods.reduce((last, { bornAt }) => Math.max(last, bornAt), changedAt);
  return youngest + (pods.some(isMoving) ? STUCK_MS : YOUNG_MS);
}

function isMoving({ terminating, containers }: Pod): boolean {
  return terminating || containers.length === 0 || containers.some(({ ready }) => !ready);
}
