/** Two edits of one app with `Auto`: the first reloads its pods, and the second replaces them. */

import { applyFiles, askPod, podUrls } from './cluster.ts';
import { kubectl, readPolicyStatus, until } from './kubectl.ts';
import { reportAct } from './report.ts';
import { live, say, title } from './screen.ts';

const PODS = 4;
/** It only turns a hang into a failure. */
const TIMEOUT_S = 400;

export const AUTO_ACTS = [
  {
    title: 'An edit of a file that the app rereads',
    story: 'One new pod showed that the file is valid. The other three reloaded.',
    data: { greeting: 'welcome' },
    answer: 'welcome east',
    replaced: 1,
  },
  {
    title: 'An edit of a file that the same app reads only at its start',
    story: 'The first pod did not read it, so the pods were replaced in waves.',
    data: { region: 'west' },
    answer: 'welcome west',
    replaced: PODS,
  },
] as const;

/** Prints the acts, and returns their broken promises. */
export async function performAutoActs(firstNumber: number): Promise<readonly string[]> {
  say();
  say('Four pods of an unknown app, with one annotation: fleetreload.dev/delivery=Auto');
  live('the app starts');
  await applyFiles('hack/demo/orders.yaml');
  await kubectl('rollout', 'status', 'deployment/orders', '-n', 'shop', '--timeout=5m');
  await until(async () => (await readStatus()).pods?.connected === PODS || null, TIMEOUT_S);
  const broken: string[] = [];
  for (const [index, act] of AUTO_ACTS.entries()) {
    title(firstNumber + index, act.title);
    broken.push(...(await perform(act)));
  }
  return broken;
}

async function perform(act: (typeof AUTO_ACTS)[number]): Promise<readonly string[]> {
  const [before, { rollout: last = 0 }] = await Promise.all([listPods(), readStatus()]);
  const patch = JSON.stringify({ data: act.data });
  await kubectl('patch', 'configmap/orders', '-n', 'shop', '--type=merge', '-p', patch);
  await until(async () => {
    const { rollout = 0, outcome, message = '' } = await readStatus();
    live(message);
    const hasEnded = rollout > last && outcome !== undefined;
    return (hasEnded && (await listPods()).length === PODS) || null;
  }, TIMEOUT_S);

  const [after, { outcome, message = '' }] = await Promise.all([listPods(), readStatus()]);
  const replaced = before.filter((name) => !after.includes(name)).length;
  const urls = await podUrls('orders');
  const answers = await Promise.all(urls.map((url) => askPod(url).catch(() => '')));
  const serving = answers.filter((it) => it.trim() === act.answer).length;
  const result = `${serving} pods answer "${act.answer}". Pods replaced: ${replaced}.`;
  return reportAct(
    { story: act.story, result, message },
    {
      'it succeeded': outcome === 'Succeeded',
      'all four run the edit': serving === PODS,
      [`it replaced ${act.replaced} of four pods`]: replaced === act.replaced,
    },
  );
}

function readStatus() {
  return readPolicyStatus('deployment-orders', 'shop');
}

async function listPods(): Promise<readonly string[]> {
  const names = await kubectl('get', 'pods', '-n', 'shop', '-l', 'app=orders', '-o', 'name');
  return names.trim().split('\n');
}
