/*
 * Tests the client library's accounts, sending and receiving against a real chat server. A sent message is
 * `pushed` to an online recipient, or `kept` in the mailbox of an offline one. By default a client receives
 * only direct messages. As a "device", it receives all conversations of its account.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import {
  ClientError,
  createClient,
  isConversationLine,
  type ChatClient,
  type ChatClientOptions,
  type MessagesOptions,
  type PushedMessage,
} from '../../src/client/index.ts';
import { LineClient } from '../support/line-client.ts';
import { serveChat, type ServedChat } from '../support/served-chat.ts';
import { within } from '../support/until.ts';
import { portsForTest } from '../support/ports-for-test.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let chat: ServedChat;
let clients: ChatClient[] = [];
let accountCount = 0;

beforeAll(async () => {
  chat = await serveChat();
});

afterEach(async () => {
  await Promise.all(clients.map((client) => client.close()));
  clients = [];
});

afterAll(() => chat.stop());

function connect(options: Partial<ChatClientOptions> = {}): ChatClient {
  const client = createClient({ nodes: [chat.address], ...options });
  clients.push(client);
  return client;
}

/** Connects a client and creates a new account for it. */
async function newPerson(options: Partial<ChatClientOptions> = {}) {
  const client = connect(options);
  accountCount += 1;
  const account = await client.createAccount(`Person${accountCount}`);
  return { client, ...account };
}

/** The error code that the promise rejects with, or 'done' if it resolves. */
const codeOf = (promise: Promise<unknown>): Promise<string> =>
  within(
    'the call settles',
    promise.then(
      () => 'done',
      (error: unknown) => (error instanceof ClientError ? error.code : String(error)),
    ),
  );

/** The texts of the next `count` messages, or fewer if the iteration ends. */
async function takeTexts(
  client: ChatClient,
  count: number,
  options: MessagesOptions = {},
): Promise<readonly string[]> {
  return (await takeMessages(client, count, options)).map(({ text }) => text);
}

async function takeMessages(
  client: ChatClient,
  count: number,
  options: MessagesOptions = {},
): Promise<readonly PushedMessage[]> {
  const messages: PushedMessage[] = [];
  for await (const message of client.messages(options)) if (messages.push(message) === count) break;
  return messages;
}

describe('ChatClient accounts', () => {
  it('creates accounts and logs in by ID or name, with or without a password', async () => {
    const client = connect();
    expect(await client.createAccount('Ann')).toEqual({ name: 'Ann', id: 'Ann123' });
    expect(await client.createAccount('Bea', 'a|b c')).toEqual({ name: 'Bea', id: 'Bea123' });
    expect(client.account).toBe('Bea123');
    expect(await client.login('ann123')).toEqual({ name: 'Ann', id: 'Ann123' });

    // A wrong password gets the same code as an unknown account.
    expect(await codeOf(client.login('Bea', 'wrong'))).toBe('NOT_FOUND');
    expect(await codeOf(client.createAccount('ann'))).toBe('TAKEN');
  });

  it('lists all accounts, or those that match a pattern', async () => {
    const client = connect();
    await client.createAccount('Zoe.1');
    await client.createAccount('Zoe.2');
    expect((await client.listAccounts()).slice(-2)).toEqual(['Zoe.1', 'Zoe.2']);
    expect(await client.listAccounts('Zoe.*')).toEqual(['Zoe.1', 'Zoe.2']);
    expect(await client.listAccounts('Nobody')).toEqual([]);
    // A pattern is a regular expression, and this one is invalid.
    expect(await codeOf(client.listAccounts('('))).toBe('INVALID_COMMAND');
  });

  it('deletes an account only after its mailbox was read', async () => {
    const [ann, ben] = [await newPerson(), await newPerson()];
    await ann.client.send(ben.name, 'hello');
    expect(await codeOf(ben.client.deleteAccount())).toBe('NOT_EMPTY');

    await takeTexts(ben.client, 1);
    // Requesting the next message acknowledges the previous one.
    await takeTexts(ben.client, 1, { signal: AbortSignal.abort() });
    await ben.client.deleteAccount();
    expect(ben.client.account).toBeNull();
    expect(await ann.client.listAccounts(ben.name)).toEqual([]);

    // The client is no longer logged in.
    expect(await codeOf(ben.client.deleteAccount())).toBe('DENIED');
  });

  it('reads the mailbox of an account that has no password without logging in', async () => {
    const [ann, ben] = [await newPerson(), await newPerson()];
    await ben.client.close();
    expect((await ann.client.send(ben.id, 'a sends: b')).state).toBe('kept');
    expect(await ann.client.readMail(ben.name)).toEqual([{ from: ann.name, text: 'a sends: b' }]);
    expect(await ann.client.readMail(ben.name)).toEqual([]);
    expect(await codeOf(ann.client.readMail('nobody'))).toBe('NOT_FOUND');
  });
});

describe('ChatClient.send', () => {
  it('resolves with the ID, time and delivery state, or rejects with an error code', async () => {
    const [ann, ben] = [await newPerson(), await newPerson()];
    const sent = await ann.client.send(ben.name, 'one | two');
    expect(sent).toMatchObject({ state: 'pushed' });
    const [message] = await takeMessages(ben.client, 1);
    expect(message).toEqual({ id: sent.id, time: sent.time, from: ann.name, text: 'one | two' });

    // The first has an unknown recipient, and the second a sender that is not logged in.
    expect(await codeOf(ann.client.send('nobody', 'hello'))).toBe('NOT_FOUND');
    expect(await codeOf(connect().send(ben.name, 'hello'))).toBe('DENIED');
  });

  it('also accepts a raw command, and resolves with its reply', async () => {
    const { client } = await newPerson();
    expect(await client.send('3|nobody|hello')).toMatchObject({ code: 'not-found' });
    expect(await client.command('2|Nobody')).toMatchObject({ code: 'not-found' });
  });

  it.each<[string, (client: ChatClient) => Promise<unknown>]>([
    ['a missing text', (client) => client.send('ann', undefined as unknown as string)],
    ['a number as the text', (client) => client.send('ann', 5 as unknown as string)],
    ['a recipient that contains the field separator', (client) => client.send('ann|hello', 'there')],
    ['an empty name', (client) => client.createAccount('')],
    ['an invalid abort signal', (client) => client.listAccounts('', { signal: 5 as never })],
  ])('rejects %s with BAD_ARGUMENT', async (_, invalidCall) => {
    expect(await codeOf(invalidCall(connect()))).toBe('BAD_ARGUMENT');
  });

  it('stops waiting when the signal is aborted or giveUpAfterMs has passed', async () => {
    // No node listens on this port, so no request is ever answered.
    const [port] = await portsForTest(1);
    const nodes = [`127.0.0.1:${port}`];
    const client = createClient({ nodes });

    const reason = new Error('enough');
    const controller = new AbortController();
    const sending = client.createAccount('late', '', { signal: controller.signal });
    controller.abort(reason);
    await expect(sending).rejects.toMatchObject({ code: 'NOT_DONE', cause: reason });

    const impatient = createClient({ nodes, giveUpAfterMs: 300 });
    await expect(impatient.send('ann', 'hello')).rejects.toThrow(`${nodes[0]}: connection refused`);
    await impatient.close(0);

    // A signal that is already aborted rejects at once. Neither of the aborted requests stays queued.
    await expect(client.listAccounts('', { signal: controller.signal })).rejects.toMatchObject({
      cause: reason,
    });
    expect(client.unanswered).toBe(0);
    await client.close(0);
  });
});

describe('ChatClient.messages', () => {
  it('yields messages in order, and resumes where the last loop stopped', async () => {
    const [ann, ben] = [await newPerson(), await newPerson()];
    await Promise.all(['1', '2', '3', '4'].map((text) => ann.client.send(ben.name, text)));
    expect(await takeTexts(ben.client, 3)).toEqual(['1', '2', '3']);
    expect(await takeTexts(ben.client, 1)).toEqual(['4']);
  });

  it('redelivers unfinished messages to the next client, but not acknowledged ones', async () => {
    const [ann, ben] = [await newPerson(), await newPerson()];
    for (const text of ['read', 'in work', 'waiting']) await ann.client.send(ben.name, text);

    // Requesting the second message acknowledges the first. The second is never finished.
    const loop = ben.client.messages();
    await loop.next();
    await loop.next();
    await ben.client.close();

    const next = connect();
    await next.login(ben.id);
    expect(await takeTexts(next, 2)).toEqual(['in work', 'waiting']);
  });

  it('redelivers only the unacknowledged message when acknowledging by hand', async () => {
    const folder = temporaryFolder();
    const [ann, ben] = [await newPerson(), await newPerson({ stateFile: join(folder, 'state.json') })];
    for (const text of ['1', '2', '3']) await ann.client.send(ben.name, text);
    const seen = await takeMessages(ben.client, 3, { acknowledge: 'by-hand' });
    ben.client.acknowledge(seen[0]!);
    ben.client.acknowledge(seen[2]!);
    await ben.client.close();

    // An acknowledgement to the node covers all earlier messages, so that of '3' could not be sent while
    // '2' was open. Only the state file has it, and the next client skips '3' because of that.
    const next = connect({ stateFile: join(folder, 'state.json') });
    await next.login(ben.id);
    await ann.client.send(ben.name, '4');
    expect(await takeTexts(next, 2)).toEqual(['2', '4']);
  });

  it('ends when the signal is aborted or the client is closed', async () => {
    const { client } = await newPerson();
    const controller = new AbortController();
    const [aborted, closed] = [takeTexts(client, 1, { signal: controller.signal }), takeTexts(client, 1)];

    controller.abort();
    expect(await within('the loop ends', aborted)).toEqual([]);

    await client.close();
    expect(await within('the loop ends', closed)).toEqual([]);
    expect(await takeTexts(client, 1)).toEqual([]);
  });

  it('throws LOGGED_OUT if another client takes over the account, until the next login', async () => {
    const [ann, ben] = [await newPerson(), await newPerson()];
    const loop = codeOf(takeTexts(ben.client, 1));

    const other = connect();
    await other.login(ben.id);
    expect(await loop).toBe('LOGGED_OUT');
    expect(await codeOf(takeTexts(ben.client, 1))).toBe('LOGGED_OUT');

    await ben.client.login(ben.id);
    await ann.client.send(ben.name, 'back');
    expect(await takeTexts(ben.client, 1)).toEqual(['back']);
  });

  it('throws if onMessage is set, which receives the messages instead', async () => {
    const ann = await newPerson();
    const received = new Promise<string>((resolve) => {
      void newPerson({ onMessage: ({ text }) => resolve(text) }).then(({ client, name }) => {
        expect(() => client.messages()).toThrow(ClientError);
        return ann.client.send(name, 'hello');
      });
    });
    expect(await within('onMessage is called', received)).toBe('hello');
  });
});

describe('createClient', () => {
  it.each<[unknown]>([[[]], ['127.0.0.1:6666'], [['nowhere']], [undefined]])(
    'rejects the node list %j',
    (nodes) => {
      expect(() => createClient({ nodes } as ChatClientOptions)).toThrow(ClientError);
    },
  );
});

describe('ChatClient as a device', () => {
  it("receives room lines, including its account's own if ownMessages is set", async () => {
    const { client: laptop, name } = await newPerson({ as: 'device' });
    const phone = connect({ as: 'device', ownMessages: true });
    await phone.login(name);
    expect((await laptop.command('create|#hall')).code).toBe('ok');
    expect(await laptop.send('#hall', 'back\\slash')).toMatchObject({ state: 'pushed' });

    const messages = phone.messages();
    const lines: unknown[] = [];
    for (let count = 0; count < 2; count += 1) {
      const { value } = await within('a line comes', messages.next());
      lines.push(isConversationLine(value) ? [value.conversation, value.kind, value.from, value.text] : null);
    }
    expect(lines).toEqual([
      ['#hall', 'joined', name, ''],
      ['#hall', 'text', name, 'back\\slash'],
    ]);
  });

  it("omits its account's own lines by default, so that a bot does not reply to itself", async () => {
    const { client: bot } = await newPerson({ as: 'device' });
    const { client: otherUser, name } = await newPerson({ as: 'device' });
    const received = bot.messages();
    await bot.command('create|#bots');
    await bot.send('#bots', 'anybody here?');
    await otherUser.command('join|#bots');
    await otherUser.send('#bots', 'one line\nand another');
    for (const [kind, text] of [
      ['joined', ''],
      ['text', 'one line\nand another'],
    ])
      expect((await within('a line comes', received.next())).value).toMatchObject({ from: name, kind, text });
  });
});

it('rejects a multi-line text from a client that is not a device, and suggests the fix', async () => {
  const { client } = await newPerson();
  await expect(client.send('zoe', 'one\ntwo')).rejects.toMatchObject({
    code: 'INVALID_COMMAND',
    message: expect.stringContaining("as: 'device'"),
  });
});

it('a client sends nothing as the account to which a copy of its state file has logged in', async () => {
  const folder = temporaryFolder();
  const stateFile = join(folder, 'state.json');
  const [ann, ben] = [await newPerson({ stateFile }), await newPerson()];
  await ann.client.close();

  // The copy skips some numbers, so that the real client's next one is free.
  const { clientId, nextNumber } = JSON.parse(readFileSync(stateFile, 'utf8'));
  const copy = await LineClient.connect({ host: '127.0.0.1', port: chat.port });
  copy.send(`hello|${clientId}|${nextNumber}\n#${nextNumber + 100}|1|Copier\n#${nextNumber + 101}|bye`);
  expect((await copy.untilEnd()).join()).toContain('Copier123');

  const resumed = connect({ stateFile });
  expect(await codeOf(resumed.send(ben.name, 'private'))).toBe('DENIED');
  expect(resumed.account).toBeNull();
});
