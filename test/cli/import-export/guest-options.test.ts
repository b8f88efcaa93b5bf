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
  it('advises to close sign-up if it is open', () => {
    const facts = new Chat().machine.exportViews().facts();
    const gus = { id: 'U1', name: 'gus', displayName: '', mail: '', category: 'guest' } as const;
    const choices = { samePersonNames: null, takeNames: false, asGuests: ['gus'] };
    const plan = planFor({ origin: 'slack T1', people: [gus], rooms: [] }, facts, choices);

    const commands = { cluster: (words: string) => words, importAgain: () => '' };
    expect(guestObstacles(plan, facts, commands).join('\n')).toMatch(
      /Sign-up is open[^]*registration invited/,
    );
  });
});
