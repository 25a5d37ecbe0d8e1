import { parse, stringify } from 'yaml';
import type { Kind } from './test-app.ts';

/** The same test app as a user would write it, without our sidecar and its volumes. */
export function plainKind(kind: Kind): Kind {
  return {
    ...kind,
    manifests: {
      ...kind.manifests,
      pods: stringify(withoutSidecar(parse(kind.manifests.pods) as Deployment)),
    },
  };
}

type Deployment = { readonly spec: { readonly template: Template } };
type Template = { readonly metadata: { readonly labels: object }; readonly spec: PodSpec };
type PodSpec = {
  readonly initContainers: readonly unknown[];
  readonly shareProcessNamespace?: boolean;
  readonly volumes: readonly { readonly name: string }[];
  readonly containers: readonly {
    readonly volumeMounts: readonly { readonly name: string; readonly subPath?: string }[];
  }[];
};

const SIDECAR_VOLUME = /^fleet-|-stable$/;

function withoutSidecar(deployment: Deployment): Deployment {
  const { metadata, spec } = deployment.spec.template;
  const {
    initContainers: _sidecar,
    shareProcessNamespace: _shared,
    volumes,
    containers,
    ...rest
  } = spec;
  const template = {
    metadata,
    spec: {
      ...rest,
      // Drop the subPath, which only a pod with a hand-written sidecar needs.
      containers: containers.map((container) => ({
        ...container,
        volumeMounts: container.volumeMounts.map(({ subPath: _folder, ...mount }) => mount),
      })),
      volumes: volumes
        .filter(({ name }) => !SIDECAR_VOLUME.test(name))
        .map((volume) =>
          volume.name === 'web-config'
            ? { name: volume.name, configMap: { name: 'web-config' } }
            : volume,
        ),
    },
  };
  return { ...deployment, spec: { ...deployment.spec, template: template as unknown as Template } };
}
