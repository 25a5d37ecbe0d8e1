/**
 * Stops time in a sidecar's process, which loads this file with `node --import`.
 * Each line on stdin is a number of ms that pass: see `turnClock` in pod.ts.
 */

import http from 'node:http';
import { createInterface } from 'node:readline';
import { holdClock } from '../../test/support/held-clock.ts';

const clock = holdClock();

const [startSeconds] = process.hrtime();
const hrtime = () => [startSeconds + Math.floor(clock.now() / 1000), (clock.now() % 1000) * 1e6];
Object.assign(process, { hrtime: Object.assign(hrtime, process.hrtime) });

// Node measures the timeouts of the health port with a clock that cannot be held. 0 turns them off.
const { createServer } = http;
Object.assign(http, {
  createServer: (options: http.ServerOptions, listener: http.RequestListener) =>
    createServer({ ...options, headersTimeout: 0, requestTimeout: 0 }, listener),
});

createInterface(process.stdin).on('line', (ms) => clock.turn(Number(ms)));
process.stdin.unref();
