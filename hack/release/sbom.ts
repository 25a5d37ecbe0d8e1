/**
 * The SBOM (CycloneDX) and the provenance (SLSA) of each released file. They have no timestamps, so
 * two builds give equal bytes.
 */

/** A component in the format of CycloneDX. */
export type Component = {
  readonly 'bom-ref': string;
  readonly type: string;
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly cpe?: string;
  readonly hashes?: readonly { readonly alg: string; readonly content: string }[];
};

/** A file, or an image by the digest that a registry will give it. */
export type Subject = { readonly name: string; readonly sha256: string };

export function sbom(
  { name, sha256 }: Subject,
  version: string,
  components: readonly Component[],
): object {
  const unique = new Map(components.map((component) => [component['bom-ref'], component]));
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: {
      component: {
        'bom-ref': name,
        type: 'application',
        name,
        version,
        hashes: [{ alg: 'SHA-256', content: sha256 }],
      },
    },
    components: [...unique.values()],
  };
}

/**
 * Returns an unsigned in-toto statement. `fetched` has the downloads other than npm packages, which
 * the commit's lock file pins.
 */
export function provenance(
  { name, sha256 }: Subject,
  version: string,
  commit: string,
  fetched: readonly Component[],
): object {
  const unique = new Map(fetched.map((component) => [component.purl, component]));
  return {
    _type: 'https://in-toto.io/Statement/v1',
    subject: [{ name, digest: { sha256 } }],
    predicateType: 'https://slsa.dev/provenance/v1',
    predicate: {
      buildDefinition: {
        buildType: 'https://fleetreload.dev/make-release/v1',
        externalParameters: { version },
        resolvedDependencies: [
          { name: 'fleet-reload', digest: { gitCommit: commit } },
          ...[...unique.values()].map(({ purl, hashes = [] }) => ({
            uri: purl,
            digest: { sha256: hashes[0]?.content },
          })),
        ],
      },
      runDetails: { builder: { id: 'https://fleetreload.dev/make-release' } },
    },
  };
}

/** A package that a release has fetched from Debian or npm. */
export function fetchedComponent(
  name: string,
  version: string,
  sha256: string,
  architecture: string,
): Component {
  const isNpm = /^(node-|@oven\/bun-)/.test(name);
  const deb = `pkg:deb/debian/${name}@${encodeURIComponent(version)}?arch=${architecture}`;
  return {
    'bom-ref': `${name}@${version}/${architecture}`,
    type: 'library',
    name,
    version,
    purl: isNpm ? `pkg:npm/${name.replace('@', '%40')}@${version}` : deb,
    // Vulnerability scanners recognise Node by this CPE name.
    ...(name.startsWith('node-') && { cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*` }),
    hashes: [{ alg: 'SHA-256', content: sha256 }],
  };
}

/**
 * Returns the section of CHANGELOG.md for one version. Throws if the section is missing, because a
 * release needs notes.
 */
export function notesOf(changelog: string, version: string): string {
  const section = changelog
    .split(/^(?=## )/m)
    .find((part) => /^## ([^\s:]+)/.exec(part)?.[1] === version);
  if (section === undefined) throw new Error(`CHANGELOG.md has no heading \`## ${version}\``);
  return section.trimEnd().concat('\n');
}
