/**
 * Benchmarks the gate `errors`, which counts errors in the logs and the metrics page of each pod.
 * For one round over 10 pods, it measures the CPU time of parsing synthetic input, and calculates
 * the log traffic through the API server. It needs no cluster.
 */

import { MAX_LOG_BYTES, parseLog } from '../../lib/gates/errors/pods/log-lines.ts';
import { sampleLog } from '../../lib/gates/errors/samples/sample-log.ts';
import { samplePage } from '../../lib/gates/errors/samples/sample-page.ts';
import { type Findings, median } from './findings.ts';

const PODS = 10;
const LINE = `2026-12-26T10:00:00Z {"level":30,"req":{"url":"/orders","agent":"${'x'.repeat(160)}"},"res":{"statusCode":200}}\n`;
const SERIES = 'http_requests_total{code="200",method="GET",handler="/orders/{id}"} 12345\n';

const INTERVAL_SECONDS = 10;
const KIB = 1024;

/** What is read from each pod: a log for each container, and one metrics page. */
const CASES = [
  {
    name: '10 lines a second, a page of 64 KiB',
    containers: 1,
    logBytes: 100 * LINE.length,
    pageBytes: 64 * KIB,
  },
  { name: 'all limits reached', containers: 3, logBytes: MAX_LOG_BYTES, pageBytes: 2048 * KIB },
];

export function errorsBench(): Findings {
  const rows = CASES.map(({ name, containers, logBytes, pageBytes }) => {
    const log = LINE.repeat(logBytes / LINE.length);
    const page = SERIES.repeat(pageBytes / SERIES.length);
    const cpuMs = Array.from({ length: 3 * PODS }, () => {
      const before = process.threadCpuUsage();
      for (let i = 0; i < containers; i += 1)
        sampleLog(parseLog(log, Infinity, INTERVAL_SECONDS)?.lines ?? [], INTERVAL_SECONDS);
      samplePage(page);
      return process.threadCpuUsage(before).user / 1000;
    });
    return [
      name,
      PODS * containers,
      Math.round((PODS * containers * logBytes) / KIB),
      Math.round(PODS * median(cpuMs)),
    ];
  });
  const description =
    'One round in 10 s. The CPU time is that of counting, and has no network. The API server passes the logs on.';
  return {
    tables: [
      {
        title: 'The gate errors',
        description,
        columns: ['pods', 'log requests', 'log KiB', 'CPU ms'],
        rows,
      },
    ],
    broken: [],
  };
}
