/**
 * A story is a test on a real cluster. It has a namespace of its own, so stories run in any order
 * and side by side.
 */

import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { KubeObject } from '../../lib/kube/client.ts';
import { type Cluster, createCluster } from './cluster.ts';
import { keepNamespaceText } from './cluster-text.ts';
import { linesOf } from './containers.ts';
import { kubectl } from './kubectl.ts';
import { installOperator, type Operator } from './operator.ts';
import { createTestApp, type Kind, type TestApp } from './test-app.ts';

/**
 * The fixtures of a story. `namespace` is only a name: the story creates the namespace itself,
 * usually with `createTestApp`. It is deleted afterwards, along with any named `<namespace>-…`.
 */
export type Stage = {
  readonly namespace: string;
  readonly cluster: Cluster;
  readonly operator: Operator;
  readonly t: TestContext;
};

/**
 * `values` are for the chart, as `--set` takes them. Only stories in test/on-cluster/disruptive can
 * have values.
 */
export type StoryOptions = { readonly values?: readonly string[] };

/**
 * If the story fails, its error also has the state of the namespace and the operator's last lines.
 */
export function story(
  title: string,
  act: (stage: Stage) => Promise<void>,
  { values = [] }: StoryOptions = {},
): void {
  void test(title, async (t) => {
    const file = basename(t.filePath ?? 'story', '.test.ts');
    const namespace = `${file}-${createHash('sha256').update(title).digest('hex').slice(0, 5)}`;
    const cluster = await createCluster();
    t.after(() => cluster.close());
    const operator = await installOperator(cluster, values);
    const stage = { namespace, cluster, operator, t };
    try {
      await act(stage);
    } catch (error) {
      if (error instanceof Error) error.stack = `${error.stack}\n${await describeState(stage)}`;
      // A broken cluster fails the clean-up, too. The story's own error says more.
      await removeNamespaces(stage).catch(() => {});
      throw error;
    }
    await removeNamespaces(stage);
  });
}

/**
 * Stories that each begin with a new test app of one kind.
 *
 *     const story = storiesOf(nginxKind({ replicas: 4, … }));
 *     story('a good edit reaches every pod', async (testApp) => { … });
 */
export function storiesOf(kind: Kind, options: StoryOptions = {}) {
  return (title: string, act: (testApp: TestApp, t: TestContext) => Promise<void>): void =>
    story(
      title,
      async ({ namespace, cluster, operator, t }) =>
        act(await createTestApp(namespace, kind, cluster, operator), t),
      options,
    );
}

async function removeNamespaces({ namespace, cluster: { kube }, operator }: Stage): Promise<void> {
  const { items } = await kube.list<KubeObject>('/api/v1/namespaces');
  for (const name of items
    .map(({ metadata }) => metadata.name)
    .filter((it) => `${it}-`.startsWith(`${namespace}-`))) {
    // The tests in test/on-cluster/hygiene search these for the bytes of Secrets.
    if (process.env['HYGIENE'] !== undefined) await keepNamespaceText(name, operator);
    await kube.remove(`/api/v1/namespaces/${name}`).catch(() => {});
  }
}

/** At most 45 lines: what an engineer on call asks for first. */
async function describeState({ namespace, cluster, operator }: Stage): Promise<string> {
  const get = async (...args: readonly string[]) =>
    (await kubectl(['get', ...args, '-n', namespace])).trimEnd().split('\n');
  const log = () => operator.pods().flatMap((pod) => linesOf(pod, 'operator'));
  const statuses = async () => {
    const { items } = await cluster.kube.list<ReloadPolicy>(
      `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`,
    );
    return items.flatMap(
      ({ metadata, status: { phase, outcome, message, rollout, wave, pods, ...rest } = {} }) => [
        `${metadata.name}: ${JSON.stringify({ phase, outcome, rollout, wave, pods })}`,
        `${metadata.name}: ${message}`,
        `${metadata.name}: ${JSON.stringify(rest)}`,
      ],
    );
  };
  const parts: readonly (readonly [
    title: string,
    maxLines: number,
    read: () => Promise<readonly string[]> | readonly string[],
  ])[] = [
    [`the status of the policies in ${namespace}`, 6, statuses],
    ['the pods', 10, () => get('pods', '-o', 'wide')],
    [
      'the last warning Events',
      6,
      () =>
        get('events', '--field-selector=type=Warning', '--sort-by=.lastTimestamp', '--no-headers'),
    ],
    [
      "the operator's last warnings",
      4,
      () => log().filter((line) => /"level":"(warn|error|fatal)"/.test(line)),
    ],
    [
      "the operator's last lines about this namespace",
      14,
      () => log().filter((line) => line.includes(namespace)),
    ],
  ];
  const texts = parts.map(async ([title, maxLines, read]) => {
    const lines = await Promise.try(read).catch((error: unknown) => [
      `cannot be read: ${String(error).split('\n')[0]}`,
    ]);
    return [`── ${title}`, ...lines.slice(-maxLines)].join('\n');
  });
  return (await Promise.all(texts)).join('\n');
}
