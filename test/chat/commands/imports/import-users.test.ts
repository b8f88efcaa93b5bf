/* The command `bring-people`, which imports the users of another chat's export. */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../../src/chat/ids.ts';
import { ANN, NODE, expectConsistent, newChat } from './importing-chat.ts';

describe('import of users', () => {
  /** A user of the export. Account 0 asks for a new account, and `forMs` is the lifetime of its password. */
  const zoe = {
    origin: 'slack T1 U1',
    account: accountIndex(0),
    name: 'zoe',
    displayName: 'Zoë',
    mail: 'zoe@example.org',
    passwordHash: 'hash',
    forMs: 1_000,
  };
  const importUsers = (...people: readonly (typeof zoe)[]): CommandBody => ({
    kind: 'bring-people',
    operator: 'root',
    from: 'slack T1',
    people,
  });

  it('creates each account once, with one audit entry for the batch', () => {
    const chat = newChat();
    const ann = { ...zoe, origin: 'slack T1 U2', account: ANN };
    // zoe gets a new account, and U2 is linked to ann's. "Ben" is skipped, because the name is taken.
    expect(
      chat.do(NODE, importUsers(zoe, ann, { ...zoe, origin: 'slack T1 U3', name: 'Ben' })),
    ).toMatchObject({
      kind: 'ordered',
      count: 2,
    });

    expect(chat.do(NODE, importUsers(zoe, ann))).toMatchObject({ count: 0 });
    expect(chat.names()).toEqual(['ann', 'ben', 'zoe']);
    expect(chat.machine.people().auditLog).toMatchObject([{ subject: '2 people', note: 'from slack T1' }]);
    expectConsistent(chat);
  });

  it('skips a name that equals the login ID of another imported user', () => {
    const chat = newChat();
    const [yan, other] = ['yan', 'Yan123'].map((name) => ({ ...zoe, origin: `slack T1 ${name}`, name }));
    expect(chat.do(NODE, importUsers(yan ?? zoe, other ?? zoe))).toMatchObject({ count: 1 });
    expect(chat.names()).toEqual(['ann', 'ben', 'yan']);
  });

  it("drops a display name that is another account's name", () => {
    const chat = newChat();
    chat.do(
      NODE,
      importUsers({ ...zoe, displayName: 'Ann' }, { ...zoe, origin: 'slack T1 U5', name: 'yan' }),
    );
    const shown = ['zoe', 'yan'].map((name) => chat.machine.people().byName(name)?.displayName);
    expect(shown).toEqual(['', 'Zoë']);
  });

  it('accepts the largest password deadline without breaking snapshots', () => {
    const chat = newChat();
    chat.do(NODE, importUsers({ ...zoe, forMs: Number.MAX_SAFE_INTEGER }));
    expectConsistent(chat);
  });

  it('stops at the account limit', () => {
    // ann and ben exist, so only one of the two imported users fits.
    const chat = newChat({ accounts: 3 });
    expect(chat.do(NODE, importUsers(zoe, { ...zoe, origin: 'slack T1 U4', name: 'yan' }))).toMatchObject({
      count: 1,
    });
  });
});
