import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS, MINUTE_MS } from '../../../../src/base/units.ts';
import { FLOOR } from '../../../../src/chat/version-table.ts';
import { browserLabel, toLabel } from '../../../../src/transport/pipe/client-labels.ts';
import { clientKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { APP_PASSWORD } from '../administered-chat.ts';
import { storedUnder } from '../older-state.ts';
import { ANN, Caller, GuardedChat, LOGIN_CODE, pushLine } from './guarded-chat.ts';

let chat: GuardedChat;
beforeEach(() => {
  chat = new GuardedChat();
  chat.operate({ kind: 'log-out', name: 'ann' });
  chat.wait(MINUTE_MS);
});

/** Opens another tab of this browser. */
function tabOf(browser: Caller, label?: string): Caller {
  browser.must(`pass|${LOGIN_CODE}`);
  return chat.device(label).must(`enter|ann123|${LOGIN_CODE}`);
}

/** The rows without their IDs and dates. */
const rowsOf = (caller: Caller) =>
  caller.signIns().map(({ facts, label }) => `${label}: ${facts.replace(/;at=[^;]*/, '')}`);

describe('sign-ins', () => {
  it('has one row for each sign-in, however many tabs it has, the newest first', () => {
    const desk = chat.device('Firefox').must(ANN);
    const tab = tabOf(desk, 'Firefox');
    chat.device('Safari').must('vouch|ann|new', pushLine('phone'));
    chat.caller('irc').must('attach|ann123|home|secret');
    chat.caller('nc').must(ANN);

    expect(rowsOf(tab)).toEqual([
      'plain connection: by=password;logins=1',
      'IRC home: by=irc;logins=1',
      'Safari: by=sso;logins=1;push=yes',
      'Firefox: by=password;logins=2;own=yes',
    ]);
  });

  it('has the date of the sign-in, which a later tab does not change', () => {
    const desk = chat.caller().must(ANN);
    const { facts } = desk.signIns()[0]!;
    chat.wait(DAY_MS);

    expect(facts).toContain(`at=${new Date(1.8e12 + MINUTE_MS).toISOString()}`);
    expect(tabOf(desk).signIns()[0]?.facts).toBe(facts.replace('logins=1', 'logins=2'));
  });

  it('shows a program that a login code has let in', () => {
    const desk = chat.device('Firefox').must(ANN);
    tabOf(desk, 'curl');
    expect(rowsOf(desk)).toEqual(['Firefox, curl: by=password;logins=2;own=yes']);
  });

  it('lists an app password with its logins, and also without any', () => {
    const desk = chat.caller().must(ANN, `app|irssi|${APP_PASSWORD}`);
    expect(rowsOf(desk)).toContain('irssi: by=app;logins=0');

    for (const name of ['a', 'b']) chat.caller('irc').must(`attach|ann123|${name}|${APP_PASSWORD}`);
    expect(rowsOf(desk)).toContain('irssi: by=app;logins=2');
  });

  it('lists a browser that has only its notifications left, and ends those', () => {
    const lost = chat.device('Chrome').must(ANN, pushLine('lost'));
    const own = chat.caller().must(ANN, `sign-out|clients|${lost.clientId}`);
    expect(rowsOf(own)[1]).toBe('Chrome: by=password;logins=0;push=yes');

    own.must(`end-sign-in|${own.signIns()[1]?.id}`);
    expect([chat.pushesTo('lost'), chat.events.at(-1)]).toEqual([false, 'signed-out']);
  });

  it('lists a sign-in that has only its login code left, and ends that', () => {
    const [own, thief] = [chat.caller().must(ANN), chat.caller().must(ANN)];
    const id = thief.ownSignIn;
    thief.must(`pass|${LOGIN_CODE}`, `sign-out|clients|${thief.clientId}`);
    expect(rowsOf(own)[0]).toBe(': by=password;logins=0');

    own.must(`end-sign-in|${id}`);
    expect(chat.attempt(`enter|ann123|${LOGIN_CODE}`)).toBe('no-pass');
  });

  it('is readable in nc', () => {
    const connection = chat.caller('nc').must(ANN).connection;
    expect(connection.send('sign-ins')).toEqual([
      expect.stringMatching(/^\[\d+: plain connection, by password, since 2027-01-15 08:01, this device\]$/),
      '[1 sign-in]',
    ]);
  });

  it('adds nothing to the log, and neither does a ping', () => {
    const desk = chat.device('Firefox').must(ANN);
    const before = chat.machine.stateHash();

    desk.signIns();
    desk.connection.send('agent|Another');
    desk.connection.send(`hello|${desk.clientId}|1|device`);
    expect(chat.machine.stateHash()).toEqual(before);
  });

  it('is refused to an app password, and so is ending one', () => {
    const desk = chat.caller().must(ANN, `app|bot|${APP_PASSWORD}`);
    const bot = chat.caller().must(`0|ann123|${APP_PASSWORD}`);

    expect(bot.ask('sign-ins')).toBe('only-logs-in');
    expect(bot.ask(`end-sign-in|${desk.ownSignIn}`)).toBe('only-logs-in');
  });
});

describe('end-sign-in', () => {
  it('refuses an ID that has ended, or that belongs to another account', () => {
    const [own, lost] = [chat.caller().must(ANN), chat.caller().must(ANN)];
    const id = lost.ownSignIn;

    chat.wait(MINUTE_MS);
    expect(chat.caller().must('1|ben|secret').ask(`end-sign-in|${id}`)).toBe('no-sign-in');
    expect([own.ask(`end-sign-in|${id}`), own.ask(`end-sign-in|${id}`)]).toEqual(['ok', 'no-sign-in']);
  });

  it('tells sign-ins from before version 11 apart by their labels, and ends what has no label yet', () => {
    const signIn = () => {
      chat = new GuardedChat();
      chat.operate({ kind: 'log-out', name: 'ann' });
      const [desk, lost] = [chat.caller().must(ANN), chat.caller().must(ANN, pushLine('lost'))];
      return { desk, lost, deskTab: tabOf(desk), sleepingTab: tabOf(lost) };
    };
    const { desk, lost, deskTab, sleepingTab } = storedUnder(10, signIn, () => chat.base.harness);

    for (const it of [desk, deskTab]) it.reconnect(chat.device('Firefox', it.clientId));
    lost.reconnect(chat.device('Safari', lost.clientId));
    expect(rowsOf(desk)).toEqual([
      ': by=unknown;logins=1;push=yes',
      'Firefox: by=unknown;logins=2;own=yes',
      'Safari: by=unknown;logins=1',
    ]);

    desk.must('end-sign-in|old:Safari');
    expect([desk, deskTab, lost, sleepingTab].map((it) => it.isLoggedIn)).toEqual([true, true, false, false]);
    expect(chat.pushesTo('lost')).toBe(false);
  });
});

describe('an account at its limit of clients', () => {
  /** That of the harness. */
  const LIMIT = 4;
  const STEPS = ['sign in', 'sign out', 'move', 'close', 'run a program'] as const;

  it('signs nobody out while its logins are within the limit', async () => {
    const steps = fc.array(fc.tuple(fc.constantFrom('sign in', ...STEPS), fc.nat()), {
      minLength: 30,
      maxLength: 60,
    });

    await fc.assert(
      fc.property(fc.constantFrom(FLOOR, NEXT), steps, (version, drawn) => {
        chat = new GuardedChat(version);
        // The phone is the oldest client, and asleep. The account's one login that is no device exists too.
        const phone = chat.caller().must(ANN);
        phone.connection.drop();
        chat.caller('program').must(ANN);
        const open: Caller[] = [];
        const closed = [phone];

        for (const [step, choice] of drawn) {
          const hasSpace = open.length + closed.length + 1 < LIMIT;
          if (step === 'sign in' && hasSpace) open.push(chat.caller().must(ANN));
          if (step === 'run a program') chat.caller('program').must(ANN);
          if (step === 'sign in' || step === 'run a program' || open.length === 0) continue;

          const [tab] = open.splice(choice % open.length, 1) as [Caller];
          if (step === 'move') open.push(tabOf(tab));
          if (step === 'close') closed.push(tab);
          else tab.must(`sign-out|clients|${tab.clientId}`);
          if (step === 'close' || choice % 2 === 0) tab.connection.drop();
        }
        expect([...closed, ...open].filter((it) => !chat.opensFiles(it))).toEqual([]);
      }),
      { numRuns: 20 },
    );
  });

  it('still evicts the least recently used idle login beyond the limit', () => {
    const devices = Array.from({ length: LIMIT + 1 }, () => {
      const device = chat.caller().must(ANN);
      device.connection.drop();
      return device;
    });
    expect(devices.map((it) => chat.opensFiles(it))).toEqual([false, ...Array<boolean>(LIMIT).fill(true)]);
  });

  it('has at most one login too many, however often a login code is used', () => {
    let tab = chat.caller().must(ANN);
    for (let i = 0; i < 3 * LIMIT; i += 1) tab = tabOf(tab);
    expect(chat.machine.people().byName('ann')!.logins).toBe(LIMIT + 1);
  });
});

describe('a label', () => {
  it.each([
    ['Firefox (Linux)', 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0'],
    [
      'Safari (iOS)',
      'Mozilla/5.0 (iPhone; CPU iPhone OS 18_6 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/26.0 Mobile/15E148 Safari/604.1',
    ],
    [
      'Microsoft Edge (Windows)',
      'Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36 Edg/140.0.0.0',
    ],
    ['', 'node'],
    ['', undefined],
  ])('is %j for the user agent %s', (label, userAgent) => {
    expect(browserLabel(userAgent)).toBe(label);
  });

  it('is short and plain, whatever a client sends', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 500, size: 'max' }), (text) => {
        for (const label of [toLabel(text), browserLabel(text), browserLabel(`${text}/1 (Linux)`)])
          expect(label).toMatch(/^[\w ()./+-]{0,40}$/);
      }),
    );
  });
});

describe('replaces', () => {
  const NEW_ID = 'n'.repeat(22);
  /** Connects under a new ID that replaces the old one. */
  function replace(old: Caller, id = NEW_ID): Caller {
    const caller = chat.caller('nc');
    caller.connection.send(`replaces|${old.clientId}`, `hello|${id}|1|device`);
    return caller;
  }

  it('ends the old client, and passes no login on', () => {
    const old = chat.caller().must(ANN);
    const next = replace(old);
    expect([next.isLoggedIn, chat.opensFiles(old)]).toEqual([false, false]);
  });

  it('gives the new ID no guesses of its own', () => {
    const old = chat.caller().must(ANN);
    chat.operate({ kind: 'log-out', name: 'ann' });
    const isOwn = (id: string) => chat.machine.isOwnClient(clientKeyOf(id), 1 as never);
    expect(isOwn(old.clientId)).toBe(true);

    replace(old);
    expect([isOwn(old.clientId), isOwn(NEW_ID)]).toEqual([false, false]);
  });

  it('accepts no ID of an IRC device, which anybody can guess', () => {
    const irc = chat.caller('irc').must('attach|ann123|home|secret');
    replace(new Caller(irc.connection, 'irc:1:home'));
    expect(irc.isLoggedIn).toBe(true);
  });
});
