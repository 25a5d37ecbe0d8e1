/** Times the dashboard in Chromium, for the benchmark `plugin`. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Browser } from 'playwright-core';
import { cpuMsOf } from './measure.ts';

export type Timing = { readonly wallMs: number; readonly cpuMs: number };

/**
 * This script checks each frame for the pods and the changed lines. Playwright's own wait checks
 * only twice a second, which would add to the figure. The first timer only catches a hang. The
 * second one lets the browser draw the frame.
 */
const UNTIL_SHOWN = `new Promise((resolve, reject) => {
  setTimeout(reject, 300_000, new Error('the page lacks the pods or the changed lines'));
  const isShown = () => ['.map .stable', '.changes .diff'].every((it) => document.querySelector(it));
  const look = () => (isShown() ? setTimeout(resolve) : requestAnimationFrame(look));
  requestAnimationFrame(look);
})`;

/**
 * From the start of the command until the page shows the policy's pods and changed lines. The CPU
 * time is that of the plugin and of the page's main thread.
 */
export async function timePage(
  browser: Browser,
  [plugin = '', ...args]: readonly string[],
  policy: string,
): Promise<Timing> {
  const page = await browser.newPage();
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  const startedAt = performance.now();
  const child = spawn(plugin, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  try {
    const [url] = await once(createInterface(child.stdout), 'line');
    await page.goto(`${url}&policy=${policy}`);
    await page.evaluate(UNTIL_SHOWN);
    const wallMs = performance.now() - startedAt;
    const { metrics } = await session.send('Performance.getMetrics');
    const seconds = metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN;
    return { wallMs, cpuMs: cpuMsOf(child.pid ?? 0) + seconds * 1000 };
  } finally {
    child.kill('SIGINT');
    await page.close();
  }
}
