import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { formatAddress } from '../../src/config/address.ts';
import { LANGUAGES } from '../../src/web/chat/i18n/say.ts';
import { openHeaderMenu } from './conversation-menu.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { typeInto } from './typing.ts';

type Shoot = (page: Page, name: string) => Promise<void>;

const PHONE = { viewport: { width: 390, height: 760 } };

/**
 * Takes screenshots of the text-heavy views in each language, to check that the translations fit. It finds
 * elements by CSS selector, because their labels differ by language.
 */
export async function takeTranslations(cluster: RealCluster, browser: Browser, shoot: Shoot): Promise<void> {
  for (const code of Object.keys(LANGUAGES)) {
    await takeLanguage(cluster, browser, shoot, code, { viewport: { width: 1180, height: 760 } });
    await takeLanguage(cluster, browser, shoot, `${code}-phone`, { ...PHONE, colorScheme: 'dark' });
  }
}

async function takeLanguage(
  cluster: RealCluster,
  browser: Browser,
  shoot: Shoot,
  name: string,
  options: BrowserContextOptions,
): Promise<void> {
  const [locale = ''] = name.split('-');
  const context = await browser.newContext({ ...options, locale });
  const page = await context.newPage();
  const [{ http }] = cluster.config.nodes as readonly [RealCluster['config']['nodes'][number]];
  await page.goto(`http://${formatAddress(http)}/`);

  await typeInto(page.locator('form input').first(), `Zoë ${name}`);
  await shoot(page, `${name}-1-sign-in`);
  await page.locator('form .primary').click();
  await page.locator('.composer textarea').waitFor({ state: 'attached' });
  await page.goto(`${page.url().split('#')[0]}#`);

  // The sidebar's headings, first of the rooms and then of the people. Each has round buttons.
  const list = page.locator('.list .heading');
  /** Opens a dialog with this button, takes a screenshot of each of its tabs, and closes it. */
  const open = async (button: ReturnType<Page['locator']>, suffix: string): Promise<void> => {
    await button.click();
    const card = page.locator('dialog[open]');
    await card.locator('form, .directory, .section').first().waitFor();
    const tabs = card.getByRole('tab');
    await shoot(page, `${name}-${suffix}`);
    for (let index = 1; index < (await tabs.count()); index += 1) {
      await tabs.nth(index).click();
      for (const more of await card.locator('summary').all()) await more.click();
      await shoot(page, `${name}-${suffix}-${index + 1}`);
    }
    await page.keyboard.press('Escape');
    await card.waitFor({ state: 'detached' });
  };

  await shoot(page, `${name}-2-list`);
  await open(page.locator('.search .round'), '3-find');
  await open(list.first().locator('.round').first(), '4-rooms');
  await open(page.locator('nav .round:has(.icon-compose)'), '5-new-message');
  await open(page.locator('.account'), '6-settings');

  await list.first().locator('.round').last().click();
  await typeInto(page.locator('dialog input:not([type=radio])'), `Hut ${name}`);
  await shoot(page, `${name}-7-new-room`);
  await page.keyboard.press('Enter');
  await page
    .locator('.conversation', { hasText: `Hut ${name}` })
    .locator('.next-steps button')
    .first()
    .waitFor();
  await openHeaderMenu(page);
  await shoot(page, `${name}-8-menu`);
  await open(page.locator('.menu .item:has(.icon-info)'), '8-room');

  await typeInto(page.locator('.composer textarea'), '**1**');
  await page.locator('.composer .send').click();
  await page.locator('.message[data-id]').waitFor();
  await page.locator('.message').first().focus();
  await page.keyboard.press('Enter');
  await page.locator('dialog .menu').waitFor();
  await shoot(page, `${name}-9-menu`);
  await context.close();
}
