import type { Entry } from './commands/command.ts';
import { abort } from './commands/abort.ts';
import { approve } from './commands/approve.ts';
import { dashboard } from './dashboard/dashboard-command.ts';
import { diff } from './commands/diff.ts';
import { doctor } from './commands/doctor.ts';
import { freeze } from './commands/freeze.ts';
import { get } from './commands/get.ts';
import { history } from './commands/history.ts';
import { inject } from './commands/inject.ts';
import { leave } from './commands/leave.ts';
import { lint } from './commands/lint.ts';
import { list } from './commands/list.ts';
import { migrate } from './commands/migrate.ts';
import { pause } from './commands/pause.ts';
import { pin } from './commands/pin.ts';
import { plan } from './commands/plan.ts';
import { promote } from './commands/promote.ts';
import { resume } from './commands/resume.ts';
import { retry } from './commands/retry.ts';
import { undo } from './commands/undo.ts';
import { unfreeze } from './commands/unfreeze.ts';
import { uninstall } from './commands/uninstall.ts';
import { wait } from './commands/wait.ts';

/** In the order of the help. */
export const commands: readonly Entry[] = [
  list,
  get,
  dashboard,
  history,
  diff,
  plan,
  wait,
  approve,
  pause,
  resume,
  promote,
  abort,
  retry,
  undo,
  freeze,
  unfreeze,
  doctor,
  lint,
  inject,
  migrate,
  pin,
  leave,
  uninstall,
];
