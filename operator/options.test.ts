import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isUsage } from '../lib/process/process.ts';
import { ALL_RIGHTS } from './observe/testing/all-rights.ts';
import { parseOptions, parseWebhookOptions } from './options.ts';

const wrong: [args: string[], expected: RegExp][] = [
  [
    ['--lease-duraton', '4s'],
    /unknown option '--lease-duraton'\n\(Did you mean --lease-duration\?/,
  ],
  [
    ['--link-port', 'https'],
    /--link-port .* 'https' is invalid. A port is a number from 0 to 65535/,
  ],
  [
    ['--link-groups', 'X25519:MLKEM768'],
    /--link-groups .* Sidecars do not offer "MLKEM768". They offer X25519MLKEM768, X25519,/,
  ],
  [['--link-groups='], /--link-groups .* Sidecars do not offer ""/],
  [['--retry-period', 'soon'], /--retry-period .* "soon" is no duration such as 30s/],
  [['--lease-duration', '2s'], /--lease-duration must be longer than --renew-deadline/],
  [['--serving-life', '30s'], /--serving-life must be at least a minute/],
  [['--ca-life', '30m'], /--ca-life must be at least an hour/],
  [['--namespaces', 'shop,Blog'], /--namespaces .* Blog is not a valid name for a namespace/],
  [['--namespaces', ','], /--namespaces .* ',' is invalid. The list names no namespace/],
  [['--namespaces', 'shop', '--role', 'reader:operator'], /cannot be used with --namespaces/],
  [['--messages', '{"receivers":[{"name":"team"}]}'], /--messages .* receivers.0.kind: /],
  [
    ['--log-level', 'loud'],
    /--log-level .* 'loud' is invalid. The levels are debug, info, warn and error/,
  ],
  [['serve'], /serve/],
];

for (const [args, expected] of wrong) {
  test(`${args.join(' ')} is rejected with an explanation`, () => {
    const parsed = parseOptions(args, {});
    assert.ok(isUsage(parsed) && parsed.exitCode === 2);
    assert.match(parsed.text, expected);
  });
}

test('omitted options use their defaults, and the pod name and namespace come from the environment', () => {
  const parsed = parseOptions(
    ['--lease-duration=4s', '--renew-deadline=3s', '--retry-period=500ms'],
    {
      POD_NAME: 'op-1',
      POD_NAMESPACE: 'ops',
    },
  );
  assert.ok(!isUsage(parsed));
  const { leaseDurationMs, retryPeriodMs, linkPort, podName, namespace } = parsed;
  assert.deepEqual(
    [leaseDurationMs, retryPeriodMs, linkPort, podName, namespace],
    [4000, 500, 8443, 'op-1', 'ops'],
  );
});

for (const [args, rights, why] of [
  [[], {}, 'everything that its Roles allow, by default'],
  [['--secrets=false'], { usesSecrets: false }, 'all namespaces, and no Secrets'],
  [
    ['--role=reader:operator'],
    { role: { name: 'reader', account: 'operator' } },
    'Secrets where it has bound its role',
  ],
  [
    ['--namespaces=shop, blog,shop'],
    { namespaces: ['shop', 'blog'] },
    'two namespaces, and their Secrets',
  ],
] as const)
  test(`the operator watches ${why}`, () => {
    const parsed = parseOptions(args, {});
    assert.ok(!isUsage(parsed));
    assert.deepEqual(parsed.rights, { ...ALL_RIGHTS, ...rights });
  });

test('--help lists options with their defaults and exits with 0', () => {
  const parsed = parseOptions(['--help'], {});
  assert.ok(isUsage(parsed) && parsed.exitCode === 0);
  assert.match(parsed.text, /--lease-duration .*\(15s\)/);
});

test('the webhook has its own options and also accepts --namespaces', () => {
  const parsed = parseWebhookOptions(['--namespaces=shop, blog', '--certificate=theirs'], {
    POD_NAMESPACE: 'ops',
  });
  assert.ok(!isUsage(parsed));
  const { namespaces, certificate, keys, namespace, port } = parsed;
  assert.deepEqual(
    [namespaces, certificate, keys, namespace, port],
    [['shop', 'blog'], 'theirs', 'fleet-reload-webhook-keys', 'ops', 9443],
  );
  const wrong = parseWebhookOptions(['--certificat=theirs'], {});
  assert.match(isUsage(wrong) ? wrong.text : '', /Did you mean --certificate\?/);
});
