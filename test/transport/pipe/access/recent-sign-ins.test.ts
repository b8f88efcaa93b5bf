/* The changes of an account that need a recent sign-in from version 13 on, and what counts as one. */

import { beforeEach, describe, expect, it } from 'vitest';
import { MINUTE_MS } from '../../../../src/base/units.ts';
import { VERSION_WITH } from '../../../../src/chat/version-table.ts';
import { APP_PASSWORD } from '../administered-chat.ts';
import { ANN, GuardedChat, type Caller } from './guarded-chat.ts';

let chat: GuardedChat;
beforeEach(() => void (chat = new GuardedChat(VERSION_WITH.recentSignIns)));

const VERIFY = 'verify|secret';
const APP = `app|bot|${APP_PASSWORD}`;

/** The caller, once their sign-in is just too old. */
function aged(caller: Caller): Caller {
  chat.wait(10 * MINUTE_MS + 1_000);
  return caller;
}

describe.each([
  ['a new address', 'mail|ann@example.org', 'mail-needs-sign-in'],
  ['removing the address', 'mail|', 'mail-needs-sign-in'],
  ['an app password', APP, 'sign-in-again'],
  ['a new link', 'vouch|eve|new', 'link-needs-sign-in'],
  ['deleting the account', '5|ann123', 'delete-needs-sign-in'],
])('%s', (_title, line, refusal) => {
  it.each(['device', 'program', 'nc'] as const)('needs a new sign-in of a %s after ten minutes', (kind) => {
    const caller = aged(chat.caller(kind).must(ANN));
    expect(caller.ask(line)).toBe(refusal);
    expect(caller.must(ANN).ask(line)).toBe('ok');
  });

  it.each(['device', 'nc'] as const)('works for ten minutes after a %s has verified the password', (kind) => {
    const caller = aged(chat.caller(kind).must(ANN));
    expect([caller.ask('verify|wrong'), caller.ask(line)]).toEqual(['wrong-password', refusal]);
    expect(aged(caller.must(VERIFY)).ask(line)).toBe(refusal);

    caller.must(VERIFY);
    chat.wait(10 * MINUTE_MS);
    expect(caller.ask(line)).toBe('ok');
  });

  it.each([
    ['a second factor', (own: Caller) => void chat.enrol(own)],
    ['sso require all', () => chat.operate({ kind: 'require-sso', required: 'all' })],
  ])('is refused after verify if the password alone does not sign in, as with %s', (_name, protect) => {
    const own = chat.caller().must(ANN);
    protect(own);
    expect(aged(own).must(VERIFY).ask(line)).toBe(refusal);
  });

  it('is refused with an app password, even after verify', () => {
    chat.caller().must(ANN, `app|irssi|${APP_PASSWORD}-2`);
    expect(chat.caller().must(`0|ann123|${APP_PASSWORD}-2`, VERIFY).ask(line)).toBe('only-logs-in');
  });

  it('needs no sign-in if anybody can open the account', () => {
    const caller = aged(chat.caller().must('1|ben'));
    expect(caller.ask(line.replace('ann123', 'ben123'))).toBe('ok');
  });

  it('needs none at version 12', () => {
    chat = new GuardedChat(12);
    expect(aged(chat.caller().must(ANN)).ask(line)).toBe('ok');
  });
});

describe('an account of single sign-on', () => {
  it.each([
    ['mail|eve@example.org', 'mail-needs-sign-in'],
    [APP, 'sign-in-again'],
    ['5|eve123', 'delete-needs-sign-in'],
  ])('needs the provider to authenticate its user before %s', (line, refusal) => {
    const eve = aged(chat.caller().must('vouch|eve|new'));
    expect([eve.ask('verify'), eve.ask(line)]).toEqual(['wrong-password', refusal]);
    expect(eve.must('vouch|eve|reused').ask(line)).toBe(refusal);
    expect(eve.must('vouch|eve|new').ask(line)).toBe('ok');
  });

  it('gains nothing from verifying a password that sso require refuses', () => {
    const ann = aged(chat.caller().must('vouch|ann|new'));
    chat.operate({ kind: 'require-sso', required: 'on' });
    expect(ann.must(VERIFY).ask(APP)).toBe('sign-in-again');
  });

  it('is linked again from an old login only by its address', () => {
    const eve = aged(chat.caller().must('vouch|eve|new'));
    chat.operate({ kind: 'unlink-sso', name: '', all: true });
    expect([eve.ask('vouch|mallory|new'), eve.ask('vouch|eve|new')]).toEqual(['link-needs-sign-in', 'ok']);
  });
});

it('links an old login together with the password and the code', () => {
  const own = aged(chat.enrol());
  expect(own.ask(`otp|${chat.code()}|link|anna|new|ann123|secret`)).toBe('ok');
});

it('lets an old login delete another account that anybody can open', () => {
  chat.caller('nc').must('1|ben');
  expect(aged(chat.caller().must(ANN)).ask('5|ben123')).toBe('ok');
});

it('keeps the sign-in and its deadline at verify', () => {
  chat.set('loginDays', 1);
  const own = aged(chat.caller().must(ANN));
  const shown = () => [own.signIns(), /ends=[^;|]+/.exec(own.must('people|@ann').reply)![0]];

  const before = shown();
  own.must(VERIFY);
  expect(shown()).toEqual(before);
});
