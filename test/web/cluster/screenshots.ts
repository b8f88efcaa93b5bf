import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { Command } from '../../support/command.ts';
import { RealCluster } from '../../support/real-cluster.ts';

/** On a busy machine a node takes long to start. */
const TIMEOUT_MS = 120_000;

type Shoot = (page: Page, name: string) => Promise<void>;

/**
 * Takes screenshots of the cluster page of `conclave up`: healthy, leader killed, no majority, paused, cut
 * off, dark and narrow.
 */
export const takeClusterPage = (browser: Browser, shoot: Shoot): Promise<void> =>
  onClusterPage(browser, { viewport: { width: 1280, height: 1000 } }, (page) => takeStates(page, shoot));

/** Starts `conclave up`, and calls `use` with its cluster page, including the controls. */
export async function onClusterPage(
  browser: Browser,
  screen: BrowserContextOptions,
  use: (page: Page) => Promise<void>,
): Promise<void> {
  const cluster = await RealCluster.prepare();
  const up = new Command(['up'], cluster.folder);
  try {
    const [, link = ''] = await up.untilPrinted(/cluster page +(\S+)/);
    // With reduced motion, the diagram would show no messages.
    const page = await browser.newPage({ ...screen, reducedMotion: 'no-preference' });
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.goto(link);
    await use(page);
    await page.close();
  } finally {
    up.signal('SIGINT');
    await up.ended;
    await cluster.remove();
  }
}

async function takeStates(page: Page, shoot: Shoot): Promise<void> {
  const untilHeading = (words: string): Promise<void> => page.locator('h1', { hasText: words }).waitFor();
  const leader = async (): Promise<string> => {
    await untilHeading('leader');
    return /^leader (\S+),/.exec((await page.locator('h1').textContent()) ?? '')?.[1] ?? '';
  };
  const press = (word: string, node: string): Promise<void> =>
    page.getByRole('button', { name: `${word}: ${node}` }).click();

  await untilHeading('can lose 1');
  await shoot(page, 'cluster-healthy');

  const first = await leader();
  await press('Kill', first);
  await shoot(page, 'cluster-electing');
  await untilHeading("can't lose another node");
  await shoot(page, 'cluster-one-down');

  const second = await leader();
  await press('Kill', second);
  await untilHeading('1 of 3 nodes up, need 2');
  await shoot(page, 'cluster-no-quorum');
  await press('Bring back', first);
  await press('Bring back', second);

  for (const [word, back, name] of [
    ['Pause', 'Resume', 'cluster-paused'],
    ['Cut off', 'Reconnect', 'cluster-cut-off'],
  ] as const) {
    await untilHeading('can lose 1');
    const node = await leader();
    await press(word, node);
    await untilHeading("can't lose another node");
    await shoot(page, name);
    await press(back, node);
  }

  await untilHeading('can lose 1');
  await page.emulateMedia({ colorScheme: 'dark' });
  await shoot(page, 'cluster-dark');
  await page.setViewportSize({ width: 390, height: 844 });
  await shoot(page, 'cluster-narrow');
}
