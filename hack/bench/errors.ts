/** What one round of the gate `errors` costs the operator and the API server, for 10 pods. */

import { MAX_LOG_BYTES, parseLog } from '../../lib/gates/errors/pods/log-lines.ts';
import { sampleLog } from '../../lib/gates/errors/samples/sample-log.ts';
import { samplePage } from '../../lib/gates/errors/samples/sample-page.ts';
import { type Findings, median } from './findings.ts';

const PODS = 10;
const LINE = `2026-12-26T10:00:00Z {"level":30,"req":{"url":"/orders","agent":"${'x'.repeat(160)}"},"res":{"statusCode":200}}\n`;
const SERIES = 'http_requests_total{code="200",method="GET",handler="/orders/{id}"} 12345\n';

export function errorsBench(): Findings {
  const rows = (
    [
      ['10 lines a second, a page of 64 KiB', 1, 100 * LINE.length, 64 << 10],
      ['all limits reached', 3, MAX_LOG_BYTES, 2 << 20],
    ] as const
  ).map(([name, containers, logBytes, pageBytes]) => {
    const [log, page] = [
      LINE.repeat(logBytes / LINE.length),
      SERIES.repeat(pageBytes / SERIES.length),
    ];
    const cpuMs = Array.from({ length: 3 * PODS }, () => {
      const before = process.threadCpuUsage();
      for (let i = 0; i < containers; i += 1)
        sampleLog(parseLog(log, Infinity, 10)?.lines ?? [], 10);
      samplePage(page);
      return process.threadCpuUsage(before).user / 1000;
    });
    return [
      name,
      PODS * containers,
      Math.round((PODS * containers * logBytes) / 1024),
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
