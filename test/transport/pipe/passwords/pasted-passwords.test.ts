/*
 * Generated secrets are often pasted with a stray space, so the node trims them. An operator gives a new user
 * a one-time password, which `0|id|ONE-TIME|NEW` replaces. `app|NAME|CODE` creates an app password, which
 * lets one program log in.
 */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../../src/chat/versions.ts';
import { invitationKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { PipeHarness } from '../pipe-harness.ts';

const LOGGED_IN = 'user : ann is now logged in';
const CODE = 'a-code-that-nobody-can-guess';

const newChat = (): PipeHarness => new PipeHarness({ freeGuesses: Infinity }, {}, RULES);

function chatWithOneTimePassword(): PipeHarness {
  const chat = newChat();
  const command = { kind: 'add', name: 'ann', passwordHash: 'hash of k7mq-2vxt-9rhd', forMs: 1e6 } as const;
  chat.n1.service.nodeCommands.operate('operator', command, () => undefined);
  chat.settle();
  return chat;
}

describe('pasted secrets with surrounding whitespace', () => {
  it('trims a one-time password, but not the password that the user chooses', () => {
    const chat = chatWithOneTimePassword();
    expect(chat.connect().send('0|ann123|k7mq-2vxt-9rhd ').join()).toContain('lets you choose your own');
    expect(chat.connect().send('0|ann123| k7mq-2vxt-9rhd\u00a0| my own ')).toEqual([LOGGED_IN]);
    expect(chat.connect().send('0|ann123| my own ')).toEqual([LOGGED_IN]);
    for (const other of ['my own', ' my own  '])
      expect(chat.connect().send(`0|ann123|${other}`).join()).toContain('not recognized');
  });

  it('checks only the trimmed form of a one-time password', () => {
    const chat = chatWithOneTimePassword();
    chat.n1.passwords = 'by-hand';

    chat.n1.connect().send('0|ann123|wrong ');
    expect(chat.n1.output.passwords.map(({ password }) => password)).toEqual(['wrong']);

    // When that check has failed, no second one follows with the untrimmed text.
    chat.n1.answerPasswords();
    chat.settle();
    expect(chat.n1.output.passwords).toEqual([]);
  });

  it('trims an app password', () => {
    const chat = newChat();
    chat.connect().send('1|ann|secret', `app|irssi|${CODE}`);
    expect(chat.connect().send(`0|ann123|${CODE} `)).toEqual([LOGGED_IN]);
  });

  it('trims an invitation code', () => {
    const chat = newChat();
    for (const command of [
      { kind: 'registration', registration: 'invited' },
      { kind: 'invite', key: invitationKeyOf(CODE), uses: 1, forMs: 1e6, note: '' },
    ] as const)
      chat.n1.service.nodeCommands.operate('operator', command, () => undefined);
    chat.settle();
    expect(chat.connect().send('register|wrong|ann|secret').join()).not.toContain('ann123');
    expect(chat.connect().send(`register|${CODE} |ann|secret`).join()).toContain('ann123');
  });
});
