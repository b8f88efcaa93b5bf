import { beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import { appKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { SEED } from '../../../support/authenticator.ts';
import { ANN, GuardedChat } from './guarded-chat.ts';

const SECRET = 'the-app-password-of-the-bot';

let chat: GuardedChat;
beforeEach(() => {
  chat = new GuardedChat();
});

const addBot = (name: string, converts = false, secret = SECRET) =>
  chat.base.operate({ kind: 'add-bot', name, key: appKeyOf(secret), converts });

describe.each([
  ['a new bot', 'echo', () => addBot('echo')],
  [
    'a converted account',
    'ann',
    () => {
      chat.enrol().must(`otp|${chat.code()}|vouch|ann|new`);
      chat.reset();
      return addBot('ann', true);
    },
  ],
])('%s', (_title, name, create) => {
  beforeEach(() => {
    expect(create()).toBe('ordered');
  });

  it('stays logged in, and logs in again, under the strictest settings', () => {
    const bot = chat.caller().must(`0|${name}123|${SECRET}`);
    chat.set('secondFactor', 'all');
    chat.set('loginDays', 1);
    chat.operate({ kind: 'require-sso', required: 'all' });
    chat.waitWithUpkeep(400 * DAY_MS);

    expect(bot.must('create|#builds', `people|@${name}`).reply).toContain('bot');
    expect(chat.attempt(`0|${name}123|${SECRET}`)).toBe('ok');
  });

  it('opens to nothing else, so that nobody can enrol for it', async () => {
    for (const password of ['', '|', '|secret', '|once', '|once|my own', `|${SECRET}|my own`])
      for (const prefix of ['', `enrol|${SEED}|${chat.code()}|`])
        expect(chat.attempt(`${prefix}0|${name}123${password}`), password).toBe('not-found');
    expect(chat.attempt(`enrol|${SEED}|${chat.code()}|0|${name}123|${SECRET}`)).toBe('not-found');

    // A single sign-on with the former identity and address gets another account.
    chat.caller('nc').must('mail|ann@example.com');
    await new Promise((resolve) => setImmediate(resolve));
    expect(chat.base.emails.filter(() => name === 'ann')).toEqual([]);
    expect(chat.caller().must(`vouch|${name}|new`).reply).not.toContain(`${name}123`);
  });

  it('cannot give itself another way in, or become an administrator', () => {
    const bot = chat.caller().must(`0|${name}123|${SECRET}`);
    for (const line of ['mail|bot@example.com', 'vouch|other|new', `app|more|${SECRET}2`, `pass|${SECRET}`])
      expect(bot.ask(line), line).toBe('only-logs-in');
    expect(chat.base.operate({ kind: 'grant-admin', name })).toBe('has-no-credential');
  });

  it('gets no address from a link that a lagging node accepts, or from an import', () => {
    const { account } = chat.machine.people().byName(name)!;
    const mail = 'eve@example.com';
    const imported = { origin: 'slack U1', account, name, mail, displayName: '', passwordHash: '', forMs: 1 };

    const results: string[] = [];
    const { service } = chat.base.harness.n1;
    for (const command of [
      { kind: 'set-mail', account, mail },
      { kind: 'bring-people', operator: 'root', from: 'slack', people: [imported] },
    ] as const)
      service.nodeCommands.submit(command, (_outcome, result) => results.push(`${result?.kind}`));
    chat.base.harness.settle();

    expect([results, chat.machine.people().byName(name)!.mail]).toEqual([['refused', 'ordered'], '']);
  });

  it('gets a new app password from a conversion, which revokes the old one', () => {
    addBot(name, true, `${SECRET}2`);
    expect([SECRET, `${SECRET}2`].map((it) => chat.attempt(`0|${name}123|${it}`))).toEqual([
      'not-found',
      'ok',
    ]);
  });

  it('loses the mark of a bot at a password reset', () => {
    const marks = () => chat.machine.people().byName(name);
    expect(marks()).toMatchObject({ isBot: true, isAppOnly: true });

    chat.operate({ kind: 'reset', name, passwordHash: 'hash of once', forMs: 1e9 });
    expect(marks()).toMatchObject({ isBot: false, isAppOnly: false });
  });

  it('has one entry in the audit log', () => {
    expect(chat.machine.people().auditLog.at(-1)).toMatchObject({ what: 'add-bot', subject: name });
  });
});

describe('add-bot', () => {
  it('leaves an existing account alone without the flag', () => {
    expect([addBot('ann'), addBot('ANN123'), chat.attempt(ANN)]).toEqual([
      'needs-convert',
      'needs-convert',
      'ok',
    ]);
  });

  it('converts no administrator, banned user, or missing account', () => {
    chat.caller().must('1|ben|secret');
    chat.operate({ kind: 'ban', name: 'ben', note: '' });
    chat.operate({ kind: 'grant-admin', name: 'ann' });

    expect(['ann', 'ben', 'cleo'].map((name) => addBot(name, true))).toEqual([
      'administrator-stays',
      'is-deactivated',
      'no-person',
    ]);
  });

  it('refuses the reserved name', () => {
    expect(addBot('all')).toBe('name-taken');
  });
});
