import { beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS, MINUTE_MS } from '../../../../src/base/units.ts';
import { APP_PASSWORD } from '../administered-chat.ts';
import { ANN, GuardedChat, LOGIN_CODE, pushLine, type Caller } from './guarded-chat.ts';

let chat: GuardedChat;
let phone: Caller;

function start(version?: number): void {
  chat = new GuardedChat(version);
  // A sign-in in the same millisecond as another gets a later time.
  chat.wait(MINUTE_MS);
  phone = chat.caller().must(ANN, pushLine('phone'));
}

const ENTER = `enter|ann123|${LOGIN_CODE}`;
const endOf = (caller: Caller) =>
  Date.parse(/ends=([^;|]+)/.exec(caller.must('people|@ann').reply)?.[1] ?? '');

describe('loginDays', () => {
  beforeEach(() => start());

  it('counts an existing login from when it is switched on, and not from a later change', () => {
    chat.waitWithUpkeep(100 * DAY_MS);
    chat.set('loginDays', 3);
    chat.waitWithUpkeep(2 * DAY_MS - MINUTE_MS);
    chat.set('loginDays', 2);
    expect([phone.isLoggedIn, chat.pushesTo('phone'), chat.opensFiles(phone)]).toEqual([true, true, true]);

    chat.waitWithUpkeep(MINUTE_MS);
    expect(phone.connection.read()).toContain('!logged-out|too-old');

    chat.set('loginDays', 0);
    expect([phone.isLoggedIn, chat.pushesTo('phone'), chat.opensFiles(phone)]).toEqual([false, false, false]);
  });

  it('counts for each device, whose push a new sign-in extends', () => {
    chat.set('loginDays', 2);
    const [pc, oldTab] = [chat.caller().must(ANN, pushLine('pc')), chat.caller().must(ANN)];
    chat.wait(2 * MINUTE_MS);
    pc.must(ANN, pushLine('pc'));
    oldTab.must(pushLine('pc'));
    expect(endOf(pc) - endOf(phone)).toBe(2 * MINUTE_MS);

    chat.waitWithUpkeep(2 * DAY_MS - MINUTE_MS);
    expect([phone.isLoggedIn, chat.pushesTo('phone')]).toEqual([false, false]);
    expect([pc.isLoggedIn, chat.pushesTo('pc')]).toEqual([true, true]);
  });

  it('is not extended by a login code, a new connection or a password change', () => {
    chat.set('loginDays', 2);
    const endMs = endOf(phone);
    chat.wait(DAY_MS);
    phone.must(`pass|${LOGIN_CODE}`);
    const { clientId } = chat.caller().must(ENTER);
    const tab = chat.caller('device', clientId).must(ENTER, 'password|secret|changed', pushLine('tab'));
    expect(endOf(tab)).toBe(endMs);

    chat.waitWithUpkeep(DAY_MS);
    expect([tab.isLoggedIn, chat.pushesTo('tab')]).toEqual([false, false]);
  });

  it('ends files, push and login codes before the leader has ended the login', () => {
    chat.set('loginDays', 1);
    chat.wait(DAY_MS - 1_000);
    phone.must(`pass|${LOGIN_CODE}`);
    chat.wait(1_000);
    expect([chat.attempt(ENTER), chat.pushesTo('phone'), chat.opensFiles(phone)]).toEqual([
      'no-pass',
      false,
      false,
    ]);
  });

  it('ends a plain connection that used a login code, and lets an older one create none', () => {
    chat.set('loginDays', 1);
    phone.must(`pass|${LOGIN_CODE}`);
    const [byCode, byPassword] = [chat.caller('nc').must(ENTER), chat.caller('nc').must('1|ben|secret')];

    chat.waitWithUpkeep(DAY_MS);
    expect([byCode.isLoggedIn, byPassword.ask(`pass|${LOGIN_CODE}`)]).toEqual([false, 'sign-in-too-old']);
  });

  it('makes open pages fetch their deadline', () => {
    expect(endOf(phone)).toBeNaN();
    chat.set('loginDays', 1);
    chat.base.harness.advance(10);
    expect(phone.connection.read()).toContain('!changed|');
  });
});

describe('creating an app password', () => {
  beforeEach(() => start());

  const APP = `app|bot|${APP_PASSWORD}`;

  it('needs no recent sign-in by default before version 13', () => {
    start(12);
    chat.wait(DAY_MS);
    expect(phone.ask(APP)).toBe('ok');
  });

  describe.each([
    ['loginDays', () => chat.set('loginDays', 30)],
    ['a factor', () => chat.enrol(phone)],
  ])('with %s', (_name, turnOn) => {
    beforeEach(() => {
      turnOn();
    });

    it.each(['device', 'nc'] as const)('needs a sign-in of that %s within ten minutes', (kind) => {
      chat.wait(MINUTE_MS);
      const caller = chat.caller(kind).must(`otp|${chat.code()}|${ANN}`);
      chat.wait(10 * MINUTE_MS);
      expect(caller.ask(APP)).toBe('ok');

      chat.wait(1);
      chat.caller().must(`otp|${chat.code()}|${ANN}`);
      expect(caller.ask(`${APP}-2`)).toBe('sign-in-again');
      expect(caller.must(`otp|${chat.code(1)}|${ANN}`).ask(`${APP}-2`)).toBe('ok');
    });

    it('does not accept a login code as a sign-in', () => {
      phone.must(`pass|${LOGIN_CODE}`);
      expect(chat.caller().must(ENTER).ask(APP)).toBe('sign-in-again');
    });
  });
});

describe("a single sign-on that reuses the provider's session", () => {
  beforeEach(() => start());

  const CHANGES = [`app|bot|${APP_PASSWORD}`, 'mail|ann@example.org'];
  const changesAfter = (signOn: string): readonly string[] => {
    const caller = chat.caller().must(signOn);
    return CHANGES.map((line) => caller.ask(line));
  };

  it('is no recent sign-in, unlike one for which the provider authenticated the user', () => {
    chat.set('loginDays', 30);
    expect(changesAfter('vouch|ann|reused')).toEqual(['sign-in-again', 'mail-needs-sign-in']);
    expect(changesAfter('vouch|ann|new')).toEqual(['ok', 'ok']);
  });

  it('is no recent sign-in for the account that it creates', () => {
    chat.set('loginDays', 30);
    expect(changesAfter('vouch|eve|reused')).toEqual(['sign-in-again', 'mail-needs-sign-in']);
  });

  it('is a recent sign-in together with the password', () => {
    chat.set('loginDays', 30);
    expect(changesAfter('link|ann|reused|ann123|secret')).toEqual(['ok', 'ok']);
  });

  it('restricts nothing without loginDays or a factor before version 13', () => {
    start(12);
    expect(changesAfter('vouch|ann|reused')).toEqual(['ok', 'ok']);
  });
});
