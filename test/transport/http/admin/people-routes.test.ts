/*
 * The operators' routes that list rooms and unlinked accounts, and the replies to a ban and a deletion. They
 * run on a real state machine without Raft. In the log, `found` creates a room, and `vouch` is a single
 * sign-on.
 */

import { describe, expect, it } from 'vitest';
import { n1, send, type TestConnection } from '../../../chat/harness.ts';
import { operatedChat } from './operated-chat.ts';

/** A node with the accounts ann and eve. `request` returns the body of the reply. */
function startNode() {
  const { chat, operate, request } = operatedChat();
  const createRoom = (owner: TestConnection, room: string, ...members: readonly TestConnection[]): void => {
    chat.do(owner, { kind: 'found', room, entry: 'open', shows: 'all' });
    for (const member of members) chat.do(member, { kind: 'join', room });
  };
  const [ann, eve] = [chat.createUser('ann', n1, 'hash'), chat.createUser('eve', n1, 'hash')];
  return { chat, operate, request, createRoom, ann, eve };
}

describe('GET /rooms', () => {
  it('lists open and private rooms, and whether their owners are active', async () => {
    const { chat, request, createRoom, ann, eve } = startNode();
    createRoom(eve, '#sales', ann);
    chat.do(ann, { kind: 'found', room: '#board', entry: 'invited', shows: 'all' });
    await request('POST', '/people/eve/ban');

    expect(await request('GET', '/rooms')).toEqual({
      rooms: [
        { address: '#sales', owner: 'eve', ownerActive: false, members: 2, entry: 'open' },
        { address: '#board', owner: 'ann', ownerActive: true, members: 1, entry: 'invited' },
      ],
      next: null,
    });
  });

  it('omits direct messages, group conversations and rooms that have ended', async () => {
    const { chat, request, createRoom, ann } = startNode();
    chat.createUser('bob');
    chat.do(ann, send('eve', 'hello'));
    chat.do(ann, { kind: 'talk', names: ['eve', 'bob'] });
    createRoom(ann, '#gone');
    chat.do(ann, { kind: 'leave', room: '#gone' });

    // All three conversations were created.
    expect(chat.machine.people().lastConversationIndex).toBe(3);
    expect(await request('GET', '/rooms')).toEqual({ rooms: [], next: null });
  });

  it('is paged, and refuses a page that is too large', async () => {
    const { request, createRoom, ann } = startNode();
    for (const room of ['#a', '#b', '#c']) createRoom(ann, room);

    const first = await request('GET', '/rooms?max=2');
    expect(first.rooms).toMatchObject([{ address: '#a' }, { address: '#b' }]);
    expect(await request('GET', `/rooms?max=2&after=${first.next}`)).toMatchObject({
      rooms: [{ address: '#c' }],
      next: null,
    });

    expect(await request('GET', '/rooms?max=1001')).toMatchObject({ code: 'bad-request' });
  });
});

describe('the reply to a ban', () => {
  it('names the rooms of the user', async () => {
    const { request, createRoom, ann, eve } = startNode();
    createRoom(eve, '#sales', ann);
    createRoom(eve, '#ads');
    createRoom(ann, '#other', eve);

    const { message } = await request('POST', '/people/EVE/ban');
    expect(message.split('\n').slice(1)).toEqual([
      'eve still owns these rooms:',
      '  #ads',
      '  #sales',
      'To choose a new owner: npx --no conclave rooms owner ROOM NAME',
    ]);
  });

  it('is one line for a user without rooms', async () => {
    const { request } = startNode();
    expect((await request('POST', '/people/eve/ban')).message).toBe(
      "Banned eve, and logged out all of the account's devices.",
    );
  });

  it('names at most 20 rooms', async () => {
    const { request, createRoom, eve } = startNode();
    // 22 rooms, whose numbers all have two digits, so that they sort in this order.
    for (let n = 10; n < 32; n += 1) createRoom(eve, `#room${n}`);

    const { message } = await request('POST', '/people/eve/ban');
    expect(message).toContain('  #room29\n  and 2 more: npx --no conclave rooms list\n');
  });
});

describe('the reply to a deletion', () => {
  it('names the new owner of each room, and the rooms that have ended', async () => {
    const { request, createRoom, ann, eve } = startNode();
    createRoom(eve, '#sales', ann);
    createRoom(eve, '#ads');

    expect((await request('DELETE', '/people/eve')).message.split('\n')).toEqual([
      'Deleted the account eve. Recipients keep its messages.',
      'eve owned these rooms:',
      '  #ads is deleted, because it had no other members',
      '  #sales now belongs to ann',
    ]);
  });

  it('prints how to restore an open room that is kept, and reports a private one as deleted', async () => {
    const { chat, request, createRoom, eve } = startNode();
    chat.do({ node: n1, number: 0 }, { kind: 'when-full', mode: 'refuse' });
    createRoom(eve, '#handbook');
    chat.do(eve, { kind: 'found', room: '#diary', entry: 'invited', shows: 'all' });
    for (const room of ['#handbook', '#diary']) chat.do(eve, send(room, 'note'));

    expect((await request('DELETE', '/people/eve')).message.split('\n').slice(2)).toEqual([
      '  #diary is deleted, because it had no other members',
      '  #handbook has no members left, and is kept. To restore it: npx --no conclave rooms restore 1 NAME',
    ]);
  });

  it('warns if a room has passed to a deactivated member', async () => {
    const { request, createRoom, ann, eve } = startNode();
    createRoom(eve, '#sales', ann);
    await request('POST', '/people/ann/ban');

    expect((await request('DELETE', '/people/eve')).message.split('\n').at(-1)).toBe(
      '  #sales now belongs to ann, who is deactivated. To choose an active member: npx --no conclave rooms owner sales NAME',
    );
  });

  it('names no owner for a room that the account leaves in a later step', async () => {
    const { request, createRoom, ann, eve } = startNode();
    // One step leaves 100 rooms.
    for (let n = 0; n < 100; n += 1) {
      const [owner, member] = n % 2 === 0 ? [ann, eve] : [eve, ann];
      createRoom(owner, `#z${n}`, member);
    }
    createRoom(eve, '#last', ann);

    expect((await request('DELETE', '/people/eve')).message).toContain(
      '#last passes to another member shortly',
    );
    // The page after the first 100 rooms has only #last.
    expect((await request('GET', '/rooms?after=100')).rooms).toMatchObject([
      { address: '#last', owner: null, ownerActive: false },
    ]);
  });
});

describe('the reply to turning single sign-on on again', () => {
  it('has the stored name of the provider', async () => {
    const { request } = startNode();
    await request('POST', '/login', {
      issuer: 'https://login.example.com',
      client: 'chat',
      only: 'everyone',
      name: 'Acme',
    });
    await request('POST', '/login', { issuer: 'off' });
    expect((await request('POST', '/login', { issuer: 'on' })).message).toContain('sign in with Acme now.');
  });
});

describe('GET /people/:name', () => {
  it('has the date of the last single sign-on, or null without one', async () => {
    const { chat, request, ann } = startNode();
    const date = '2026-03-04';
    await request('POST', '/login', {
      issuer: 'https://login.example.com',
      client: 'chat',
      only: 'everyone',
    });
    chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: Date.parse(date) });
    chat.do(ann, { kind: 'vouch', company: 'c-ann', mail: '', name: 'ann', displayName: '' });

    expect(await request('GET', '/people/ann')).toMatchObject({
      companyLogin: expect.stringContaining(date),
    });
    expect(await request('GET', '/people/eve')).toMatchObject({ companyLogin: null });
  });
});

describe('GET /login/unlinked', () => {
  async function startNodeWithSso() {
    const node = startNode();
    await node.request('POST', '/login', {
      issuer: 'https://login.example.com',
      client: 'chat',
      only: 'everyone',
    });
    return node;
  }

  it('lists no linked, banned or bot account, and none until single sign-on is required', async () => {
    const { chat, request, createRoom, ann } = await startNodeWithSso();
    // `company` is the user's ID at the identity provider, which links the new account to it.
    const identity = { company: 'identity', mail: '', name: 'linked', displayName: '' };
    chat.do(chat.connect(), { kind: 'vouch', ...identity });
    createRoom(ann, '#ops');
    await request('POST', '/webhooks', { room: 'ops', name: 'ci' });
    await request('POST', '/people/eve/ban');
    expect(chat.names()).toEqual(['ann', 'eve', 'linked', 'ci-bot']);

    expect(await request('GET', '/login/unlinked')).toEqual({ count: 0, names: [] });
    await request('POST', '/login/required', { required: 'on' });
    expect(await request('GET', '/login/unlinked')).toEqual({ count: 1, names: ['ann'] });
  });

  it('lists a user who has marked the own account as a bot', async () => {
    const { chat, request, eve } = await startNodeWithSso();
    chat.do(eve, { kind: 'profile', part: 'bot', words: 'yes' });
    expect(chat.machine.people().byName('eve')?.isBot).toBe(true);

    await request('POST', '/login/required', { required: 'on' });
    expect(await request('GET', '/login/unlinked')).toEqual({ count: 2, names: ['ann', 'eve'] });
  });

  it('counts all accounts, and names 20', async () => {
    const { chat, request } = await startNodeWithSso();
    for (let n = 0; n < 30; n += 1) chat.createUser(`user${n}`);

    await request('POST', '/login/required', { required: 'on' });
    const { count, names } = await request('GET', '/login/unlinked');
    // ann and eve are unlinked too.
    expect([count, names.length]).toEqual([32, 20]);
  });
});

describe('POST /mail', () => {
  it.each([
    [{ user: 'chat', password: '' }, 'refused'],
    [{ user: 'chat' }, 'refused'],
    [{ user: 'chat', password: 'secret' }, 'done'],
    [{ password: '' }, 'done'],
  ])('needs a password for a user, so %j is %s', async (login, code) => {
    const body = { server: 'smtp://mail.example', from: 'chat@example.com', ...login };
    expect(await startNode().request('POST', '/mail', body)).toMatchObject({ code });
  });
});
