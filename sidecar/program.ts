import path from 'node:path';
import { askStartup } from './runtime/startup-probe.ts';

/**
 * The image's entry point. It runs the sidecar, or with the argument `startup` the probe, which
 * loads as little as possible.
 */
if (process.argv[2] === 'startup') {
  // A policy may send its reload signal to the process named `node`. With another name, the probe
  // cannot get that signal.
  process.title = 'fleet-reload-startup';
  const state = path.join(process.env['FLEETRELOAD_ROOT'] ?? '/fleet', 'state');
  askStartup(
    path.join(state, 'startup.sock'),
    (text) => process.stdout.write(text),
    (code) => (process.exitCode = code),
  );
} else void import('./main.ts');
