import { beforeEach, describe, expect, it, vi } from 'vitest';
import { MINUTE_MS } from '../../../../src/base/units.ts';
import { stepOfCode } from '../../../../src/chat/rules/second-factors.ts';
import { SEED, STEP_MS } from '../../../support/authenticator.ts';
import { APP_PASSWORD } from '../administered-chat.ts';
import { ANN, GuardedChat, NEW_SEED } from './guarded-chat.ts';
import { AbandonedAccounts, temporaryId } from '../../../../src/transport/irc/abandoned-accounts.ts';

let chat: GuardedChat;
beforeEach(() => {
  chat = new GuardedChat();
});

const withCode = (line = ANN, steps = 0) => chat.attempt(`otp|${chat.code(steps)}|${line}`);
const guess = (times: number, line = ANN) =>
  Array.from({ length: times }, () => chat.attempt(`otp|000000|${line}`)).at(-1);
const hasFactor = () => chat.machine.people().byName('ann')!.hasFactor;

describe('a code', () => {
  // RFC 6238, appendix B, for SHA-1. A code of 6 digits is the end of the one with 8.
  it.each([
    [59, '94287082'],
    [1_111_111_109, '07081804'],
    [1_111_111_111, '14050471'],
    [1_234_567_890, '89005924'],
    [2_000_000_000, '69279037'],
    [20_000_000_000, '65353130'],
  ])('matches the vector of RFC 6238 for %i s', (seconds, code) => {
    expect(stepOfCode(SEED, code.slice(2), seconds * 1_000)).toBe(Math.floor(seconds / 30));
  });

  it('may have spaces', () => {
    chat.enrol();
    expect(chat.attempt(`otp| ${chat.code().replace(/^.../, '$&\u00a0')} |${ANN}`)).toBe('ok');
  });

  it('works once if two nodes get it at once', () => {
    chat.enrol();
    const callers = [chat.caller(), chat.caller()];
    for (const { connection } of callers) connection.sendRaw(`#9|otp|${chat.code()}|${ANN}\n`);
    chat.base.harness.settle();
    expect(callers.filter((it) => it.isLoggedIn)).toHaveLength(1);
  });

  it('does not expire while the password waits for its check', () => {
    chat.enrol();
    const caller = chat.caller();
    for (const node of chat.base.harness.nodes) node.passwords = 'by-hand';
    caller.ask(`otp|${chat.code()}|${ANN}`);

    chat.wait(5 * STEP_MS);
    for (const node of chat.base.harness.nodes) node.passwords = 'at-once';
    expect(caller.isLoggedIn).toBe(true);
  });

  it('extends the life of a login ticket only if it is checked', () => {
    chat.caller().must('vouch|ben|new');
    chat.enrol();
    expect(['ben', 'cleo', 'ann'].map((name) => withCode(`vouch|${name}|old`))).toEqual([
      'no-ticket',
      'no-ticket',
      'ok',
    ]);
    expect([chat.attempt('vouch|ann|old'), guess(1, 'vouch|ann|old')]).toEqual(['no-ticket', 'wrong-code']);
  });
});

describe('a retried request', () => {
  it.each([ANN, '0|ann123|once|changed'])('gets its stored result at another node: %s', (signIn) => {
    chat.enrol();
    if (signIn !== ANN) chat.reset();
    const line = `otp|${chat.code()}|${signIn}`;
    const { clientId } = chat.caller().must(line);

    chat.wait(10 * STEP_MS);
    expect(chat.caller('device', clientId).ask(line)).toBe('ok');
  });

  it('counts as one wrong code', () => {
    chat.enrol();
    const { clientId } = chat.caller();
    for (let i = 0; i < 9; i += 1)
      expect(chat.caller('device', clientId).ask(`otp|000000|${ANN}`)).toBe('wrong-code');
    expect(withCode()).toBe('ok');
  });
});

describe('wrong codes', () => {
  beforeEach(() => void chat.enrol());

  it('do not count with a wrong password or a void link, which spend no code either', async () => {
    const link = `0|ann123|${await chat.emailedTicket()}|changed`;
    chat.operate({ kind: 'log-out', name: 'ann' });

    expect([guess(9, '0|ann123|wrong'), guess(9, link)]).toEqual(['not-found', 'link-used']);
    expect([withCode('0|ann123|wrong'), withCode()]).toEqual(['not-found', 'ok']);
  });

  it("count with a valid link, and only an operator's reset ends the delay", async () => {
    guess(5, `0|ann123|${await chat.emailedTicket()}|changed`);
    expect(withCode(`0|ann123|${await chat.emailedTicket()}|changed`)).toBe('codes-delayed');

    chat.reset();
    expect(withCode('0|ann123|once|changed')).toBe('ok');
  });

  it('count when turning the factor off, and are logged', () => {
    for (let i = 0; i < 5; i += 1) chat.attempt(`unenrol|000000|${ANN}`);
    expect([withCode(), hasFactor()]).toEqual(['codes-delayed', true]);
    expect(chat.events).toEqual(expect.arrayContaining(['factor-added', 'wrong-code']));
  });
});

describe('turning the factor on and off', () => {
  it('keeps the login of a plain connection that replaces another', () => {
    const [other, own] = [chat.caller('nc').must(ANN), chat.enrol(chat.caller('nc'))];
    expect([other.isLoggedIn, own.isLoggedIn]).toEqual([false, true]);
  });

  it('needs the password, for which an app password does not count', () => {
    const own = chat.caller().must(ANN, `app|bot|${APP_PASSWORD}`);
    expect(own.ask(`enrol|${SEED}|${chat.code()}|0|ann123|${APP_PASSWORD}`)).toBe('not-found');

    chat.enrol(own);
    expect(own.ask(`unenrol|${chat.code()}|0|ann123|wrong`)).toBe('not-found');
    own.must(`unenrol|${chat.code()}|${ANN}`);
    expect([hasFactor(), chat.attempt(ANN)]).toEqual([false, 'ok']);
  });

  it('is refused while the factor is required, which ends no other login', () => {
    const [own, ben] = [chat.enrol(), chat.caller().must('1|ben|secret')];
    chat.operate({ kind: 'grant-admin', name: 'ann' });
    chat.set('secondFactor', 'administrators');

    expect(own.ask(`unenrol|${chat.code()}|${ANN}`)).toBe('factor-required');
    expect([own.isLoggedIn, ben.isLoggedIn]).toEqual([true, true]);
  });

  it('is hidden from other users', () => {
    chat.enrol();
    expect(chat.caller().must('1|ben|secret', 'people|@ann').reply).not.toContain('factor');
  });

  it.each([
    `enrol|${SEED}`,
    `enrol|${SEED}A|123456|${ANN}`,
    `enrol|123456|${SEED}|${ANN}`,
    `otp|123456|${SEED}|secret`,
    'otp|123456|3|ann|secret',
  ])('quotes nothing of the malformed line %s', (line) => {
    const caller = chat.caller();
    expect(caller.ask(line)).toBe('invalid');
    expect(caller.reply).not.toMatch(/GEZD|secret/);
  });
});

describe('a lost factor', () => {
  it.each([{ removesFactor: true }, { revokesAll: true }] as const)(
    'is removed by an audited reset with %o',
    (flags) => {
      chat.enrol();
      chat.reset(flags);

      expect(chat.machine.people().auditLog.at(-1)).toMatchObject({
        what: 'reset',
        note: expect.stringContaining('--remove-factor'),
      });
      expect([chat.attempt(ANN), chat.attempt('0|ann123|once|changed')]).toEqual(['not-found', 'ok']);
    },
  );

  it('leaves the account closed to its mailbox until the next enrolment', async () => {
    chat.enrol();
    chat.reset({ removesFactor: true });
    chat.reset();
    chat.caller().must('0|ann123|once|secret');

    // A node that lags may still send a link.
    const { account, credentialVersion } = chat.machine.credentialById('ann123')!;
    const verify = vi
      .spyOn(chat.base.accountMail, 'verifyResetTicket')
      .mockReturnValue({ account, credentialVersion });
    for (const line of [
      '0|ann123|ticket|stolen',
      `enrol|${SEED}|${chat.code()}|0|ann123|ticket|stolen`,
      'vouch|ann|new',
    ])
      expect(chat.attempt(line), line).toBe('lost-factor');
    verify.mockRestore();

    chat.enrol();
    expect(withCode(`0|ann123|${await chat.emailedTicket()}|changed`)).toBe('ok');
  });
});

it('an administrator cannot send a password link that would be refused', () => {
  const ben = chat.caller().must('1|ben|secret');
  chat.operate({ kind: 'grant-admin', name: 'ben' });
  chat.enrol();
  chat.reset({ removesFactor: true });
  expect(ben.ask('admin|password-link|ann')).toBe('lost-factor');

  chat.operate({ kind: 'require-sso', required: 'all' });
  expect(ben.ask('admin|password-link|ann')).toBe('uses-sso');
});

it('the leader does not keep trying to delete a temporary account of IRC that is shut out', () => {
  const { harness } = chat.base;
  harness.n1.service.nodeCommands.submit({ kind: 'sign-uploads', key: 'key' }, () => undefined);
  harness.settle();
  const id = temporaryId({ chat: chat.machine, newId: () => 'any' }, 'gus');
  chat.caller('device', id).must('1|gus').connection.drop();
  const temporaryAccounts = new AbandonedAccounts(chat.machine);
  expect([temporaryAccounts.scan(0), temporaryAccounts.scan(60_000)]).toEqual([[], ['gus']]);

  chat.set('secondFactor', 'all');
  expect(temporaryAccounts.scan(61_000)).toEqual([]);
});

describe('move-factor', () => {
  beforeEach(() => {
    chat = new GuardedChat();
    chat.enrol();
    chat.set('secondFactor', 'all');
  });

  const move = (oldCode: string, newCode: string, line = ANN, seed = NEW_SEED) =>
    chat.attempt(`move-factor|${oldCode}|${seed}|${newCode}|${line}`);
  /** Which of the two phones opens the account a minute later. */
  function workingSeeds(): readonly string[] {
    chat.wait(2 * STEP_MS);
    return [SEED, NEW_SEED].filter((seed) => chat.attempt(`otp|${chat.code(0, seed)}|${ANN}`) === 'ok');
  }

  it('replaces a required factor, and logs that', () => {
    expect(move(chat.code(), chat.code(0, NEW_SEED))).toBe('ok');
    expect(chat.events.slice(-2)).toEqual(['factor-added', 'login']);
    expect([chat.attempt(ANN), workingSeeds()]).toEqual(['code-needed', [NEW_SEED]]);
  });

  it.each([
    ['not-found', () => move(chat.code(), chat.code(0, NEW_SEED), '0|ann123|wrong')],
    ['wrong-code', () => move('000000', chat.code(0, NEW_SEED))],
    ['wrong-code', () => move(chat.code(0, NEW_SEED), chat.code(0, NEW_SEED))],
    ['wrong-new-code', () => move(chat.code(), chat.code())],
    ['code-used', () => (withCode(), move(chat.code(), chat.code(0, NEW_SEED)))],
    ['invalid', () => move('', chat.code(0, NEW_SEED))],
    ['invalid', () => move(chat.code(), chat.code(0, NEW_SEED), '1|ann|secret')],
  ])('keeps the old factor and the other logins after the refusal %s', (reason, attempt) => {
    const other = chat.caller().must(`otp|${chat.code(-1)}|${ANN}`);
    expect(attempt()).toBe(reason);
    expect([other.isLoggedIn, workingSeeds()]).toEqual([true, [SEED]]);
  });

  it('accepts no app password', () => {
    chat.caller().must(`otp|${chat.code(-1)}|${ANN}`, `app|bot|${APP_PASSWORD}`);
    expect(move(chat.code(), chat.code(0, NEW_SEED), `0|ann123|${APP_PASSWORD}`)).toBe('not-found');
  });

  it('delays guesses of the old code, but not typos in the new one', () => {
    for (let i = 0; i < 9; i += 1) expect(move(chat.code(), '000000')).toBe('wrong-new-code');
    for (let i = 0; i < 5; i += 1) expect(move('000000', chat.code(0, NEW_SEED))).toBe('wrong-code');
    expect(move(chat.code(), chat.code(0, NEW_SEED))).toBe('codes-delayed');
  });
});

describe.each(['mail|new@example.com', 'mail|'])('%s', (line) => {
  const afterMinutes = (minutes: number, caller: ReturnType<GuardedChat['caller']>) => {
    chat.wait(minutes * MINUTE_MS);
    return caller.ask(line);
  };

  it.each([
    ['a second factor', () => chat.enrol(), () => `otp|${chat.code()}|${ANN}`],
    ['loginDays', () => chat.set('loginDays', 30), () => ANN],
  ])('needs a recent sign-in of its own with %s', (_title, protect, signIn) => {
    chat = new GuardedChat();
    protect();
    const desk = chat.caller().must(signIn(), 'pass|a-login-code-of-ann');
    expect(chat.caller().must('enter|ann123|a-login-code-of-ann').ask(line)).toBe('mail-needs-sign-in');

    expect(afterMinutes(11, desk)).toBe('mail-needs-sign-in');
    expect([chat.base.emails, chat.machine.people().byName('ann')!.mail]).toEqual([[], 'ann@example.com']);
    expect(afterMinutes(9, desk.must(signIn()))).toBe('ok');
  });

  it('needs none without either, under version 12', () => {
    chat = new GuardedChat(12);
    expect(afterMinutes(60, chat.caller().must(ANN))).toBe('ok');
  });
});
