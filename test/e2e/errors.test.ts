/** Edits that keep the probes green, and make requests fail. The policies have no gate but the default one, or the one that the docs advise. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before } from 'node:test';
import { parse } from 'yaml';
import { appConfig } from '../support/app-fleet.ts';
import type { Fleet } from '../support/fleet.ts';
import { gated, GATED_FLEET } from '../support/gated-fleet.ts';
import { importImage } from '../support/kubectl.ts';
import { prometheus } from '../support/prometheus.ts';
import { ask } from '../support/starting-fleet.ts';
import { storiesOf } from '../support/story.ts';
import { until } from '../support/until.ts';

before(() => importImage('prometheus'));

const story = storiesOf(GATED_FLEET);

const waves = (bake: string) => ({
  waves: [
    { upTo: 1, bake },
    { upTo: '100%', bake: '1s' },
  ],
});

/** Sends each pod 20 requests a second, until it is disposed. */
function sendOrders(fleet: Fleet): Disposable {
  return setInterval(
    () => fleet.pods().forEach(({ status }) => void ask(`http://${status?.podIP}:8080/orders`)),
    50,
  );
}

/** An edit that fails half of the requests. Returns the message of its rollback. */
async function refusal(fleet: Fleet): Promise<string> {
  const before = fleet.statuses().length;
  await fleet.edit(appConfig('v2', { failing: 0.5 }));
  await until(
    'the edit is refused',
    () => fleet.status().phase === 'Degraded' && fleet.status().outcome === 'RolledBack',
    300_000,
  );
  assert.ok(
    fleet
      .statuses()
      .slice(before)
      .every(({ wave = 1, candidateRevision }) => wave === 1 || !candidateRevision),
    'no second wave opened',
  );
  return fleet.status().message ?? '';
}

story(
  'with no gate written, an edit that fails requests is stopped by the access log, although its bake is short',
  async (fleet) => {
    using _ = sendOrders(fleet);
    await fleet.patch(waves('45s'));
    const message = await refusal(fleet);
    assert.match(
      message,
      /gate errors: web-\S+ failed \d+ of \d+ requests \(\d+ %\); 1 pod on stable failed 0 of \d+, by the access log/,
    );
    assert.ok(
      fleet.statuses().some(({ gates }) => (gates?.[0]?.rates?.canary.length ?? 0) > 1),
      'the status showed the rates',
    );
  },
);

story(
  'the metrics gate of docs/guides/rollouts.md lets an app without errors pass, and stops an edit with errors',
  async (fleet) => {
    const [advised] = parse(
      /^apiVersion[^`]*/m.exec(readFileSync('docs/guides/rollouts.md', 'utf8'))?.[0] ?? '',
    ).spec.gates.metrics;
    const address = await prometheus(fleet.namespace);
    await gated(fleet, {
      errors: { mode: 'Disabled' },
      metrics: [{ ...advised, prometheus: { ...advised.prometheus, address }, interval: '2s' }],
    });
    using _ = sendOrders(fleet);
    await fleet.patch(waves('20s'));
    assert.equal((await fleet.rollOut(appConfig('v3'))).status?.outcome, 'Succeeded');
    assert.match(
      await refusal(fleet),
      /gate failed-orders: web-\S+ failed \d+ of \d+ requests .* by prometheus\.errors/,
    );
  },
);
