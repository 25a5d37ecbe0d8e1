/**
 * Both sides of the startup probe. The kubelet starts the app's container only after the probe
 * passes, so the app always finds its files.
 */

import fs from 'node:fs';
import net from 'node:net';

/** Says whether the app may start, and else why it must wait. */
export type Startup = () => { readonly ready: boolean; readonly message: string };

const READY = 'ready';
const POLL_MS = 50;
const RETRY_MS = 20;
/**
 * The probe tries to connect for CONNECT_MS, and the sidecar then holds it for up to WAIT_MS. The
 * kubelet's timeout is longer than both waits, so it shows the probe's message before it retries.
 */
const CONNECT_MS = 4_000;
const WAIT_MS = 10_000;

/**
 * Answers the startup probe on a Unix socket, as soon as the app may start.
 * Other pods cannot reach a Unix socket, and pods on the host's network cannot conflict over a
 * port.
 */
export function answerStartup(
  path: string,
  startup: Startup,
  listening: () => void,
  waitMs = WAIT_MS,
): net.Server {
  // The previous process may have left its socket.
  fs.rmSync(path, { force: true });
  const server = net.createServer((socket) => {
    const end = performance.now() + waitMs;
    const poll = () => {
      const { ready, message } = startup();
      if (ready) socket.end(READY);
      else if (performance.now() >= end) socket.end(message);
      else timer = setTimeout(poll, POLL_MS);
    };
    let timer: NodeJS.Timeout | undefined;
    socket.on('error', () => socket.destroy()).on('close', () => clearTimeout(timer));
    poll();
  });
  return server.listen(path, listening);
}

/**
 * The probe's side: prints the sidecar's answer, and exits with 0 if the app may start.
 * It retries while the sidecar is starting, because launching another probe process would take half
 * of the sidecar's CPU.
 */
export function askStartup(
  path: string,
  print: (text: string) => void,
  exit: (code: 0 | 1) => void,
): void {
  const end = performance.now() + CONNECT_MS;
  const ask = () => {
    let text = '';
    const socket = net.connect(path);
    socket.setEncoding('utf8');
    socket.on('data', (data) => (text += data));
    socket.on('error', (error) => (text = `the sidecar does not answer yet: ${error.message}`));
    socket.on('close', (hasFailed) => {
      if (hasFailed && performance.now() < end) return void setTimeout(ask, RETRY_MS);
      print(text);
      exit(text === READY ? 0 : 1);
    });
  };
  ask();
}
