import { stringify } from 'yaml';

type Archive = { readonly platform: string; readonly archive: string; readonly sha256: string };

/** For krew, which installs plugins of kubectl. It reads the archives where DOWNLOADS says; with `--archive` it asks no server. */
export function krewManifest(version: string, archives: readonly Archive[]): string {
  const downloads = process.env.DOWNLOADS ?? 'https://example.com/fleet-reload';
  return stringify({
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'reload' },
    spec: {
      version: `v${version}`,
      shortDescription: 'Roll config out over running pods in canary waves',
      platforms: archives.map(({ platform, archive, sha256 }) => {
        const [os, arch] = platform.split('-');
        return { selector: { matchLabels: { os, arch } }, uri: `${downloads}/${archive}`, sha256, bin: 'kubectl-reload' };
      }),
    },
  });
}
