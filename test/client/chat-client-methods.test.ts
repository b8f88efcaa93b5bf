/*
 * Tests the client library's high-level methods against a real chat server. Most clients connect as a
 * "device", which receives all conversations of its account as lines (messages and events).
 *
 * In a room, `rank` is like `role`, but also distinguishes operators and bans. `entry` says who may join,
 * and `past` whether new members see the earlier history.
 */

import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import {
  ClientError,
  createClient,
  type Change,
  type ChatClient,
  type ChatClientOptions,
  type DeviceClient,
} from '../../src/client/index.ts';
import { serveChat, type ServedChat } from '../support/served-chat.ts';
import { until, within } from '../support/until.ts';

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
async function newUser(name: string, options: Partial<ChatClientOptions> = {}): Promise<DeviceClient> {
  const client = createClient({ ...options, nodes: [chat.address], as: 'device' });
  clients.push(client);
  await client.createAccount(name);
  return client;
}

/** Creates a room with an owner and a member, and returns their clients. */
async function roomWithTwoUsers(
  room: string,
  owner: string,
  member: string,
): Promise<readonly DeviceClient[]> {
  const both = [await newUser(owner), await newUser(member)];
  await both[0]?.createRoom(room);
  await both[1]?.joinRoom(room);
  return both;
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

describe('ChatClient message methods', () => {
  it('reply to, edit and delete a message given as an object or an ID, and read its thread', async () => {
    const [ann, ben] = await roomWithTwoUsers('#tea', 'ann', 'ben');
    const incoming = ben!.messages();
    const next = async () => (await within('a line arrives', incoming.next())).value;

    const original = await ann!.send('#tea', 'tea?');
    const answer = await ben!.reply(await next(), 'yes\nplease');
    expect(await ben!.show(answer)).toMatchObject({ kind: 'text', about: original.id, text: 'yes\nplease' });

    await ann!.edit(original, 'green tea?');
    const edit = await next();
    expect(edit).toMatchObject({ kind: 'edit', about: original.id });

    // Replying to an edit replies to the edited message.
    const second = await ben!.reply(edit, 'even better');
    expect(await ann!.show(second.id)).toMatchObject({ about: original.id });

    await ben!.delete(answer.id);
    expect(await ann!.show(answer)).toMatchObject({ kind: 'deleted', text: '' });

    // Ben cannot edit ann's message, and no message has the ID 1,000,000.
    expect(await codeOf(ben!.edit(original, 'no'))).toBe('DENIED');
    expect(await codeOf(ben!.show(1_000_000))).toBe('NOT_FOUND');

    const texts = async (options?: object) => (await ann!.thread(original, options)).map(({ text }) => text);
    // The first line and the lines after the original make up the whole thread.
    const whole = await texts();
    expect(whole).toHaveLength(
      (await texts({ limit: 1 })).length + (await texts({ after: original.id })).length,
    );
    expect(whole.slice(0, 1)).toEqual(await texts({ limit: 1 }));
    expect(whole.length).toBeGreaterThan(1);
    expect(await codeOf(ben!.thread(1_000_000))).toBe('NOT_FOUND');

    // A summary does not count the deleted reply.
    const [first, ...replies] = (await ann!.thread(original)).filter(({ kind }) => kind !== 'deleted');
    const last = replies.at(-1)!;
    expect(await ann!.threadSummaries(first!.conversation, original, last)).toMatchObject([
      { id: original.id, count: replies.length, lastReply: last.id, lastTime: last.time },
    ]);
  });

  it('add and remove reactions, and report them to onChange', async () => {
    const changes: Change[] = [];
    const [cat, dan] = await roomWithTwoUsers('#vote', 'cat', 'dan');
    const poll = await cat!.send('#vote', 'pizza?');

    // Eve watches for changes. She joins after the poll, so she can see only the later message.
    const eve = await newUser('eve', { onChange: (change) => changes.push(change) });
    await eve.joinRoom('#vote');
    const later = await cat!.send('#vote', 'now?');
    await dan!.react(later, '👍');
    const thumbs = { emoji: '👍', count: 1, by: ['dan'] };
    const expectedChange = {
      kind: 'reactions',
      conversation: '#vote',
      message: later.id,
      reactions: [thumbs],
    };
    await until('eve gets the change', () => changes.some(({ kind }) => kind === 'reactions'));
    expect(changes).toContainEqual(expectedChange);

    await dan!.react(poll, '👍');
    await cat!.react(poll.id, '👍');
    await cat!.react(poll, '🎉');
    expect(await cat!.reactions(poll)).toEqual([
      { emoji: '👍', count: 2, by: expect.arrayContaining(['cat', 'dan']) },
      { emoji: '🎉', count: 1, by: ['cat'] },
    ]);

    await dan!.unreact(poll, '👍');
    await cat!.unreact(poll, '👍');
    await cat!.unreact(poll, '🎉');
    expect(await cat!.reactions(poll)).toEqual([]);

    // A reaction must be an emoji.
    expect(await codeOf(cat!.react(poll, 'thumbs'))).toBe('INVALID_COMMAND');
  });

  it('let only room operators pin messages, and report pins to onChange', async () => {
    const changes: Change[] = [];
    const [fay, gus] = await roomWithTwoUsers('#rules', 'fay', 'gus');
    const hal = await newUser('hal', { onChange: (change) => changes.push(change) });
    await hal.joinRoom('#rules');
    const rule = await fay!.send('#rules', 'be kind');

    expect(await codeOf(gus!.pin(rule))).toBe('DENIED');
    await fay!.pin(rule);
    expect(await gus!.pins('#rules')).toMatchObject([{ id: rule.id, text: 'be kind' }]);
    await until('hal gets the change', () => changes.some(({ kind }) => kind === 'pins'));
    expect(changes).toContainEqual({ kind: 'pins', conversation: '#rules', messages: [rule.id] });

    await fay!.unpin(rule);
    expect(await gus!.pins('#rules')).toEqual([]);
  });
});

describe('ChatClient notices', () => {
  it('are delivered only with the notices option, and cannot be replied to', async () => {
    const [ida, jon] = [await newUser('ida'), await newUser('jon', { notices: true })];
    for (const to of ['ida', 'jon']) await (await newUser(`to-${to}`)).notice(to, 'disk full');
    await jon.send('ida', 'hello');
    const [toIda, toJon] = [ida.messages(), jon.messages()];

    // Both were sent a notice, but the first thing that ida gets is the later text.
    expect((await within('a text arrives', toIda.next())).value).toMatchObject({ kind: 'text' });

    const { value: notice } = await within('a notice arrives', toJon.next());
    expect(notice).toMatchObject({ kind: 'notice', from: 'to-jon', text: 'disk full' });
    expect(await codeOf(jon.reply(notice, 'thanks'))).toBe('BAD_ARGUMENT');
  });
});

describe('ChatClient people methods', () => {
  it('set and find profiles, and report presence and profile changes to onChange', async () => {
    const changes: Change[] = [];
    const kim = await newUser('kim', { onChange: (change) => changes.push(change) });
    const lea = await newUser('lea');

    await lea.setName('Léa Müller');
    await lea.setStatus('writing');
    await lea.setAway('lunch');
    const profile = { name: 'lea', displayName: 'Léa Müller', status: 'writing', away: 'lunch' };
    expect(await kim.people('müll')).toEqual([{ ...profile, isOnline: true, isBot: false }]);

    await lea.setAway('');
    expect(await kim.profile('lea')).toMatchObject({ ...profile, away: '' });
    expect(await lea.profile()).toMatchObject({ name: 'lea' });

    // Unlike `people`, `profile` needs the whole name.
    expect(await codeOf(kim.profile('le'))).toBe('NOT_FOUND');
    // A display name may not be another account's name.
    expect(await codeOf(kim.setName('lea'))).toBe('TAKEN');

    await lea.close();
    await until('kim gets the change', () => changes.some(({ kind }) => kind === 'offline'));
    expect(changes).toEqual(
      expect.arrayContaining([
        { kind: 'online', name: 'lea' },
        { kind: 'profile', name: 'lea' },
        { kind: 'offline', name: 'lea' },
      ]),
    );
  });

  it('fetch several pages if the limit exceeds one reply', async () => {
    const max = await newUser('max');
    // One reply holds at most 100 people.
    await Promise.all(Array.from({ length: 103 }, (_, n) => max.createAccount(`crowd${n}`)));
    expect(await max.people('crowd')).toHaveLength(100);
    expect(await max.people('crowd', { limit: 1_000 })).toHaveLength(103);
    expect(await max.profile('crowd102')).toMatchObject({ name: 'crowd102' });
  });

  it('mark an account as a bot if its client has the bot option', async () => {
    const ned = await newUser('ned');
    await newUser('robot', { bot: true });
    await until('the bot is marked', async () => (await ned.profile('robot')).isBot);
  });

  it('set the notification level of a room', async () => {
    const [oda, pat] = await roomWithTwoUsers('#noise', 'oda', 'pat');
    await oda!.send('#noise', 'hello @pat');
    expect(await pat!.chats()).toMatchObject([
      { name: '#noise', unread: 1, mentions: 1, notify: 'mentions' },
    ]);
    await pat!.setNotify('#noise', 'none');
    expect(await pat!.chats()).toMatchObject([{ notify: 'none' }]);
  });
});

it("changes a room's topic, name and entry rule, and its members' ranks", async () => {
  const [quinn, ray] = await roomWithTwoUsers('#den', 'quinn', 'ray');
  const sue = await newUser('sue');

  // The topic contains the field separator and a backslash, which must arrive unchanged.
  await quinn!.setTopic('#den', 'a | b\\n');
  await quinn!.setRank('#den', 'ray', 'operator');
  expect(await sue.rooms()).toContainEqual(
    expect.objectContaining({ name: '#den', topic: 'a | b\\n', role: 'none', rank: 'none' }),
  );
  expect(await quinn!.members('#den')).toMatchObject([
    { name: 'quinn', role: 'owner', rank: 'owner' },
    { name: 'ray', role: 'member', rank: 'operator' },
  ]);

  await ray!.changeRoom('#den', { name: '#hall', entry: 'invited', past: 'shown' });
  const [hall] = (await ray!.rooms()).filter(({ name }) => name === '#hall');
  expect(hall).toMatchObject({ entry: 'invited', past: 'shown', rank: 'operator' });

  // Outsiders are the non-members who are invited or banned.
  await ray!.invite('#hall', 'sue');
  expect(await quinn!.outsiders('#hall')).toEqual([{ name: 'sue', is: 'invited', invitedBy: 'ray' }]);

  await sue.joinRoom('#hall');
  await ray!.remove('#hall', 'sue');
  await ray!.setRank('#hall', 'sue', 'banned');
  expect(await quinn!.outsiders('#hall')).toEqual([{ name: 'sue', is: 'banned' }]);
  expect(await codeOf(sue.joinRoom('#hall'))).not.toBe('done');

  // Once ray is the owner, quinn can no longer change his rank.
  await quinn!.setRank('#hall', 'ray', 'owner');
  expect(await codeOf(quinn!.setRank('#hall', 'ray', 'member'))).toBe('DENIED');
});

it('creates webhooks with random paths, which ordinary members cannot delete', async () => {
  const [tom, uma] = await roomWithTwoUsers('#alerts', 'tom', 'uma');
  const [first, second] = [
    await tom!.createHook('#alerts', 'build'),
    await tom!.createHook('#alerts', 'build'),
  ];
  expect(first.path).toMatch(/^\/hooks\/[\w-]{32}$/);
  expect(second.path).not.toBe(first.path);

  // Both had the same name, so the second replaced the first.
  expect(await uma!.hooks('#alerts')).toMatchObject([
    { name: 'build', bot: 'build-bot', by: 'tom', used: null },
  ]);

  expect(await codeOf(uma!.deleteHook('#alerts', 'build'))).toBe('DENIED');
  await tom!.deleteHook('#alerts', 'build');
  expect(await tom!.hooks('#alerts')).toEqual([]);
});

it('welcome() adds a new user to #general, but not a bot', async () => {
  const emptyServer = await serveChat();
  const [ann, robot] = [false, true].map((bot) => createClient({ nodes: [emptyServer.address], bot }));

  await ann!.createAccount('ann');
  expect(await ann!.rooms()).toEqual([]);
  await ann!.welcome();
  expect(await ann!.rooms()).toMatchObject([{ name: '#general', rank: 'owner' }]);

  await robot!.createAccount('robot');
  await robot!.welcome();
  expect(await robot!.rooms()).toMatchObject([{ name: '#general', rank: 'none' }]);

  await Promise.all([ann!.close(), robot!.close()]);
  await emptyServer.stop();
});

it.each<[string, (client: ChatClient) => Promise<unknown>]>([
  ['a missing message', (client) => client.reply(undefined as never, 'hi')],
  ['an invalid message ID', (client) => client.delete(0)],
  ['an emoji that contains the field separator', (client) => client.react(17, '👍|x')],
  ['an unknown rank', (client) => client.setRank('#den', 'ann', 'king' as 'owner')],
  ['an unknown notification level', (client) => client.setNotify('#den', 'loud' as 'all')],
])('rejects %s with BAD_ARGUMENT', async (_, invalidCall) => {
  const client = createClient({ nodes: [chat.address] });
  clients.push(client);
  expect(await codeOf(invalidCall(client))).toBe('BAD_ARGUMENT');
});
