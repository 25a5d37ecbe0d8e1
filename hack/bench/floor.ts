import { fork } from 'node:child_process';
import { once } from 'node:events';
import { connect, type TLSSocket } from 'node:tls';
import { issue, makeAuthority } from '../../lib/pki/certificates.ts';
import { ANSWER, type FloorCommand, KILOBYTE, PING } from './floor-server.ts';
import { type Findings, median } from './findings.ts';
import { nodeFlags } from './operator.ts';
import { cpuMsOf, memoryOf, waitUntil } from './measure.ts';
import { MALLOC_ENV } from '../images/programs.ts';

const SESSIONS = Number(process.env.FLOOR_SESSIONS ?? 4_000);
const ROUNDS = 10;
const MAX_CONCURRENT_DIALS = 50;

/** Measures the cost of TLS alone in Node, without WebSocket or our protocol. The sidecars' connections cannot cost less than this. */
export async function floorBench(): Promise<Findings> {
  const authority = await makeAuthority(Date.now());
  const serving = await issue(authority, ['floor'], Date.now());
  const server = fork(`${import.meta.dirname}/floor-server.ts`, { execArgv: [...nodeFlags()], env: { ...process.env, ...MALLOC_ENV } });
  const pid = server.pid ?? 0;
  const send = (command: FloorCommand) => void server.send(command);
  send({ kind: 'serve', ...serving });
  const [{ port }] = (await once(server, 'message')) as [{ port: number }];

  const streams: TLSSocket[] = [];
  let received = 0;
  const dial = async (): Promise<void> => {
    const stream = connect({ port, host: '127.0.0.1', ca: authority.cert, servername: 'floor' });
    stream.on('data', (bytes: Buffer) => {
      received += bytes.length;
      if (bytes.length >= KILOBYTE.length) stream.write(ANSWER);
    });
    await once(stream, 'secureConnect');
    streams.push(stream);
  };
  const dialMany = async (count: number) => {
    for (let left = count; left > 0; left -= MAX_CONCURRENT_DIALS)
      await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_DIALS, left) }, dial));
  };
  /** Returns the server's CPU time for each session, in µs. */
  const cpuUsPerSession = async (bytes: number, act: () => void): Promise<number> => {
    received = 0;
    const before = cpuMsOf(pid);
    act();
    await waitUntil('all have heard', () => received >= bytes * streams.length);
    return ((cpuMsOf(pid) - before) * 1000) / streams.length;
  };

  try {
    // The first quarter warms Node up, and is not measured.
    await dialMany(SESSIONS / 4);
    const before = { mb: memoryOf(pid).rssMb, cpuMs: cpuMsOf(pid), sessions: streams.length };
    await dialMany(SESSIONS - streams.length);
    const measuredSessions = streams.length - before.sessions;
    const memoryKb = ((memoryOf(pid).rssMb - before.mb) * 1000) / measuredSessions;
    const handshakeUs = ((cpuMsOf(pid) - before.cpuMs) * 1000) / measuredSessions;
    const pings: number[] = [];
    const sends: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      pings.push(await cpuUsPerSession(PING.length, () => streams.forEach((stream) => stream.write(PING))));
      sends.push(await cpuUsPerSession(KILOBYTE.length, () => send({ kind: 'send' })));
    }
    const [pingUs, sendUs] = [median(pings), median(sends)];
    const rows = [
      ['memory a session, KB', memoryKb.toFixed(1), '60'],
      ['a handshake, µs of CPU', handshakeUs.toFixed(0), ''],
      ['a ping and its answer, µs of CPU', pingUs.toFixed(0), ''],
      ['… of 10,000 each 30 s, % of a core', (pingUs / 30).toFixed(1), '2.5'],
      ['1 KiB out and an answer in, µs of CPU', sendUs.toFixed(0), ''],
      ['… of 10,000, s', (sendUs / 100).toFixed(2), '0.8'],
    ];
    return {
      tables: [
        {
          title: 'The floor of the link',
          description: `TLS alone, ${SESSIONS} sessions, the server with the operator's flags. Medians of ${ROUNDS}.`,
          columns: ['', 'measured', 'promised of the whole link'],
          rows,
        },
      ],
      broken: [],
    };
  } finally {
    for (const stream of streams) stream.destroy();
    server.disconnect();
  }
}
