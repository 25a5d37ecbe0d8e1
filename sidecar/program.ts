import path from 'node:path';
import { askStartup } from './runtime/startup-probe.ts';

/** What the image runs: the sidecar, or with `startup` the probe that asks it, which loads nothing more than it needs. */
if (process.argv[2] === 'startup') {
  // Nobody who looks for a process `node` to signal means this one.
  process.title = 'fleet-reload-startup';
  const state = path.join(process.env['FLEETRELOAD_ROOT'] ?? '/fleet', 'state');
  askStartup(
    path.join(state, 'startup.sock'),
    (text) => process.stdout.write(text),
    (code) => (process.exitCode = code),
  );
} else void import('./main.ts');
