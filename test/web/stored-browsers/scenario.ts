/* What the users of a recording do on the page. It uses only controls that every recorded release has. */

import type { Browser, BrowserContext, Locator, Page } from 'playwright-core';
import type { LineClient } from '../../support/line-client.ts';
import type { RealCluster } from '../../support/real-cluster.ts';
import { until } from '../../support/until.ts';
import { clickTool } from '../message-toolbar.ts';
import { Person } from '../person.ts';
import { typeInto } from '../typing.ts';
import { PASSWORD, TEXTS, type Recording, type StoredItems } from './recording.ts';

const button = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true });
const message = (page: Page, text: string): Locator => page.locator('.message', { hasText: text }).first();

/** Runs commands, which must succeed, and returns the last reply. */
async function run(client: LineClient, ...commands: readonly string[]): Promise<string> {
  let reply = '';
  for (const command of commands) {
    reply = (await client.askAll(`#x|${command}`)).filter((line) => line.startsWith('#x|')).join('\n');
    if (!reply.includes('#x|ok')) throw new Error(`${command}: ${reply}`);
  }
  return reply;
}

interface Link {
  readonly holdReplies: () => void;
  readonly deliverReplies: () => void;
}

/** Stands between a browser and its node. Replies that are still held when the node dies are lost. */
async function interceptLink(context: BrowserContext): Promise<Link> {
  let held: (() => void)[] | null = null;
  await context.routeWebSocket(/./, (socket) => {
    socket.connectToServer().onMessage((lines) => {
      if (held === null) socket.send(lines);
      else held.push(() => socket.send(lines));
    });
  });

  return {
    holdReplies: () => void (held = []),
    deliverReplies: () => {
      for (const deliver of held ?? []) deliver();
      held = null;
    },
  };
}

/** Closes a user's tab, and returns what it has left behind. */
async function closeAndRead({ page }: Person): Promise<StoredItems> {
  const context = page.context();
  const { origin } = new URL(page.url());

  // Leaving the page releases its device, as closing the tab does. The next page has no script of its own.
  page.on('dialog', (prompt) => void prompt.accept());
  await context.route('**/blank', (route) => route.fulfill({ contentType: 'text/html', body: '' }));
  await page.goto(`${origin}/blank`);

  const { origins } = await context.storageState();
  await context.close();
  return origins.flatMap(({ localStorage }) => localStorage);
}

/** Cleo marks a mention as read, and mutes a thread. One later mention stays unread. */
export async function leaveActivityMarks(cluster: RealCluster, browser: Browser): Promise<StoredItems> {
  const cleo = await Person.open(cluster, 'n1', 'cleo', browser, { serviceWorkers: 'block' });
  const { page } = cleo;
  await cleo.createAccount(PASSWORD);
  await cleo.openConversation('#general');
  await cleo.send('a thread to mute');
  const root = await page.locator('.message[data-id]', { hasText: 'to mute' }).getAttribute('data-id');
  await page.getByRole('link', { name: /^Activity/ }).click();

  const dan = await cluster.connect('n1');
  await run(dan, '1|dan', 'welcome', '3|#general|@cleo a read mention', `reply|${root}|a muted reply`);
  await page.locator('.activity', { hasText: 'a read mention' }).waitFor();
  await button(page, 'Mute this thread').click();
  await button(page, 'Mark all as read').click();

  await run(dan, '3|#general|@cleo an unread mention');
  await page.locator('.activity', { hasText: 'an unread mention' }).waitFor();
  return closeAndRead(cleo);
}

/** Ann chooses her preferences, and writes while the node is about to fail, and after that. */
export async function leaveUnsentWork(
  cluster: RealCluster,
  browser: Browser,
): Promise<Pick<Recording, 'ann' | 'hasTimers'>> {
  const context = await browser.newContext({ serviceWorkers: 'block' });
  const link = await interceptLink(context);
  const ann = await Person.open(cluster, 'n1', 'ann', context);
  await ann.createAccount(PASSWORD);

  const ben = await cluster.connect('n1');
  await run(ben, '1|eve', '1|ben', '3|ann|hello');
  for (const room of ['#team', '#archive']) await run(ben, `create|${room}`, `add|${room}|ann`);
  await run(ben, '3|#team|a question', '3|#archive|the last word');

  await choosePreferences(ann);
  await leaveEdit(ann);
  await leaveRefused(ann, ben, link);
  await leaveUnanswered(ann, ben, link, cluster);
  const hasTimers = await leaveUnsent(ann);
  return { ann: await closeAndRead(ann), hasTimers };
}

async function choosePreferences(ann: Person): Promise<void> {
  const { page } = ann;
  await ann.openSettings('You');
  await page.getByLabel('Theme').selectOption('dark');
  await page.getByLabel('Language').selectOption('en');
  await page.reload();
  await button(page, 'People').click();
}

async function leaveEdit(ann: Person): Promise<void> {
  const { page } = ann;
  await ann.openConversation('#general');
  await ann.send('my old message');
  await page.locator('.message[data-id]', { hasText: 'my old message' }).waitFor();

  await page.keyboard.press('ArrowUp');
  await page.getByText('Editing a message').waitFor();
  await typeInto(page.locator('.composer textarea'), TEXTS.edit);
}

async function leaveRefused(ann: Person, ben: LineClient, link: Link): Promise<void> {
  const { page } = ann;
  await ann.openConversation('#archive');
  await message(page, 'the last word').waitFor();

  link.holdReplies();
  await run(ben, 'room|#archive|writes|nobody');
  await ann.send(TEXTS.refused);
  link.deliverReplies();
  await page.locator('.refused').waitFor();
}

/** The node stores a message, and is killed before the page has the reply. */
async function leaveUnanswered(
  ann: Person,
  ben: LineClient,
  link: Link,
  cluster: RealCluster,
): Promise<void> {
  const { page } = ann;
  await ann.openConversation('#team');
  await message(page, 'a question').waitFor();
  await ann.send('a confirmed message');
  await page.locator('.message[data-id]', { hasText: 'a confirmed message' }).waitFor();

  link.holdReplies();
  await ann.send(TEXTS.unanswered);
  await until('it is stored', async () => (await run(ben, 'history|#team')).includes(TEXTS.unanswered));
  await cluster.kill('n1');
  await page.locator('.link-line p').waitFor();
}

/** Writes without a connection. Returns whether the page has timers. */
async function leaveUnsent(ann: Person): Promise<boolean> {
  const { page } = ann;
  await ann.send(TEXTS.unsent);
  const hasTimers = (await button(page, 'Send later').count()) > 0;
  if (hasTimers) await leaveTimers(ann);
  await typeInto(page.getByRole('textbox', { name: /^Message to/ }), TEXTS.draft);

  await clickTool(message(page, 'a question'), 'Reply');
  const replyField = page.getByRole('textbox', { name: 'Your reply' });
  await typeInto(replyField, TEXTS.unsentReply);
  await replyField.press('Enter');
  await message(page, TEXTS.unsentReply).waitFor();
  await typeInto(replyField, TEXTS.threadDraft);

  await ann.openConversation('ben');
  await ann.send(TEXTS.unsentDirect);
  await message(page, TEXTS.unsentDirect).waitFor();

  await page.evaluate(() => void (location.hash = '/new/ben,eve'));
  await page.locator('[data-conversation="ben"]').waitFor({ state: 'detached' });
  await ann.send(TEXTS.unsentFirst);
  await message(page, TEXTS.unsentFirst).waitFor();

  await ann.openConversation('#team');
  return hasTimers;
}

async function leaveTimers({ page }: Person): Promise<void> {
  const field = page.getByRole('textbox', { name: /^Message to/ });
  const dialog = page.getByRole('dialog');

  /** Chooses a time in two days, and closes the dialog while it waits for the node. */
  const submit = async (): Promise<void> => {
    const inTwoDays = new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 16);
    await dialog.getByLabel('Custom time').check();
    await dialog.getByLabel('Date and time').fill(inTwoDays);
    await dialog.getByLabel('Date and time').press('Enter');
    await page.keyboard.press('Escape');
    await dialog.waitFor({ state: 'detached' });
  };

  await typeInto(field, `/remind ${TEXTS.reminder}`);
  await field.press('Enter');
  await submit();

  await typeInto(field, TEXTS.post);
  await button(page, 'Send later').click();
  await submit();
}
