/**
 * The memory leak check that `ten-thousand-*.test.ts` share. Each kind of input takes minutes on
 * two cores, so the attacks are in separate files.
 */

import assert from 'node:assert/strict';
import { removeAll, residentMb, type Scene } from './attack.ts';

const TOTAL = 10_000;
const BATCH_SIZE = 500;
/** More would only measure the queue of the API server. */
const CONCURRENCY = 4;
/** The allowed growth during the second 5,000 inputs. The first 5,000 are a warm-up. */
const GROWTH_MB = 40;

export const LONG = 'x'.repeat(2_000);

/**
 * Makes 10,000 objects, and deletes them after each 500. `kind`: the path of the API group, and the
 * plural, such as `apis/apps/v1/deployments`. How much an object takes while it exists is tested in
 * operator/runtime/watches/watches.memory.test.ts.
 */
export async function makeAndDelete(
  scene: Scene,
  kind: string,
  make: (name: string) => object,
): Promise<void> {
  const { kube } = scene.cluster;
  const collection = `/${kind.replace(/[^/]+$/, `namespaces/${scene.tenant.namespace}/$&`)}`;
  await levelsOff(
    scene,
    kind,
    (i) => kube.create(collection, make(`many-${i}`)),
    () => removeAll(scene.cluster, collection),
  );
}

/** Sends 10,000 inputs. Fails if the second half of them makes the leader or a webhook grow. */
export async function levelsOff(
  { operator, say }: Scene,
  what: string,
  send: (i: number) => Promise<unknown>,
  clear = async (): Promise<unknown> => null,
): Promise<void> {
  const replicas = [operator.leader(), ...operator.webhooks()];
  let sent = 0;
  const sendUpTo = async (max: number) => {
    while (sent < max) {
      const end = sent + BATCH_SIZE;
      const sendSome = async () => {
        while (sent < end) await send(sent++);
      };
      await Promise.all(Array.from({ length: CONCURRENCY }, sendSome));
      await clear();
      if (sent % 1_000 === 0) console.log(`${what}: ${sent} of ${TOTAL}`);
    }
    return await Promise.all(
      replicas.map(async (pod) => Math.round(await residentMb(operator, pod))),
    );
  };
  const [half, all] = [await sendUpTo(TOTAL / 2), await sendUpTo(TOTAL)];
  const figures = `${what}: the leader and the webhooks have ${half.join(', ')} MB after 5,000, and ${all.join(', ')} MB after 10,000`;
  say(figures);
  assert.ok(
    all.every((mb, i) => mb - (half[i] ?? 0) < GROWTH_MB),
    figures,
  );
}
