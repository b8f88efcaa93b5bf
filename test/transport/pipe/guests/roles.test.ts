/* How an account becomes a guest and a member, and what members may do with a guest. */

import { beforeEach, describe, expect, it } from 'vitest';
import { appKeyOf, invitationKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { copyOf } from '../../../chat/snapshot/snapshot-helpers.ts';
import { CODE, ChatWithGuests, namesOf, post, pushedDuring, rowsOf } from './chat-with-guests.ts';

let chat: ChatWithGuests;
beforeEach(() => {
  chat = new ChatWithGuests();
  // #general is the default welcome room, which takes no guests.
  chat.operate({ kind: 'welcome', rooms: '' });
});

const roomLine = (room: string, caller = chat.ann): string => rowsOf(caller, `rooms|${room}`).join();
const inviteByOperator = (guestRoom: string): string =>
  chat.tryOperate({ kind: 'invite', key: invitationKeyOf(CODE), uses: 1, forMs: 1e9, note: '', guestRoom });

describe("a guest's invitation", () => {
  it('says whether the guest can read earlier messages, and that is true', () => {
    for (const room of ['#acme', '#rival']) post(chat.ann, room, 'earlier');
    expect(chat.ann.must(`admin|invite-guest|${CODE}1|#acme`).reply).toContain('#acme, who can read its');
    expect(chat.ann.must(`admin|invite-guest|${CODE}2|rival`).reply).toContain('#rival, who cannot read its');

    expect(rowsOf(chat.device().must(`register|${CODE}1|one|secret`), 'search|earlier')).toHaveLength(1);
    expect(rowsOf(chat.device().must(`register|${CODE}2|two|secret`), 'search|earlier')).toEqual([]);
  });

  it('creates a guest who is at no time a member', () => {
    chat.ann.must(`admin|invite-guest|${CODE}|#acme`);
    const pipelined = chat.device().connection.send(`#1|register|${CODE}|new|secret`, '#2|2', '#3|rooms');

    expect(pipelined.join('\n')).toContain('ann,ben,gus,new');
    expect(pipelined.join('\n')).not.toMatch(/sam|#general/);
  });

  it('is emailed if its note is an address', async () => {
    expect(chat.ann.must(`admin|invite-guest|${CODE}|#acme|new@example.com`).reply).toContain('by email');
    await new Promise((resolve) => setImmediate(resolve));
    expect(JSON.stringify(chat.base.emails.at(-1))).toContain(`#invitation=${CODE}&guest=acme&by=ann&`);
  });

  it('needs an administrator who moderates the room, and reveals no private room to another', () => {
    chat.operate({ kind: 'grant-admin', name: 'sam' });
    expect(chat.ben.ask(`admin|invite-guest|${CODE}|#acme`)).toBe('not-an-administrator');
    expect(chat.sam.ask(`admin|invite-guest|${CODE}|#general`)).toBe('not-an-operator');
    expect(chat.sam.ask(`admin|invite-guest|${CODE}|#acme`)).toBe('no-room');

    chat.ann.must(`admin|invite-guest|${CODE}|#acme`);
    expect(rowsOf(chat.ann, 'administration|invitations').join()).toContain(';guest=yes;room=#acme|');
    expect(rowsOf(chat.sam, 'administration|invitations').join()).toContain(';guest=yes|');
    expect(rowsOf(chat.sam, 'administration|audit')[0]).toMatch(/action=invite-guest;subject=3\|$/);
  });

  it('ends when its administrator leaves the room, who could otherwise return under a new name', () => {
    chat.ann.must(`admin|invite-guest|${CODE}|#acme`, 'leave|#acme');
    expect(chat.attempt(`register|${CODE}|new|secret`)).toBe('no-invitation');
  });

  it('ends with its room, and does not open a later room of that name', () => {
    chat.sam.must('create|#brief');
    expect(inviteByOperator('#brief')).toBe('ordered');
    chat.sam.must('leave|#brief', 'create|#brief');
    expect(chat.attempt(`register|${CODE}|new|secret`)).toBe('no-invitation');
  });

  it('is refused for a missing room and for a group conversation', () => {
    const group = /#[a-z-]+~\d+/.exec(chat.ann.must('talk|ben,sam').reply)![0];
    expect([inviteByOperator('#missing'), inviteByOperator(group)]).toEqual(['no-room', 'no-room']);
  });

  it('creates no account without a password', () => {
    inviteByOperator('#acme');
    expect(chat.attempt(`register|${CODE}|new`)).toBe('needs-password');
  });
});

describe('a moderator who loses the rank', () => {
  /** Ben moderates #acme, and has invited a new guest, the guest rita and the member sam to it. */
  function inviteAsBen(promotion: string): void {
    chat.operate({ kind: 'grant-admin', name: 'ben' });
    chat.ann.must(promotion);
    chat.ben.must(`admin|invite-guest|${CODE}|#acme`, 'invite|#acme|rita', 'invite|#acme|sam');
  }

  const [RANK, OWNER] = ['rank|#acme|ben|operator', 'owner|#acme|ben'];

  it.each([
    ['a demotion', RANK, () => chat.ann.must('rank|#acme|ben|member')],
    ['leaving', RANK, () => chat.ben.must('leave|#acme') && chat.ann.must('invite|#acme|ben')],
    ['a transfer of the room', OWNER, () => chat.ben.must('owner|#acme|ann')],
    ["an operator's transfer", OWNER, () => chat.operate({ kind: 'owner', room: '#acme', name: 'ann' })],
  ])("by %s ends their guests' invitations for good, and no member's", (_title, promotion, demote) => {
    inviteAsBen(promotion);
    demote();
    chat.ben.must('join|#acme');
    chat.ann.must(RANK);

    expect(chat.attempt(`register|${CODE}|new|secret`)).toBe('no-invitation');
    expect(rowsOf(chat.ann, 'administration|invitations').join()).not.toContain('ben');
    expect(chat.rita.ask('join|#acme')).toBe('no-room');
    expect(chat.sam.ask('join|#acme')).toBe('ok');
  });

  it('keeps the invitations to other rooms, and those of other moderators', () => {
    inviteAsBen(RANK);
    chat.ann.must('rank|#general|ben|operator', 'invite|#general|gus', 'rank|#general|ben|member');

    expect(chat.attempt(`register|${CODE}|new|secret`)).toBe('ok');
    expect([chat.rita.ask('join|#acme'), chat.gus.ask('join|#general')]).toEqual(['ok', 'ok']);
  });

  it('of owner keeps the invitations if they remain a room operator', () => {
    inviteAsBen(RANK);
    chat.ann.must(OWNER);
    chat.ben.must('owner|#acme|ann');

    expect([chat.attempt(`register|${CODE}|new|secret`), chat.rita.ask('join|#acme')]).toEqual(['ok', 'ok']);
  });

  it('does not lift the earlier removal of an invited guest', () => {
    chat.ann.must(RANK, 'remove|#acme|gus');
    chat.ben.must('invite|#acme|gus');
    chat.ann.must('rank|#acme|ben|member');

    expect(rowsOf(chat.ann, 'outsiders|#acme').join()).toMatch(/^gus\|.*removed/);
  });
});

describe('open sign-up', () => {
  const open = () => chat.tryOperate({ kind: 'registration', registration: 'open' });

  it('is refused while a guest has an account, also a deactivated one', () => {
    chat.operate({ kind: 'delete', name: 'rita' });
    chat.operate({ kind: 'ban', name: 'gus', note: '' });
    expect(open()).toBe('has-guests');
  });

  it('refuses every way to a guest', () => {
    inviteByOperator('#acme');
    for (const name of ['gus', 'rita']) chat.operate({ kind: 'make-member', name });
    expect(open()).toBe('ordered');

    expect(chat.attempt(`register|${CODE}|new|secret`)).toBe('sign-up-open');
    expect(chat.ann.ask(`admin|invite-guest|${CODE}2|#acme`)).toBe('sign-up-open');
    expect(inviteByOperator('#acme')).toBe('sign-up-open');
    expect(chat.tryOperate({ kind: 'make-guest', name: 'sam' })).toBe('sign-up-open');
  });
});

describe('a member', () => {
  it('sees who is a guest, and how many a room has', () => {
    expect(rowsOf(chat.sam, 'people|@gus').join()).toContain(';guest=yes');
    expect(rowsOf(chat.ben, 'members|#acme').filter((it) => it.includes('guest=yes'))).toHaveLength(1);
    expect(roomLine('#acme')).toContain(';guests=1');
    expect(roomLine('#general')).not.toContain('guests');

    chat.base.open('ben');
    expect(chat.base.list('ben', 'members|#acme')).toContain('[gus, guest, online]');
    expect(chat.base.list('ben', 'rooms|#acme')[0]).toContain('3 in it with 1 guest,');
  });

  it.each([
    ['an addition', () => chat.ann.must('add|#general|gus')],
    ['a join', () => chat.ann.must('invite|#general|gus') && chat.gus.must('join|#general')],
    ['make-guest', () => chat.operate({ kind: 'make-guest', name: 'ben' })],
    ['a sign-up', () => chat.inviteGuest('new', '#general')],
  ])('is told at once of a new guest in the room, after %s', (_title, enter) => {
    const pushed = pushedDuring(chat.sam, enter);
    expect(pushed).toContain('!changed|');
    expect(pushed.join('\n')).toContain('|room|0|is here as a guest');
  });

  it('is told on joining that the room has guests', () => {
    chat.ann.must('invite|#acme|sam');
    expect(chat.sam.must('join|#acme').reply).toContain('[you are in #acme, which has guests]');
  });

  it('admits a guest only as a room operator, and is told what they will see', () => {
    for (const line of ['add|#general|gus', 'invite|#general|gus'])
      expect(chat.ben.ask(line)).toBe('operators-admit');

    chat.ann.must('rank|#general|ben|operator');
    expect(chat.ben.must('invite|#general|gus').reply).toContain('they can read its earlier messages]');
    expect(chat.ann.must('add|#rival|gus').reply).toContain(
      'they cannot read its earlier messages, but will meet its other guests]',
    );
  });

  it('cannot introduce a guest to anybody by a group conversation', () => {
    expect(chat.ann.ask('talk|gus,rita')).toBe('guest-apart');
    expect(chat.ann.ask('talk|gus,sam')).toBe('guest-apart');

    const group = /#[a-z-]+~\d+/.exec(chat.ann.must('talk|gus,ben').reply)![0];
    chat.gus.must(`leave|${group}`, 'leave|#acme');
    expect(chat.ann.ask('talk|gus,ben')).toBe('guest-apart');
    expect(chat.gus.ask(`join|${group}`)).toBe('no-room');
  });

  it('can let a guest speak, but give them no other role', () => {
    chat.ann.must('room|#acme|writes|operators', 'rank|#acme|gus|speaker');
    expect(chat.gus.ask('3|#acme|hello')).toBe('ok');

    for (const line of ['rank|#acme|gus|operator', 'owner|#acme|gus', 'user-group|oncall|gus|yes'])
      expect(chat.ann.ask(line), line).toBe('is-guest');
    expect(chat.tryOperate({ kind: 'grant-admin', name: 'gus' })).toBe('is-guest');
    expect(chat.tryOperate({ kind: 'owner', room: '#acme', name: 'gus' })).toBe('is-guest');
    expect(chat.tryOperate({ kind: 'add-bot', name: 'gus', key: appKeyOf(CODE), converts: true })).toBe(
      'is-guest',
    );
  });
});

describe('a room whose owner leaves', () => {
  it('passes to a member, even if a guest has been there longer', () => {
    chat.ann.must('add|#rival|sam', 'leave|#rival');
    expect(roomLine('#rival', chat.sam)).toContain('role=owner');
  });

  it('has no owner if only guests remain, until an operator sends one in', () => {
    chat.ann.must('leave|#rival');
    expect(roomLine('#rival', chat.rita)).toContain('role=member');
    expect(rowsOf(chat.ann, 'administration|rooms')).toEqual(['#rival|members=1']);

    expect(chat.ann.ask('admin|owner|#rival|sam')).toBe('no-member');
    chat.operate({ kind: 'owner', room: '#rival', name: 'sam' });
    expect(roomLine('#rival', chat.sam)).toContain('role=owner');
    expect(chat.tryOperate({ kind: 'owner', room: '#rival', name: 'ben' })).toBe('no-member');
  });
});

describe('make-guest', () => {
  const makeGuest = (name: string): string => chat.tryOperate({ kind: 'make-guest', name });

  it('ends logins, app passwords, invitations, ranks and user groups, and keeps the rooms', () => {
    chat.set('invitationsPerUser', 1);
    chat.ann.must('rank|#acme|ben|operator', 'invite|#rival|ben');
    chat.ben.must(`app|irssi|${CODE}`, `invitation|${CODE}`, 'user-group|oncall|ben|yes', 'invite|#acme|sam');
    chat.ben.must('create|#own', 'add|#own|sam', 'create|#alone');
    expect(makeGuest('ben')).toBe('ordered');

    expect(chat.ben.isLoggedIn).toBe(false);
    expect(chat.attempt(`0|ben123|${CODE}`)).toBe('not-found');
    expect(chat.attempt(`register|${CODE}|new|secret`)).toBe('no-invitation');
    expect(chat.sam.ask('join|#acme')).toBe('no-room');
    expect(rowsOf(chat.sam, 'user-groups')).toEqual([]);
    expect(roomLine('#own', chat.sam)).toContain('role=owner');

    const rooms = rowsOf(chat.logIn('ben'), 'rooms');
    expect(rooms.map((it) => it.split('|')[0])).toEqual(['#acme', '#alone', '#general', '#own']);
    expect(rooms.join()).not.toMatch(/owner|operator/);
  });

  it('works in a full chat, where it only omits its line', () => {
    const { nodeCommands } = chat.base.harness.n1.service;
    const stored = chat.machine.counts().messages;
    nodeCommands.submit({ kind: 'when-full', mode: 'refuse' }, () => undefined);
    nodeCommands.submit(
      { kind: 'limit-chat', storedMessages: stored, memoryMB: null, accounts: null, mailboxMessages: null },
      () => undefined,
    );
    chat.base.harness.settle();
    expect(chat.ann.ask('3|#acme|hello')).toBe('chat-full');

    expect(pushedDuring(chat.ann, () => makeGuest('ben'))).toContain('!changed|');
    expect(roomLine('#acme')).toContain('guests=2');
    expect(chat.machine.counts().messages).toBe(stored);
  });

  it('refuses bots and administrators, but not a user who only claims to be a bot', () => {
    chat.ann.must(`hook|#acme|build|${CODE}`, 'remind|2027-06-01T09:00Z||hi');
    chat.operate({ kind: 'add-bot', name: 'echo', key: appKeyOf(CODE), converts: false });
    expect(['build-bot', 'echo', 'RemindServ', 'ann'].map(makeGuest)).toEqual([
      'bot-stays',
      'bot-stays',
      'built-in-account',
      'administrator-is-member',
    ]);

    chat.sam.must('profile|bot|yes');
    expect(makeGuest('sam')).toBe('ordered');
    expect(rowsOf(chat.ann, 'people|@sam').join()).toContain('bot=no;guest=yes');
  });

  it('does not let a user of single sign-on return as a member by deleting the account', () => {
    chat.device().must('vouch|eve|new');
    expect(makeGuest('eve')).toBe('ordered');

    const eve = chat.device().must('vouch|eve|new');
    expect(namesOf(eve, 'people|')).toEqual(['eve']);
    expect(eve.ask('5|eve123')).toBe('not-for-guests');
    expect(chat.rita.ask('5|rita123')).toBe('ok');
  });
});

describe('make-member', () => {
  it('shows the former guest everything, and leaves no room marked as having guests', () => {
    const pushed = pushedDuring(chat.ben, () => chat.operate({ kind: 'make-member', name: 'gus' }));
    expect(pushed).toContain('!changed|');
    expect(roomLine('#acme')).not.toContain('guests');
    expect(namesOf(chat.gus.must('join|#general'), 'people|')).toContain('rita');
  });
});

describe('a guest', () => {
  it('can sign out without a room', () => {
    chat.gus.must('leave|#acme', `sign-out|clients|${chat.gus.clientId}`);
    expect(chat.gus.isLoggedIn).toBe(false);
  });

  it('is still one after a restore from a snapshot, and so is an invited one', () => {
    inviteByOperator('#acme');
    const people = copyOf(chat.machine).people();
    expect(people.byName('gus')?.isGuest).toBe(true);
    expect(people.invitations.map((it) => people.guests.roomOf(it))).toEqual(['#acme']);
  });
});
