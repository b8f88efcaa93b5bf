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
