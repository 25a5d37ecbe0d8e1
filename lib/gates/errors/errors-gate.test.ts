/**
 * Tests the errors gate with fake logs and metrics. By default web-7 is the canary, and web-1 and
 * web-2 are the control: the pods on stable that it is compared with.
 *
 * As the evidence against the canary grows, the state goes from `alike` through `rising` and
 * `suspect` to `certain`.
 */

import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { Profile } from '../../../crds/profile.ts';
import { createHttpClient } from '../../http/http-client.ts';
import { KubeError } from '../../kube/errors.ts';
import type { Measure } from '../../model/situation.ts';
import { turnedClock } from '../../process/testing/turned-clock.ts';
import { workloadId } from '../../workloads/workload-id.ts';
import type { GateContext } from '../gate.ts';
import { mapGates } from '../table.ts';
import { aBake, aServer } from '../testing/a-bake.ts';
import { createBaselines } from './baselines.ts';
import { errorsGate } from './errors-gate.ts';
import { parseLog, parseStart } from './pods/log-lines.ts';

type Given = {
  readonly errors?: object;
  readonly canary?: readonly string[];
  readonly control?: readonly string[];
  /** `fresh` pods are on stable and have just started. `warm` canaries passed the first wave. */
  readonly secondTry?: { readonly fresh?: readonly string[]; readonly warm?: readonly string[] };
  readonly port?: number;
  readonly profile?: Profile['counters'];
  /** The pods of the baseline, and those after a rollback. */
  readonly before?: readonly string[];
  /** The baseline is from before the first wave. */
  readonly isEarly?: true;
  readonly plan?: Partial<Measure>;
  readonly returned?: readonly string[];
  readonly probe?: object;
  readonly containers?: (pod: string) => readonly string[];
  readonly log?: (pod: string, container: string) => string;
};

/**
 * A pod's uid is its name, and begins with the name of its workload. Returns the result of the last
 * round.
 */
async function measure(rounds: number, given: Given) {
  const {
    errors = {},
    canary = ['web-7'],
    control = ['web-1', 'web-2'],
    port,
    containers = () => ['app'],
    log = () => '',
  } = given;
  const logsRead: string[] = [];
  const podIn = (path: string) => path.split('/')[6] ?? '';
  const kube = {
    list: async (_path: string, { query }: { query: { fieldSelector: string } }) => {
      const pod = query.fieldSelector.replace('metadata.name=', '');
      const annotations = port && {
        'prometheus.io/port': String(port),
        'prometheus.io/path': `/${pod}`,
      };
      return {
        items: [
          {
            metadata: { annotations },
            spec: {
              containers: containers(pod).map((name) => ({
                name,
                readinessProbe: given.probe,
                ...(name === 'fleet-reload' && {
                  volumeMounts: [{ mountPath: '/fleet/state' }],
                }),
              })),
            },
          },
        ],
      };
    },
    watch: async (path: string, { query }: { query: { container: string } }) => {
      logsRead.push(podIn(path));
      return Readable.from([
        log(podIn(path), query.container).replaceAll(/^(?=.)/gm, '2026-12-26T10:00:00Z '),
      ]);
    },
  } as unknown as GateContext['kube'];
  const podOf = (name: string) => ({
    name,
    ip: '127.0.0.1',
    owner: workloadId('Deployment', name.split('-')[0] ?? ''),
    ...(!/unready/.test(name) && { readySince: 1 }),
  });
  const bake = aBake({
    gates: { errors },
    measure: { canary, control, ...given.secondTry, ...given.plan },
  });
  const spec = { ...(bake.policy.spec.gates.errors ?? assert.fail()), name: 'errors' };
  const baselines = createBaselines(
    spec,
    {
      kube,
      podOf,
      ask: createHttpClient(turnedClock(), () => true),
      inTurn: (work) => work(),
      countersOf: () => given.profile,
    },
    turnedClock().now,
  );
  const { signal } = new AbortController();
  await baselines.take(bake.policy, given.before ?? [], signal, given.isEarly);
  const run = async (measure: typeof bake.measure) => {
    const gate = errorsGate(spec, podOf, baselines);
    // One round begins the first interval, and one is the warm-up.
    for (let round = 0; round < rounds; round += 1)
      await gate.measure({ ...bake, measure }, signal);
    return await gate.measure({ ...bake, measure }, signal);
  };
  const ofBake = await run(bake.measure);
  const outcome = given.returned
    ? await run({ ...bake.measure, canary: given.returned, control: [], isAfterRollback: true })
    : ofBake;
  assert.equal(outcome.kind, 'compared');
  return { ...outcome, logsRead };
}

const failsOn = (name: string) => (pod: string) =>
  pod === name ? 'ERROR password=hunter2\n'.repeat(20) : 'INFO fine\n';

/**
 * Serves each pod's counters: 100 more requests at each read. `errorsAt` gives the total of errors.
 */
function counters(
  errorsAt: (pod: string, read: number) => number,
  name = 'http_requests_total',
): RequestListener {
  const reads = new Map<string, number>();
  return ({ url = '' }, response) => {
    const read = (reads.get(url) ?? 0) + 1;
    reads.set(url, read);
    const errors = errorsAt(url.slice(1), read);
    response.end(
      `${name}{code="500"} ${errors}\n${name}{code="200"} ${9000 + 100 * read - errors}\n`,
    );
  };
}

test('the gate is on by default, is renamed if another gate is called errors, and can be disabled', () => {
  const planned = (gates: object) =>
    mapGates(aBake({ gates }).policy.spec.gates, (kind, entry) => kind.plan(entry));
  assert.deepEqual(planned({}), [{ kind: 'errors', name: 'errors', dryRun: false }]);
  assert.deepEqual(planned({ errors: { mode: 'Observe' } }), [
    { kind: 'errors', name: 'errors', dryRun: true },
  ]);
  assert.deepEqual(planned({ errors: { mode: 'Disabled' } }), []);
  assert.equal(
    planned({ http: [{ name: 'errors', port: 80, path: '/' }] })[1]?.name,
    'gates.errors',
  );
});

test('a canary that logs errors is suspect, and the verdict does not quote its log', async () => {
  const { state, message } = await measure(5, { log: failsOn('web-7') });
  assert.equal(state, 'suspect');
  assert.equal(
    message,
    'web-7 had 80 errors (120 per pod per minute); 2 pods on stable had 0, by log lines at error level',
  );
});

test('errors that a pod counted before its reload are ignored', async (t) => {
  const { port } = await aServer(
    t,
    counters((pod) => (pod === 'web-7' ? 5000 : 0)),
  );
  const { message } = await measure(5, { port });
  assert.equal(
    message,
    '400 requests; errors like stable, by http_requests_total; latency not judged',
  );
});

test('a counter that was reset loses one interval', async (t) => {
  const { port } = await aServer(
    t,
    counters((pod, read) => (pod === 'web-7' ? 50 * (read < 3 ? read + 9 : read) : 0)),
  );
  assert.match((await measure(6, { port })).message, /^web-7 failed 200 of 400 requests/);
});

test('an endless metrics response is abandoned, and the logs are used instead', async (t) => {
  const { port, asked } = await aServer(t, (_request, response) =>
    response.write(Buffer.alloc(3 << 20)),
  );
  assert.equal((await measure(5, { port, log: failsOn('web-7') })).state, 'suspect');
  // The gate gives up on each of the three pods after two failures.
  assert.equal(asked.length, 3 * 2);
});

test("the app's own counter or pattern replaces the usual signals", async (t) => {
  const { port } = await aServer(
    t,
    counters((pod, read) => (pod === 'web-7' ? 50 * read : 0), 'jobs_total'),
  );
  const counted = await measure(5, {
    port,
    errors: { counter: { errors: 'jobs_total{code="500"}', requests: 'jobs_total' } },
  });
  assert.deepEqual([counted.state, counted.logsRead], ['suspect', []]);
  assert.equal(
    (await measure(5, { errors: { pattern: 'hunter\\d' }, log: failsOn('web-7') })).state,
    'suspect',
  );
  assert.equal(
    (await measure(5, { errors: { pattern: 'no backend' }, log: failsOn('web-7') })).state,
    'alike',
  );
});

test('without the right to read logs nothing is judged, and the API server is not asked again', async () => {
  const log = () => {
    throw new KubeError('pods/log is forbidden', { status: 403, reason: 'Forbidden' });
  };
  const { message, logsRead } = await measure(5, { log });
  assert.deepEqual(
    [message, logsRead.length],
    ['not judged: the operator may not read logs: set the Helm value podLogs', 3],
  );
});

test('a right to read logs that is missing for a moment does not blind the gate', async () => {
  const usual = failsOn('web-7');
  let reads = 0;
  const log: typeof usual = (...args) => {
    reads += 1;
    if (reads === 4) throw new KubeError('forbidden', { status: 403, reason: 'Forbidden' });
    return usual(...args);
  };
  assert.equal((await measure(6, { log })).state, 'suspect');
  assert.ok(reads > 6);
});

test('a pod is compared only with Ready pods of its own workload', async () => {
  const alone = await measure(5, { control: ['web-unready', 'worker-1'], log: failsOn('web-7') });
  assert.deepEqual(
    [alone.message, alone.logsRead],
    ['not judged: it needs a Ready canary, and a Ready pod on stable or a baseline', []],
  );
  const unready = await measure(5, { canary: ['web-unready'], log: failsOn('web-7') });
  assert.match(unready.message, /needs a Ready canary/);
  const both = await measure(5, {
    canary: ['web-7', 'worker-7'],
    control: ['web-1', 'worker-1'],
    log: failsOn('worker-7'),
  });
  assert.match(both.message, /^worker-7 had 80 errors .*; 1 pod on stable/);
});

test("a container that only the new template has, a mesh's proxy and our sidecar are not read", async () => {
  const containers = (pod: string) => [
    'istio-proxy',
    'fleet-reload',
    'app',
    ...(pod === 'web-7' ? ['agent'] : []),
  ];
  const log = (pod: string, container: string) =>
    container === 'app' ? 'INFO fine\n' : failsOn('web-7')(pod);
  assert.equal((await measure(5, { containers, log })).state, 'alike');
});

test('in a second try, errors that a new pod on stable has too are a warm-up, and later waves compare only warm pods', async () => {
  const control = ['web-1', 'web-2', 'web-3', 'web-4', 'web-5', 'web-6'];
  // web-6 logs 8 error lines, of 23 characters each.
  const log = (pod: string) => failsOn('web-7')(pod) + failsOn('web-6')(pod).slice(0, 23 * 8);
  assert.equal((await measure(9, { control, log })).state, 'certain');
  assert.equal(
    (await measure(9, { control, log, secondTry: { fresh: ['web-6'] } })).state,
    'alike',
  );
  assert.equal(
    (await measure(9, { control, log, secondTry: { fresh: ['web-5'] } })).state,
    'certain',
  );
  assert.equal(
    (await measure(9, { canary: ['web-7', 'web-8'], log, secondTry: { warm: ['web-8'] } })).state,
    'alike',
  );
});

test('at most ten pods are read, whatever the size of the workload', async () => {
  // At most five canaries and five pods on stable are read. The workloads app0 and app1 share that
  // limit, so each gets two pods per side.
  const pods = (side: string) => Array.from({ length: 900 }, (_, i) => `app${i % 2}-${side}${i}`);
  assert.equal(
    (await measure(1, { canary: pods('new'), control: pods('old') })).logsRead.length,
    8,
  );
  assert.equal(
    (
      await measure(1, {
        canary: pods('new').filter((it) => it.startsWith('app0')),
        control: pods('old'),
      })
    ).logsRead.length,
    10,
  );
});

test('a truncated log covers the time span of its complete lines', () => {
  const log =
    '2026-12-26T10:00:00.000000001Z a\n2026-12-26T10:00:00.500000001Z b c\n2026-12-26T10:00:09Z cut';
  assert.deepEqual(parseLog(log, log.length, 10), { lines: ['a', 'b c'], seconds: 0.5 });
  assert.equal(parseLog(log, log.length + 1, 10)?.seconds, 10);
  assert.equal(
    parseLog(`2026-12-26T10:00:00Z ${'\0'.repeat(999)}`, 1000, 10),
    null,
    'a single truncated line gives no sample',
  );
});

test("a pod's start is the first minute after it was Ready, unless its log was rotated", () => {
  const log = '2026-12-26T10:00:00Z a\n2026-12-26T10:00:30Z b\n2026-12-26T10:05:00Z c\n';
  const startAt = (time: string) => parseStart(log, 1000, Date.parse(`2026-12-26T${time}Z`));
  assert.deepEqual(startAt('10:00:10'), { lines: ['b'], seconds: 60 });
  assert.equal(startAt('09:00:00'), null);
});

test('a single pod is compared with its predecessor, and again after the rollback', async () => {
  const only = { control: [], before: ['web-1'], log: failsOn('web-7') };
  const { state, isAgainstBefore, message } = await measure(2, only);
  assert.deepEqual([state, isAgainstBefore], ['certain', true]);
  assert.match(message, /^web-7 had 40 errors .*; before the change it was 0 per pod/);

  const returned = ['web-8'];
  assert.equal((await measure(2, { ...only, returned })).state, 'not judged');
  const inOutage = (pod: string) => failsOn('web-7')(pod) + failsOn('web-8')(pod);
  assert.equal((await measure(2, { ...only, returned, log: inOutage })).state, 'certain');
});

test('a profile names the counters of its program', async (t) => {
  const { port } = await aServer(
    t,
    counters((pod, read) => (pod === 'web-7' ? 90 * read : 0), 'jobs_total'),
  );
  const profile = { requests: 'jobs_total', errors: 'jobs_total{code="500"}' };
  assert.equal((await measure(2, { port })).state, 'suspect', 'it is only a failure counter');
  assert.equal((await measure(2, { port, profile })).state, 'certain');
});

const logs = (onCanary: string, onStable: string) => (pod: string) =>
  pod === 'web-7' ? onCanary : onStable;
const REFUSED = 'link 17 refused for swordfish\n';
const NOISE = 'handshake failed\n'.repeat(200);

test('failures in an unknown format stop a canary, and only the shape quotes them', async () => {
  const { state, message, shape, signals } = await measure(2, {
    log: logs(REFUSED.repeat(20), ''),
  });
  assert.deepEqual(
    [state, shape, signals],
    ['certain', 'link <_> refused for swordfish', ['LogLines']],
  );
  assert.match(message, /^web-7 logged 40 errors .* by log lines that say failure$/);
});
/** Postfix calls a client without a reverse name `unknown`. */
const mails = (...middle: readonly string[]) =>
  ['connect from unknown[10.0.0.7]', ...middle, 'disconnect from unknown[10.0.0.7] quit=1']
    .map((line) => `Jan 04 06:34:49 mail postfix/smtpd[174]: ${line}\n`)
    .join('')
    .repeat(30);
const ACCEPTED = '4F1A2: client=unknown[10.0.0.7]';
const REJECTED = 'NOQUEUE: reject: RCPT from unknown[10.0.0.7]: 454 4.7.1 Relay access denied';
const QUEUED = ['4F1A2: queue active', '4F1A2: status=sent', '4F1A2: removed'];
const retries = (outcome: string) => `queue retry-failed: job ${outcome}\n`.repeat(30);

for (const [why, onCanary, onStable, isFault] of [
  ['a doubtful word in every line hides no failure', mails(REJECTED), mails(ACCEPTED), true],
  ['nor does it in half of the lines', mails(REJECTED), mails(ACCEPTED, ...QUEUED), true],
  ['a clear word in every line hides no failure', retries('refused'), retries('done'), true],
  ['a line with a usual word may change', mails(`${ACCEPTED} tls`), mails(ACCEPTED), false],
  ['usual failures may go on beside a usual word', mails(REJECTED), mails(REJECTED), false],
  [
    'frequent failures may get an unknown level',
    `err ${REFUSED}`.repeat(30),
    REFUSED.repeat(30),
    false,
  ],
  ['noise hides no new failure', NOISE + REFUSED.repeat(20), NOISE, true],
  ['the usual failures may be reworded', 'tls: unable to agree\n'.repeat(200), NOISE, false],
  ['the usual failures may get a level', 'ERROR link\n'.repeat(3), REFUSED.repeat(3), false],
  ['noise without a level hides no errors', NOISE + 'ERROR a\n'.repeat(4), NOISE, true],
  ['retries hide no errors', `${'INFO again\n'.repeat(6)}ERROR a\n`.repeat(4), '', true],
  ['a new access log may show the usual 404s', 'GET /a 200 \nGET /b 404 \n'.repeat(20), '', false],
  ['a verbose log may reveal failures', `${'step\n'.repeat(9)}${REFUSED}`.repeat(20), '', false],
  ['a verbose log may reveal rare errors', `${'step\n'.repeat(40)}ERROR a\nERROR b\n`, '', false],
  ['a verbose log hides no frequent errors', `${'step\n'.repeat(9)}ERROR a\n`.repeat(20), '', true],
  ['a quiet app fails with a few failures without a level', REFUSED.repeat(3), '', true],
  [
    'a busy app may have a few failures without a level',
    'done\n'.repeat(90) + REFUSED.repeat(3),
    'done\n'.repeat(90),
    false,
  ],
] as const)
  test(why, async () => {
    const { state } = await measure(12, { log: logs(onCanary, onStable) });
    assert.equal(['rising', 'suspect', 'certain'].includes(state), isFault, state);
  });

test('a rare failure that only the canary logs puts the early pass off', async () => {
  assert.equal((await measure(6, { log: logs(REFUSED, '') })).hasSeenEnough, undefined);
  assert.equal((await measure(6, { log: logs(REFUSED, REFUSED) })).hasSeenEnough, true);
});

test('an unknown counter can stop a canary, but its silence proves nothing', async (t) => {
  const rising = counters((pod, read) => (pod === 'web-7' ? 50 * read : 0), 'puts_total');
  const { port } = await aServer(t, rising);
  assert.match((await measure(5, { port })).message, /^web-7 counted .* by puts_total$/);
  const { state, signals } = await measure(5, { port, canary: ['web-8'] });
  assert.deepEqual([state, signals], ['not judged', []]);
});

/** web-0 stands for the pods before the edit and after a rollback that has cured them. */
const SPLIT: Given = {
  before: ['web-0'],
  isEarly: true,
  log: (pod) => (pod === 'web-0' ? 'INFO fine\n' : 'ERROR peer\n'.repeat(20)),
};

test('a fault that begins on both sides with the canary fails after four intervals', async () => {
  const early = await measure(3, SPLIT);
  assert.deepEqual([early.state, early.hasSeenEnough], ['rising', undefined]);
  const { state, isAgainstBefore, isSplit } = await measure(4, SPLIT);
  assert.deepEqual([state, isAgainstBefore, isSplit], ['certain', true, true]);
});

test('a shared fault is checked again after the rollback', async () => {
  assert.equal((await measure(4, { ...SPLIT, returned: ['web-0'] })).state, 'not judged');
  assert.equal((await measure(4, { ...SPLIT, returned: ['web-1'] })).state, 'certain');
});

test('a fault from before the canary is not shared', async () => {
  assert.equal((await measure(4, { ...SPLIT, before: ['web-1'] })).state, 'alike');
});

for (const plan of [{ isReportOnly: true }, { isLastTry: true }] as const)
  test(`a shared fault is only reported with ${Object.keys(plan).join()}`, async () => {
    const log = (pod: string) => (pod === 'web-0' ? '' : NOISE);
    const { state, message } = await measure(4, { ...SPLIT, log, plan });
    assert.equal(state, 'not judged');
    assert.match(message, /^tolerated: pods on stable fail like the canary/);
  });

test('a few failures in unknown words undo no revocation', async () => {
  const given = { log: logs(REFUSED.repeat(3), ''), plan: { secretChange: 'Delivered' } } as const;
  const { state, finding } = await measure(12, given);
  assert.deepEqual([state, finding], ['not judged', 'MoreErrors']);
});

test('a signal is named only if each workload shows it', async () => {
  const log = (pod: string) => (pod.startsWith('web') ? 'GET /a 200 \n' : 'done\n').repeat(20);
  const pods = { canary: ['web-7', 'worker-7'], control: ['web-1', 'worker-1'] };
  assert.deepEqual((await measure(2, { ...pods, log })).signals, ['LogLines']);
});

test("a healthy workload does not hide another workload's finding", async () => {
  const log = (pod: string) =>
    ({ 'worker-7': REFUSED.repeat(3), 'worker-1': '', 'worker-2': '' })[pod] ?? 'INFO done\n';
  const pods = { canary: ['web-7', 'worker-7'], control: ['web-1', 'worker-1', 'worker-2'] };
  const { finding, message } = await measure(4, { ...pods, log });
  assert.equal(finding, 'MoreErrors');
  assert.match(message, /^tolerated: worker-7 logged/);
});

/** Lines of Postfix 3.7. It calls a client without a reverse name `unknown`. */
const smtpd = (text: string) => `Jan 04 06:34:34 mail postfix/smtpd[166]: ${text}\n`;
const session = (outcome: string) =>
  smtpd('connect from unknown[10.100.4.13]') +
  smtpd(outcome) +
  smtpd('disconnect from unknown[10.100.4.13] helo=1 mail=1 rcpt=1 quit=1 commands=4');
const MAILS = session('A8F009F43F6: client=unknown[10.100.4.13]').repeat(27);

/** The canary logs `intervals` one after another, and then repeats the last one. */
function logsInTurn(intervals: readonly string[], onStable: string) {
  let reads = 0;
  return (pod: string) =>
    pod === 'web-7' ? (intervals[reads++] ?? intervals.at(-1) ?? '') : onStable;
}

const JOBS = 'job done\n'.repeat(30);
const PATTERN = { pattern: 'reject: RCPT' };

for (const [why, intervals, onStable, errors, passesAfter] of [
  ['the canary is silent beside busy peers', [''], MAILS, {}, null],
  ['the canary is silent beside peers in an unknown format', [''], JOBS, {}, null],
  ['the canary is silent beside peers that log errors', [''], 'ERROR a\n'.repeat(30), {}, null],
  ['the canary logs a few lines, and then none', ['started\n'.repeat(4), ''], JOBS, {}, null],
  ['the canary works for one interval', [JOBS, ''], JOBS, {}, null],
  ['the canary logs only a heartbeat', ['INFO alive\n'.repeat(5)], JOBS, {}, null],
  ['the canary answers only its probes', ['GET /healthz 200 \n'.repeat(30)], JOBS, {}, null],
  ['the canary logs again after a long silence', ['', '', JOBS], JOBS, {}, null],
  ['a silent canary matches no pattern', [''], MAILS, PATTERN, null],
  ['a busy canary matches no pattern', [MAILS], MAILS, PATTERN, 4],
  ['the canary is as busy as its peers', [MAILS], MAILS, {}, 2],
  ['the canary has half the traffic', [JOBS], JOBS + JOBS, {}, 2],
  ['the load balancer adds the canary after one interval', ['', JOBS], JOBS, {}, 2],
  ['all pods are silent', [''], '', {}, 2],
  ['the peers log a line now and then', [''], 'job done\n', {}, 2],
] as const)
  test(`the bake ${passesAfter === null ? 'stays whole' : 'ends early'} if ${why}`, async () => {
    const passes = [];
    for (let rounds = 1; rounds < 12; rounds++) {
      const log = logsInTurn(intervals, onStable);
      if ((await measure(rounds, { errors, log })).hasSeenEnough) passes.push(rounds);
    }
    assert.equal(passes[0] ?? null, passesAfter);
  });

test('the verdict names a silent canary, and refuses nothing', async () => {
  const { state, message } = await measure(11, { log: logs('', MAILS) });
  assert.deepEqual(
    [state, message],
    ['not judged', 'not judged: web-7 fell silent while other pods were busy'],
  );
});

/** The counter rises by 100 at each read, but on the canary by `onCanary`. Null: it has no page. */
function risingPage(name: string, onCanary: number | null): RequestListener {
  const reads = new Map<string, number>();
  return ({ url = '' }, response) => {
    const read = (reads.get(url) ?? 0) + 1;
    reads.set(url, read);
    const rise = url === '/web-7' ? onCanary : 100;
    if (rise === null) response.writeHead(503).end();
    else response.end(`${name} ${9 + rise * read}\ngo_memstats_frees_total ${9000 * read}\n`);
  };
}

const REQUESTS = 'http_requests_total{code="200"}';
const OWN_ERRORS = { errors: { counter: { errors: 'mails_failed_total' } } };
const WITHOUT_LOGS = {
  log: () => {
    throw new KubeError('pods/log is forbidden', { status: 403, reason: 'Forbidden' });
  },
};

for (const [why, name, onCanary, given, endsEarly] of [
  ["the canary's unknown counter stands still", 'mails_sent_total', 0, {}, false],
  ["the canary's unknown counter rises", 'mails_sent_total', 80, {}, true],
  ["only the user's error counter is named", 'mails_sent_total', 0, OWN_ERRORS, false],
  ['no log may be read, and the canary counts no request', REQUESTS, 0, WITHOUT_LOGS, false],
  ['no log may be read, and the canary serves no page', REQUESTS, null, WITHOUT_LOGS, false],
  ['the canary counts requests, and logs none', REQUESTS, 100, { log: logs('', JOBS) }, true],
  ['only the runtime of the peers is busy', 'jvm_classes_loaded_total', 0, {}, true],
] as const)
  test(`the bake ${endsEarly ? 'ends early' : 'stays whole'} if ${why}`, async (t) => {
    const { port } = await aServer(t, risingPage(name, onCanary));
    assert.equal((await measure(6, { ...given, port })).hasSeenEnough === true, endsEarly);
  });

const answered = (status: number) => `10.0.0.1 - bob "GET / HTTP/1.1" ${status} 12\n`;
const NGINX_DENIAL = '[error] 7#7: *1 user "bob" was not found in "/etc/users/htpasswd"\n';

for (const [denial, usual, what] of [
  [answered(401), answered(200), '401'],
  [answered(403), answered(200), '403'],
  [NGINX_DENIAL + answered(401), answered(200), "401 with nginx's error line"],
  ['grpc.code=Unauthenticated\n', 'grpc.code=OK\n', 'Unauthenticated'],
  ['grpc.code=PermissionDenied\n', 'grpc.code=OK\n', 'PermissionDenied'],
  ['FATAL:  password authentication failed for user "bob"\n', 'LOG: checkpoint\n', 'PostgreSQL'],
  ['Failed publickey for bob from 10.0.0.1 port 22\n', 'session opened\n', 'sshd'],
  ['imap-login: Disconnected (auth failed, 1 attempts)\n', 'imap: Logged out\n', 'Dovecot'],
  ['{"level":"error","msg":"invalid API key"}\n', '{"level":"info","msg":"ok"}\n', 'a JSON log'],
] as const) {
  const log = (pod: string) => (pod === 'web-7' ? denial : usual).repeat(20);
  test(`denials are only a finding if Kubernetes would deliver the Secret: ${what}`, async () => {
    const { state, finding } = await measure(8, { log, plan: { secretChange: 'Delivered' } });
    assert.match(state, /^(alike|not judged)$/);
    assert.equal(finding, 'MoreErrors');
  });
  test(`in another change denials fail, and the message explains a revocation: ${what}`, async () => {
    const { state, message } = await measure(8, { log, plan: { secretChange: 'Other' } });
    assert.match(state, /^(suspect|certain)$/);
    assert.match(message, /to complete a revocation, annotate the Secret/);
  });
}

for (const [failure, usual, what] of [
  [`ERROR password authentication failed\n${answered(500)}`, answered(200), 'a 500 after a denial'],
  [answered(404), answered(200), 'a lost route'],
  ['ERROR connection refused\n', 'INFO fine\n', 'an error line that is about no login'],
  ['ERROR open /etc/tls/key: permission denied\n', 'INFO fine\n', 'a file that cannot be read'],
  ['{"level":"error","service":"auth","msg":"no route"}\n', 'INFO fine\n', "a service's name"],
  ['ERROR c.shop.login.Worker - job has crashed\n', 'INFO fine\n', "a logger's name"],
  ['ERROR [auth] the queue is full\n', 'INFO fine\n', "a module's name"],
  ['ERROR cannot use credentials.json\n', 'INFO fine\n', "a file's name"],
  ['ERROR parsing credentials: unexpected end\n', 'INFO fine\n', 'a malformed Secret'],
  ['ERROR login: dial tcp db:5432: i/o timeout\n', 'INFO fine\n', 'a wrong host'],
] as const)
  test(`a change of Secrets still fails for ${what}`, async () => {
    const log = (pod: string) => (pod === 'web-7' ? failure : usual).repeat(20);
    const { state } = await measure(8, { log, plan: { secretChange: 'Delivered' } });
    assert.match(state, /^(suspect|certain)$/);
  });

for (const [denial, usual] of [
  ['ERROR password authentication failed for user "shop"\n', 'INFO order stored\n'],
  [answered(401), answered(200)],
] as const)
  test(`a new Secret is the cure if only stable has denials: ${denial.trim()}`, async () => {
    const log = (pod: string) => (pod === 'web-7' ? usual : denial).repeat(20);
    const { failsOnlyOnStable } = await measure(3, { log, plan: { secretChange: 'Delivered' } });
    assert.equal(failsOnlyOnStable, true);
  });

test("the user's own pattern counts denials in a change of Secrets, too", async () => {
  const { state } = await measure(8, {
    errors: { pattern: 'auth failed' },
    log: (pod) => (pod === 'web-7' ? 'ERROR auth failed\n' : 'INFO fine\n').repeat(20),
    plan: { secretChange: 'Delivered' },
  });
  assert.match(state, /^(suspect|certain)$/);
});

for (const [canary, control] of [
  [[], []],
  [[], ['web-1']],
  [['web-7'], []],
] as const)
  test(`a round with ${canary.length} canaries and ${control.length} pods on stable does not end the bake`, async () => {
    assert.equal((await measure(0, { canary, control })).hasSeenEnough, undefined);
  });

const SERVED = answered(200).repeat(20);

for (const [onCanary, onStable, result, why] of [
  [SERVED, SERVED, 'recovered', 'serves'],
  ['done\n'.repeat(6), 'done\n'.repeat(6), 'recovered', 'logs its usual work'],
  [answered(502).repeat(20), SERVED, 'rising', 'fails after each reload'],
  [answered(502).repeat(20), answered(502).repeat(20), 'rising', 'fails with all other pods'],
  [SERVED, SERVED + answered(404).repeat(20), 'rising', 'has passed its scanner on'],
  [SERVED + REFUSED.repeat(20), SERVED, 'rising', 'logs failures'],
  ['', '', 'not judged', 'has no clients any more'],
  ['done\n'.repeat(6), 'done\n'.repeat(99), 'not judged', 'is idle beside busy pods'],
] as const)
  test(`a pod that went back and ${why} is ${result} after one interval`, async () => {
    const given = { log: logs(onCanary, onStable), plan: { isAfterRollback: true } } as const;
    const { hasRecovered, state } = await measure(1, given);
    assert.equal(hasRecovered ? 'recovered' : state, result);
  });

for (const [onCanary, isSevere, why] of [
  [answered(502).repeat(20), true, 'each request fails'],
  [REFUSED.repeat(3), true, 'a quiet app logs only failures'],
  [SERVED + answered(502).repeat(9), undefined, 'a third of the requests fail'],
] as const)
  test(`a fault is ${isSevere ? '' : 'not '}severe if ${why}`, async () => {
    const verdict = await measure(12, { log: logs(onCanary, SERVED) });
    assert.deepEqual([verdict.state, verdict.isSevere], ['certain', isSevere]);
  });

for (const [given, isBroken, expected] of [
  ['the canary', (pod) => pod === 'web-7', true],
  ['the canary, from its third read', (pod, read) => pod === 'web-7' && read >= 3, true],
  ['the canary, in one earlier round', (pod, read) => pod === 'web-7' && read === 2, undefined],
  ['a pod on stable', (pod) => pod === 'web-1', undefined],
  ['every pod, always', () => true, undefined],
] satisfies [string, (pod: string, read: number) => boolean, true | undefined][])
  test(`a canary is ${expected ? '' : 'not '}unreachable if no log comes from ${given}`, async () => {
    const reads: string[] = [];
    const log = (pod: string) => {
      reads.push(pod);
      if (isBroken(pod, reads.filter((it) => it === pod).length)) throw new Error('i/o timeout');
      return '';
    };
    assert.equal((await measure(4, { log })).hasUnreachableCanary, expected);
  });

const FORBIDDEN = '[error] 7#7: *1 access forbidden by rule\n';
const dns = (code: string) =>
  `[INFO] 10.0.0.1:53 - 7 "A IN a. udp 30 false 512" ${code} qr,rd 30\n`;

for (const [what, block, good] of [
  ['403', answered(403), answered(200)],
  ['403 with three error lines', FORBIDDEN.repeat(3) + answered(403), answered(200)],
  ['PermissionDenied', 'grpc.code=PermissionDenied\n', 'grpc.code=OK\n'],
  ['REFUSED', dns('REFUSED'), dns('NOERROR')],
] as const) {
  for (const [blocked, served] of [
    [20, 20],
    [97, 3],
    [2, 2],
  ] as const)
    test(`${what} for ${blocked} requests is only a finding while ${served} are served`, async () => {
      const log = logs(block.repeat(blocked) + good.repeat(served), good.repeat(blocked + served));
      const { state, finding } = await measure(14, { log });
      assert.deepEqual([state, finding], ['alike', 'MoreErrors']);
    });

  test(`${what} for every request fails the gate`, async () => {
    const log = logs(block.repeat(20), good.repeat(20));
    assert.equal((await measure(2, { log })).state, 'suspect');
  });
}

for (const [path, state, why] of [
  ['/', 'certain', 'may have gone to its probes'],
  ['/healthz', 'alike', 'went to clients'],
] as const)
  test(`a canary that blocks is ${state} if its few good answers ${why}`, async () => {
    const log = logs(answered(403).repeat(15) + answered(200).repeat(5), SERVED);
    const probe = { httpGet: { path }, periodSeconds: 2 };
    assert.equal((await measure(10, { log, probe })).state, state);
  });

test('an app that loads a rule late, and then blocks everybody, fails the gate', async () => {
  let reads = 0;
  const log = (pod: string) => (pod === 'web-7' && ++reads > 3 ? answered(403).repeat(20) : SERVED);
  assert.match((await measure(11, { log })).state, /^(suspect|certain)$/);
});

for (const [onEdit, state] of [
  [answered(403).repeat(16) + answered(200).repeat(4), 'alike'],
  [answered(403).repeat(20), 'certain'],
] as const)
  test(`an only pod that blocks is ${state} against its baseline`, async () => {
    let reads = 0;
    const log = () => (++reads > 2 ? onEdit : SERVED.repeat(6));
    assert.equal((await measure(10, { log, control: [], before: ['web-7'] })).state, state);
  });

for (const [what, failure] of [
  ['401', answered(401).repeat(10)],
  [
    'a refused login beside a stray 403',
    'ERROR password authentication failed\n'.repeat(20) + answered(403),
  ],
] as const)
  test(`${what} fails the gate although the canary serves clients`, async () => {
    const log = logs(failure + answered(200).repeat(10), SERVED);
    assert.match((await measure(10, { log })).state, /^(suspect|certain)$/);
  });
