import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { Order } from '../../../src/chat/operator/index.ts';
import { clientKey } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { checkedLogin, create, login, n1, n2, nextChat, send, type Chat, type Seat } from '../harness.ts';
import { copyOf } from '../snapshot/carry.ts';

const DAY_MS = 86_400_000;

const PROVIDER: Order = {
  kind: 'login',
  login: 'on',
  issuer: 'https://login.example.com',
  client: 'conclave',
  secret: 'hush',
  name: 'Example Ltd',
  only: '',
  mail: 'verified',
  days: 30,
};

/** Who it is at the provider, as a node says it. */
const vouch = (company: string, { mail = '', name = company, displayName = '' } = {}): CommandBody => ({
  kind: 'vouch',
  company,
  mail,
  name,
  displayName,
});

let chat: Chat;

const order = (it: Order): ChatResult =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', by: 'root', order: it });
const whoIs = (seat: Seat): string | null => chat.view(seat)?.account?.name ?? null;
const personOf = (name: string) => chat.machine.people()!.byName(name)!;

function device(secret: string, body: CommandBody): Seat {
  const seat = chat.seat(n2);
  chat.do(seat, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  expect(chat.ask(seat, 1, body)).toMatchObject({ kind: expect.stringMatching(/^(?:logged-in|created)$/) });
  return seat;
}

beforeEach(() => {
  chat = nextChat();
  expect(order(PROVIDER)).toMatchObject({ kind: 'ordered', subject: 'https://login.example.com' });
});

describe('a login with the company', () => {
  it('makes an account for who is unknown, also where only operators create accounts', () => {
    order({ kind: 'registration', registration: 'closed' });
    const seat = chat.seat();
    const anna = vouch('c-ann', { name: 'ann', displayName: 'Anna Müller', mail: 'ann@example.com' });
    expect(chat.do(seat, anna)).toEqual({ kind: 'created', name: 'ann' });
    expect(personOf('ann')).toMatchObject({
      company: 'c-ann',
      displayName: 'Anna Müller',
      mail: 'ann@example.com',
      isMailGiven: false,
      password: 'own',
    });
    expect(chat.do(chat.seat(), checkedLogin(chat, 'ann123', false)).kind, 'no password fits').toBe(
      'not-recognized',
    );
  });

  it('lets in who has an account, whatever they are called there by now', () => {
    chat.do(chat.seat(), vouch('c-ann', { name: 'ann' }));
    const seat = chat.seat();
    expect(chat.do(seat, vouch('c-ann', { name: 'married' }))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(chat.names()).toEqual(['ann']);
  });

  it('never gives an account by its name: the next ann gets another one', () => {
    chat.do(chat.person('ann', n1, 'own'), send('ann', 'my diary'));
    expect(chat.do(chat.seat(), vouch('c-next', { name: 'Ann' }))).toEqual({ kind: 'created', name: 'Ann2' });
    expect(chat.do(chat.seat(), vouch('c-third', { name: 'ann' }))).toEqual({
      kind: 'created',
      name: 'ann3',
    });
    const long = 'a'.repeat(32);
    chat.person(long);
    expect(chat.do(chat.seat(), vouch('c-long', { name: long }))).toEqual({
      kind: 'created',
      name: `${'a'.repeat(31)}2`,
    });
    expect(chat.do(chat.seat(), vouch('c-all', { name: 'all' }))).toMatchObject({ name: 'all2' });
  });

  it('shows nobody by the name of somebody else, whatever the provider says', () => {
    chat.person('boss', n1, 'own');
    chat.do(chat.seat(), vouch('c-1', { name: 'eve', displayName: 'Boss' }));
    chat.do(chat.seat(), vouch('c-2', { name: 'ann', displayName: 'ann' }));
    expect([personOf('eve').displayName, personOf('ann').displayName]).toEqual(['', 'ann']);
  });

  it('gives the account with the same mail address once, and only if an operator wrote it there', () => {
    chat.person('ann', n1, 'own');
    chat.person('bob', n1, 'own');
    order({ kind: 'address', name: 'ann', mail: 'Ann@example.com' });
    const { account } = personOf('bob');
    chat.do({ node: n1, number: 0 }, { kind: 'set-mail', account, mail: 'boss@example.com' });
    expect(personOf('bob').mail).toBe('boss@example.com');
    expect(chat.do(chat.seat(), vouch('c-boss', { name: 'boss', mail: 'boss@example.com' }))).toEqual({
      kind: 'created',
      name: 'boss',
    });
    const seat = chat.seat();
    expect(chat.do(seat, vouch('c-ann', { name: 'a.m', mail: 'ann@EXAMPLE.com' }))).toEqual({
      kind: 'logged-in',
      name: 'ann',
    });
    expect(chat.do(chat.seat(), vouch('c-other', { name: 'x', mail: 'ann@example.com' }))).toEqual({
      kind: 'created',
      name: 'x',
    });
  });

  it('sends no mail again to who has ended it', () => {
    const anna = vouch('c-ann', { name: 'ann', mail: 'ann@example.com' });
    const seat = chat.seat();
    chat.do(seat, anna);
    expect(chat.do(seat, { kind: 'mail' })).toMatchObject({ deed: 'mail-removed' });
    chat.do(seat, anna);
    chat.do(seat, { kind: 'logout' });
    expect(chat.machine.people()?.emailCandidates(0)).toEqual([]);
  });

  it('belongs from then on to who is logged in and has none', () => {
    const ann = chat.person('ann', n1, 'own');
    expect(chat.do(ann, vouch('c-ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(whoIs(ann)).toBe('ann');
    expect(chat.do(chat.seat(), vouch('c-ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(chat.do(chat.seat(), checkedLogin(chat, 'ann123', true)).kind, 'her password stays').toBe(
      'logged-in',
    );
  });

  it('is refused to who is logged in as somebody else', () => {
    chat.do(chat.seat(), vouch('c-ann', { name: 'ann' }));
    const bob = chat.person('bob', n1, 'own');
    expect(chat.do(bob, vouch('c-ann'))).toMatchObject({ why: 'other-login', subject: 'bob' });
    chat.do(bob, vouch('c-bob'));
    expect(chat.do(bob, vouch('c-new'))).toMatchObject({ why: 'other-login' });
    expect(chat.do(bob, vouch('c-bob'))).toEqual({ kind: 'logged-in', name: 'bob' });
    expect(whoIs(bob)).toBe('bob');
    expect(chat.names()).toEqual(['ann', 'bob']);
  });

  it('is refused to who is banned, with the reason', () => {
    chat.do(chat.seat(), vouch('c-ann', { name: 'ann' }));
    chat.person('bob', n1, 'own');
    order({ kind: 'address', name: 'bob', mail: 'bob@example.com' });
    for (const name of ['ann', 'bob']) order({ kind: 'ban', name, note: 'left the company' });
    for (const who of [vouch('c-ann'), vouch('c-bob', { mail: 'bob@example.com' })])
      expect(chat.do(chat.seat(), who)).toMatchObject({ why: 'banned', subject: 'left the company' });
  });

  it('is not made by a program that has only an app password', () => {
    chat.do(chat.person('ann', n1, 'own'), { kind: 'app', name: 'bot', key: 'k' });
    const bot = chat.seat();
    chat.do(bot, { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 });
    expect(chat.do(bot, vouch('c-thief'))).toMatchObject({ why: 'only-logs-in' });
    chat.do(chat.seat(), checkedLogin(chat, 'ann123', true));
  });

  it('closes an account that was open to everybody', () => {
    const ann = chat.person('ann');
    const guest = chat.seat();
    chat.do(guest, { kind: 'hello-device', client: clientKey('g'), floor: 1 });
    chat.ask(guest, 1, login('ann123'));
    chat.do(ann, vouch('c-ann'));
    expect([ann, guest].map(whoIs)).toEqual(['ann', null]);
    expect(chat.do(chat.seat(), login('ann123')).kind).toBe('check-again');
  });

  it('takes the place of a password that waits for its owner to choose another', () => {
    order({ kind: 'add', name: 'ann', passwordHash: 'made', forMs: DAY_MS });
    order({ kind: 'address', name: 'ann', mail: 'ann@example.com' });
    const stale = checkedLogin(chat, 'ann123', true);
    expect(chat.do(chat.seat(), vouch('c-ann', { mail: 'ann@example.com' })).kind).toBe('logged-in');
    expect(chat.do(chat.seat(), stale).kind, 'the letter with it was intercepted').toBe('check-again');
    expect(personOf('ann')).toMatchObject({ chooseUntilMs: null });
  });

  it('is refused where there is no provider, and after a restore until an operator decides', () => {
    order({ ...PROVIDER, login: 'off', issuer: '' });
    expect(chat.do(chat.seat(), vouch('c-ann'))).toMatchObject({ why: 'no-provider' });
    order({ ...PROVIDER, login: 'on', issuer: '' });
    expect(chat.do(chat.seat(), vouch('c-ann')).kind, 'it is as it was before').toBe('created');
    chat.machine.suspendIntegrations();
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
    expect(chat.do(chat.seat(), vouch('c-ann'))).toMatchObject({ why: 'no-provider' });
    expect(chat.machine.outside()?.undecided).toEqual({ push: false, webhooks: 0, login: true });
  });
});

describe('an operator who names a provider', () => {
  it.each([
    ['http://login.example.com', 'no-such-provider'],
    ['https://login.example.com?x=1', 'no-such-provider'],
    ['https://user@login.example.com', 'no-such-provider'],
  ])('cannot name %s', (issuer, why) => {
    expect(order({ ...PROVIDER, issuer })).toMatchObject({ why, subject: issuer });
  });

  it('cannot turn on what nobody has named', () => {
    chat = nextChat();
    expect(order({ ...PROVIDER, issuer: '' })).toMatchObject({
      why: 'no-such-provider',
      subject: '',
    });
  });

  it('is in the journal, and the password of the chat is not', () => {
    const [deed] = chat.machine.people()!.auditLog;
    expect(JSON.stringify(deed)).not.toContain('hush');
    expect(deed).toMatchObject({ what: 'login', subject: 'https://login.example.com' });
  });
});

describe('who leaves the company', () => {
  /** Ann has a phone, irssi, a browser with notices, and a password of her own from before. */
  function annOfLongAgo(): { readonly phone: Seat; readonly irssi: Seat } {
    const ann = chat.person('ann', n1, 'own');
    chat.do(ann, vouch('c-ann'));
    chat.do(ann, { kind: 'app', name: 'irssi', key: 'k' });
    order({ kind: 'push', push: 'on', contact: '' });
    chat.do(ann, { kind: 'push', address: 'https://a', key: 'B', auth: 'c' });
    const phone = device('d1', vouch('c-ann'));
    const irssi = device('d2', { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 });
    return { phone, irssi };
  }
  const rest = (): ChatResult => chat.do({ node: n1, number: 0 }, { kind: 'rest' });

  it('is logged out everywhere 30 days after the last login there, and nothing else lets them in', () => {
    const { phone, irssi } = annOfLongAgo();
    chat.pass(29 * DAY_MS);
    expect(rest()).toMatchObject({ count: 0 });
    expect([phone, irssi].map(whoIs)).toEqual(['ann', 'ann']);
    chat.pass(DAY_MS);
    chat.do({ node: n1, number: 0 }, { kind: 'trim' });
    expect(chat.machine.people()?.hasExpiredSsoLogins).toBe(true);
    expect(rest()).toMatchObject({ count: 1 });
    expect(chat.machine.people()?.hasExpiredSsoLogins).toBe(false);
    expect([phone, irssi].map(whoIs)).toEqual([null, null]);
    expect(chat.view(phone)?.loggedOutBecause).toBe('lapsed');
    expect(personOf('ann').browsers, 'her phone shows no notices any more').toEqual([]);
    const credentials = [
      checkedLogin(chat, 'ann123', true),
      { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 } as const,
    ];
    for (const way of credentials)
      expect(chat.do(chat.seat(), way), way.kind).toMatchObject({ why: 'rests', subject: 'Example Ltd' });
    expect(rest(), 'an hour later again').toMatchObject({ count: 0 });
  });

  it('comes back with one login there, and so do their programs', () => {
    annOfLongAgo();
    chat.pass(31 * DAY_MS);
    rest();
    expect(chat.do(chat.seat(), vouch('c-ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
    const irssi = chat.seat();
    chat.do(irssi, { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 });
    expect(whoIs(irssi)).toBe('ann');
  });

  it('is let in for 30 days more by an operator who resets the password', () => {
    annOfLongAgo();
    chat.pass(31 * DAY_MS);
    rest();
    order({ kind: 'reset', name: 'ann', passwordHash: 'made', forMs: 40 * DAY_MS });
    const { proof } = checkedLogin(chat, 'ann123', true) as Extract<CommandBody, { kind: 'login' }>;
    const choice = { kind: 'choose-password', id: 'ann123', proof, passwordHash: 'new' } as const;
    const later = chat.with(copyOf(chat.machine, NEXT_RULES));
    expect(chat.do(chat.seat(), choice).kind).toBe('logged-in');
    later.pass(31 * DAY_MS);
    expect(later.do(later.seat(), choice), 'it ends with them, too').toMatchObject({ why: 'rests' });
  });

  it('is one of the others if no provider is in use, or has no login there', () => {
    const { phone } = annOfLongAgo();
    const bob = chat.person('bob', n1, 'own');
    chat.pass(31 * DAY_MS);
    order({ ...PROVIDER, login: 'off', issuer: '' });
    rest();
    expect([phone, bob].map(whoIs)).toEqual(['ann', 'bob']);
  });

  it('is told together with many others, some hundred at a time', () => {
    for (let i = 0; i < 99; i += 1) device(`d${i}`, vouch(`c${i}`, { name: `p${i}` }));
    chat.pass(31 * DAY_MS);
    expect(rest()).toMatchObject({ count: 99 });
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });
});

it('all that company logins store is in snapshots', () => {
  chat.do(chat.seat(), vouch('c-ann', { name: 'ann', mail: 'ann@example.com' }));
  const copy = chat.with(copyOf(chat.machine, NEXT_RULES));
  expect(copy.machine.stateHash()).toBe(chat.machine.stateHash());
  expect(copy.do(copy.seat(), vouch('c-ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
  expect(copy.do(copy.seat(), create('bob')).kind).toBe('created');
});

it('people are told when their logins end, and whether they have a password', () => {
  chat.do(chat.seat(), vouch('c-ann', { name: 'ann', mail: 'ann@example.com' }));
  chat.person('bob', n1, 'own');
  const factsOf = (name: string) => chat.machine.conversations()!.privateProfile(personOf(name).account);
  const { companyMs, lapsesMs, ...others } = factsOf('ann');
  expect(lapsesMs - companyMs).toBe(30 * DAY_MS);
  expect(others).toEqual({ quietUntilMs: 0, quietHours: '', mail: 'ann@example.com', password: 'none' });
  expect(factsOf('bob')).toMatchObject({ mail: '', lapsesMs: 0, password: 'own' });
});
