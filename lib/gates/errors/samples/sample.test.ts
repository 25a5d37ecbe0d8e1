/**
 * Tests how the errors gate counts responses and errors in a pod's log and on its metrics page. In
 * the tables, STATUS, LEVEL and "S" are placeholders that each test fills in.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countAnswers, type Sample } from './sample.ts';
import { sampleLog } from './sample-log.ts';
import { sampleOwnCounters, samplePage } from './sample-page.ts';

/** The number of responses in each group of statuses, such as `{ good: 2, 404: 1, '5xx': 2 }`. */
const answersIn = ({ tallies }: Sample) => Object.fromEntries(tallies[0]?.answers ?? []);

for (const [format, line] of Object.entries({
  'nginx and Apache':
    '10.0.0.1 - - [26/Dec/2026:10:00:00 +0000] "GET /orders HTTP/1.1" STATUS 503 "-" "curl/8 status=500"',
  HAProxy:
    '10.0.0.1:4312 [26/Dec/2026:10:00:00.123] web db/<NOSRV> 0/-1/-1/-1/0 STATUS 217 - - SC-- 1/1/0/0/0 0/0 "GET /orders HTTP/1.1"',
  Envoy:
    '[2026-12-26T10:00:00.123Z] "GET /orders HTTP/2" STATUS UF 0 91 0 - "-" "curl/8" "id" "web" "10.0.0.2:80"',
  "Istio's JSON": '{"method":"GET","response_code":STATUS,"path":"/orders"}',
  Caddy:
    '{"level":"info","logger":"http.log.access","request":{"uri":"/orders"},"size":500,"status":STATUS}',
  Traefik:
    '{"DownstreamContentSize":500,"DownstreamStatus":STATUS,"OriginStatus":0,"RequestPath":"/orders"}',
  "nginx's JSON": '{"request": "GET /orders HTTP/1.1", "status": "STATUS"}',
  'pino-http':
    '{"level":30,"req":{"url":"/orders"},"res":{"statusCode":STATUS},"msg":"request completed"}',
  ECS: '{"log.level":"info","http.response.status_code":STATUS}',
  logfmt: 'time=2026-12-26T10:00:00Z level=INFO msg=request path=/orders status=STATUS',
  gunicorn: '10.0.0.1 - - [26/Dec/2026:10:00:00 +0000] "POST /orders HTTP/1.0" STATUS 12 "-" "-"',
  uvicorn:
    '\u001b[32mINFO\u001b[0m:     10.0.0.1:4312 - "\u001b[1mGET /orders HTTP/1.1\u001b[0m" \u001b[91mSTATUS Some Words\u001b[0m',
  Flask:
    '10.0.0.1 - - [26/Dec/2026 10:00:00] "\u001b[35m\u001b[1mGET /orders HTTP/1.1\u001b[0m" STATUS -',
  uWSGI:
    '[pid: 7|app: 0|req: 1/1] 10.0.0.1 () GET /orders => generated 2 bytes in 3 msecs (HTTP/1.1 STATUS) 2 headers',
  Squid:
    '1798279200.123      3 10.0.0.1 TCP_MISS/STATUS 312 GET http://web/orders - HIER_DIRECT/10.0.0.2 text/html',
  Rails: 'I, [2026-12-26T10:00:00.1 #1]  INFO -- : [id] Completed STATUS Some Words in 3ms',
  'ASP.NET Core': '      Request finished HTTP/1.1 GET http://web/orders - STATUS 0 - 3.1ms',
  'ASP.NET Core 6': '      Request finished HTTP/1.1 GET http://web/orders - - - STATUS 0 - 3.1ms',
  Serilog: '[10:00:00 INF] HTTP GET /orders responded STATUS in 3.1 ms',
  Gin: '[GIN] 2026/12/26 - 10:00:00 |\u001b[97;41m STATUS \u001b[0m|     112.5µs |        10.0.0.1 | GET      "/orders"',
  chi: '2026/12/26 10:00:00 "GET http://web/orders HTTP/1.1" from 10.0.0.1:4312 - STATUS 2B in 3ms',
  "morgan's dev": '\u001b[0mGET /orders \u001b[31mSTATUS\u001b[0m 3.1 ms - 500\u001b[0m',
  "morgan's short": '10.0.0.1 - GET /orders HTTP/1.1 STATUS 2 - 3.1 ms',
}))
  test(`the access log of ${format} is counted`, () => {
    const lines = ['200', '302', '404', '502', '500'].map((status) =>
      line.replace('STATUS', status),
    );
    assert.deepEqual(answersIn(sampleLog(lines, 10)), { good: 2, 404: 1, '5xx': 2 });
  });

for (const [format, line, error, other] of [
  ['pino and bunyan', '{"name":"web","level":LEVEL,"msg":"ERROR"}', '50', '40'],
  ['zap, logrus and slog as JSON', '{"level":"LEVEL","msg":"an error"}', 'error', 'info'],
  ['Google Cloud', '{"severity": "LEVEL"}', 'CRITICAL', 'WARNING'],
  ['Monolog', '{"message":"no","level":400,"level_name":"LEVEL"}', 'ERROR', 'INFO'],
  ['.NET as JSON', '{"EventId":1,"LogLevel":"LEVEL"}', 'Error', 'Information'],
  ['logfmt', 'time="2026-12-26T10:00:00Z" level=LEVEL msg="[error] ERROR"', 'error', 'warning'],
  ["logrus' colours", '\u001b[31mLEVEL\u001b[0m[0003] no backend', 'ERRO', 'INFO'],
  ["zap's console", '2026-12-26T10:00:00.123Z\tLEVEL\tweb/main.go:12\tno backend', 'error', 'info'],
  ["slog's default", '2026/12/26 10:00:00 LEVEL retry after ERROR', 'ERROR', 'INFO'],
  ['klog', 'LEVEL1226 10:00:00.123456       1 main.go:12] no backend', 'E', 'I'],
  ['Python', 'LEVEL:root:no backend', 'ERROR', 'WARNING'],
  ['gunicorn', '[2026-12-26 10:00:00 +0000] [7] [LEVEL] no backend', 'CRITICAL', 'INFO'],
  [
    'Logback',
    '2026-12-26T10:00:00.123Z LEVEL 1 --- [exec-1] shop.Orders : no backend',
    'ERROR',
    ' WARN',
  ],
  ['Log4j', '10:00:00.123 [main] LEVEL shop.Orders - no backend', 'FATAL', 'DEBUG'],
  ['Ruby', 'LEVEL, [2026-12-26T10:00:00.1 #1] -- : no backend', 'F', 'W'],
  ['.NET', 'LEVEL: Shop.Orders[0]', 'fail', 'info'],
  ['.NET with a time', '10:00:00 LEVEL: Shop.Orders[0]', 'fail', 'info'],
  [
    'winston with a time and a label',
    '2026-12-26T10:00:00.123Z [api] LEVEL: no backend',
    'error',
    'info',
  ],
  ['structlog', '2026-12-26 10:00:00 [LEVEL] no backend', 'error    ', 'info     '],
  ['nginx', '2026/12/26 10:00:00 [LEVEL] 7#7: *1 connect() failed', 'error', 'notice'],
  ['Apache', '[Sat Dec 26 10:00:00.123 2026] [proxy:LEVEL] [pid 7] no backend', 'error', 'warn'],
  ['Envoy', '[2026-12-26 10:00:00.123][7][LEVEL][router] no backend', 'critical', 'warning'],
] as const)
  test(`the error lines of ${format} are counted`, () => {
    const lines = [error, other, error].map((level) => line.replace('LEVEL', level));
    const sample = sampleLog(lines, 10);
    assert.deepEqual([answersIn(sample), sample.lines.errors], [{}, 2]);
  });

const PYTHON =
  'Traceback (most recent call last):\n  File "app.py", line 3\n    log(ERROR)\nValueError: no backend\n';
for (const [what, log, errors] of [
  [
    "Java's trace below its line",
    'ERROR no\n\njava.io.IOException: no\n\tat shop.Orders\nCaused by: java.net.ConnectException: no\n',
    1,
  ],
  ['a trace below a warning', 'WARN retrying\njava.io.IOException: no\n\tat shop.Orders\n', 0],
  ['a trace below a debug line', `DEBUG:retry:the first try failed\n${PYTHON}`, 0],
  ["Python's trace below its line", `ERROR:root:no\n${PYTHON}`, 1],
  ["Python's trace alone", PYTHON, 1],
  ["Node's trace alone", 'Error: connect ECONNREFUSED\n    at connect (node:net:1:1)\n', 1],
  ['words about errors', 'retried after an error\n0 errors\n', 0],
] as const)
  test(`${what} counts ${errors}`, () =>
    assert.equal(sampleLog(log.repeat(3).split('\n'), 10).lines.errors, 3 * errors));

test('a debug line about an upstream response is not counted as a request', () => {
  const lines = [
    '{"level":"debug","msg":"the cache answered","status":404}',
    'DEBUG:urllib3:http://db "GET /a HTTP/1.1" 503 0',
  ];
  const sample = sampleLog(lines, 10);
  assert.deepEqual([answersIn(sample), sample.lines.errors], [{}, 0]);
});

test('probes and scrapes are not counted as requests', () => {
  const lines = [
    '"GET / HTTP/1.1" 200 2 "-" "kube-probe/1.34"',
    '"GET /healthz HTTP/1.1" 200',
    '"GET /metrics HTTP/1.1" 200',
  ];
  lines.push(
    ...['/api/health', '/api/v1/readiness', '/liveness', '/up', '/_health'].map(
      (path) => `"GET ${path} HTTP/1.1" 200`,
    ),
  );
  assert.equal(
    sampleLog(
      [...lines, '"GET /healthy-food HTTP/1.1" 200'].map((it) => `- ${it}`),
      10,
    ).tallies.map(countAnswers)[0],
    1,
  );
});

// Each series appears twice: with 7 requests where "S" is `good`, and with 3 where it is `bad`. The
// result `{}` means that the series is ignored.
for (const [series, good, bad, expected] of [
  [
    'http_server_request_duration_seconds_count{http_route="/a/{id}",http_response_status_code="S"}',
    '200',
    '500',
    { good: 7, '5xx': 3 },
  ],
  [
    'http_server_requests_seconds_count{outcome="X",status="S",uri="/orders",}',
    '404',
    '503',
    { 404: 7, '5xx': 3 },
  ],
  ['shop_http_requests_total{code="S"}', '200', '502', { good: 7, '5xx': 3 }],
  [
    'grpc_server_handled_total{grpc_code="S"}',
    'NotFound',
    'Unavailable',
    { NotFound: 7, '5xx': 3 },
  ],
  [
    'grpc_server_handled_total{code="S"}',
    'OK',
    'PERMISSION_DENIED',
    { good: 7, PermissionDenied: 3 },
  ],
  [
    'coredns_dns_responses_total{plugin="",rcode="S"}',
    'REFUSED',
    'SERVFAIL',
    { REFUSED: 7, '5xx': 3 },
  ],
  [
    'haproxy_frontend_http_responses_total{proxy="web",code="S"}',
    '4xx',
    '5xx',
    { '4xx': 7, '5xx': 3 },
  ],
  [
    'envoy_http_downstream_rq_xx{envoy_response_code_class="S",envoy_http_conn_manager_prefix="web"}',
    '2',
    '5',
    { good: 7, '5xx': 3 },
  ],
  [
    'envoy_http_downstream_rq_xx{envoy_response_code_class="S",envoy_http_conn_manager_prefix="admin"}',
    '2',
    '5',
    {},
  ],
  [
    'istio_requests_total{reporter="destination",response_code="S",grpc_response_status=""}',
    '200',
    '503',
    { good: 7, '5xx': 3 },
  ],
  [
    'istio_requests_total{reporter="destination",response_code="200",grpc_response_status="S"}',
    '5',
    '14',
    { good: 7, '5xx': 3 },
  ],
  [
    'istio_requests_total{reporter="destination",response_code="S"}',
    '0',
    '404',
    { good: 7, 404: 3 },
  ],
  [
    'response_total{direction="inbound",status_code="200",classification="S"}',
    'success',
    'failure',
    { good: 7, '5xx': 3 },
  ],
  ['istio_requests_total{reporter="source",response_code="S"}', '200', '503', {}],
  ['response_total{direction="inbound",status_code="S"}', '200', '503', { good: 7, '5xx': 3 }],
  ['db_client_http_requests_total{code="S"}', '200', '503', {}],
  ['http_server_requests_seconds_count{status="S",uri="/actuator/health"}', '200', '503', {}],
] as const)
  test(`${series} counts ${JSON.stringify(expected)}`, () => {
    const page = `# TYPE it counter\n${series.replace('"S"', `"${good}"`)} 7.0 1700000000\n${series.replace('"S"', `"${bad}"`)} 3 # {id="1"} 9\n`;
    assert.deepEqual(answersIn(samplePage(page)), expected);
  });

test("the app's own counter is the sum of the series that have its labels", () => {
  const page =
    'jobs_total{queue="a",result="failed"} 2\njobs_total{result="failed"} 1\njobs_total{last_result="failed"} 4\njobs 9\n';
  assert.deepEqual(
    answersIn(
      sampleOwnCounters(page, { errors: 'jobs_total{result="failed"}', requests: 'jobs_total' }),
    ),
    { '5xx': 3, good: 4 },
  );
});

test('adversarial logs and metrics are counted about as quickly as short plain lines', () => {
  const plainLine = 'plain text '.repeat(12).slice(0, 128);
  let [plainMicros, adversarialMicros] = [0, 0];
  for (const piece of [
    'a',
    '"',
    '"a.',
    '1/',
    '[',
    '| 500 ',
    'GET /',
    'Request finished HTTP/1 GET - ',
    '\u001b[',
    '\0\ufffd',
    'a{',
    '} ',
    ' ',
    '\\"',
    ' /health/',
    'a=/',
  ]) {
    const line = piece.repeat(4096 / piece.length);
    adversarialMicros += measureCpuMicros(() => {
      sampleLog([...Array.from({ length: 64 }, () => line), line.repeat(256)], 10);
      samplePage(`http_requests_total{${line}\n`.repeat(512));
    });
    // The same number of characters is counted here, in lines that are 32 times shorter.
    plainMicros += measureCpuMicros(() => {
      sampleLog(Array<string>(32 * 64).fill(plainLine), 10);
      samplePage(`http_requests_total{${plainLine}\n`.repeat(32 * 512));
    });
  }
  assert.ok(
    adversarialMicros < 5 * plainMicros,
    `${adversarialMicros} µs against ${plainMicros} µs`,
  );
});

/** The CPU time of this thread. It does not grow while the process waits for a core. */
function measureCpuMicros(work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return user + system;
}

for (const [format, line] of Object.entries({
  HAProxy:
    '10.0.0.1:4312 [26/Dec/2026:10:00:00.123] web db/a 0/0/1/2499/2500 200 217 - - ---- 1/1/0/0/0 0/0 "GET /a HTTP/1.1"',
  Envoy: '[2026-12-26T10:00:00.123Z] "GET /a HTTP/2" 200 - 0 91 2500 2499 "-" "curl/8"',
  'ingress-nginx':
    '10.0.0.1 - - [26/Dec/2026] "GET /a HTTP/1.1" 200 5 "-" "curl/8" 80 2.500 [shop-web-80]',
  nginx: '10.0.0.1 - - [26/Dec/2026] "GET /a HTTP/1.1" 200 5 "-" "curl/8" rt=2.500',
  Caddy: '{"level":"info","duration":2.5,"size":5,"status":200}',
  Traefik:
    '10.0.0.1 - - [26/Dec/2026] "GET /a HTTP/1.1" 200 5 "-" "-" 7 "shop@file" "http://db" 2500ms',
  "Traefik's JSON": '{"DownstreamStatus":200,"Duration":2500000000}',
  'pino-http': '{"level":30,"res":{"statusCode":200},"responseTime":2500}',
  logfmt: 'level=INFO path=/a status=200 duration=2.5s',
  Rails: 'Completed 200 OK in 2500ms (Views: 0.4ms)',
  CoreDNS: '[INFO] 10.0.0.1:4312 - 7 "A IN a. udp 41 false 512" NOERROR qr,rd,ra 68 2.500s',
}))
  test(`the response time is read from the log of ${format}`, () => {
    const durations = sampleLog([line], 10).tallies[0]?.durations;
    // Every line reports 2.5 s. The buckets are cumulative: none within 2 s, and one within 3 s.
    assert.deepEqual([durations?.get(2), durations?.get(3)], [0, 1]);
  });

test('a histogram is summed over its routes, in seconds, and without probes', () => {
  const buckets = (route: string) =>
    `http_server_duration_bucket{route="${route}",le="250"} 1\nhttp_server_duration_bucket{route="${route}",le="+Inf"} 3\n`;
  const [tally] = samplePage(['/a', '/b', '/healthz'].map(buckets).join('')).tallies;
  assert.deepEqual(
    [...(tally?.durations ?? [])],
    [
      [0.25, 2],
      [Infinity, 6],
    ],
  );
});
