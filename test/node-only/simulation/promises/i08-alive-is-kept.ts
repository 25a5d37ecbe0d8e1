import { keptName } from '../../../../lib/sources/revisions.ts';
import { policyIn, SOURCE, STABLE } from '../api.ts';
import { revisionFor, textOfBytes } from '../content.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I8 in docs/design/promises.md: the immutable copies of stable and the candidate always exist. The
 * operator never deletes a copy that the status, a Reload or `<source>-stable` still needs, nor an
 * unfinished Reload or request.
 */
export function aliveIsKept({ context, check }: Judge): Partial<Hooks> {
  const objectOf = (revision: string | undefined) => context().objectOf(revision);
  const isKept = (revision: string | undefined) => {
    const object = objectOf(revision);
    return object === null || context().api.tables.configmaps.has(object);
  };
  return {
    onRevisionAssigned: (operator, { revision }) => {
      check(
        'an assigned revision is stored as an object (I8)',
        isKept(revision),
        () => `${revision} is not kept`,
      );
      operator.assignedRevisions.add(revision);
      check(
        'a reconcile assigns at most two revisions (I8)',
        operator.assignedRevisions.size <= 2,
        () => `one reconcile assigns ${[...operator.assignedRevisions].join(', ')}`,
      );
    },
    onStatusWritten: (_operator, _before, { status }) => {
      for (const revision of [status?.stableRevision, status?.candidateRevision])
        check(
          'stable and candidate exist as objects (I8)',
          isKept(revision),
          () => `${revision} is recorded, and not kept`,
        );
    },
    onObjectDelete: (_, plural, name) => {
      const { api } = context();
      if (plural === 'reloadrequests') return checkRequestRemoval(name);
      if (plural !== 'configmaps') return checkReloadRemoval(name);
      const status = policyIn(api)?.status;
      const bootstrapText = textOfBytes(api.tables.configmaps.get(STABLE)?.data?.['app.conf']);
      const referenced = [
        objectOf(status?.stableRevision),
        objectOf(status?.candidateRevision),
        ...[...api.tables.reloads.values()].flatMap(({ spec }) =>
          spec.sources ? [objectOf(spec.revision)] : [],
        ),
        ...(bootstrapText === null
          ? []
          : [keptName(SOURCE, revisionFor(bootstrapText).sources[0]?.digest ?? '')]),
      ];
      check(
        'a referenced revision is never deleted (I8)',
        !referenced.includes(name),
        () => `${name} is deleted`,
      );
    },
  };

  function checkRequestRemoval(name: string): void {
    const hasAnswer = context().api.tables.requests.get(name)?.status !== undefined;
    check(
      'only finished Reloads and requests are deleted (I8)',
      hasAnswer,
      () => `request ${name} has no answer`,
    );
  }

  function checkReloadRemoval(name: string): void {
    const reload = context().api.tables.reloads.get(name);
    check(
      'only finished Reloads and requests are deleted (I8)',
      reload?.status?.outcome !== undefined,
      () => `Reload ${name} is deleted, and has not ended`,
    );
  }
}
