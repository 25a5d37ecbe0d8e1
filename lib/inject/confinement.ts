/**
 * Chooses the sidecar's AppArmor profile and SELinux label. The sidecar inherits those of the pod,
 * but an app's container can have its own. Nodes without these modules ignore what we set here.
 */

import { signalTarget } from '../../crds/handles/handle.ts';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { mountsAny } from '../workloads/pod-additions.ts';
import type { Container, PodManifest } from '../workloads/pod-spec.ts';
import { appsOf } from './identity.ts';

type SecurityContext = NonNullable<Container['securityContext']>;
type SignalInput = { readonly pod: PodManifest; readonly handle: ReloadPolicySpec['handle'] };

/** The profiles are named as in this annotation, which Kubernetes still accepts. */
const APP_ARMOR_ANNOTATION = 'container.apparmor.security.beta.kubernetes.io/';
const DEFAULT_PROFILE = 'runtime/default';
const UNCONFINED = 'unconfined';

/** `filled` has the names of the volumes that the sidecar shares with the app. */
export function chooseConfinement(
  input: SignalInput,
  filled: ReadonlySet<string>,
): Pick<SecurityContext, 'appArmorProfile' | 'seLinuxOptions'> {
  // The runtime labels a volume for the container that it starts. Another level cannot use it.
  const seLinuxOptions = appsOf(input.pod)
    .filter((app) => mountsAny(app, filled))
    .map((app) => app.securityContext?.seLinuxOptions ?? {})
    .find((options) => Object.values(options).some(Boolean));
  // The default profile may signal only itself. A pod with an unconfined app is exempt from Pod
  // Security already, so it is still admitted.
  const hasUnconfinedTarget = listTargetProfiles(input).includes(UNCONFINED);
  return {
    ...(hasUnconfinedTarget && { appArmorProfile: { type: 'Unconfined' } }),
    ...(seLinuxOptions && { seLinuxOptions }),
  };
}

/**
 * Refuses a signal between the runtime's default profile and a custom one. The sidecar does not
 * take the app's custom profile, which may forbid it to run.
 */
export function checkAppArmor(input: SignalInput): string | null {
  const own = nameProfile(input.pod.spec.securityContext) ?? DEFAULT_PROFILE;
  const targets = listTargetProfiles(input);
  if (targets.length === 0 || [own, ...targets].includes(UNCONFINED)) return null;
  const isBlocked = (target: string) => target !== own && [own, target].includes(DEFAULT_PROFILE);
  return targets.every(isBlocked)
    ? "the app's container has another AppArmor profile than the pod, so the sidecar's signal would not reach it: set the profile for the whole pod, or reload by http or exec"
    : null;
}

/** The profile of each container that may get the policy's signal. */
function listTargetProfiles({ pod, handle }: SignalInput): readonly string[] {
  const signal = signalTarget(handle);
  if (signal === null) return [];
  return appsOf(pod)
    .filter(({ name }) => (signal.container ?? name) === name)
    .map((app) => findProfile(pod, app));
}

function findProfile({ metadata, spec }: PodManifest, app: Container): string {
  const profile =
    nameProfile(app.securityContext) ??
    (metadata?.annotations?.[APP_ARMOR_ANNOTATION + app.name] || undefined) ??
    nameProfile(spec.securityContext) ??
    DEFAULT_PROFILE;
  // The runtime does not apply its default profile to a privileged container.
  return profile === DEFAULT_PROFILE && app.securityContext?.privileged ? UNCONFINED : profile;
}

function nameProfile(context?: Pick<SecurityContext, 'appArmorProfile'>): string | undefined {
  const profile = context?.appArmorProfile;
  if (!profile) return undefined;
  if (profile.type === 'Localhost') return `localhost/${profile.localhostProfile}`;
  return profile.type === 'Unconfined' ? UNCONFINED : DEFAULT_PROFILE;
}
