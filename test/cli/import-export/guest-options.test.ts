/* Tests the checks of `conclave import --as-guests`. */

import { describe, expect, it } from 'vitest';
import { guestObstacles, refuseBothRoles } from '../../../src/cli/import-export/guest-options.ts';
import { planFor } from '../../../src/import-export/plan.ts';
import { Chat } from '../../chat/harness.ts';

describe('refuseBothRoles', () => {
  it.each([
    [['Gus'], ['uli', 'gus'], 'gus'],
    [['all'], ['gus'], 'gus'],
    [['all'], ['all'], 'all'],
  ])('refuses --guests %j with --as-guests %j', (guests, asGuests, name) => {
    expect(() => refuseBothRoles(guests, asGuests)).toThrow(`both include ${name}.`);
  });

  it('accepts --as-guests all beside names in --guests', () => {
    expect(() => refuseBothRoles(['gus'], ['all'])).not.toThrow();
  });
});

describe('guestObstacles', () => {
  it("advises an upgrade if the cluster's rules have no guests", () => {
    const facts = new Chat({}, { version: 11 }).machine.exportViews().facts();
    const gus = { id: 'U1', name: 'gus', displayName: '', mail: '', category: 'guest' } as const;
    const choices = { samePersonNames: null, takeNames: false, asGuests: ['gus'] };
    const plan = planFor({ origin: 'slack T1', people: [gus], rooms: [] }, facts, choices);

    const commands = { cluster: (words: string) => words, importAgain: () => '' };
    expect(guestObstacles(plan, facts, commands)).toEqual([
      expect.stringMatching(/not support guests.*upgrade$/),
    ]);
  });
});
