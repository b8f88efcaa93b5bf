import { beforeEach, describe, expect, it } from 'vitest';
import { APP_PASSWORD, AdministeredChat } from './administered-chat.ts';

const REFUSED = 'this account must sign in with Example';
let chat: AdministeredChat;

/** ann has a password and is linked to the provider. ben has only a password. */
beforeEach(() => {
  chat = new AdministeredChat(['ann', 'ben']);
  chat.turnOnSso();
  chat.type('ann', 'vouch|ann|any', `app|irssi|${APP_PASSWORD}`);
  chat.operate({ kind: 'require-sso', required: 'on' });
});

describe('required single sign-on', () => {
  it('refuses the password of a linked account', () => {
    expect(chat.open('ann')).toContain(REFUSED);
    expect(chat.open('ann', 'vouch|ann|any')).toContain('logged in');
  });

  it('refuses it after a restore', () => {
    chat.harness.cluster.machine.suspendIntegrations();
    expect(chat.open('ann')).toContain(REFUSED);
  });

  it('refuses it for IRC clients too', () => {
    const irc = chat.harness.connect({ by: 'irc' });
    expect(irc.send('#1|attach|ann123||secret').join()).toContain(REFUSED);
  });

  it('does not show that an account is linked after a wrong password', () => {
    expect(chat.open('ann', '0|ann123|wrong')).toBe(chat.open('ben', '0|ben123|wrong').replace('ben', 'ann'));
  });

  it('accepts the password of an unlinked account, and an app password', () => {
    expect(chat.open('ben')).toContain('logged in');
    expect(chat.open('ann', `0|ann123|${APP_PASSWORD}`)).toContain('logged in');
  });

  it("accepts an operator's one-time password once", () => {
    chat.operate({ kind: 'reset', name: 'ann', passwordHash: 'hash of once', forMs: 60_000 });
    expect(chat.open('ann', '0|ann123|once|my own')).toContain('logged in');
    expect(chat.open('ann', '0|ann123|my own')).toContain(REFUSED);
  });

  it('ends when it is turned off', () => {
    chat.operate({ kind: 'require-sso', required: 'off' });
    expect(chat.open('ann')).toContain('logged in');
  });

  it('has no effect, and cannot be turned on, while single sign-on is off', () => {
    chat.turnOnSso('off');
    expect(chat.open('ann')).toContain('logged in');
    expect(chat.operate({ kind: 'require-sso', required: 'on' })).toBe('no-such-provider');
  });
});
