/* Accounts with any number of sign-ins, tabs and subscriptions. The steps alone decide what each may do. */

import { expect, it } from 'vitest';
import { MINUTE_MS } from '../../../../src/base/units.ts';
import { FLOOR } from '../../../../src/chat/version-table.ts';
import { Chat, checkedLogin } from '../../../chat/harness.ts';
import { assertAmounts } from '../../../chat/situations.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { randomRuns } from '../../../support/test-depth.ts';
import { APP_PASSWORD } from '../administered-chat.ts';
import { ANN, GuardedChat, LOGIN_CODE, pushLine, type Caller } from './guarded-chat.ts';

/** The harness's limit of clients for each account. */
const MAX_CLIENTS = 4;
const MAX_SUBSCRIPTIONS = 5;

interface SignIn {
  readonly id: string;
  /** Set if it is an app password. */
  readonly password?: string;
  readonly tabs: Caller[];
  readonly browsers: string[];
}

it('end-sign-in ends all that one sign-in has left behind, and nothing of the others', async () => {
  const counted = ['other sign-ins', 'tabs', 'subscriptions', 'logins by app password'];
  await assertAmounts(randomRuns(360), counted, (dice, note) => {
    const chat = new GuardedChat(dice.pick(FLOOR, NEXT));
    chat.operate({ kind: 'log-out', name: 'ann' });
    const own = chat.caller().must(ANN);
    const signIns = new Set<SignIn>();
    const all = <Part extends 'tabs' | 'browsers'>(part: Part) =>
      [...signIns].flatMap((it): readonly SignIn[Part][number][] => it[part]);

    function begin(name: string): void {
      if (dice.oneIn(3)) {
        own.must(`app|${name}|${APP_PASSWORD}-${name}`);
        signIns.add({ id: `app:${name}`, password: `${APP_PASSWORD}-${name}`, tabs: [], browsers: [] });
        return;
      }
      const tab = chat.device('Firefox').must(dice.pick(ANN, 'vouch|ann|new'));
      signIns.add({ id: tab.ownSignIn, tabs: [tab], browsers: [] });
    }

    function openTab({ password, tabs }: SignIn): void {
      if (password !== undefined) tabs.push(chat.caller().must(`0|ann123|${password}`));
      else if (dice.among(tabs)?.must(`pass|${LOGIN_CODE}`))
        tabs.push(chat.device('Firefox').must(`enter|ann123|${LOGIN_CODE}`));
    }

    function end(signIn: SignIn): void {
      const { id, password, tabs, browsers } = signIn;
      signIns.delete(signIn);
      note('other sign-ins', signIns.size);
      note(password === undefined ? 'tabs' : 'logins by app password', tabs.length);
      note('subscriptions', browsers.length);

      const otherRows = own.signIns().filter((it) => it.id !== id);
      expect(own.must(`end-sign-in|${id}`).signIns()).toEqual(otherRows);
      expect(own.ask(`end-sign-in|${id}`)).toBe('no-sign-in');

      const works = (tab: Caller) => [tab.ask('chats') === 'ok', chat.opensFiles(tab)];
      expect(tabs.flatMap(works)).not.toContain(true);
      expect(all('tabs').flatMap(works)).not.toContain(false);
      expect([...browsers, ...all('browsers')].filter((it) => chat.pushesTo(it))).toEqual(all('browsers'));
      if (password !== undefined) expect(chat.attempt(`0|ann123|${password}`)).not.toBe('ok');
    }

    for (let step = 0; step < 30; step += 1) {
      const signIn = dice.among([...signIns]);
      const move = dice.weighted({ begin: 2, open: 3, subscribe: 4, close: 1, end: 2 });
      const hasSpace = all('tabs').length + 1 < MAX_CLIENTS;
      if (move === 'begin' && hasSpace && signIns.size < 4) begin(`app${step}`);
      if (signIn === undefined) continue;

      if (move === 'open' && hasSpace) openTab(signIn);
      if (move === 'end') end(signIn);

      const { password, tabs, browsers } = signIn;
      if (password !== undefined || tabs.length === 0) continue;
      if (move === 'subscribe' && all('browsers').length < MAX_SUBSCRIPTIONS) {
        dice.among(tabs)!.must(pushLine(`b${step}`));
        browsers.push(`b${step}`);
      }
      // Its subscriptions keep a sign-in in the list.
      if (move === 'close' && browsers.length > 0) own.must(`sign-out|clients|${tabs.pop()!.clientId}`);
    }
  });
});

it('a ban, a logout or a deletion reaches each client of the account, also if its login had ended', async () => {
  await assertAmounts(randomRuns(480), ['logins', 'ended logins'], (dice, note) => {
    const chat = new GuardedChat(NEXT);
    const bystander = chat.caller().must('1|ben|secret');
    const desk = chat.caller('nc').must(ANN, `app|bot|${APP_PASSWORD}`);
    const clients = Array.from({ length: dice.below(MAX_CLIENTS + 1) }, () => chat.caller());
    const bots = clients.filter(() => dice.oneIn(4));
    for (const client of clients) client.must(bots.includes(client) ? `0|ann123|${APP_PASSWORD}` : ANN);

    // These two ways leave different reasons behind.
    const signedOut = clients.filter((it) => !bots.includes(it) && dice.oneIn(2));
    for (const client of signedOut) desk.must(`end-sign-in|${client.ownSignIn}`);
    desk.must('unapp|bot');
    const ended = [...signedOut, ...bots];
    note('logins', clients.length - ended.length);
    note('ended logins', ended.length);

    const asleep = clients.filter(() => dice.oneIn(2));
    for (const { connection } of clients) connection.read();
    for (const { connection } of asleep) connection.drop();

    const command = dice.pick({ kind: 'ban', note: '' }, { kind: 'log-out' }, { kind: 'delete' });
    chat.operate({ ...command, name: 'ann' });

    // A later reset, which revokes nothing, must not hide that from a client that is asleep.
    if (command.kind === 'log-out' && dice.oneIn(2)) chat.reset();

    const notices =
      command.kind === 'delete' ? ['!logged-out|deleted'] : ['!revoked|', '!logged-out|operator'];
    for (const client of clients) {
      const lines = asleep.includes(client)
        ? chat.caller('nc').connection.send(`hello|${client.clientId}|9|device`)
        : client.connection.read();
      expect(lines.filter((it) => /^!(revoked|logged-out)/.test(it))).toEqual(notices);
    }
    expect(bystander.isLoggedIn).toBe(true);
  });
});

const LINK_OF_ANN = ['vouch|ann|new', 'link-needs-sign-in'] as const;

/** Each guarded change of an account, and its refusal. Cleo's address would find her account. */
const guardedChanges = (name: string) =>
  [
    [`mail|${name}@example.org`, 'mail-needs-sign-in'],
    ['mail|', 'mail-needs-sign-in'],
    [`app|bot|${APP_PASSWORD}`, 'sign-in-again'],
    ['vouch|eve|new', 'link-needs-sign-in'],
    ['vouch|cleo|new', 'link-needs-sign-in'],
    [`5|${name}123`, 'delete-needs-sign-in'],
  ] as const;

it("a guarded change works exactly if this login or connection has had the account's password lately", async () => {
  await assertAmounts(randomRuns(720), ['recent proofs'], (dice, note) => {
    const chat = new GuardedChat(NEXT);
    for (const name of ['ben', 'cleo']) chat.caller('nc').must(`1|${name}|secret`);
    chat.operate({ kind: 'address', name: 'cleo', mail: 'cleo@example.com' });

    // After the loss of her second factor, ann's address no longer proves that an identity is hers.
    const hasLostFactor = dice.oneIn(3);
    if (hasLostFactor) {
      chat.enrol();
      chat.reset({ removesFactor: true });
      chat.caller().must('0|ann123|once|secret');
    }

    const users = [dice.pick('device', 'program', 'nc'), 'device' as const].map((kind) => ({
      kind,
      caller: chat.caller(kind).must(ANN),
      name: 'ann',
      signedInMs: chat.nowMs,
      verified: { name: '', atMs: 0 },
    }));
    const isRecent = (atMs: number): boolean => chat.nowMs - atMs <= 10 * MINUTE_MS;

    for (let step = 0; step < 25; step += 1) {
      const user = dice.among(users)!;
      const { caller } = user;
      const name = dice.pick('ann', 'ben');

      const move = dice.weighted({ wait: 3, 'sign in': 1, enter: 1, verify: 2, guess: 1, reconnect: 1 });
      if (move === 'wait') chat.wait(dice.pick(4, 7) * MINUTE_MS);
      if (move === 'guess') expect(caller.ask('verify|wrong')).toBe('wrong-password');
      if (move === 'sign in') {
        caller.must(`0|${name}123|secret`);
        Object.assign(user, { name, signedInMs: chat.nowMs });
      }
      if (move === 'enter' && user.kind === 'device') {
        chat.caller().must(`0|${name}123|secret`, `pass|${LOGIN_CODE}`).connection.drop();
        caller.must(`enter|${name}123|${LOGIN_CODE}`);
        Object.assign(user, { name, signedInMs: 0 });
      }
      if (move === 'verify') {
        caller.must('verify|secret');
        user.verified = { name: user.name, atMs: chat.nowMs };
      }
      if (move === 'reconnect' && user.kind !== 'nc') {
        caller.reconnect(chat.caller(user.kind, caller.clientId));
        user.verified = { name: '', atMs: 0 };
      }

      const { signedInMs, verified } = user;
      const proofs = [signedInMs, verified.name === user.name ? verified.atMs : 0].filter(isRecent).length;
      note('recent proofs', proofs);

      // A change that succeeds ends the run, because it can end the login or the account.
      const [line, refusal] = dice.pick(
        ...guardedChanges(user.name),
        ...(hasLostFactor ? [LINK_OF_ANN] : []),
      );
      if (proofs === 0) expect(caller.ask(line), line).toBe(refusal);
      else if (dice.oneIn(10)) return void caller.must(line);
    }
  });
});

it("a check counts as verified only if it has matched the present password of the caller's account", () => {
  const chat = new Chat();
  const [ann] = ['ann', 'ben'].map((name) => chat.createUser(name, undefined, 'hash'));
  const checksNow = () =>
    ['ann123', 'ben123'].flatMap((id) => [true, false].map((matches) => checkedLogin(chat, id, matches)));
  const proofsNow = () => checksNow().flatMap((it) => (it.kind === 'login' ? [it.proof] : []));

  // A node checks a password before its command is applied, so a change can come in between.
  const earlier = proofsNow();
  chat.do(ann!, { kind: 'change-password', proof: earlier[0]!, passwordHash: 'another' });
  const present = proofsNow();

  const proofs = [{ kind: 'none' } as const, ...earlier, ...present];
  const accepted = proofs.filter((proof) => chat.do(ann!, { kind: 'verified', proof }).kind === 'noted');
  expect(accepted).toEqual([present[0]]);
});
