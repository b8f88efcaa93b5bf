/* Single sign-on after an older release's setup without `--only`. At version 12, the node checks it. */

import { beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import { VERSION_WITH } from '../../../../src/chat/version-table.ts';
import { ANN, GuardedChat } from './guarded-chat.ts';

const REFUSED = 'sso-creates-none';
let chat: GuardedChat;

function start(version: number): void {
  chat = new GuardedChat(version);
  chat.caller().must('vouch|lee|new');
  chat.base.turnOnSso('on', '');
}

const invite = (fields: { readonly to?: string; readonly guestRoom?: string }): void =>
  chat.operate({ kind: 'invite', key: 'k'.repeat(32), uses: 1, forMs: DAY_MS, note: '', ...fields });

describe.each([12, VERSION_WITH.chosenUsers])('single sign-on without a claim at version %i', (version) => {
  beforeEach(() => start(version));

  it('creates no account, even under open sign-up, until an operator chooses', () => {
    expect(chat.attempt('vouch|eve|new')).toBe(REFUSED);
    expect(chat.machine.people().byName('eve')).toBeNull();

    chat.base.turnOnSso();
    expect(chat.attempt('vouch|eve|new')).toBe('ok');
  });

  it('admits a linked user, and one whose address an operator has set', () => {
    expect([chat.attempt('vouch|lee|new'), chat.attempt('vouch|ann|new')]).toEqual(['ok', 'ok']);
  });

  it('links an account by its login or its password', () => {
    expect(chat.caller().must('1|ben|secret').ask('vouch|benno|new')).toBe('ok');
    expect(chat.attempt('link|anna|new|ann123|secret')).toBe('ok');
  });

  it('creates the account of an invited address, and ends that invitation', () => {
    invite({ to: 'kim@example.com' });
    expect([chat.attempt('vouch|eve|new'), chat.attempt('vouch|kim|new')]).toEqual([REFUSED, 'ok']);
    expect(chat.machine.people().invitations).toEqual([]);
  });

  it.each<[string, object, () => void]>([
    ['has expired', {}, () => chat.wait(DAY_MS + 1_000)],
    ['closed sign-up refuses', {}, () => chat.operate({ kind: 'registration', registration: 'closed' })],
    ['is for a guest', { guestRoom: '#den' }, () => undefined],
  ])('creates none for an invitation that %s', (_title, fields, afterwards) => {
    chat.caller().must(ANN, 'create|#den');
    chat.operate({ kind: 'registration', registration: 'invited' });
    invite({ to: 'kim@example.com', ...fields });
    afterwards();
    expect(chat.attempt('vouch|kim|new')).toBe(REFUSED);
  });
});

describe('a user whom a shared invitation has admitted through single sign-on', () => {
  function admitKim(version: number) {
    start(version);
    for (const key of ['a', 'b']) {
      const to = `kim@example.com,${key}@example.com,${key}2@example.com`;
      chat.operate({ kind: 'invite', key: key.repeat(32), uses: 3, forMs: DAY_MS, note: '', to });
    }
    return chat.caller().must('vouch|kim|new');
  }

  it('cannot return by any invitation after changing her address and being deleted', () => {
    const kim = admitKim(VERSION_WITH.leaversInvitations);
    chat.operate({ kind: 'address', name: 'kim', mail: 'private@example.com' });
    kim.must('5|kim123');

    expect(chat.attempt('vouch|kim|new')).toBe(REFUSED);
    expect(chat.machine.people().invitations).toEqual([]);
  });

  it('has no record of it at version 12, whose rules are released', () => {
    admitKim(12);
    expect(chat.machine.people().byName('kim')).toMatchObject({ usedInvitation: 0, invitedAs: 0 });
  });
});
