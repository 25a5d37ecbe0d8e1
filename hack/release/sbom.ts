/** What goes with each file of a release: what is in it (CycloneDX), and what it was made of (SLSA provenance). Nothing in them has a time: two builds compare equal. */

/** As CycloneDX names it. */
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

export function sbom({ name, sha256 }: Subject, version: string, components: readonly Component[]): object {
  const unique = new Map(components.map((component) => [component['bom-ref'], component]));
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { 'bom-ref': name, type: 'application', name, version, hashes: [{ alg: 'SHA-256', content: sha256 }] } },
    components: [...unique.values()],
  };
}

/** An in-toto statement, not signed: whoever publishes the release signs it. `fetched`: what came from outside; npm's packages are locked in the commit. */
export function provenance({ name, sha256 }: Subject, version: string, commit: string, fetched: readonly Component[]): object {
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
          ...[...unique.values()].map(({ purl, hashes = [] }) => ({ uri: purl, digest: { sha256: hashes[0]?.content } })),
        ],
      },
      runDetails: { builder: { id: 'https://fleetreload.dev/make-release' } },
    },
  };
}

/** A package that hack/release/base.sh or hack/release/plugin.sh fetched. */
export function fetchedComponent(name: string, version: string, sha256: string, architecture: string): Component {
  const isNpm = /^(node-|@oven\/bun-)/.test(name);
  const deb = `pkg:deb/debian/${name}@${encodeURIComponent(version)}?arch=${architecture}`;
  return {
    'bom-ref': `${name}@${version}/${architecture}`,
    type: 'library',
    name,
    version,
    purl: isNpm ? `pkg:npm/${name.replace('@', '%40')}@${version}` : deb,
    // By this, scanners know Node itself.
    ...(name.startsWith('node-') && { cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*` }),
    hashes: [{ alg: 'SHA-256', content: sha256 }],
  };
}

/** What CHANGELOG.md says of one version. Throws where it says nothing: a release needs notes. */
export function notesOf(changelog: string, version: string): string {
  const section = changelog.split(/^(?=## )/m).find((part) => part.startsWith(`## ${version}`));
  if (section === undefined) throw new Error(`CHANGELOG.md has no heading \`## ${version}\``);
  return section.trimEnd().concat('\n');
}
