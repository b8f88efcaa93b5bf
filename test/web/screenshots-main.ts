import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { takeClusterPage } from './cluster/screenshots.ts';
import { openDetails } from './conversation-menu.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { takeForDocs } from './screenshots-docs.ts';
import { useFontsForDocs } from './screenshots-fonts.ts';
import { takeTranslations } from './screenshots-languages.ts';
import { typeInto } from './typing.ts';

const DESKTOP = { width: 1180, height: 760 };
const PHONE = { width: 390, height: 760 };
const TOUCH: BrowserContextOptions = { viewport: PHONE, hasTouch: true, isMobile: true };

/**
 * `npm run screenshots FOLDER` saves screenshots of the chat and cluster pages in all their states. With
 * `--docs`, it updates the two in docs/.
 */
export async function main(argv: readonly string[]): Promise<void> {
  const isForDocs = argv[2] === '--docs';
  const folder = resolve(isForDocs ? 'docs' : (argv[2] ?? 'screenshots'));
  if (isForDocs) useFontsForDocs();

  mkdirSync(folder, { recursive: true });
  const browser = await startChromium();
  if (isForDocs) {
    try {
      await takeForDocs(browser, folder);
    } finally {
      await browser.close();
    }
    return;
  }

  const cluster = await RealCluster.launch();
  const shoot = async (page: Page, name: string): Promise<void> => {
    await page.screenshot({ path: join(folder, `${name}.png`) });
    process.stdout.write(`${name}\n`);
  };
  try {
    await takeAll(cluster, browser, shoot);
    await takeTranslations(cluster, browser, shoot);
    await takeClusterPage(browser, shoot);
  } finally {
    await browser.close();
    await cluster.remove();
  }
}

type Shoot = (page: Page, name: string) => Promise<void>;

async function takeAll(cluster: RealCluster, browser: Browser, shoot: Shoot): Promise<void> {
  const leader = await cluster.leader();
  const [second = '', third = ''] = cluster.others(leader);
  const openPage = (name: string, node: string, options: BrowserContextOptions = {}): Promise<Person> =>
    Person.open(cluster, node, name, browser, { viewport: DESKTOP, ...options });

  const ann = await openPage('ann', second);
  await shoot(ann.page, '01-sign-in');
  await ann.createAccount();
  await shoot(ann.page, '02-alone');
  const ben = await openPage('ben', third);
  await ben.createAccount();
  const carla = await openPage('Carla Gómez', third, { ...TOUCH, colorScheme: 'dark' });
  await shoot(carla.page, '03-phone-sign-in');
  await carla.createAccount();

  await ann.openConversation('ben');
  await ann.send('Are you coming on Saturday? The hut is free: https://example.com/hut?from=12');
  await ben.openConversation('ann');
  await ben.page.locator('.message', { hasText: 'Are you coming' }).waitFor();
  await ben.send('Yes! I take the early train.\nShall I bring the stove?');
  await ben.send('And the maps');
  await ann.send('Please do. I have the rope.');

  await ann.page.getByRole('button', { name: 'New room' }).click();
  await shoot(ann.page, '04-new-room');
  await typeInto(ann.page.getByLabel('Name', { exact: true }), 'saturday');
  await ann.page.getByRole('button', { name: 'Create' }).click();
  await ann.page.getByRole('region', { name: 'Conversation with #saturday' }).waitFor();
  await ann.send('Everybody who comes along, please join here.');
  for (const other of [ben, carla]) {
    await other.openConversation('#saturday');
    if (other === carla) await shoot(carla.page, '05-doorstep');
    await other.page.getByRole('button', { name: 'Join #saturday' }).click();
  }

  await ben.send('The train leaves at 7:12, platform 4.');
  await carla.send('I am driving, and have room for two. Who wants to come with me?');
  await ann.send('Me!');
  await ben.send('אני אביא את המפות והכירה'.normalize());
  await carla.send('هل نلتقي عند المحطة؟ I can be there at 7.');

  await openDetails(ann.page);
  await typeInto(ann.page.getByLabel('Topic'), 'Hut weekend: train 7:12, platform 4');
  await ann.page.getByRole('button', { name: 'Save', exact: true }).click();
  await ann.page.getByText('Saved.').waitFor();
  await shoot(ann.page, '06-about-room');
  await ann.page.getByRole('button', { name: 'Close' }).click();
  await shoot(ann.page, '07-room');
  await takeMessages(ann.page, carla.page, shoot);
  await takeDialogs(ann.page, shoot);

  // Pause the other nodes, or the page would reconnect before the screenshot is taken.
  for (const other of cluster.others(second)) cluster.signal(other, 'SIGSTOP');
  await cluster.kill(second);
  await ann.send('I bring tea and the good biscuits.');
  await until('the connection banner is shown', async () => (await ann.connectionState()) !== 'connected');
  await shoot(ann.page, '15-moving');
  for (const other of cluster.others(second)) cluster.signal(other, 'SIGCONT');
  await until('it is gone', async () => (await ann.connectionState()) === 'connected');
  await until('it is saved', async () => !(await ann.messages()).join().includes('sending'));
  await shoot(ann.page, '16-moved');
  cluster.start(second);
  await cluster.untilVoting(second);

  await shoot(carla.page, '08-phone-room');
  await carla.page.getByRole('link', { name: 'All conversations' }).click();
  await shoot(carla.page, '09-phone-list');

  const long = await openPage('Maximiliana_von_Hohenstauffen-W', third, { colorScheme: 'dark' });
  await long.createAccount();
  await long.openConversation('ann');
  await long.send(`A word without an end: ${'Donaudampfschiff'.repeat(20)}`);
  await long.send('<b>Not bold</b> & not <script>alert(1)</script>');
  await until('it has arrived', async () =>
    (await long.messages()).at(-1)?.endsWith('</script> (delivered)'),
  );
  await shoot(long.page, '10-long-names-dark');

  await typeInto(ann.page.getByRole('searchbox'), 'train');
  await ann.page.getByRole('region', { name: 'Search results' }).getByText('The train leaves').waitFor();
  await shoot(ann.page, '11-search');
  await ann.page.getByRole('region', { name: 'Search results' }).getByText('The train leaves').click();
  await shoot(ann.page, '11-found');
  await typeInto(ann.page.getByRole('searchbox'), '');

  await ann.openConversation('ben');
  await ann.page.getByRole('textbox', { name: 'Message to ben' }).press('ArrowUp');
  await shoot(ann.page, '12-editing');
  await ann.page.keyboard.press('Escape');
  await openDetails(ann.page);
  await shoot(ann.page, '12-about-person');
  await ann.page.getByRole('button', { name: 'Close' }).click();
  await ann.page.getByRole('button', { name: /^Your account/ }).click();
  await shoot(ann.page, '13-account');
  await ann.page.getByRole('button', { name: 'Close' }).click();

  const invited = await openPage('emil', second, { viewport: PHONE });
  await invited.page.goto(`${invited.page.url()}#invitation=w3nd-8kfa-m2xq`);
  await invited.page.reload();
  await shoot(invited.page, '19-invitation');

  const large = await openPage('dora', second, { viewport: PHONE });
  await large.page.addInitScript(() => {
    document.addEventListener('DOMContentLoaded', () => {
      document.documentElement.style.fontSize = '200%';
    });
  });
  await large.page.reload();
  await large.createAccount();
  await large.openConversation('ann');
  await large.send('Can you read this?');
  await shoot(large.page, '14-large-text');

  await ann.openConversation('ben');
  await Promise.all([cluster.kill(second), cluster.kill(third)]);
  await ann.send('This is sent when two servers are running again.');
  await until('nothing can be saved', async () =>
    ['held', 'alone'].includes((await ann.connectionState()) ?? ''),
  );
  await shoot(ann.page, '17-no-quorum');
  cluster.start(second);
  cluster.start(third);
  await until('it is saved', async () => !(await ann.messages()).at(-1)?.includes('sending'));
  await shoot(ann.page, '18-back');
}

/** Takes screenshots of the actions on a message, on a desktop and on a phone. */
async function takeMessages(desktop: Page, phone: Page, shoot: Shoot): Promise<void> {
  const asked = desktop.locator('.message', { hasText: 'room for two' });
  await clickTool(asked, 'React');
  await desktop.getByRole('button', { name: 'grinning', exact: true }).waitFor();
  await shoot(desktop, '20-emoji');
  await desktop.keyboard.type('car');
  await desktop.keyboard.press('Enter');

  await clickTool(asked, 'More');
  await shoot(desktop, '21-menu');
  await desktop.getByRole('button', { name: 'Pin' }).click();
  await desktop.locator('.pinned').waitFor();

  await clickTool(asked, 'Reply');
  await desktop.getByLabel('Also send to').check();
  await desktop.getByRole('textbox', { name: 'Your reply' }).pressSequentially('Me, and perhaps @');
  await desktop.getByRole('option').first().waitFor();
  await shoot(desktop, '22-replying');
  await desktop.keyboard.press('Enter');
  await desktop.keyboard.press('Enter');
  await phone.locator('.message .quote').waitFor();
  await desktop.getByRole('button', { name: 'Close the replies' }).click();

  await shoot(phone, '23-phone-reply');
  await phone.locator('.message .gutter, .message > .avatar').last().tap();
  await phone.locator('.message').last().getByRole('button', { name: 'More' }).tap();
  await phone.getByRole('button', { name: 'Copy link' }).waitFor();
  await shoot(phone, '24-phone-menu');
  await phone.keyboard.press('Escape');
}

async function takeDialogs(page: Page, shoot: Shoot): Promise<void> {
  await page.getByRole('button', { name: 'All people' }).click();
  await page.getByRole('dialog').getByText('Carla Gómez').waitFor();
  await shoot(page, '25-all-people');
  await page.keyboard.press('Escape');
  await openDetails(page);
  for (const section of ['People', 'Settings']) {
    await page.getByRole('tab', { name: section }).click();
    await page.getByRole('dialog').getByText('Loading…').waitFor({ state: 'detached' });
    await shoot(page, `26-room-${section.toLowerCase()}`);
  }
  await page.keyboard.press('Escape');
}
