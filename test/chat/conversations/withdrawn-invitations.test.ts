/*
 * From version 7 of the rules, an invitation to a room is withdrawn when its sender is removed, banned or
 * deleted.
 *
 * Each test starts under version 6, and most call `upgrade()` first. ann owns the private room #den. She has
 * invited cleo, and bob has invited eve. In the titles, "they" are bob.
 *
 * `asOperator` runs an operator command, and `asNode` a command that a node submits, such as an import
 * (`bring`).
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { blocking } from '../views/blocking-views.ts';
import { TypingUsersOnVersion5, type TypingUsers } from './typing-users.ts';

const JOINED = '[you are in #den]';
/** A private room is hidden from users without an invitation. */
const HIDDEN = '[there is no room #den]';
let users: TypingUsers;

const ban = (): string => users.asOperator({ kind: 'ban', name: 'bob', note: '' });
const unban = (): string => users.asOperator({ kind: 'unban', name: 'bob' });
const upgrade = (): void => users.chat.machine.behaviourChanged(NEWEST);

/** The ways in which bob can be sanctioned. */
const SANCTIONS = {
  'removal from the room': () => users.type('ann', 'remove|#den|bob'),
  'ban from the room': () => users.type('ann', 'rank|#den|bob|banned'),
  'ban after leaving the room': () => [
    users.type('bob', 'leave|#den'),
    users.type('ann', 'rank|#den|bob|banned'),
  ],
  'ban of the account': ban,
  'ban that was lifted': () => [ban(), unban()],
  'deletion of the account': () => users.asOperator({ kind: 'delete', name: 'bob' }),
};

beforeEach(() => {
  users = new TypingUsersOnVersion5('ann', 'bob', 'cleo', 'dan', 'eve');
  users.chat.machine.behaviourChanged(6);
  users.typeAll('ann', 'create|#den|invited', 'invite|#den|bob', 'invite|#den|cleo');
  users.typeAll('bob', 'join|#den', 'invite|#den|eve');
});

describe("a member's invitation to a room", () => {
  it.each(Object.entries(SANCTIONS))('is withdrawn by their %s', (_, sanction) => {
    upgrade();
    sanction();

    // The room is hidden from eve, and she is missing from `outsiders`, which lists the invited users. The
    // invitation that ann sent to cleo stays valid.
    expect(users.room('eve', '#den')).toBeUndefined();
    expect(JSON.stringify(blocking(users.views).outsiders(users.account('ann'), '#den'))).not.toContain(
      'eve',
    );
    for (const line of ['join|#den', 'leave|#den']) expect(users.type('eve', line)).toBe(HIDDEN);
    expect(users.type('cleo', 'join|#den')).toBe(JOINED);
  });

  it.each(Object.entries(SANCTIONS))('survives their %s under version 6', (_, sanction) => {
    sanction();
    expect(users.type('eve', 'join|#den')).toBe(JOINED);
  });

  it('is withdrawn when an import removes them', () => {
    upgrade();
    const [ann, bob] = [users.account('ann'), users.account('bob')];
    const members = [ann, bob].map((account) => ({ account, rank: 'member' as const }));
    users.asNode({
      kind: 'bring',
      origin: 'slack C1',
      beginning: { kind: 'room', name: '#old', topic: '', aside: '' },
      after: 0,
      authors: [],
      lines: [],
      opening: { members, entry: 'invited', shows: 'all', writes: 'all', topics: 'all' },
    });

    expect(users.type('bob', 'invite|#old|eve')).toBe('[you invited eve to #old]');

    // A later export no longer has bob in the room (rank `none`).
    const revocation = { members: [{ account: bob, rank: 'none' }], closes: false, archives: false } as const;
    users.asNode({ kind: 'revoke-imported', operator: 'root', origin: 'slack C1', ...revocation });
    expect(users.type('eve', 'join|#old')).toBe('[there is no room #old]');
  });

  it('survives if they leave by themselves', () => {
    upgrade();
    users.type('bob', 'leave|#den');
    expect(users.type('eve', 'join|#den')).toBe(JOINED);
  });

  it('is void if they were banned before the upgrade', () => {
    ban();
    upgrade();
    unban();
    expect(users.type('eve', 'join|#den')).toBe(HIDDEN);
  });

  it('is valid if it is sent again after the ban was lifted, also in a snapshot', () => {
    upgrade();
    SANCTIONS['ban that was lifted']();

    users.chat.do(users.connectionOf('bob'), { kind: 'login', id: 'bob123', proof: { kind: 'none' } });
    users.type('bob', 'invite|#den|eve');

    const copy = copyOf(users.chat.machine).conversations();
    expect(blocking(copy).rooms(users.account('eve'))).toMatchObject([{ name: '#den', role: 'invited' }]);
    expect(users.type('eve', 'join|#den')).toBe(JOINED);
  });

  it.each(Object.entries(SANCTIONS))('leaves a removed user barred after their %s', (_, sanction) => {
    upgrade();
    users.type('eve', 'join|#den');
    // After her removal, eve needs a new invitation even to an open room. Only bob gives her one.
    users.typeAll('ann', 'room|#den|entry|open', 'remove|#den|eve');
    users.typeAll('bob', 'invite|#den|eve', 'invite|#den|eve');

    sanction();
    expect(users.type('eve', 'join|#den')).toBe('[ask a member of #den to invite you]');
  });

  it("no longer counts against the room's limit once it is void", () => {
    upgrade();
    // The invitations of cleo and eve reach this limit.
    users.asNode({ kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, roomMembers: 2 } });
    expect(users.type('ann', 'invite|#den|dan')).toContain('is full');

    ban();
    expect(users.type('ann', 'invite|#den|dan')).toBe('[you invited dan to #den]');
    // dan has taken the free place, and eve's void invitation does not give her another.
    expect(users.type('ann', 'invite|#den|eve')).toContain('is full');
  });
});

it('an invitation to sign up stays invalid if a ban from before the upgrade is lifted', () => {
  users.asOperator({ kind: 'settings', values: [{ name: 'invitationsPerUser', value: '1' }] });
  expect(users.do('bob', { kind: 'invitation', key: 'key' })).toMatchObject({ kind: 'done' });

  ban();
  upgrade();
  unban();

  expect(users.chat.machine.people().invitations).toEqual([]);
});
