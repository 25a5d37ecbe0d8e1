import path from 'node:path';
import { askStartup } from './runtime/startup-probe.ts';

/** The image's entry point. It runs the sidecar, or with the argument `startup` the probe, which loads as little as possible. */
if (process.argv[2] === 'startup') {
  // A signal handle for the process `node` must not find the probe.
  process.title = 'fleet-reload-startup';
  const state = path.join(process.env['FLEETRELOAD_ROOT'] ?? '/fleet', 'state');
  askStartup(
    path.join(state, 'startup.sock'),
    (text) => process.stdout.write(text),
    (code) => (process.exitCode = code),
  );
} else void import('./main.ts');
