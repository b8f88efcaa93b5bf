/*
 * Drives `conclave chat` on a fake terminal against a real chat server. `type(line, expected)` enters a line
 * and waits until the screen shows `expected`. The `tagged` painter renders styles as tags, such as
 * `<bold>…</>`.
 */

import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createClient, type DeviceClient } from '../../../src/client/index.ts';
import type { Paint } from '../../../src/client/terminal/styled-text.ts';
import { LineClient } from '../../support/line-client.ts';
import { serveChat, type ServedChat } from '../../support/served-chat.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { until } from '../../support/until.ts';
import { fakeTerminal, tagged } from './fake-terminal.ts';

let chat: ServedChat;
let ann: DeviceClient;

beforeAll(async () => {
  chat = await serveChat();
  ann = createClient({ nodes: [chat.address], as: 'device', onMessage: () => undefined });
  await ann.createAccount('ann');
  await ann.setName('Anna Müller');
  await ann.createRoom('#den');
});

afterAll(async () => {
  await ann.close();
  await chat.stop();
});

const openTerminal = (paint?: Paint) =>
  fakeTerminal({ nodes: [{ id: 'n1', host: '127.0.0.1', port: chat.port }] }, paint);

/** Opens a terminal, and creates an account without a password in it. */
async function signedUp(name: string, paint?: Paint) {
  const terminal = openTerminal(paint);
  await terminal.type(name, `${name} is a new account`);
  await terminal.type('', `${name}> `);
  return terminal;
}

it('prompts for a name, creates the account, and logs in to it the next time', async () => {
  const first = openTerminal();
  await first.shows('Your name: ');
  // This is no valid account name, so the client suggests one.
  await first.type('Zoë Weiß', 'Try Zoe.Weiss.');
  await first.type('zoe', 'zoe is a new account');
  await first.type('open sesame', 'zoe> ');
  await first.quit();

  // After a wrong password, the client asks for the name again, and also accepts the account's ID.
  const second = openTerminal();
  await second.type('Zoe', 'Password for Zoe');
  await second.type('wrong', 'Wrong password');
  await second.type('zoe123', 'Password for zoe123');
  await second.type('open sesame', 'zoe> ');
  await second.quit();

  expect(first.screen() + second.screen()).not.toContain('sesame');
});

it('creates no account for a mistyped name if the password prompt is canceled', async () => {
  const terminal = openTerminal();
  await terminal.type('anm', 'anm is a new account');
  // Ctrl-C, after which the end of the password prompt is followed by a new line.
  await terminal.type('\u0003', 'back): \n');
  await terminal.logIn('ann');
  await terminal.quit();
  expect(await ann.people('anm')).toEqual([]);
});

it('renders display names, times and markup, and picks up a changed display name', async () => {
  const bob = await signedUp('bob', tagged);
  await bob.type('/join #den', 'bob → #den');
  await ann.send('#den', 'a **new** line');
  await bob.shows('</> ann (Anna Müller): a <bold>new</> line');
  expect(bob.screen()).toMatch(/<dim>[\w ]*\d\d:\d\d<\/> ann \(Anna Müller\): a <bold>new/);

  await ann.setName('Anna Schmidt');
  // This round trip ensures that the notice of the name change has arrived.
  await bob.type('/people schmidt', 'Anna Schmidt');
  await ann.send('#den', 'hello @bob');
  await bob.shows('<bold><yellow>ann (Anna Schmidt)</></>: hello <bold>@bob</>');

  await bob.type('/search new', '</> #den ann (Anna Schmidt): a <bold>new</> line');
  await bob.quit();
});

it('leaves markup as typed if colours are off', async () => {
  const cleo = await signedUp('cleo');
  await ann.send('cleo', '~~not~~ today');
  await cleo.shows('to you: ~~not~~ today');
  await cleo.quit();
});

it('prints no confirmation for sent messages, and reports an offline recipient once', async () => {
  await (await signedUp('eve')).quit();
  await until('eve is offline', async () => !(await ann.profile('eve')).isOnline);
  const dan = await signedUp('dan');

  // Each \r is the Enter key. The reply to /list shows that the four messages were handled.
  await dan.type('/to ann one\rtwo\r/to eve three\rfour\r/list', 'Showing all accounts');
  await dan.quit();
  expect(dan.screen().match(/sent to \w+|(?:ann|eve) is offline/g)).toEqual(['eve is offline']);
  expect((await ann.history('dan')).map(({ text }) => text)).toEqual(['one', 'two']);
});

it('marks mentions in threads as read in Activity when it shows them, live or from history', async () => {
  /** The IDs of the entries that ida has read in Activity, as the server stores them. */
  const opened = (): readonly number[] =>
    chat.machine.conversations().activityMarks(chat.machine.credentialById('ida123')!.account).opened;
  await ann.createRoom('#threads');
  const terminal = await signedUp('ida');
  await terminal.type('/join #threads', '#threads> ');

  const post = await ann.send('#threads', 'lunch?');
  await ann.comment(post, 'for nobody');
  const live = await ann.comment(post, '@ida you too?');
  await until('the mention is read', () => opened().length > 0);
  await terminal.quit();

  const missed = await ann.comment(post, '@ida at noon');
  const later = openTerminal();
  await later.logIn('ida');
  await later.type('/to #threads', 'at noon');
  await until('the missed mention is read', () => opened().length > 1);
  expect(opened()).toEqual([live.id, missed.id]);
  await later.quit();
});

it('prints /thread as messages, with their IDs', async () => {
  await ann.createRoom('#plans');
  const terminal = await signedUp('tim');
  await terminal.type('/join #plans', '#plans> ');
  const post = await ann.send('#plans', 'dinner?');
  await ann.comment(post, 'at eight');
  await terminal.shows('at eight');

  await terminal.type(`/thread ${post.id}`, `${post.id}  `);
  expect(terminal.screen()).toMatch(new RegExp(`${post.id}  .* ann.*: dinner\\?`));
  expect(terminal.screen()).not.toContain('|#plans|');
  await terminal.quit();
});

it("does not show a deleted account's message with the display name of its successor", async () => {
  await ann.createRoom('#attic');
  const reader = await signedUp('reader');
  await reader.type('/join #attic', 'reader → #attic');

  // Two accounts named carla post in turn (1 creates an account, 3 sends). The first then deletes itself (5),
  // and the second sets a display name.
  for (const text of ['first holder', 'second holder']) {
    const carla = await LineClient.connect({ host: '127.0.0.1', port: chat.port });
    onTestFinished(() => carla.destroy());
    const last = text === 'first holder' ? '5|carla123' : 'profile|name|Somebody Else';
    for (const line of ['1|carla', 'join|#attic', `3|#attic|${text}`, last]) await carla.ask(line);
  }

  await reader.shows('second holder');
  await reader.type('/search first holder', 'carla~ (former user): first holder');
  await reader.quit();
});

it('opens the only room after signing up, after a login, and with the login of a state file', async () => {
  const folder = temporaryFolder();
  const emptyChat = await serveChat();
  onTestFinished(() => emptyChat.stop());
  const nodes = [{ id: 'n1', host: '127.0.0.1', port: emptyChat.port }];
  const options = { nodes, stateFile: join(folder, 'state.json') };

  const first = fakeTerminal({ nodes });
  await first.type('uma', 'uma is a new account');
  await first.type('', 'uma → #general');
  await first.type('first words\r/list', 'Showing all accounts');
  await first.quit();

  const second = fakeTerminal(options);
  await second.type('uma', 'Password for uma');
  await second.type('', 'uma → #general');
  await second.quit();

  const third = fakeTerminal(options);
  await third.shows('uma → #general');
  await third.shows('first words');
  await third.quit();
});

it('shows the messages of a chat that was set up again, and nothing of the old one', async () => {
  const [before, after] = await Promise.all([serveChat(), serveChat()]);
  onTestFinished(() => after.stop());
  const nodes = [before, after].map(({ port }) => ({ id: `n${port}`, host: '127.0.0.1', port }));
  const inOrder = { nodes, begin: 'with-the-first' };
  const terminal = fakeTerminal(inOrder);
  await terminal.type('uma', 'uma is a new account');
  await terminal.type('', 'uma → #general');
  await terminal.type('one\rtwo\rthree\r/list', 'Showing all accounts');
  await before.stop();
  await terminal.shows(`connected to n${after.port}`);

  const sender = createClient({ nodes: [after.address] });
  onTestFinished(async () => void (await sender.close()));
  await sender.createAccount('uma');
  await sender.createAccount('vic');
  for (const text of ['<0>', '<1>', '<2>', '<3>', '<4>']) await sender.send('uma', text);
  await terminal.type('uma', 'Password for uma');
  await terminal.type('', '<4>');
  await terminal.quit();

  expect(terminal.texts()).toHaveLength(5);
  expect(terminal.screen().split('has expired').at(-1)).not.toMatch(/#general|nothing was lost/);
});
