/* The request `verify`, with which the page checks the password of a user who is logged in. */

import { beforeEach, describe, expect, it } from 'vitest';
import { APP_PASSWORD, AdministeredChat } from './administered-chat.ts';
import { PipeHarness } from './pipe-harness.ts';

const RIGHT = '[that is your password]';
const WRONG = 'not your present password';

describe('verify', () => {
  let chat: AdministeredChat;
  beforeEach(() => {
    chat = new AdministeredChat(['ann']);
  });

  it("accepts only the account's own password, and stores nothing for another", () => {
    chat.type('ann', `app|irssi|${APP_PASSWORD}`, `pass|${APP_PASSWORD}`);
    const before = chat.harness.cluster.machine.stateHash();

    for (const line of ['verify', 'verify|', 'verify|wrong', `verify|${APP_PASSWORD}`])
      expect(chat.type('ann', line)).toContain(WRONG);
    expect(chat.harness.cluster.machine.stateHash()).toBe(before);
    expect(chat.type('ann', 'verify|secret')).toBe(RIGHT);
  });

  it('needs a login, but no password for an open account', () => {
    expect(chat.open('ben', 'verify')).toContain('login your account first');
    expect(chat.type('ben', '1|ben', 'verify')).toBe('[your account has no password]');
  });

  it('limits guesses as a login does', () => {
    const ann = new PipeHarness({ freeGuesses: 1 }).connect();
    ann.send('1|ann|secret', 'verify|one', 'verify|two');
    expect(ann.send('#1|verify|secret').join()).toContain('busy');
  });
});
