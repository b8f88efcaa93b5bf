/* Crosses every way to end access to an account with everything that a login leaves behind. */

import { readFileSync, readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { DAY_MS, MINUTE_MS } from '../../../../src/base/units.ts';
import { accountIndex } from '../../../../src/chat/ids.ts';
import { SEED } from '../../../support/authenticator.ts';
import { APP_PASSWORD } from '../administered-chat.ts';
import { ANN, GuardedChat, LOGIN_CODE, NEW_SEED, pushLine, type Caller } from './guarded-chat.ts';

interface Scene {
  readonly chat: GuardedChat;
  /** The device with which ann acts. */
  readonly own: Caller;
  /** The device that she has lost. */
  readonly lost: Caller;
}

const stays = (caller: Caller) => () => caller.isLoggedIn;
const appLogin = `0|ann123|${APP_PASSWORD}`;
const createApp = `app|irssi|${APP_PASSWORD}`;

/** Each creates one thing, and returns a check of whether that still works. */
const LEFT_BEHIND = {
  device: ({ lost }) => stays(lost),
  files:
    ({ chat, lost }) =>
    () =>
      chat.opensFiles(lost),
  program: ({ chat }) => stays(chat.caller('program').must(ANN)),
  nc: ({ chat }) => stays(chat.caller('nc').must(ANN)),
  irc: ({ chat }) => stays(chat.caller('irc').must('attach|ann123||secret')),
  'sign-on': ({ chat }) => stays(chat.caller().must('vouch|ann|new')),
  push({ chat, lost }) {
    lost.must(pushLine('lost'));
    return () => chat.pushesTo('lost');
  },
  'login code'({ chat, lost }) {
    lost.must(`pass|${LOGIN_CODE}`);
    return () => chat.attempt(`enter|ann123|${LOGIN_CODE}`) === 'ok';
  },
  'app password'({ chat, lost }) {
    lost.must(createApp);
    return () => chat.attempt(appLogin) === 'ok';
  },
  'app login'({ chat, lost }) {
    lost.must(createApp);
    return stays(chat.caller().must(appLogin));
  },
  async 'password link'({ chat }) {
    const ticket = await chat.emailedTicket();
    // A link that gets as far as the second factor is still valid.
    return () => ['ok', 'code-needed', 'must-enrol'].includes(chat.attempt(`0|ann123|${ticket}|stolen`));
  },
  async 'address link'({ chat, lost }) {
    const ticket = await chat.emailedTicket(lost, 'finder@example.com');
    return () => chat.base.accountMail.verifyAddressTicket(ticket) !== null;
  },
} satisfies Record<string, (scene: Scene) => (() => boolean) | Promise<() => boolean>>;

type Thing = keyof typeof LEFT_BEHIND;
const THINGS = Object.keys(LEFT_BEHIND) as Thing[];
const allBut = (...ended: Thing[]) => THINGS.filter((it) => !ended.includes(it));
const APPS_AND_LINKS: Thing[] = ['app password', 'app login', 'password link', 'address link'];

interface WayOut {
  /** The file of its rule, below `src/chat`. */
  readonly file: string;
  readonly prepare?: (scene: Scene) => void;
  readonly run: (scene: Scene) => unknown;
  readonly spares?: readonly Thing[];
  /** What cannot exist before it. */
  readonly excludes?: readonly Thing[];
}

/** A one-time password and a ban refuse everything, so the rows go on until neither hides a survivor. */
const reset = (flags: Parameters<GuardedChat['reset']>[0]): WayOut => ({
  file: 'operator/reset',
  run({ chat }) {
    chat.reset(flags);
    chat.caller().must('0|ann123|once|my own');
  },
});

/** Gives ann's name to a new account. Only an operator can, while the name is reserved. */
function createAgain(chat: GuardedChat): void {
  chat.operate({ kind: 'add', name: 'ann', passwordHash: 'hash of once', forMs: DAY_MS });
  chat.caller().must('0|ann123|once|another');
}

const WAYS_OUT: Record<string, WayOut> = {
  'nothing, as a control': { file: '', run: () => null, spares: THINGS },
  'users logout': {
    file: 'operator/log-out',
    run: ({ chat }) => chat.operate({ kind: 'log-out', name: 'ann' }),
  },
  'users reset-password': reset({}),
  'users reset-password --revoke-all': reset({ revokesAll: true }),
  'users reset-password --remove-factor': reset({ removesFactor: true }),
  'users ban': {
    file: 'operator/ban',
    run({ chat }) {
      chat.operate({ kind: 'ban', name: 'ann', note: '' });
      chat.operate({ kind: 'unban', name: 'ann' });
    },
  },
  "an administrator's ban": {
    file: 'operator/ban',
    run({ chat }) {
      const ben = chat.caller().must('1|ben|secret');
      chat.operate({ kind: 'grant-admin', name: 'ben' });
      ben.must('admin|ban|ann', 'admin|unban|ann');
    },
  },
  'users delete': {
    file: 'operator/delete',
    run({ chat }) {
      chat.operate({ kind: 'delete', name: 'ann' });
      createAgain(chat);
    },
  },
  'deleting the own account': {
    file: '',
    run({ chat, own }) {
      own.must('5|ann123');
      createAgain(chat);
    },
  },
  'a password change': {
    file: 'commands/accounts/change-password',
    run: ({ own }) => own.must('password|secret|changed'),
  },
  'a password link': {
    file: 'commands/notifications/mail',
    run: async ({ chat, own }) => own.must(`0|ann123|${await chat.emailedTicket()}|changed`),
    excludes: ['sign-on'],
  },
  'signing out other devices': {
    file: 'commands/logins/sign-out',
    run: ({ own }) => own.must('sign-out|others'),
  },
  enrolling: {
    file: 'sign-in-check',
    run: ({ chat, own }) => own.must(`enrol|${SEED}|${chat.code()}|${ANN}`),
  },
  'moving the factor': {
    file: 'sign-in-check',
    prepare({ chat, own, lost }) {
      chat.enrol(own);
      lost.must(`otp|${chat.code()}|${ANN}`);
    },
    run: ({ chat, own }) =>
      own.must(`move-factor|${chat.code(1)}|${NEW_SEED}|${chat.code(0, NEW_SEED)}|${ANN}`),
    excludes: ['program', 'nc', 'irc', 'sign-on'],
  },
  'users create-bot --convert': {
    file: 'operator/add-bot',
    run: ({ chat }) => chat.operate({ kind: 'add-bot', name: 'ann', key: 'b'.repeat(32), converts: true }),
  },
  'users make-guest': {
    file: 'operator/guests',
    run({ chat }) {
      chat.operate({ kind: 'registration', registration: 'invited' });
      chat.operate({ kind: 'make-guest', name: 'ann' });
    },
  },

  'ending a sign-in': {
    file: 'commands/logins/sign-ins',
    run: ({ own, lost }) => own.must(`end-sign-in|${lost.ownSignIn}`),
    spares: ['program', 'nc', 'irc', 'sign-on', 'app password', 'app login'],
  },
  "ending an app password's sign-in": {
    file: 'commands/logins/sign-ins',
    run: ({ own }) => own.ask('end-sign-in|app:irssi'),
    spares: allBut('app password', 'app login'),
  },
  'signing out one device': {
    file: 'commands/logins/sign-out',
    run: ({ own, lost }) => own.must(`sign-out|clients|${lost.clientId}`),
    spares: allBut('device', 'files'),
  },
  'removing the address': {
    file: 'commands/notifications/mail',
    run: ({ own }) => own.must('mail|'),
    spares: allBut('password link', 'address link'),
  },
  'confirming another address': {
    file: 'commands/notifications/mail',
    run({ chat }) {
      const command = { kind: 'set-mail', account: accountIndex(1), mail: 'new@example.com' } as const;
      chat.base.harness.n1.service.nodeCommands.submit(command, () => undefined);
      chat.base.harness.settle();
    },
    spares: allBut('password link', 'address link'),
  },
  'users set-email': {
    file: 'operator/login',
    run: ({ chat }) => chat.operate({ kind: 'address', name: 'ann', mail: 'new@example.com' }),
    spares: allBut('password link', 'address link'),
  },
  'revoking an app password': {
    file: 'commands/logins/app',
    run: ({ own }) => own.ask('unapp|irssi'),
    spares: allBut('app password', 'app login'),
  },
  'secondFactor=all': {
    file: 'operator/settings',
    run: ({ chat }) => chat.set('secondFactor', 'all'),
    spares: ['sign-on', ...APPS_AND_LINKS],
  },
  'secondFactor=administrators': {
    file: 'operator/settings',
    run({ chat }) {
      chat.operate({ kind: 'grant-admin', name: 'ann' });
      chat.set('secondFactor', 'administrators');
    },
    spares: ['sign-on', ...APPS_AND_LINKS],
  },
  'becoming an administrator who needs a factor': {
    file: 'operator/administrators',
    run({ chat }) {
      chat.set('secondFactor', 'administrators');
      chat.operate({ kind: 'grant-admin', name: 'ann' });
    },
    spares: ['sign-on', ...APPS_AND_LINKS],
  },

  // The clock of emailed links stands still here. They have shorter lifetimes of their own.
  loginDays: {
    file: 'commands/logins/expire-logins',
    run({ chat }) {
      chat.set('loginDays', 1);
      chat.waitWithUpkeep(DAY_MS + MINUTE_MS);
    },
    spares: ['nc', 'irc', ...APPS_AND_LINKS],
  },
  'an expired single sign-on': {
    file: 'commands/logins/sso-login',
    run({ chat, own }) {
      own.must('vouch|ann|new');
      chat.waitWithUpkeep(31 * DAY_MS);
    },
    spares: ['address link'],
  },
};

it.each(Object.entries(WAYS_OUT))(
  '%s spares only what its row lists',
  async (_name, { prepare, run, spares = [], excludes = [] }) => {
    const survivors: Thing[] = [];

    // Each cell has a chat of its own, because creating or using one thing can end another.
    for (const thing of THINGS.filter((it) => !excludes.includes(it))) {
      const chat = new GuardedChat();
      const scene = { chat, own: chat.caller().must(ANN), lost: chat.caller().must(ANN) };
      prepare?.(scene);
      const works = await LEFT_BEHIND[thing](scene);
      await run(scene);
      if (works()) survivors.push(thing);
    }
    expect(survivors).toEqual(spares);
  },
);

/** The names of the files of rules that match. */
const rulesWith = (pattern: RegExp) =>
  readdirSync('src/chat', { recursive: true, encoding: 'utf8' })
    .filter((it) => it.endsWith('.ts') && !/^(?:views|state)\//.test(it))
    .filter((it) => pattern.test(readFileSync(`src/chat/${it}`, 'utf8')))
    .map((it) => it.slice(0, -'.ts'.length))
    .sort();

it('has a row for each rule that ends logins', () => {
  const files = new Set(Object.values(WAYS_OUT).flatMap(({ file }) => file || []));
  expect(rulesWith(/\/end-logins\.ts'/)).toEqual([...files].sort());

  // The other two only replace a login with a new one.
  expect(rulesWith(/kind: '(?:endSession|endDeviceLogin|dropSubscriptions|voidEmailedLinks)'/)).toEqual([
    'commands/delivery/hello',
    'rules/end-logins',
    'rules/logins',
  ]);
});

it('refuses a voided address link that a lagging node has accepted', async () => {
  const chat = new GuardedChat();
  const ticket = await chat.emailedTicket(chat.caller().must(ANN), 'typo@example.com');
  const { account, mail, credentialVersion } = chat.base.accountMail.verifyAddressTicket(ticket)!;
  chat.operate({ kind: 'address', name: 'ann', mail: 'right@example.com' });

  const command = { kind: 'set-mail', account, mail, credentialVersion: credentialVersion! } as const;
  chat.base.harness.n1.service.nodeCommands.submit(command, () => undefined);
  chat.base.harness.settle();
  expect(chat.machine.people().byName('ann')!.mail).toBe('right@example.com');
});
