/*
 * Tests the client library's methods for rooms, history and search against a real chat server. Most clients
 * connect as a "device", which receives all conversations of its account as lines (messages and events).
 *
 * A room's `entry` says who may join, `past` whether new members see the earlier history, and `writes` and
 * `topics` who may post and set the topic. `talk` is null except in a group conversation. `role` is a coarser
 * form of `rank`.
 */

import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { ClientError, createClient, type ChatClient } from '../../src/client/index.ts';
import { serveChat, type ServedChat } from '../support/served-chat.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { within } from '../support/until.ts';

let chat: ServedChat;
let clients: ChatClient[] = [];

beforeAll(async () => {
  chat = await serveChat();
});

afterEach(async () => {
  await Promise.all(clients.map((client) => client.close()));
  clients = [];
});

afterAll(() => chat.stop());

/** Connects a client and creates an account with this name. */
async function newUser(name: string) {
  const client = createClient({ nodes: [chat.address], as: 'device' });
  clients.push(client);
  await client.createAccount(name);
  return client;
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

const textsOf = (lines: readonly { readonly text: string }[]) => lines.map(({ text }) => text);

describe('ChatClient rooms', () => {
  it('can be created, joined and left, and refusals reject with an error code', async () => {
    const [ann, ben] = [await newUser('ann'), await newUser('ben')];
    expect(await codeOf(ben.joinRoom('#tea'))).toBe('NOT_FOUND');
    await ann.createRoom('#tea');
    expect(await codeOf(ben.createRoom('#Tea'))).toBe('TAKEN');
    expect(await codeOf(ben.leaveRoom('#tea'))).toBe('DENIED');

    // Joining a second time changes nothing.
    await ben.joinRoom('#tea');
    await ben.joinRoom('#tea');
    expect(await ann.members('#tea')).toEqual([
      { name: 'ann', displayName: '', role: 'owner', rank: 'owner', isSpeaker: false, isOnline: true },
      { name: 'ben', displayName: '', role: 'member', rank: 'member', isSpeaker: false, isOnline: true },
    ]);

    await ben.leaveRoom('#tea');
    expect(await ann.members('#tea')).toHaveLength(1);
    await expect(ben.members('#tea')).rejects.toMatchObject({ message: 'you are not in #tea' });
  });

  it('are listed with their settings, and invite-only rooms are hidden from non-members', async () => {
    const [cat, dan] = [await newUser('cat'), await newUser('dan')];
    await cat.createRoom('#den', { entry: 'invited' });
    await cat.createRoom('#hall', { past: 'shown' });
    await cat.command('topic|#hall|one | two');

    const defaults = { writes: 'all', topics: 'all', talk: null };
    const hall = { name: '#hall', entry: 'open', members: 1, past: 'shown', topic: 'one | two', ...defaults };
    expect(await cat.rooms()).toEqual(
      expect.arrayContaining([
        {
          name: '#den',
          entry: 'invited',
          members: 1,
          role: 'owner',
          rank: 'owner',
          past: 'hidden',
          topic: '',
          mayWrite: true,
          ...defaults,
        },
        { ...hall, role: 'owner', rank: 'owner', mayWrite: true },
      ]),
    );

    // Dan is in neither room.
    const seen = await dan.rooms();
    expect(seen).toContainEqual({ ...hall, role: 'none', rank: 'none', mayWrite: false });
    expect(seen.map(({ name }) => name)).not.toContain('#den');
    expect(await codeOf(dan.joinRoom('#den'))).toMatch(/NOT_FOUND|DENIED/);
  });

  it('deliver joins, messages, edits, deletions and leaves to a device as objects', async () => {
    const [eve, fay] = [await newUser('eve'), await newUser('fay')];
    await eve.createRoom('#news');
    const lines = eve.messages();
    /** Eve's next line, as [conversation, kind, from, about, text]. */
    const nextLine = async () => {
      const { value } = await within('a line comes', lines.next());
      return [value.conversation, value.kind, value.from, value.about, value.text];
    };

    await fay.joinRoom('#news');
    expect(await nextLine()).toEqual(['#news', 'joined', 'fay', 0, '']);
    const { id } = await fay.send('#news', 'helo');
    expect(await nextLine()).toEqual(['#news', 'text', 'fay', 0, 'helo']);
    await fay.command(`edit|${id}|hello`);
    expect(await nextLine()).toEqual(['#news', 'edit', 'fay', id, 'hello']);
    await fay.command(`delete|${id}`);
    expect(await nextLine()).toEqual(['#news', 'deletion', 'fay', id, '']);
    await fay.leaveRoom('#news');
    expect(await nextLine()).toEqual(['#news', 'left', 'fay', 0, '']);
  });
});

describe('a device with a state file', () => {
  const folder = temporaryFolder();

  const startDevice = (name: string) => {
    const client = createClient({
      nodes: [chat.address],
      as: 'device',
      stateFile: join(folder, `${name}.json`),
    });
    clients.push(client);
    return client;
  };

  it('receives a join that it missed in its next run, even after a new login', async () => {
    const [first, visitor] = [startDevice('ned'), await newUser('guest')];
    await first.createAccount('ned');
    await first.createRoom('#door');
    await first.close();

    await visitor.joinRoom('#door');

    const second = startDevice('ned');
    await second.login('ned');
    const { value } = await within('a line comes', second.messages().next());
    expect(value).toMatchObject({ kind: 'joined', from: 'guest' });
  });

  it('receives a message again that it replied to but never acknowledged', async () => {
    const [first, asker] = [startDevice('oda'), await newUser('asker')];
    await first.createAccount('oda');
    await asker.send('oda', 'question');
    await first.messages().next();
    // The client's own line has a higher ID and needs no acknowledgement. It must not acknowledge the earlier
    // one.
    await first.send('asker', 'answer');
    await first.close();

    const { value } = await within('a line comes', startDevice('oda').messages().next());
    expect(value).toMatchObject({ from: 'asker', text: 'question' });
  });
});

describe('ChatClient.history', () => {
  it('returns the requested number of lines before or after a given message', async () => {
    const gil = await newUser('gil');
    await gil.createRoom('#long');
    const sent = await Promise.all(Array.from({ length: 230 }, (_, n) => gil.send('#long', `line ${n}`)));
    const idOf = (n: number): number => sent[n]!.id;
    /** The texts from number `from` up to, but not including, `to`. */
    const texts = (from: number, to: number) =>
      Array.from({ length: to - from }, (_, n) => `line ${from + n}`);

    // The default limit is 20. Limits above 100 need several replies.
    expect(textsOf(await gil.history('#long'))).toEqual(texts(210, 230));
    expect(textsOf(await gil.history('#long', { limit: 215 }))).toEqual(texts(15, 230));
    expect(textsOf(await gil.history('#long', { before: idOf(5), limit: 3 }))).toEqual(texts(2, 5));
    expect(textsOf(await gil.history('#long', { after: idOf(5), limit: 120 }))).toEqual(texts(6, 126));
    expect(textsOf(await gil.history('#long', { after: idOf(5), before: idOf(9) }))).toEqual(texts(6, 9));
    expect(await gil.history('#long', { after: idOf(229) })).toEqual([]);
    // The extra line is the creator's join event.
    expect(await gil.history('#long', { limit: 1_000 })).toHaveLength(231);
  });

  it('returns special characters unchanged, to devices and to other clients', async () => {
    const hal = await newUser('hal');
    const text = 'a | b\nC:\\new\ttab';
    await hal.createRoom('#raw');
    const { id, time } = await hal.send('#raw', text);
    const line = { id, conversation: '#raw', from: 'hal', time, kind: 'text', about: 0, text };
    expect(await hal.history('#raw', { limit: 1 })).toEqual([line]);

    const nonDevice = createClient({ nodes: [chat.address] });
    clients.push(nonDevice);
    await nonDevice.login('hal');
    expect(await nonDevice.history('#raw', { limit: 1 })).toEqual([line]);
  });
});

it('search finds words in all conversations or in one, and pages with "before"', async () => {
  const [ida, jon] = [await newUser('ida'), await newUser('jon')];
  await ida.createRoom('#food');
  for (const text of ['green tea', 'black coffee', 'Black Tea']) await ida.send('#food', text);
  await ida.send('jon', 'tea|time?');

  // The newest result comes first.
  expect(textsOf(await ida.search('tea'))).toEqual(['tea|time?', 'Black Tea', 'green tea']);
  const [newest] = await ida.search('tea', { in: '#food', limit: 1 });
  expect(newest).toMatchObject({ conversation: '#food', text: 'Black Tea' });
  expect(textsOf(await ida.search('tea', { in: '#food', before: newest!.id }))).toEqual(['green tea']);

  // Jon finds his direct message, but nothing in #food, which he has not joined.
  expect(textsOf(await jon.search('tea|time'))).toEqual(['tea|time?']);
  expect(await jon.search('coffee')).toEqual([]);
  expect(await codeOf(jon.search(' '))).toBe('INVALID_COMMAND');
});

it('find filters by has:link, and pages by time', async () => {
  const finder = await newUser('finder');
  await finder.createRoom('#links');
  const links = Array.from({ length: 60 }, (_, n) => `https://example.com/${n}`);
  await Promise.all([...links, 'no link'].map((text) => finder.send('#links', text)));

  const found = await finder.find('has:link', { limit: 55 });
  const rest = await finder.find('has:link', { before: found.at(-1) });
  expect(textsOf([...found, ...rest])).toEqual(links.toReversed());
  await expect(finder.find('x', { before: { id: 1, time: 'noon' } })).rejects.toThrow('before.time');
});

it('search fetches several pages if the limit exceeds one reply', async () => {
  const kim = await newUser('kim');
  await kim.createRoom('#many');
  await Promise.all(Array.from({ length: 130 }, (_, n) => kim.send('#many', `word ${n}`)));

  // The default limit is 50, and one reply holds at most 100 results, newest first.
  expect(await kim.search('word', { in: '#many' })).toHaveLength(50);
  const found = textsOf(await kim.search('word', { in: '#many', limit: 120 }));
  expect(found).toEqual(Array.from({ length: 120 }, (_, n) => `word ${129 - n}`));
  expect(await kim.search('word', { in: '#many', limit: 1_000 })).toHaveLength(130);
});

it('chats reports unread counts until markRead is called', async () => {
  const [lea, max] = [await newUser('lea'), await newUser('max')];
  await max.send('lea', 'one');
  const { id, time } = await max.send('lea', 'two');
  expect(await lea.chats()).toMatchObject([{ name: 'max', last: id, time, unread: 2, readUpTo: 0 }]);

  const [, line] = await lea.history('max');
  await lea.markRead(line!);
  expect(await lea.chats()).toMatchObject([{ unread: 0, readUpTo: id }]);
});

it.each<[string, (client: ChatClient) => Promise<unknown>]>([
  ['a room without #', (client) => client.joinRoom('lobby')],
  ['a room name that contains the field separator', (client) => client.createRoom('#lobby|invited')],
  ['a missing room', (client) => client.members(undefined as unknown as string)],
  ['a limit of 0', (client) => client.history('#lobby', { limit: 0 })],
  ['an object as a message ID', (client) => client.history('#lobby', { before: {} as number })],
  ['an unknown entry rule', (client) => client.createRoom('#lobby', { entry: 'closed' as 'open' })],
  ['a number as the search text', (client) => client.search(5 as unknown as string)],
  ['a missing line to mark as read', (client) => client.markRead(undefined as never)],
])('rejects %s with BAD_ARGUMENT', async (_, invalidCall) => {
  const client = createClient({ nodes: [chat.address] });
  clients.push(client);
  expect(await codeOf(invalidCall(client))).toBe('BAD_ARGUMENT');
});
