/** Tells which workloads of rendered manifests would be protected. It needs no cluster. */

import { z } from 'zod';
import type { KubeObject } from '../../lib/kube/client.ts';
import { indexPolicies } from '../../lib/policy/protection.ts';
import { describeIssues } from '../../lib/text/json.ts';
import { WORKLOADS } from '../../lib/workloads/workloads.ts';
import { formatWorkload, type NamedWorkload, withReferredTemplate } from '../cluster/workloads.ts';
import { hasMetadata, sameNamespace } from '../manifests/files.ts';
import {
  pickWorkloads,
  previewWritten,
  readWrittenPolicies,
} from '../manifests/preview-written.ts';
import { type AnyObject, indexSurroundings } from '../manifests/surroundings.ts';
import type { LabelPreview } from '../preview/label.ts';
import { Misuse } from '../terminal/outcome.ts';
import {
  describeUnexamined,
  describeWorkload,
  hasTemplate,
  readWorkload,
} from './describe-workload.ts';
import { describeJob, JOB_KINDS } from './jobs.ts';
import { runsPods } from './other-workloads.ts';
import type { ProtectionRow } from './protection-row.ts';
import { findApiReads } from './workload-gaps.ts';

/** The rows for rendered manifests, as if they were applied to a namespace with the label. */
export function previewProtection(manifests: readonly unknown[]): readonly ProtectionRow[] {
  const objects = manifests.filter(hasMetadata) as AnyObject[];
  const surroundingsIn = indexSurroundings(objects);
  const { classOf } = surroundingsIn();
  const inFiles = readWrittenPolicies(objects, classOf);
  const policiesOf = indexPolicies(inFiles.map(({ policy }) => policy));
  const previews = previewWritten(inFiles, pickWorkloads(objects), surroundingsIn);

  return objects.flatMap((written) => {
    if (JOB_KINDS.includes(written.kind ?? '')) return describeJob(written);
    const object = withReferredTemplate(written as NamedWorkload, objects as NamedWorkload[]);
    const kind = WORKLOADS.find((it) => it.kind === object.kind)?.kind;
    const { namespace = '', name } = written.metadata as KubeObject['metadata'];
    if (kind === undefined || !hasTemplate(object))
      return runsPods(object)
        ? describeUnexamined(namespace, formatWorkload(object.kind, name), object)
        : [];
    checkWorkload(object);
    const found = { ...readWorkload(kind, object), classOf, written: previews };
    const { workload } = found;
    if (!workload.readsConfig && findApiReads({ ...found, policies: [] }).length === 0) return [];

    const policies = policiesOf(workload).filter((it) =>
      sameNamespace(it, object.metadata.namespace),
    );
    const needsPreview = workload.readsConfig && policies.length === 0;
    const preview = needsPreview ? found.previewIn(surroundingsIn(namespace)) : undefined;
    const row = describeWorkload({ ...found, namespaceLabels: null, policies, pods: [], preview });
    const chosen = preview ? [preview.deliveries] : policies.map((it) => previews.get(it));
    const mistake = chosen.find((it) => it?.mistake)?.mistake ?? null;
    return { ...row, problem: null, gap: findGapInManifest(row, preview, mistake) };
  });
}

const Annotated = z.object({ annotations: z.record(z.string(), z.string().nullable()).nullish() });
const Named = z.object({ name: z.string() });
const WorkloadManifest = z.object({
  metadata: Annotated.extend(Named.shape),
  spec: z.object({
    template: z.object({
      metadata: Annotated.nullish(),
      spec: z.object({ containers: z.array(Named), volumes: z.array(Named).nullish() }),
    }),
  }),
});

/** Throws `Misuse` for a manifest that the API server would refuse, too. */
function checkWorkload(object: NamedWorkload): void {
  const { error } = WorkloadManifest.safeParse(object);
  if (error)
    throw new Misuse(
      `${object.kind} ${object.metadata.name} is not valid: ${describeIssues(error)}`,
    );
}

function findGapInManifest(
  { gap, deliveries }: ProtectionRow,
  preview: LabelPreview | undefined,
  mistake: string | null,
): ProtectionRow['gap'] {
  if (gap?.isChosen) return { ...gap, command: '' };
  if (preview?.policy?.spec.mode === 'Observe')
    return { message: 'its policy only observes', command: '', isChosen: true };
  const live = deliveries.filter(({ delivery }) => delivery === 'Live').map(({ source }) => source);
  const message =
    mistake ?? (live.length > 0 ? `nothing stops a bad edit of ${live.join(', ')}` : null);
  return message === null ? null : { message, command: '' };
}
