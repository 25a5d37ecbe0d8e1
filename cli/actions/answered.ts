import type { ReloadStatus } from '../../crds/reload.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { reloadOf } from '../cluster/objects.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { poll } from '../terminal/poll.ts';

type Answer = NonNullable<ReloadStatus['answer']>;

const ANSWERED_MS = 10_000;

/** What came of a request, or of a retry, by its Reload. `is`: tells its own answer from an older one. */
export async function answered(cluster: Cluster, reload: string, is: (answer: Answer) => boolean = () => true): Promise<Outcome> {
  const answer = await poll(async () => {
    const it = (await reloadOf(cluster, reload))?.status?.answer;
    return it !== undefined && is(it) ? it : null;
  }, ANSWERED_MS);
  if (answer === null)
    return refused(
      `${reload} has your request, but no operator answered within 10s: the operator handles the request when it has a leader`,
    );
  if (answer.refused !== undefined) return refused(`${reload} is refused: ${answer.refused}`);
  return done(answer.rollout === undefined ? `${reload} was taken up` : `${reload} was taken up: rollout ${answer.rollout}`);
}
