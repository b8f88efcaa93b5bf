/*
 * A call that rejects its arguments has changed nothing. Each method has one valid call here, and each of its
 * arguments and options is replaced in turn by each of many wrong values. An unknown option is rejected too.
 */

import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { inspect } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClientMachine } from '../../src/client/client-machine.ts';
import { createClient, mentions, type ChatClient } from '../../src/client/index.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const FILE = { name: 'plan.txt', bytes: new Uint8Array(1) };
const OPTIONS = { signal: undefined, answers: { id: 1 } };

type Method = Exclude<keyof ChatClient, 'account' | 'unanswered' | symbol>;

/** The arguments of a valid call. */
const CALLS: Readonly<Record<Method, readonly unknown[]>> = {
  ...callsOf(['rooms', 'chats', 'welcome', 'appPasswords'], [OPTIONS]),
  ...callsOf(['listAccounts', 'readMail', 'deleteAccount', 'profile'], ['ben', OPTIONS]),
  ...callsOf(['setName', 'setStatus', 'setAway', 'createAppPassword', 'deleteAppPassword'], ['x', OPTIONS]),
  ...callsOf(['setStatusEnd', 'setQuiet', 'setQuietHours'], ['', OPTIONS]),
  ...callsOf(['joinRoom', 'leaveRoom', 'members', 'outsiders', 'hooks'], ['#den', OPTIONS]),
  ...callsOf(['pins', 'star', 'unstar'], ['#den', OPTIONS]),
  ...callsOf(['invite', 'addMember', 'remove', 'createHook', 'deleteHook'], ['#den', 'ben', OPTIONS]),
  ...callsOf(['createAccount', 'login', 'send', 'notice'], ['ben', 'words', OPTIONS]),
  ...callsOf(['delete', 'show', 'reactions', 'pin', 'unpin', 'markUnread'], [{ id: 1 }, OPTIONS]),
  ...callsOf(['reply', 'comment', 'edit', 'react', 'unreact'], [{ id: 1 }, '👍', OPTIONS]),
  ...callsOf(['muteThread', 'followThread'], [1, true, OPTIONS]),
  command: ['rooms', OPTIONS],
  people: ['ben', { ...OPTIONS, limit: 1 }],
  talk: [['ben', 'zoe'], OPTIONS],
  createRoom: ['#hall', { ...OPTIONS, entry: 'open', past: 'shown' }],
  changeRoom: [
    '#den',
    { ...OPTIONS, entry: 'open', past: 'shown', writes: 'all', topics: 'all', name: '#den', displayName: '' },
  ],
  setTopic: ['#den', 'tea', OPTIONS],
  setRank: ['#den', 'ben', 'member', OPTIONS],
  setNotify: ['#den', 'all', OPTIONS],
  history: ['#den', { ...OPTIONS, before: 9, after: 1, limit: 1 }],
  search: ['tea', { ...OPTIONS, in: '#den', before: 9, limit: 1 }],
  find: ['tea', { ...OPTIONS, in: '#den', before: { id: 9, time: '2026-01-31' }, limit: 1 }],
  thread: [1, { ...OPTIONS, after: 1, limit: 1 }],
  threadSummaries: ['#den', 1, { id: 9 }, OPTIONS],
  markRead: [
    { conversation: '#den', id: 1 },
    { ...OPTIONS, because: 'opened' },
  ],
  markActivityRead: [1, { ...OPTIONS, only: true }],
  sendFile: ['#den', FILE, { ...OPTIONS, caption: 'tea', replyTo: undefined }],
  sendFiles: ['#den', [FILE, FILE], { ...OPTIONS, caption: 'tea', replyTo: { id: 1 }, inThread: true }],
  setPicture: [FILE, OPTIONS],
  readFile: [{ id: 'f'.repeat(32), name: 'plan.txt' }, OPTIONS],
  messages: [{ signal: undefined, acknowledge: 'by-hand' }],
  acknowledge: [{ id: 1 }],
  close: [0],
};

function callsOf<const Name extends Method>(names: readonly Name[], args: readonly unknown[]) {
  return Object.fromEntries(names.map((name) => [name, args])) as Record<Name, readonly unknown[]>;
}

const WRONG_NUMBERS = [0, -1, 1.5, NaN, Infinity, 2 ** 53];
const WRONG_TEXTS = ['', 'a|b', 'a\nb', '#den\n', '#a b', '#a~', '\ud800', `#${'x'.repeat(9_000)}`];
const HALF_A_SIGNAL = { aborted: false, addEventListener: () => undefined };
const WRONG_OBJECTS = [{}, [], { id: 0 }, { id: 1, kind: 'edit', about: 0 }, HALF_A_SIGNAL];
const WRONG_VALUES = [undefined, null, ...WRONG_NUMBERS, ...WRONG_TEXTS, ...WRONG_OBJECTS];

/** Copies of a list or an object, each with a wrong value in one place, at any depth. */
function withOneWrong(whole: unknown): readonly unknown[] {
  if (typeof whole !== 'object' || whole === null || whole instanceof Uint8Array) return [];
  return Object.entries(whole).flatMap(([key, part]) =>
    [...WRONG_VALUES, ...withOneWrong(part)].map((wrong) =>
      Object.assign(Array.isArray(whole) ? [] : {}, whole, { [key]: wrong }),
    ),
  );
}

/** A node that accepts everything, so that only the library itself can reject a call. */
const node = createServer((socket) => {
  socket.on('error', () => undefined);
  createInterface(socket)
    .on('error', () => undefined)
    .on('line', (line) => {
      const [tag = '', verb] = line.split('|');
      const text = verb === 'upload' ? 'http://127.0.0.1/files' : '';
      if (tag === 'hello') socket.write('!hello|ok|\n');
      else if (tag.startsWith('#')) socket.write(`${tag}|+|1|#den|ann||text|0|tea\n${tag}|ok|${text}\n`);
    });
});

beforeAll(async () => void (await once(node.listen(0, '127.0.0.1'), 'listening')));
afterAll(() => void node.close());
afterEach(() => void vi.restoreAllMocks());

function connect(options: object = {}): ChatClient {
  const client = createClient({ nodes: [`127.0.0.1:${(node.address() as AddressInfo).port}`], ...options });
  onTestFinished(async () => void (await client.close(0)));
  return client;
}

it('has a call for every method', () => {
  const client = connect();
  const names = new Set([
    ...Object.keys(client),
    ...Object.getOwnPropertyNames(Object.getPrototypeOf(client)),
  ]);
  const others = ['constructor', 'commandSender', 'account', 'unanswered'];
  expect([...names].toSorted()).toEqual([...Object.keys(CALLS), ...others].toSorted());
});

it.each(Object.entries(CALLS))('%s changes nothing if it rejects its arguments', async (method, valid) => {
  const transfers = vi
    .spyOn(globalThis, 'fetch')
    .mockImplementation(async () => Response.json({ id: 'f'.repeat(32) }));
  const inputs = vi.spyOn(ClientMachine.prototype, 'handle');
  let client = connect();

  const call = async (args: unknown): Promise<unknown> =>
    Reflect.apply(client[method as Method], client, args as unknown[]);
  // The saved state has the login, the queued commands, and the count of those that were sent.
  const state = (): object => ({
    ...(inputs.mock.contexts.at(-1) as ClientMachine).savedState(),
    transfers: transfers.mock.calls.length,
  });

  for (const args of withOneWrong(valid)) {
    const before = state();
    const isRejected = await call(args).then(
      () => false,
      () => true,
    );
    if (isRejected) expect(state(), inspect(args, { depth: 3, maxStringLength: 20 })).toEqual(before);
    else if (method === 'close') client = connect();
  }

  expect(await client.command('rooms')).toMatchObject({ code: 'ok' });
  await call(valid);
});

it.each([{ name: '#a b' }, { name: '#receiver' }, { displayName: 'a~b' }, { displayName: 'x'.repeat(65) }])(
  'changeRoom changes no setting if the cluster would call %j invalid',
  async (names) => {
    const client = connect();
    const change = client.changeRoom('#den', { entry: 'open', ...names });
    expect(client.unanswered).toBe(0);
    await expect(change).rejects.toMatchObject({ code: 'INVALID_COMMAND' });
  },
);

it.each([6666, { id: 'n1', host: '127.0.0.1' }, { id: 'n1', host: '127.0.0.1', port: 66_666 }])(
  'createClient writes no state file if it rejects the node %j',
  (wrong) => {
    const folder = temporaryFolder();
    const stateFile = join(folder, 'state.json');

    expect(() => createClient({ nodes: [wrong as never], stateFile })).toThrowError('Invalid node');
    expect(existsSync(stateFile)).toBe(false);
  },
);

describe('an unknown option', () => {
  const refusalOf = (owner: string, option: string): unknown =>
    expect.objectContaining({
      code: 'BAD_ARGUMENT',
      message: expect.stringContaining(`${owner} has no option "${option}". Use one of`),
    });

  const callsWithOptions = Object.entries(CALLS).filter(
    ([name]) => name !== 'acknowledge' && name !== 'close',
  );

  it.each(callsWithOptions)('of %s is refused before anything is sent', async (method, valid) => {
    const transfers = vi.spyOn(globalThis, 'fetch').mockRejectedValue(new Error('No transfer is expected.'));
    const client = connect();
    const mistaken = [...valid.slice(0, -1), { ...(valid.at(-1) as object), private: true }];
    const call = () => Reflect.apply(client[method as Method], client, mistaken);

    if (method === 'messages') expect(call).toThrow(refusalOf(method, 'private'));
    else await expect(call()).rejects.toEqual(refusalOf(method, 'private'));
    expect([client.unanswered, transfers.mock.calls.length]).toEqual([0, 0]);
  });

  it.each([
    ['createClient', 'tls', () => ({ tls: true })],
    ['createClient', 'statefile', () => ({ statefile: 'secret' })],
    ['createClient (limits)', 'maxwaiting', () => ({ limits: { maxwaiting: 1, maxInFlight: 1 } })],
    [
      'createClient (nodes)',
      'tls',
      (port: number) => ({ nodes: [{ id: 'n1', host: '127.0.0.1', port, tls: true }] }),
    ],
  ])('of %s, such as %s, is refused without its value', (owner, option, optionsFor) => {
    const create = () => connect(optionsFor((node.address() as AddressInfo).port));
    expect(create).toThrow(refusalOf(owner, option));
    expect(create).not.toThrow('secret');
  });

  it('of mentions is refused', () => {
    expect(mentions('@all', 'dice', { all: false })).toBe(false);
    expect(() => mentions('@all', 'dice', { everyone: false } as never)).toThrow(
      refusalOf('mentions', 'everyone'),
    );
  });
});
