/**
 * The first example of docs/guides/fleets.md: a chart with a checksum, for staging and two tenants
 * with their own values. Each has two pods.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { isReady } from './containers.ts';
import { kubectl } from './kubectl.ts';
import { blocksOf } from './pages.ts';
import { containerOf, createShop, workloadOf } from './shop.ts';
import type { Stage } from './story.ts';
import { until } from './until.ts';

const REPLICAS = 2;
/** The app is Ready until somebody removes its file. */
const APP = 'echo $version of $tenant >/dev/shm/version; exec httpd -f -p 8080 -h /dev/shm';

/** The guide's code block for that file. */
export function fromFleetGuide(file: string): string {
  const block = blocksOf('docs/guides/fleets.md').find(({ text }) => text.startsWith(`# ${file}`));
  return block?.text ?? assert.fail(`docs/guides/fleets.md has no block for ${file}`);
}

export async function createTenants(stage: Stage) {
  const fleet = stage.namespace;
  const names = ['staging', 'shop-a', 'shop-b'].map((it) => `${fleet}-${it}`);
  const describeClass = (lastBake: string) => ({
    waves: [
      { upTo: 1, bake: '1s' },
      { upTo: '100%', bake: lastBake },
    ],
    fleet: { sources: ['ConfigMap/base'], maxWait: '1h' },
  });
  const openShop = async (namespace: string) => {
    const shop = await createShop({ ...stage, namespace }, describeClass('1h'));
    const stageLabel = `fleetreload.dev/stage=${namespace === names[0] ? 1 : 2}`;
    await shop.run(
      'label',
      'namespace',
      namespace,
      `fleetreload.dev/fleet=${names[0]}`,
      stageLabel,
    );
    await shop.protect();
    return { ...shop, namespace };
  };
  const shops = await Promise.all(names.map(openShop));
  const [staging = assert.fail(), ...others] = shops;

  /** Waits until all pods of the namespace answer with the version. */
  const serveIn = ({ namespace, pods }: typeof staging, version: string) =>
    until(`the pods of ${namespace} serve ${version}`, async () => {
      const ready = pods().filter(isReady);
      const answers = await Promise.all(ready.map(({ status }) => ask(status?.podIP)));
      return answers.join('') === `${version} of ${namespace}\n`.repeat(REPLICAS);
    });
  const othersSay = (code: string) =>
    until(`the tenants say ${code}`, () =>
      others.every((shop) => shop.status().reasons?.some(({ reason }) => reason === code)),
    );

  const cwd = mkdtempSync(join(tmpdir(), 'tenants-'));
  stage.t.after(() => rmSync(cwd, { recursive: true }));
  const helm = (...args: readonly string[]) =>
    promisify(execFile)(process.env['HELM'] ?? 'helm', args, { cwd });
  /** Returns what Helm has warned of. */
  const upgradeAll = async (version: string, deadlineSeconds = '86400') => {
    for (const [path, text] of Object.entries(describeChart(names, version))) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), text.replace('86400', deadlineSeconds));
    }
    const upgrade = ['upgrade', '--install', 'shop', './chart', `--set=commit=${version}`];
    const results = await Promise.all(
      names.map((it) => helm(...upgrade, '-n', it, '-f', `chart/tenants/${it}.yaml`)),
    );
    return results.map(({ stderr }) => stderr).join('');
  };

  return {
    names,
    shops,
    helm,
    upgradeAll,
    othersSay,
    files: (version: string) => describeChart(names, version),
    /** It is an hour at first, so staging does not pass a change by itself. */
    setLastBake: (bake: string) => Promise.all(shops.map((it) => it.setClass(describeClass(bake)))),
    /** For each namespace, how many pods it has had beyond its first ones. */
    countNewPods: () => shops.map(({ seen }) => seen.size - REPLICAS),
    serve: async (version: string) => {
      for (const shop of shops) {
        await serveIn(shop, version);
        await until(`${shop.namespace} is Healthy`, () => shop.status().phase === 'Healthy');
      }
    },
    /** The version `late` reaches all pods of staging, and only then do they fail. */
    breakStaging: async () => {
      await serveIn(staging, 'late');
      await othersSay('AwaitingStage');
      const remove = ['--', 'rm', '/dev/shm/version'];
      for (const { metadata } of staging.pods())
        await kubectl(['exec', '-n', staging.namespace, metadata.name, ...remove]);
      await othersSay('FleetStopped');
    },
  };
}

function ask(ip: string | undefined): Promise<string> {
  return fetch(`http://${ip}:8080/version`, { signal: AbortSignal.timeout(5_000) })
    .then((response) => response.text())
    .catch(() => '');
}

/** Contents by path. */
function describeChart(names: readonly string[], version: string): Record<string, string> {
  const { selector, template } = workloadOf('web').spec;
  const container = {
    ...containerOf('base'),
    command: ['sh', '-c', APP],
    readinessProbe: { httpGet: { path: '/version', port: 8080 }, periodSeconds: 1 },
  };
  // The guide's block ends within the template's metadata.
  const spec = `${fromFleetGuide('templates/deployment.yaml')}
    labels: ${JSON.stringify(template.metadata.labels)}
  spec: ${JSON.stringify({ ...template.spec, containers: [container] })}
selector: ${JSON.stringify(selector)}
replicas: ${REPLICAS}`;
  const head = stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' } });
  const ownValues = names.map(
    (tenant) => [`chart/tenants/${tenant}.yaml`, stringify({ config: { tenant } })] as const,
  );
  return {
    'chart/Chart.yaml': stringify({ apiVersion: 'v2', name: 'shop', version: '0.1.0' }),
    'chart/values.yaml': stringify({ config: { version } }),
    'chart/templates/config.yaml': fromFleetGuide('templates/config.yaml'),
    'chart/templates/deployment.yaml': `${head}spec:\n${spec.replaceAll(/^/gm, '  ')}\n`,
    ...Object.fromEntries(ownValues),
  };
}
