import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_TIMEOUT_MS } from '../process/testing/no-timeout.ts';
import { buildSchemaInput, faultsBySchema, validateInChildProcess } from './schema-faults.ts';

const schema = {
  type: 'object',
  required: ['limits'],
  additionalProperties: false,
  properties: {
    limits: { type: 'object', properties: { rate: { type: 'number', minimum: 1 } } },
    zones: { type: 'array', items: { $ref: '#/$defs/zone' } },
  },
  $defs: { zone: { enum: ['a', 'b'] } },
};
const WHERE = 'ConfigMap app-config, key';

const rows: readonly (readonly [
  title: string,
  key: string,
  text: string,
  expected: string | null,
])[] = [
  ['valid JSON', 'app.json', '{"limits":{"rate":10},"zones":["a"]}', null],
  ['valid YAML', 'app.yaml', 'limits: { rate: 10 }\n', null],
  [
    'a wrong type is reported only at its own path',
    'app.json',
    '{"limits":{"rate":"10"}}',
    `${WHERE} app.json: /limits/rate: Instance type "string" is invalid. Expected "number"`,
  ],
  [
    'a field that is missing',
    'app.json',
    '{}',
    `${WHERE} app.json: /: Instance does not have required property "limits"`,
  ],
  [
    'a mistyped field',
    'app.json',
    '{"limits":{},"zone":[]}',
    `${WHERE} app.json: /zone: the schema allows no such field`,
  ],
  [
    'a violation of a referenced definition',
    'app.yaml',
    'limits: {}\nzones: [a, c]',
    `${WHERE} app.yaml: /zones/1: Instance does not match any of ["a","b"]`,
  ],
  [
    'truncated JSON',
    'app.json',
    '{"limits":',
    `${WHERE} app.json: it is not valid JSON: Unexpected end of JSON input`,
  ],
  [
    'a key that no source has',
    'other.json',
    '',
    'preflight.jsonSchema: no source app-config has a key app.json',
  ],
];
for (const [title, key, text, expected] of rows) {
  test(`JSON Schema: ${title}`, () => {
    const sources = [
      {
        kind: 'ConfigMap' as const,
        name: 'app-config',
        files: [{ key, bytes: Buffer.from(text) }],
      },
    ];
    const asked = key === 'other.json' ? 'app.json' : key;
    assert.equal(
      faultsBySchema(buildSchemaInput(sources, [{ source: 'app-config', key: asked, schema }])),
      expected,
    );
  });
}

test('a schema error does not quote a Secret', () => {
  const sources = [
    {
      kind: 'Secret' as const,
      name: 'login',
      files: [{ key: 'users.json', bytes: Buffer.from('{"alice":1}') }],
    },
  ];
  const message = faultsBySchema(
    buildSchemaInput(sources, [{ source: 'login', key: 'users.json', schema }]),
  );
  assert.equal(message, 'Secret login, key users.json: it does not match its JSON Schema');
});

test('a schema with an unresolved reference is reported as unusable', () => {
  const sources = [
    { kind: 'ConfigMap' as const, name: 'c', files: [{ key: 'a.json', bytes: Buffer.from('1') }] },
  ];
  const message = faultsBySchema(
    buildSchemaInput(sources, [
      { source: 'c', key: 'a.json', schema: { $ref: 'https://example.com/other' } },
    ]),
  );
  assert.match(
    message ?? '',
    /^ConfigMap c, key a\.json: its JSON Schema cannot be used: Unresolved \$ref/,
  );
});

const judge = (text: string, schema: Readonly<Record<string, unknown>>, maxMs?: number) =>
  validateInChildProcess(
    [
      {
        kind: 'ConfigMap',
        name: 'web',
        digest: null,
        files: [{ key: 'a.json', bytes: Buffer.from(text) }],
      },
    ],
    [{ source: 'web', key: 'a.json', schema }],
    maxMs,
  );

test('validation in a child process returns the verdict of the schema', async () => {
  assert.deepEqual(await judge('1', { type: 'number' }, NO_TIMEOUT_MS), { kind: 'good' });
  assert.deepEqual(await judge('"one"', { type: 'number' }, NO_TIMEOUT_MS), {
    kind: 'bad',
    message: 'ConfigMap web, key a.json: /: Instance type "string" is invalid. Expected "number"',
  });
});

const ALTERNATIVES = '.+|'.repeat(9_700);
for (const [what, text, schema] of [
  [
    'a pattern that takes years to match',
    JSON.stringify(`${'a'.repeat(60)}!`),
    { pattern: '^(a+)+$' },
  ],
  // V8 cannot be interrupted while it compiles a regular expression.
  [
    'a pattern that takes minutes to compile',
    '"é€"',
    { pattern: `(?:${ALTERNATIVES}x)(?:${ALTERNATIVES}x)` },
  ],
  ['an infinitely recursive schema', '[]', { anyOf: [{ $ref: '#' }, { $ref: '#' }] }],
] as const)
  test(`validation is aborted for ${what}`, async () => {
    const judged = await judge(text, schema, 1_000);
    assert.match(
      judged.kind === 'good' ? '' : judged.message,
      /needs more than 5 s or 128 MiB|cannot be used/,
    );
  });

// The test gives up before the child's timeout, so only the memory limit can make it pass.
test('the child process is killed if it uses too much memory outside its heap', {
  timeout: 240_000,
}, async () => {
  // This pattern takes about 500 MB to parse. It is invalid at its end, so V8 does not cache it.
  const text = JSON.stringify(`${'\\p{L}'.repeat(40_000)}(`);
  // The child parses it again and again, so it cannot finish between two checks of its memory.
  const allOf = Array.from({ length: 10_000 }, () => ({ format: 'regex' }));
  const judged = await judge(text, { allOf }, 300_000);
  assert.equal(judged.kind, 'too slow');
});
