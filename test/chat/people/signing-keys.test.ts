import { describe, expect, it } from 'vitest';
import { NamedUsers } from '../conversations/named-users.ts';
import { n1 } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

describe("an account's signing key", () => {
  it('has the salt of the last restore before its creation, also after a snapshot', () => {
    const { chat } = new NamedUsers(['ann']);
    chat.do({ node: n1, number: 0 }, { kind: 'sign-uploads', key: 'key' });
    chat.machine.saltLaterAccounts('x');
    chat.createUser('ben');
    chat.machine.saltLaterAccounts('y');
    chat.machine.saltLaterAccounts('z');

    const copy = copyOf(chat.machine);
    expect([1, 2, 3, 4].map((it) => copy.files().signingKeyOf(it))).toEqual([
      'key',
      'key 2:x',
      'key 3:z',
      'key 3:z',
    ]);
    expect(copy.stateHash()).toBe(chat.machine.stateHash());
  });

  it('needs no salt if the saved chat has no key', () => {
    const { machine } = new NamedUsers(['ann']).chat;
    const before = machine.stateHash();
    machine.saltLaterAccounts('x');
    expect([machine.stateHash(), machine.files().signingKeyOf(2)]).toEqual([before, null]);
  });
});
