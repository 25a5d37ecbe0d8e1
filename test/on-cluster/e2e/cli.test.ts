/**
 * Runs each `kubectl reload` command on four nginx pods, and compares the output with
 * cli.golden.txt.
 */

import assert from 'node:assert/strict';
import { parse } from 'yaml';
import { CANARY } from '../../support/canary.ts';
import { kubectl } from '../../support/kubectl.ts';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { type Ended, plugin } from '../../support/plugin.ts';
import { storiesOf } from '../../support/story.ts';
import type { TestApp } from '../../support/test-app.ts';
import { transcript } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

const WITH_APPROVAL = [
  { upTo: 1, bake: '1s' },
  { upTo: '50%', bake: '1s', approval: 'Required' },
  { upTo: '100%', bake: '1s' },
];
const SLOW = WITH_APPROVAL.map(({ upTo }) => ({ upTo, bake: '1h' }));
const QUICK = WITH_APPROVAL.map(({ upTo }) => ({ upTo, bake: '1s' }));

const KIND = nginxKind({ replicas: 4, waves: WITH_APPROVAL, maxUnavailable: '50%' });

const POLICY = KIND.manifests.policy;

const story = storiesOf(KIND);

story('a session with kubectl reload matches cli.golden.txt', async (testApp, t) => {
  const { namespace } = testApp;
  const output = transcript('test/on-cluster/e2e/cli.golden.txt', namespace);
  const step = (title: string, act: () => Promise<void>) =>
    t.test(title, async () => {
      await act();
      output.matches(title);
    });
  /** `kubectl reload ARGS -n NAMESPACE`, in the transcript. */
  const reload = async (args: string, input = ''): Promise<Ended> => {
    const ended = await plugin([...splitArgs(args), '-n', namespace], { input });
    output.add(`kubectl reload ${args}`, ended);
    return ended;
  };

  await step('a workload at rest', async () => {
    assert.equal((await reload('get web')).status, 0);
    assert.equal((await reload('get nobody')).status, 1);
    await reload('history web');
    await reload('wait web --for=succeeded --timeout=1m');
    for (const command of ['get', 'get web', 'history web']) {
      const [json, yaml] = await Promise.all(
        ['json', 'yaml'].map((format) =>
          plugin([...splitArgs(command), '-n', namespace, '-o', format]),
        ),
      );
      assert.deepEqual(parse(yaml?.stdout ?? ''), JSON.parse(json?.stdout ?? ''), command);
    }
    const all = JSON.parse((await plugin(['get', '-A', '-o', 'json'])).stdout) as {
      items: { metadata: { namespace: string } }[];
    };
    assert.ok(all.items.some(({ metadata }) => metadata.namespace === namespace));
  });

  await step('a doctor who finds nothing, and one who is asked for nobody', async () => {
    // Between rollouts the counts are written each ten seconds at most.
    await testApp.until(
      'all sidecars are counted',
      ({ pods }) => pods?.connected === testApp.pods().length,
    );
    assert.equal((await reload(`doctor ${testApp.pods()[0]?.metadata.name}`)).status, 0);
    assert.equal((await reload('doctor nobody')).status, 1);
    assert.equal((await reload('doctor --system nowhere')).status, 1);
  });

  await step('files are checked', async () => {
    const files = ['2-config.yaml', '3-policy.yaml', '4-web.yaml'].map(
      (file) => `-f examples/nginx/${file}`,
    );
    output.add(
      `kubectl reload lint ${files.join(' ')}`,
      await plugin(['lint', ...splitArgs(files.join(' '))]),
    );
    const input = POLICY.replace('signal: SIGHUP', 'signal: SIGKILL').replace('waves:', 'wavs:');
    output.add('kubectl reload lint -f -', await plugin(['lint', '-f', '-'], { input }));
  });

  await step('a plan of what is there already, and of an edit', async () => {
    await reload('plan web');
    await reload('plan web --with hack/demo/edits/1-good.yaml');
    await reload('plan web --with examples/nginx/4-web.yaml');
  });

  await step(
    'a plan of a policy with new gates, and of policies that are not there yet',
    async () => {
      const gates = `
  gates:
    http: [{ name: health, port: 8080, path: /healthz, expect: { matches: ready } }]
    metrics:
      - { name: errors, prometheus: { address: 'http://prometheus.${namespace}:9090', query: vector(0.5) }, max: "1" }
      - { name: slow, prometheus: { address: 'http://nobody.${namespace}', query: slow }, max: "1" }
`;
      await reload('plan -f - --with hack/demo/edits/1-good.yaml', `${POLICY}${gates}`);
      await reload('plan -f -', POLICY);
      await reload('plan -f -', POLICY.replace('name: web', 'name: web-too'));
      await reload(
        'plan -f -',
        POLICY.replace('name: web', 'name: nobody').replaceAll('app: web', 'app: nobody'),
      );
      await reload('plan -f -', POLICY.replace('sources:', 'source:'));
      await reload('plan -f examples/nginx/3-policy.yaml');
      await reload('plan');
      await reload('plan wbe');
    },
  );

  await step('a rollout that waits for approval, and is followed', async () => {
    const rollout = await startRollout(testApp, page('v2'), /is waiting for approval/);
    await reload('get web');
    await reload('wait web --timeout=1s');
    await reload('approve web --wave 3');
    const over = new AbortController();
    try {
      // The output of a watch depends on timing, so it is not in the transcript.
      const followed = plugin(['get', 'web', '-w', '-n', namespace], {
        until: (stdout) => stdout.includes('Healthy'),
        givenUp: over.signal,
      });
      await reload("approve web --reason 'the canary looks good'");
      assert.equal((await testApp.ended(rollout)).status?.outcome, 'Succeeded');
      // The counts are current, because they were written with the rollout's last step.
      assert.equal((await reload('get')).status, 0);
      const { status, stdout } = await followed;
      assert.deepEqual(
        [status, stdout.trimEnd().split('\n').at(-1)],
        [0, `web Healthy, 4 of 4 applied: ${testApp.status().message}`],
      );
    } finally {
      over.abort();
    }
  });

  await step('a rollout that is paused, resumed, promoted and aborted', async () => {
    await testApp.patch({ waves: SLOW });
    const first = await startRollout(testApp, page('v3'), /is baking/);
    await reload("pause web --reason 'we look at errors'");
    await reload('resume web');
    await reload('resume web');
    await reload('promote web');
    await testApp.until(
      'wave 2 bakes',
      ({ wave, bakeStartTime }) => wave === 2 && bakeStartTime !== undefined,
    );
    await reload('promote web --full');
    assert.equal((await testApp.ended(first)).status?.outcome, 'Succeeded');
    const second = await startRollout(testApp, page('v4'), /is baking/);
    await reload("abort web --reason 'wrong day'");
    assert.equal((await testApp.ended(second)).status?.outcome, 'Aborted');
    await reload('get web');
    await reload('pause web');
    await reload('wait web');
  });

  await step('a revision that is retried, and one that is undone', async () => {
    await testApp.patch({ waves: QUICK });
    const { rollout: last = 0, quarantined = [] } = testApp.status();
    const revision = quarantined.at(-1)?.revision ?? '';
    await reload(`retry ${revision}`);
    await reload(`retry 0123456789abcdef --reason 'a hope'`);
    await reload(`retry ${revision} --reason 'the right day'`);
    assert.equal((await testApp.ended(last + 1)).status?.outcome, 'Succeeded');
    await reload("undo web --reason 'v4 is slow'");
    assert.equal((await testApp.ended(last + 2)).status?.outcome, 'Succeeded');
    await testApp.serves('v3');
    await reload(`undo web --to 0123456789abcdef`);
    await reload('history web -o wide');
    await reload('plan web --with hack/demo/edits/1-good.yaml');
    await reload(`diff ${testApp.status().stableRevision} ${revision}`);
    await reload(`diff ${revision} 0123456789abcdef`);
  });

  await step('a namespace that is frozen', async () => {
    // freeze and unfreeze take the namespace as an argument.
    await reload(`freeze ${namespace} --reason 'the audit is on'`);
    await reload(`freeze nowhere`);
    await testApp.edit(page('v5'));
    await testApp.until('it waits for the freeze', ({ message }) => /frozen/.test(message ?? ''));
    await reload('get -o wide');
    const { rollout = 0 } = testApp.status();
    await reload(`unfreeze ${namespace}`);
    await reload(`unfreeze ${namespace}`);
    await reload('wait web --for=succeeded --timeout=1m');
    // While it was frozen, nothing began.
    assert.equal((await testApp.ended(rollout + 1)).status?.outcome, 'Succeeded');
  });

  await step('a Secret, of which only names and sizes are shown', async () => {
    const revisions: string[] = [];
    for (const password of [`${CANARY} hunter2`, `${CANARY} correct horse`]) {
      await kubectl(['apply', '-n', namespace, '-f', '-'], secretAndPolicy(password));
      await testApp.until('its revision is kept', () => {
        const { stableRevision = '', candidateRevision = stableRevision } = testApp.status('keys');
        const isNew = candidateRevision !== '' && !revisions.includes(candidateRevision);
        if (isNew) revisions.push(candidateRevision);
        return isNew;
      });
    }
    const { stdout } = await reload(`diff ${revisions.join(' ')}`);
    assert.doesNotMatch(stdout, /canary|hunter2|correct horse/);
  });
});

/** Splits arguments as a shell does, keeping quoted text together. */
function splitArgs(args: string): readonly string[] {
  return [...args.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, word = '']) => quoted ?? word);
}

/**
 * A Secret and a policy that matches no pods. The first content is stable at once, and later edits
 * wait for pods.
 */
function secretAndPolicy(password: string): string {
  return `
apiVersion: v1
kind: Secret
metadata: { name: keys }
stringData: { password: ${password}, user: web }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: keys }
spec:
  sources: [{ secret: { name: keys } }]
  targets: { selector: { matchLabels: { app: nobody } } }
  handle: { http: { port: 8080, path: /-/reload } }
`;
}

/** Applies an edit, and waits until the status matches `message`. Returns the rollout's number. */
async function startRollout(testApp: TestApp, content: string, message: RegExp): Promise<number> {
  const next = (testApp.status().rollout ?? 0) + 1;
  await testApp.edit(content);
  await testApp.until(
    `rollout ${next} says ${message}`,
    (it) => it.rollout === next && message.test(it.message ?? ''),
  );
  await until(`web-${next} is there`, async () => (await testApp.reload(next)) !== null);
  return next;
}
