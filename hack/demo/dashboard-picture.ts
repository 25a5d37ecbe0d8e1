/**
 * Takes the screenshots of `kubectl reload dashboard` in docs/pictures with Chromium. The page is
 * real, and its data is fake.
 */

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { mock } from 'node:test';
import { createDashboard } from '../../cli/dashboard/dashboard.ts';
import { apiWith } from '../../cli/dashboard/testing/api.ts';
import { aBakingShop, aFailedShop } from '../../cli/dashboard/testing/shops.ts';
import { aStoppedFleet } from '../../cli/testing/fleet-members.ts';
import { NOW } from '../../cli/testing/objects.ts';
import { openBrowser, openTab } from '../../test/support/browser.ts';

/** `last` selects the element that the page renders last. */
const PICTURES = [
  {
    path: 'docs/pictures/dashboard.png',
    shop: () => aBakingShop(14),
    colorScheme: 'light',
    last: '.chart',
  },
  {
    path: 'docs/pictures/dashboard-failed.png',
    shop: () => aFailedShop(3000),
    colorScheme: 'dark',
    last: '.legend .failed',
  },
] as const;

/** With 256 colours the file has a third of the size. */
function savePicture(path: string, input: Buffer): void {
  writeFileSync(path, execFileSync('pngquant', ['--nofs', '--strip', '-'], { input }));
  console.log(path);
}

const browser = await openBrowser();
const ended = new AbortController();
try {
  for (const { path, shop, colorScheme, last } of PICTURES) {
    const { url } = await createDashboard(shop(), 'shop', {
      port: 0,
      canAct: true,
      signal: ended.signal,
    });
    const { page } = await openTab(browser, url, { colorScheme, reducedMotion: 'reduce' });
    // Wait for the action buttons (`.actions`), the diff and the state of every pod.
    for (const part of ['.actions', '.diff', last]) await page.locator(part).waitFor();
    await page.locator('.legend .unknown').waitFor({ state: 'detached' });
    savePicture(path, await page.screenshot({ fullPage: true }));
    await page.close();
  }
  // The page's clock counts from the time of the fake data.
  mock.timers.enable({ apis: ['Date'], now: NOW + 200_000 });
  const fleet = apiWith({ reloadpolicies: aStoppedFleet(200), reloads: [], pods: [] });
  const { url } = await createDashboard(fleet, null, {
    port: 0,
    canAct: true,
    signal: ended.signal,
  });
  const { page } = await openTab(browser, url, { viewport: { width: 1280, height: 720 } });
  await page.getByRole('group', { name: 'Actions' }).waitFor();
  savePicture('docs/pictures/dashboard-fleet.png', await page.screenshot());
} finally {
  ended.abort();
  await browser.close();
}
