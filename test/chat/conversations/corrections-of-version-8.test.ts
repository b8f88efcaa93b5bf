/*
 * Three corrections of version 8: deactivated accounts, removals that outlast an invitation, and edits by a
 * third author. Each test runs under version 7 too, which must keep its results. ann owns the open room
 * #hall, and eve, bob and cleo have joined it in this order.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { UsersBeforeVersion8 } from './users-before-version-8.ts';

const DEACTIVATED = '[eve is deactivated, so nothing was changed]';

describe.each([7, 8])('under version %i of the rules', (version) => {
  const isCorrected = version === 8;
  let users: UsersBeforeVersion8;

  beforeEach(() => {
    users = new UsersBeforeVersion8('ann', 'bob', 'cleo', 'dan', 'eve');
    users.type('ann', 'create|#hall');
    for (const name of ['eve', 'bob', 'cleo']) users.type(name, 'join|#hall');
    if (isCorrected) users.upgrade();
  });

  describe(`a deactivated account is ${isCorrected ? 'passed over' : 'accepted'}`, () => {
    it.each(['member', 'operator'])('as the heir of a room, if it is its oldest %s', (rank) => {
      users.type('ann', `rank|#hall|eve|${rank}`);
      users.deactivate('eve');
      users.type('ann', 'leave|#hall');
      expect(users.ownerOf('#hall', 'bob')).toBe(isCorrected ? 'bob' : 'eve');
    });

    it.each([
      'owner|#hall|eve',
      'rank|#hall|eve|operator',
      'rank|#hall|eve|speaker',
      'invite|#den|eve',
      'talk|bob,eve',
    ])('by %s', (line) => {
      users.deactivate('eve');
      expect(users.typeAll('ann', 'create|#den', line)).toEqual(
        isCorrected ? DEACTIVATED : expect.stringMatching(/^\[(you |eve (now|may|is an) )/),
      );
    });

    it('as the owner of an imported room, and stays its member and author', () => {
      users.deactivate('eve');
      users.importRoom('eve', 'bob');
      expect(users.ownerOf('#old', 'bob')).toBe(isCorrected ? 'bob' : 'eve');
      expect(users.room('bob', '#old')?.members).toBe(2);
      expect(users.history('bob', '#old')).toMatchObject([{ from: 'eve', text: 'old' }]);
    });

    it('as the heir of an owner whom a newer import removes', () => {
      users.importRoom('ann', 'bob', 'cleo');
      users.deactivate('bob');
      users.revoke('ann');
      expect(users.ownerOf('#old', 'cleo')).toBe(isCorrected ? 'cleo' : 'bob');
    });

    it('when a group conversation that it has left reopens', () => {
      const reply = users.type('ann', 'talk|bob,eve');
      const group = /#\S+\d/.exec(reply)![0];
      for (const name of ['ann', 'eve']) users.type(name, `leave|${group}`);
      users.deactivate('eve');

      expect(users.type('ann', 'talk|bob,eve')).toBe(reply);
      expect(users.room('ann', group)?.members).toBe(isCorrected ? 2 : 3);
    });
  });

  describe('a deactivated account', () => {
    it('inherits a room in which no active member remains', () => {
      users.deactivate('eve', 'bob', 'cleo');
      users.type('ann', 'leave|#hall');
      expect(users.views.ownerOf(users.account('dan'), '#hall')).toBe('eve');
    });

    it('can be demoted, removed and banned, and gets direct messages', () => {
      users.type('ann', 'rank|#hall|eve|operator');
      users.deactivate('eve');
      expect(
        ['rank|#hall|eve|member', 'remove|#hall|eve', 'rank|#hall|eve|banned', '3|eve|hi'].map((line) =>
          users.type('ann', line),
        ),
      ).toEqual([
        '[eve is a member of #hall like others now]',
        '[you removed eve from #hall]',
        '[eve is banned from #hall]',
        'sent',
      ]);
    });
  });

  describe(`a removal ${isCorrected ? 'outlasts' : 'ends with'} a later invitation`, () => {
    it.each<[string, () => unknown]>([
      ['that is withdrawn', () => users.type('bob', 'rank|#old|eve|none')],
      ['that is declined', () => users.type('eve', 'leave|#old')],
      ['that a newer import revokes', () => users.revoke('eve')],
    ])('%s', (_, endInvitation) => {
      users.importRoom('ann', 'bob', 'eve');
      users.type('ann', 'remove|#old|eve');
      users.type('bob', 'invite|#old|eve');
      endInvitation();
      expect(users.type('eve', 'join|#old')).toBe(
        isCorrected ? '[ask a member of #old to invite you]' : '[you are in #old]',
      );
    });
  });

  describe("a third author's message in an imported direct conversation", () => {
    const kindsIn = (name: string, other: string) => users.history(name, other).map(({ kind }) => kind);
    let id: number;

    beforeEach(() => {
      users.import({ kind: 'pair', one: users.account('ann'), other: users.account('bob') }, 'dan');
      id = users.views.last;
    });

    it(`has its edit and deletion reported in ${isCorrected ? 'that' : 'another'} conversation`, () => {
      users.typeAll('dan', `edit|${id}|new`, `delete|${id}`);
      expect(kindsIn('bob', 'ann')).toEqual(isCorrected ? ['deleted', 'edit', 'deletion'] : ['deleted']);
      expect(kindsIn('ann', 'dan')).toEqual(isCorrected ? [] : ['edit', 'deletion']);
    });

    it(`${isCorrected ? 'cannot' : 'can'} be edited while the second side blocks its author`, () => {
      users.type('bob', 'block|dan');
      users.type('dan', `edit|${id}|new`);
      expect(users.history('bob', 'ann')[0]?.text).toBe(isCorrected ? 'old' : 'new');
    });
  });
});
