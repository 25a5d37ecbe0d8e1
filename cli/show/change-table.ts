/** Renders the shared changes of fleets for the terminal, one table for each. */

import { sayFirstNames } from '../../lib/model/first-names.ts';
import type { Millis } from '../../lib/model/policy.ts';
import { cut } from '../../lib/text/cut.ts';
import type { Cell, GroupView } from './change-groups.ts';
import { isAlarming } from './change-progress.ts';
import { formatDuration, renderTable } from './screen.ts';

const MAX_GROUPS = 5;
const MAX_WHY = 200;

/** Unless `wide` is set, the length does not grow with the number of namespaces. */
export function renderGroups(groups: readonly GroupView[], wide: boolean, now: Millis): string {
  const shown = wide ? groups : groups.slice(0, MAX_GROUPS);
  const texts = shown.map((group) => renderGroup(group, wide, now));
  if (shown.length < groups.length)
    texts.push(`To see all ${groups.length} changes, add -o wide\n`);
  return texts.join('\n');
}

function renderGroup(group: GroupView, wide: boolean, now: Millis): string {
  const { address, addresses, source, fleet, state, summary, startedAt, stages } = group;
  const title = `${address} (${source}, fleet ${fleet}): ${state}, began ${formatDuration(now - startedAt)} ago. ${summary}\n`;
  if (group.isFinished && !wide) return title;

  const sayAge = (cells: readonly Cell[]) => {
    const times = cells.flatMap(({ since }) => since ?? []);
    return times.length === 0 ? '' : formatDuration(now - Math.min(...times));
  };
  if (wide) {
    const rows = stages.flatMap(({ stage, cells }) =>
      cells.map((cell) => {
        const own = new Set(cell.policies.flatMap((it) => it.address ?? []));
        return [stage, cell.state, cell.namespace, sayAge([cell]), [...own].join(), cell.why];
      }),
    );
    return title + renderTable(['STAGE', 'STATE', 'NAMESPACE', 'FOR', 'CHANGE', 'WHY'], rows);
  }
  const rows = stages.flatMap(({ stage, cells }) =>
    [...Map.groupBy(cells, (it) => `${it.state} ${it.reason}`).values()].map((same) => [
      stage,
      same[0]?.state ?? '',
      sayFirstNames(same.map(({ namespace }) => namespace)),
      sayAge(same),
      cut(sayWhy(same), MAX_WHY),
    ]),
  );
  const note =
    addresses.length > 1
      ? `The contents differ, so ${address} selects only a part. To see all ${addresses.length} addresses, add -o wide\n`
      : '';
  return (
    title +
    renderTable(['STAGE', 'STATE', 'NAMESPACES', 'FOR', 'WHY'], rows) +
    note +
    sayNextStep(group)
  );
}

function sayNextStep({ stages }: GroupView): string {
  const failed = stages
    .flatMap(({ cells }) => cells)
    .find(({ state, isOver }) => !isOver && isAlarming(state) && state !== 'Stopped');
  if (failed === undefined) return '';
  const command = `kubectl reload get ${failed.policies[0]?.name} -n ${failed.namespace}`;
  return `Next step: fix or revert the source. For details, run ${command}\n`;
}

/** A message that names a pod or a revision is true of one namespace only. */
function sayWhy([first, ...others]: readonly Cell[]): string {
  if (first === undefined) return '';
  const isCommon = others.every(({ why }) => why === first.why);
  return isCommon ? first.why : `${first.reason}, for example in ${first.namespace}: ${first.why}`;
}
