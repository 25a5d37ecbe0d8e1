import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_TIMEOUT_MS } from '../process/testing/no-timeout.ts';
import { Problem } from '../text/problem.ts';
import { compileSchema } from './compile-schema.ts';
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
      faultsBySchema(buildSchemaInput(sources, [{ source: 'app-config', key: asked, schema }]))
        ?.message ?? null,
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
  const fault = faultsBySchema(
    buildSchemaInput(sources, [{ source: 'login', key: 'users.json', schema }]),
  );
  assert.equal(fault?.message, 'Secret login, key users.json: it does not match its JSON Schema');
});

test('a schema with an unresolved reference is reported as unusable', () => {
  const sources = [
    { kind: 'ConfigMap' as const, name: 'c', files: [{ key: 'a.json', bytes: Buffer.from('1') }] },
  ];
  const fault = faultsBySchema(
    buildSchemaInput(sources, [
      { source: 'c', key: 'a.json', schema: { $ref: 'https://example.com/other' } },
    ]),
  );
  assert.match(
    fault?.message ?? '',
    /^ConfigMap c, key a\.json: its JSON Schema cannot be used: Unresolved \$ref/,
  );
});

function check(
  key: string,
  text: string | Buffer,
  schema: Record<string, unknown>,
  kind: 'ConfigMap' | 'Secret' = 'ConfigMap',
): string {
  const sources = [{ kind, name: 'c', files: [{ key, bytes: Buffer.from(text) }] }];
  return (
    faultsBySchema(buildSchemaInput(sources, [{ source: 'c', key, schema }]))?.message ?? 'passes'
  );
}

test('what a failed `if` has looked at is still unevaluated', () => {
  const list = { if: { prefixItems: [{ const: 'tcp' }] }, unevaluatedItems: false };
  assert.equal(check('a.json', '["tcp"]', list), 'passes');
  assert.notEqual(check('a.json', '["udp"]', list), 'passes');
  const fields = { tls: { const: true }, cert: { type: 'string' } };
  const map = { if: { properties: fields }, unevaluatedProperties: false };
  assert.equal(check('a.json', '{"tls":true,"cert":"a"}', map), 'passes');
  assert.notEqual(check('a.json', '{"tls":false,"cert":"a"}', map), 'passes');
});

const TLS = { properties: { tls: true } };
const CLOSED = { properties: { cert: true }, unevaluatedProperties: false };
const WITH_TLS = { $defs: { TLS, CLOSED }, $ref: '#/$defs/TLS' };
for (const [place, schema] of [
  ['`allOf`, beside `$ref`', { ...WITH_TLS, allOf: [CLOSED] }],
  ['a `$ref` in `oneOf`', { ...WITH_TLS, oneOf: [{ $ref: '#/$defs/CLOSED' }] }],
  ['`then`, after `if`', { if: TLS, then: CLOSED }],
  ['`then`, beside `anyOf`', { anyOf: [TLS], if: true, then: CLOSED }],
  ['`else`', { allOf: [TLS], if: false, else: CLOSED }],
  ['`if`', { allOf: [TLS], if: CLOSED, else: false }],
  ['`dependentSchemas`', { dependentSchemas: { tls: TLS, cert: CLOSED } }],
] as const)
  test(`unevaluatedProperties in ${place} allows nothing that only its neighbours know`, () => {
    for (const it of [schema, { ...schema, unevaluatedProperties: false }]) {
      assert.equal(check('a.json', '{"cert":1}', it), 'passes');
      assert.notEqual(check('a.json', '{"tls":1,"cert":1}', it), 'passes');
    }
  });

test('a failed `then` does not blame the field that its condition has checked', () => {
  const then = {
    properties: { tls: true, cert: { type: 'string' } },
    unevaluatedProperties: false,
  };
  const schema = { if: TLS, then, unevaluatedProperties: false };
  assert.doesNotMatch(check('a.json', '{"tls":true,"cert":1}', schema), /passes|\/tls/);
});

test('a schema that recurses through `if` checks each level once', () => {
  const then = { properties: { child: true }, unevaluatedProperties: false };
  const compiled = compileSchema({ if: { properties: { child: { $ref: '#' } } }, then });
  assert.ok(!(compiled instanceof Problem));
  let visits = 0;
  const nest = (depth: number): object =>
    depth === 0 ? new Proxy({}, { has: () => ++visits < 0 }) : { child: nest(depth - 1) };
  const countVisits = (depth: number) => {
    visits = 0;
    assert.deepEqual(compiled.findErrors(nest(depth)), []);
    return visits;
  };
  assert.equal(countVisits(8), countVisits(1));
});

test('unevaluatedItems in `then` does not allow the item that `if` has checked', () => {
  const schema = { if: { prefixItems: [{ const: 'tcp' }] }, then: { unevaluatedItems: false } };
  assert.equal(check('a.json', '["udp"]', schema), 'passes');
  assert.match(check('a.json', '["tcp"]', schema), /: \/0: the schema allows no such field$/);
});

const RATE = { required: ['rate'], properties: { rate: { type: 'integer', minimum: 1 } } };
const TOO_LOW = /\/rate: 0 is less than 1$/;
const manyTenants = Array.from({ length: 20_000 }, (_, i) => `t${i}: { <<: *all }\n`).join('');

// Each file is checked with the rates 5 and 0 in place of `N`.
for (const [form, key, text] of [
  ['a merge key', 'a.yaml', 'base: &base { rate: N }\n<<: *base'],
  ['a key that overrides a merge', 'a.yaml', 'rate: N\n<<: { rate: 7 }'],
  ['several documents', 'a.yaml', '---\nrate: 7\n---\n# none\n---\nrate: N\n---\n'],
  ['many aliases', 'a.yaml', `all: &all { a: 1 }\n${manyTenants}rate: N`],
  ["an app's own tags", 'a.yaml', 'a: !secret db\nb: !list [1]\nc: !map { d: 1 }\nrate: N'],
  ['a list in brackets without an indent', 'config', 'hosts: [\n"a"\n]\nrate: N'],
  ['a BOM and CRLF', 'a.json', '\uFEFF{\r\n"rate": N\r\n}'],
  ['comments and a trailing comma', 'A.JSON', '// a\n{ "url": "http://a,]", /* b */ "rate": N, }'],
] as const)
  test(`a file with ${form} is checked`, () => {
    assert.equal(check(key, text.replace(' N', ' 5'), RATE), 'passes');
    assert.match(check(key, text.replace(' N', ' 0'), RATE), TOO_LOW);
  });

test('a file in UTF-16 is checked', () => {
  assert.match(check('a.yaml', Buffer.from('\uFEFFrate: 0', 'utf16le'), RATE), TOO_LOW);
});

for (const [what, key, text, message] of [
  ['the second document', 'a.yaml', 'rate: 5\n---\nrate: 0', /a\.yaml: document 2: \/rate/],
  ['a .properties file', 'a.properties', 'rate=5', /no \.properties file/],
  ['a .toml file', 'a.toml', 'rate = 5', /no \.toml file/],
  ['another format under any name', 'app.conf', 'rate 5;', /reads it as one string/],
  ['a repeated key', 'a.yaml', 'rate: 5\nrate: 6', /duplicated mapping key at line 2/],
  ['fenced JSON', 'a.json', '```json\n{ "rate": 5 }\n```', /Markdown fence .* line 1, column 1/],
  ['fenced YAML', 'a.yaml', '```yaml\nrate: 5\n```', /Markdown fence .* line 1, column 1/],
  ['a no-break space', 'a.json', '// a\n{ "rate":\u00a05 }', /no-break space .* line 2, column 10/],
  ['JSON with a comment of YAML', 'a.json', '# a\n{ "rate": 5 }', /the comment, .* line 1,/],
  ['JSON with a comment under a YAML name', 'a.yaml', '// a\n{\n"rate": 5 }', /the comment, /],
  ['an open comment', 'a.json', '{ "rate": 5 } /* a', /not valid JSON/],
] as const)
  test(`${what} is held with its cause`, () => assert.match(check(key, text, RATE), message));

const tree = { $dynamicAnchor: 'node', type: 'array', items: { $dynamicRef: '#node' } };

for (const [feature, schema, good, bad] of [
  ['one value in a key named like a format', { enum: ['prod'] }, 'prod', 'dev'],
  ['`yes`, which is a string', { type: 'boolean' }, 'true', 'yes'],
  ['a format', { format: 'duration' }, 'PT30S', '30s'],
  ['a dash after a class', { pattern: '^[\\w-.]+$' }, 'db-1.shop', 'db/1'],
  ['a lone bracket', { pattern: '^<\\[[a-z\\]]+]$' }, '<[a]b]', '<[a'],
  ['a bracket that begins a class', { pattern: '^[^]]+$' }, 'ab', 'a]'],
  ['an escaped sign beyond ASCII', { pattern: '^\\d\\€$' }, '5€', '5$'],
  ['needless escapes and lone braces', { pattern: '^\\p{L}{2}\\_\\${a}$' }, 'äb_${a}', 'ä_${a}'],
] as const)
  test(`a schema checks ${feature}`, () => {
    assert.equal(check('app.env', good, schema), 'passes');
    assert.match(check('app.env', bad, schema), /app\.env: \/: /);
  });

for (const [feature, schema, good, bad] of [
  [
    'ids that are pointers',
    { properties: { a: { $id: '#/properties/a', ...RATE } } },
    '{ a: { rate: 5 } }',
    '{ a: {} }',
  ],
  [
    'nested ids',
    { $ref: 'b.json', $defs: { a: { $id: 'a.json', $defs: { b: { $id: 'b.json', ...RATE } } } } },
    'rate: 5',
    'rate: 0',
  ],
  [
    'a definition under an unknown keyword',
    { $ref: '#/x/a', x: { a: { $ref: '#/x/b' }, b: RATE } },
    'rate: 5',
    'rate: 0',
  ],
  ['a $dynamicRef', tree, '[[]]', '[[1]]'],
  [
    'a $dynamicAnchor that overrides another',
    {
      $dynamicAnchor: 'node',
      maxItems: 1,
      $ref: 'tree',
      $defs: { tree: { $id: 'tree', ...tree } },
    },
    '[[[]]]',
    '[[[], []]]',
  ],
  ['a field named constructor', { required: ['constructor'] }, 'constructor: 1', 'a: 1'],
] as const)
  test(`a schema may have ${feature}`, () => {
    assert.equal(check('a.yaml', good, schema), 'passes');
    assert.match(check('a.yaml', bad, schema), /a\.yaml: \//);
  });

for (const [schema, message] of [
  [{ pattern: '(?P<a>b)' }, /the pattern \(\?P<a>b\) is not a regular expression/],
  [{ pattern: '[[:alpha:]_]' }, /the pattern \S+alpha\S+ is not a regular expression/],
  [{ $ref: '#/$defs/typo' }, /Unresolved \$ref "#\/\$defs\/typo"/],
  [{ required: 'rate' }, /\/properties\/a\/required: .*expected array/],
  [{ minimum: 'one' }, /\/properties\/a\/minimum: .*expected number/],
  [
    {
      anyOf: [
        { $id: 'b', ...tree },
        { $id: 'c', ...tree },
      ],
    },
    /several possible targets/,
  ],
] as const)
  test(`an unusable part of a schema is named, also for a Secret: ${message.source}`, () => {
    const fault = check('a.json', '{}', { properties: { a: schema } }, 'Secret');
    assert.match(fault, /its JSON Schema cannot be used/);
    assert.match(fault, message);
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
