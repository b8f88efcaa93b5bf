/*
 * Tests clients that return after missing many lines (messages and events of a conversation), against a real
 * chat server. Both the bot and the terminal chat connect as a "device", a client that receives all
 * conversations of its account. In the terminal, `type(line, expected)` enters a line and waits until the
 * screen shows `expected`.
 */

import { join } from 'node:path';
import { PassThrough, Writable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient, type Change, type ChatClient } from '../../src/client/index.ts';
import { pipedChat } from '../../src/client/terminal/terminal-chat.ts';
import { serveChat, type ServedChat } from '../support/served-chat.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { blocking } from '../chat/views/blocking-views.ts';
import { fakeTerminal } from './terminal/fake-terminal.ts';

let chat: ServedChat;
let ann: ChatClient;
const folder = temporaryFolder();
const nodes = () => [{ id: 'n1', host: '127.0.0.1', port: chat.port }];

beforeAll(async () => {
  chat = await serveChat();
  ann = createClient({ nodes: nodes(), as: 'device', onMessage: () => undefined });
  await ann.createAccount('ann');
});

afterAll(async () => {
  await ann.close();
  await chat.stop();
});

/** Sends `count` numbered messages as ann, and returns their texts. */
async function sendNumbered(to: string, count: number): Promise<readonly string[]> {
  const texts = Array.from({ length: count }, (_, index) => `<${index}>`);
  for (let index = 0; index < count; index += 500)
    await Promise.all(texts.slice(index, index + 500).map((text) => ann.send(to, text)));
  return texts;
}

/**
 * Creates a room and an account that joins it, then disconnects the account. The account has a second room,
 * so that the terminal opens neither by itself.
 */
async function createRoomWithMember(
  name: string,
  room: string,
  options: { readonly stateFile?: string } = {},
) {
  await ann.createRoom(room);
  const client = createClient({ nodes: nodes(), as: 'device', ...options });
  await client.createAccount(name);
  await client.joinRoom(room);
  await client.createRoom(`#of-${name}`);
  await client.close();
}

/** The server's record of this user's conversation, with its unread count. */
function chatOf(name: string, conversation: string) {
  const account = chat.machine.credentialById(`${name}123`)!.account;
  return blocking(chat.machine.conversations()).chatByName(account, conversation)!;
}

const terminal = (options: { readonly stateFile?: string } = {}) =>
  fakeTerminal({ nodes: nodes(), ...options });

describe('catch-up of a bot', () => {
  it('delivers every missed line once and in order, without buffering them all', async () => {
    const stateFile = join(folder, 'bot.json');
    await createRoomWithMember('bot', '#busy', { stateFile });
    const texts = await sendNumbered('#busy', 3_500);

    // The bot returns, but takes no messages yet.
    const bot = createClient({ nodes: nodes(), as: 'device', stateFile });
    // A reply arrives after all lines sent before it, so these round trips let the node send all that it
    // will.
    for (let round = 0; round < 5; round += 1) await bot.rooms();

    // The ID of the last line sent to the bot. The bot allows 1,000 lines at a time, so the node has sent at
    // most about two such windows of the 3,500 missed lines.
    const sentUpTo = Math.max(
      ...Array.from(chat.service.all, (connection) => (connection.wantsAllLines ? connection.feed!.upTo : 0)),
    );
    expect(sentUpTo).toBeLessThan(2_100);

    const received: string[] = [];
    // Saving the state after each message would take most of this test's time.
    for await (const { kind, text } of bot.messages({ acknowledge: 'by-hand' })) {
      if (kind === 'text') received.push(text);
      if (text === texts.at(-1)) break;
    }
    await bot.close();
    expect(received).toEqual(texts);
  });

  it('reports the skipped lines as a gap at the first login, and sends a receipt for a direct message', async () => {
    await createRoomWithMember('fresh', '#old');
    const changes: Change[] = [];
    const onChange = (change: Change) => void changes.push(change);
    const sender = createClient({ nodes: nodes(), as: 'device', onChange });
    await sender.createAccount('sender');

    // The account misses one direct message, and then 1,100 lines in its room.
    const { id } = await sender.send('fresh', 'psst');
    await sendNumbered('#old', 1_100);

    // A new device logs in. The sender's `received` change is the receipt.
    const received: string[] = [];
    const fresh = createClient({
      nodes: nodes(),
      as: 'device',
      onChange,
      onMessage: (message) => received.push(message.text),
    });
    await fresh.login('fresh');
    await until('the receipt arrives', () =>
      changes.some((change) => change.kind === 'received' && change.upTo === id),
    );
    await Promise.all([fresh.close(), sender.close()]);

    // The gap spans everything that was missed. Only the direct message is delivered, from the mailbox.
    expect(received).toEqual(['psst']);
    expect(changes).toContainEqual({ kind: 'gap', after: id - 1, upTo: id + 1_100 });
  });
});

describe('catch-up of the terminal chat', () => {
  it('shows every missed line once and in order, and marks them as read without errors', async () => {
    await createRoomWithMember('tom', '#loud');
    const tom = terminal();
    await tom.logIn('tom');
    await tom.type('/to #loud', 'tom → #loud');

    // The node holds the lines back and then drops the connection, as it does with a suspended terminal.
    const connection = [...chat.service.all].at(-1)!;
    connection.lineCredit = 0;
    const texts = await sendNumbered('#loud', 1_700);
    chat.service.dropSlowReader(connection);

    await until('all is read', () => chatOf('tom', '#loud').unread === 0);
    expect(await tom.quit()).toBe(true);
    expect(tom.texts()).toEqual(texts);
    expect(tom.screen()).not.toContain('Too many pending commands');
  });

  it('marks a room as read only after its unread lines were displayed', async () => {
    await createRoomWithMember('una', '#long');
    const texts = await sendNumbered('#long', 110);
    const una = terminal();
    await una.logIn('una');

    // Opening a room shows at most 100 unread lines, so the first ten of the 110 are not displayed.
    await una.type('/to #long', 'still unread');
    await ann.send('#long', 'one more');
    await una.shows('one more');

    // After a round trip, the room is still unread. The server's count stops at 100.
    await una.type('/members', 'owner');
    expect(chatOf('una', '#long').unread).toBe(100);

    await una.type('/history', '<0>');
    await until('all is read', () => chatOf('una', '#long').unread === 0);
    await una.quit();
    expect(una.texts().toSorted()).toEqual(texts.toSorted());
  });

  it('shows the lines of a muted room when it is opened', async () => {
    await createRoomWithMember('max', '#muted');
    const phone = createClient({ nodes: nodes(), as: 'device' });
    await phone.login('max');
    await phone.setNotify('#muted', 'none');
    await phone.close();

    const max = terminal();
    await max.logIn('max');
    await max.type('/chats', 'muted,');

    // Once the later direct message is shown, the room's line has arrived too.
    await ann.send('#muted', 'hidden so far');
    await ann.send('max', 'direct');
    await max.shows('direct');

    await max.type('/to #muted', 'hidden so far');
    await max.quit();
    // The text appears exactly once.
    expect(max.screen().split('hidden so far')).toHaveLength(2);
  });

  it("leaves a message in the mailbox if writing it to a script's output fails", async () => {
    await createRoomWithMember('sam', '#script');
    await ann.send('sam', 'psst');

    const output = new Writable({
      write: (text, _, done) => done(String(text).includes('psst') ? new Error('EPIPE') : null),
    });
    const input = new PassThrough();
    // Command 0 logs in.
    input.write('0|sam123\n');
    await pipedChat({ nodes: nodes() }, { input, output, errors: new PassThrough() });

    const account = chat.machine.credentialById('sam123')!.account;
    expect(chat.machine.conversations().unreceived(account)).toHaveLength(1);
  });
});
