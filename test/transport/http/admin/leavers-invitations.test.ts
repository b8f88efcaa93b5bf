/*
 * A user who is shut out cannot sign up again with a link that many share. The rules revoke it from version
 * 13 on, and before that the nodes do.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { VERSION_WITH } from '../../../../src/chat/version-table.ts';
import { dueRevocations, revocationNotices } from '../../../../src/transport/leavers-invitations.ts';
import { checkedLogin, deleteAccount } from '../../../chat/harness.ts';
import { operatedChat } from './operated-chat.ts';

const NEW = VERSION_WITH.leaversInvitations;
const OLD = NEW - 1;
const KEYS = { member: 'a'.repeat(32), guest: 'b'.repeat(32), other: 'c'.repeat(32) };
type Link = keyof typeof KEYS;

/**
 * Ann administers, and owns #acme and #side. Lee, the guest gus and kim used the invitations 1, 2 and 3.
 * Lee signed up under `firstRules`.
 */
function team(rules: number, firstRules = rules) {
  const operated = operatedChat(firstRules);
  const { chat, operate } = operated;
  const ann = chat.createUser('ann', undefined, 'hash');
  for (const room of ['#acme', '#side'])
    chat.do(ann, { kind: 'found', room, entry: 'invited', shows: 'all' });
  operate({ kind: 'grant-admin', name: 'ann' });
  operate({ kind: 'registration', registration: 'invited' });

  const register = (link: Link, name: string) => {
    const connection = chat.connect();
    const result = chat.do(connection, {
      kind: 'register',
      invitation: KEYS[link],
      name,
      passwordHash: 'hash',
    });
    return { connection, isCreated: result.kind === 'created' };
  };
  const invite = (link: Link, name: string) => {
    const room = link === 'guest' && { guestRoom: '#acme' };
    operate({ kind: 'invite', key: KEYS[link], uses: 20, forMs: 1e9, note: '', ...room });
    return register(link, name).connection;
  };
  const lee = invite('member', 'lee');
  if (firstRules < rules) {
    chat.machine.behaviourChanged(rules);
    // Deleting the account needs a sign-in that the rules have recorded.
    chat.do(lee, checkedLogin(chat, 'lee123', true));
  }
  const users = {
    ann,
    lee,
    gus: invite('guest', 'gus'),
    kim: invite('other', 'kim'),
  };

  return {
    ...operated,
    as: (name: keyof typeof users, body: CommandBody) => chat.do(users[name], body),
    revokedLinks: () => (['member', 'guest', 'other'] as const).filter((it) => !register(it, it).isCreated),
  };
}
type Team = ReturnType<typeof team>;

const WAYS_OUT: readonly [string, readonly Link[], (team: Team) => unknown][] = [
  ['a ban', ['member'], (it) => it.operate({ kind: 'ban', name: 'lee', note: '' })],
  ['a deletion', ['member'], (it) => it.operate({ kind: 'delete', name: 'lee' })],
  ['make-guest', ['member'], (it) => it.operate({ kind: 'make-guest', name: 'lee' })],
  ["the user's own deletion", ['member'], (it) => it.as('lee', deleteAccount('lee123'))],
  [
    "an administrator's ban",
    ['member'],
    (it) => it.as('ann', { kind: 'administer', action: { kind: 'ban', name: 'lee', note: '' } }),
  ],
  [
    'a deletion that a namesake follows',
    ['member'],
    (it) => {
      it.operate({ kind: 'delete', name: 'lee' });
      it.operate({ kind: 'add', name: 'lee', passwordHash: 'hash', forMs: 1e9 });
    },
  ],
  ["a guest's removal", ['guest'], (it) => it.as('ann', { kind: 'remove', room: '#acme', name: 'gus' })],
  [
    "a guest's ban from the room that they have left",
    ['guest'],
    (it) => {
      it.as('gus', { kind: 'leave', room: '#acme' });
      it.as('ann', { kind: 'rank', room: '#acme', name: 'gus', rank: 'banned' });
    },
  ],
  ['a guest has left', [], (it) => it.as('gus', { kind: 'leave', room: '#acme' })],
  [
    'bans from other rooms',
    [],
    (it) => {
      for (const name of ['gus', 'lee']) it.as('ann', { kind: 'rank', room: '#side', name, rank: 'banned' });
    },
  ],
];

describe.each(WAYS_OUT)('after %s, the revoked links are %j', (_way, links, shutOut) => {
  it('at once under the new rules', () => {
    const chat = team(NEW);
    shutOut(chat);
    expect(chat.revokedLinks()).toEqual(links);
  });

  it('at once under the new rules, also after a sign-up that only the audit log has recorded', () => {
    const chat = team(NEW, VERSION_WITH.teamInvitations);
    shutOut(chat);
    expect(chat.revokedLinks()).toEqual(links);
  });

  it("under the old rules, by the leader's next commands", () => {
    const chat = team(OLD);
    shutOut(chat);
    for (const body of dueRevocations(chat.chat.machine.people())) chat.submit(body);
    expect(chat.revokedLinks()).toEqual(links);
  });

  it('at the switch, and not by the old rules themselves', () => {
    const [replayed, switched] = [team(OLD), team(OLD)];
    for (const chat of [replayed, switched]) shutOut(chat);
    switched.chat.machine.behaviourChanged(NEW);
    expect([replayed.revokedLinks(), switched.revokedLinks()]).toEqual([[], links]);
  });
});

it("status names a leaver's revoked invitation until the next one is created", () => {
  const { chat, operate, submit } = team(OLD);
  const notices = () => revocationNotices(chat.machine.people());
  operate({ kind: 'ban', name: 'lee', note: '' });
  expect(notices()).toEqual([]);

  for (const body of dueRevocations(chat.machine.people())) submit(body);
  expect(notices()).toEqual([expect.stringContaining('have left: 1. ')]);

  operate({ kind: 'invite', key: 'd'.repeat(32), uses: 1, forMs: 1e9, note: '' });
  expect(notices()).toEqual([]);
});

describe.each([OLD, NEW])("under version %d, an operator's reply", (rules) => {
  it.each([
    ['POST', '/people/lee/ban'],
    ['DELETE', '/people/lee'],
    ['POST', '/people/lee/guest'],
  ] as const)('to %s %s names the invitation that is revoked by then', async (method, path) => {
    const chat = team(rules);
    const { message, invitationNotes } = await chat.request(method, path);
    expect(invitationNotes).toEqual([expect.stringMatching(/^Revoked invitation 1,.* invitations create$/)]);
    expect(message).toContain(invitationNotes[0]);
    expect(chat.revokedLinks()).toEqual(['member']);
  });

  it('to make-guest revokes nothing if the user is a guest already', async () => {
    const chat = team(rules);
    expect((await chat.request('POST', '/people/gus/guest')).message).toContain('gus is already a guest');
    expect(chat.revokedLinks()).toEqual([]);
  });
});
