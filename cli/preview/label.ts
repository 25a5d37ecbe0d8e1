/**
 * Previews the policy that the operator would generate for a workload if its Namespace had the
 * label `fleetreload.dev/protect=true`. The preview needs neither the label nor the operator.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { chooseDeliveries, type Deliveries } from '../../lib/delivery/choose-deliveries.ts';
import type { ConfigShape } from '../../lib/delivery/config-shape.ts';
import { type DeliveryFields, toPolicyFields } from '../../lib/delivery/delivery-fields.ts';
import { isRenderedAtStart } from '../../lib/delivery/recognize-programs.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { HARMS, type SourceDelivery } from '../../lib/model/delivery.ts';
import { classOfWorkload, generatePolicy, readProtectable } from '../../lib/policy/protection.ts';
import { inherit, splitOwnSpec } from '../../lib/policy/read-policy.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import type { RawWorkload, WorkloadKind } from '../../lib/workloads/workloads.ts';
import { DRY_RUN_INJECTION, parsePolicy } from '../manifests/files.ts';
import { collectInput, type Surroundings } from '../manifests/surroundings.ts';
import type { ProposedCommand } from './reload-commands.ts';

export type LabelPreview = {
  readonly className: string;
  /** How an edit of each source would reach the pods. */
  readonly deliveries: Deliveries;
  /** The same deliveries, as fields of a policy's spec. */
  readonly fields: DeliveryFields;
  /** The policy that the operator would generate, with the fields of its class. */
  readonly policy: ReloadPolicy | null;
  /** Why the webhook would not add the sidecar that the policy needs, or null. */
  readonly sidecarRefusal: string | null;
};

/** With `command`, the policy gets the handle `exec`, which the label itself never uses. */
export function previewLabel(
  kind: WorkloadKind,
  raw: RawWorkload,
  surroundings: Surroundings,
  command?: ProposedCommand,
): LabelPreview {
  const { classOf, bindingClass = null } = surroundings;
  const protectable = readProtectable(kind, raw);
  const { shape, owner } = protectable;
  const ofNamespace = surroundings.className ?? 'default';
  // `init` also previews a workload that opts out.
  const className =
    classOfWorkload(
      { ...protectable, isOptedOut: false },
      { className: ofNamespace, bindingClass },
    ) ?? ofNamespace;

  const chosen = chooseDeliveries(collectInput(kind, raw, className, surroundings));
  const deliveries = command ? reloadSources(chosen, shape, command) : chosen;
  const fields = withCommand(toPolicyFields(deliveries, shape), command);
  const manifest = generatePolicy(protectable, className, fields);
  const { name } = manifest.metadata;
  const policy = parsePolicy({ ...manifest, metadata: { name } })?.policy ?? null;
  if (policy === null) return { className, deliveries, fields, policy, sidecarRefusal: null };

  const template = raw.spec?.template as PodManifest;
  const [injection] = injectEach(template, [policy], DRY_RUN_INJECTION, owner);
  const { spec } = inherit(splitOwnSpec(policy.spec, manifest.spec), classOf);
  return {
    className,
    deliveries,
    fields,
    policy: { ...policy, spec },
    sidecarRefusal: injection.kind === 'refused' ? injection.message : null,
  };
}

/** A source that the label would leave to the kubelet, such as a certificate, stays live. */
function reloadSources(
  deliveries: Deliveries,
  { uses }: ConfigShape,
  command: ProposedCommand,
): Deliveries {
  const rendered = uses.filter((use) =>
    deliveries.programs.some((it) => isRenderedAtStart(it, use)),
  );
  const reloadable = new Set(command.sources).difference(new Set(rendered.map((it) => it.source)));
  const isReloaded = ({ source, delivery, reason }: SourceDelivery) =>
    reloadable.has(source) && (delivery !== 'Live' || reason in HARMS);
  const sources = deliveries.sources.map(
    (it): SourceDelivery => (isReloaded(it) ? { ...it, delivery: 'Reload' } : it),
  );
  return { ...deliveries, sources, reloaded: null };
}

function withCommand(fields: DeliveryFields, command?: ProposedCommand): DeliveryFields {
  if (command === undefined || fields.handle === undefined) return fields;
  const { fileWatch: _, ...others } = fields.handle as { readonly fileWatch?: object };
  return { ...fields, handle: { ...command.handle, ...others } };
}
