import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { Order } from '../../../src/chat/operator/index.ts';
import { clientKey, type AccountIndex } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { checkedLogin, n1, n2, nextChat, send, type Chat, type Seat } from '../harness.ts';
import { copyOf } from '../snapshot/carry.ts';

const HOUR_MS = 3_600_000;

let chat: Chat;
let ann: Seat;
const node = { node: n1, number: 0 };

const order = (it: Order): ChatResult => chat.do(node, { kind: 'operate', by: 'root', order: it });
const personOf = (name: string) => chat.machine.people()!.byName(name)!;
/** Somebody has opened the link that was sent there. */
const confirm = (name: string, mail: string): ChatResult =>
  chat.do(node, { kind: 'set-mail', account: personOf(name).account, mail });
const away = (): readonly AccountIndex[] => chat.machine.people()!.emailCandidates(HOUR_MS);
const mailed = (name: string, upTo: number): ChatResult =>
  chat.do(node, { kind: 'mailed', account: personOf(name).account, upTo: upTo as never });

beforeEach(() => {
  chat = nextChat();
  ann = chat.person('ann', n1, 'own');
});

describe('a mail address', () => {
  it('is set and removed by its owner, and is nobody else’s meanwhile', () => {
    expect(confirm('ann', 'ann@example.com')).toMatchObject({ kind: 'ordered', subject: 'ann' });
    chat.person('bob');
    expect(confirm('bob', 'Ann@Example.com')).toMatchObject({ why: 'mail-taken' });
    expect(order({ kind: 'address', name: 'bob', mail: 'ann@example.com' })).toMatchObject({
      why: 'mail-taken',
    });
    expect(chat.do(ann, { kind: 'mail' })).toMatchObject({ deed: 'mail-removed' });
    expect(confirm('bob', 'ann@example.com')).toMatchObject({ kind: 'ordered' });
    const { account } = personOf('ann');
    chat.do(ann, { kind: 'delete', id: 'ann123' });
    expect(chat.do(node, { kind: 'set-mail', account, mail: 'a@b' })).toMatchObject({ why: 'link-used' });
  });

  it('is no business of a program that has only an app password', () => {
    chat.do(ann, { kind: 'app', name: 'bot', key: 'k' });
    const bot = chat.seat();
    chat.do(bot, { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 });
    expect(chat.do(bot, { kind: 'mail' })).toMatchObject({ why: 'only-logs-in' });
  });

  it('is checked when an operator writes it down', () => {
    expect(order({ kind: 'address', name: 'ann', mail: 'ann' })).toMatchObject({ why: 'no-mail-address' });
    expect(order({ kind: 'address', name: 'nobody', mail: '' })).toMatchObject({ why: 'no-person' });
    order({ kind: 'address', name: 'ann', mail: 'ann@example.com' });
    expect(personOf('ann')).toMatchObject({ mail: 'ann@example.com', isMailGiven: true });
    expect(chat.machine.people()?.auditLog.at(-1)).toMatchObject({
      what: 'address',
      note: 'ann@example.com',
    });
  });
});

describe('a link to a new password', () => {
  const renew = (credentialVersion: number, passwordHash = 'new'): CommandBody => ({
    kind: 'renew-password',
    account: personOf('ann').account,
    credentialVersion,
    passwordHash,
  });
  const version = (): number => chat.machine.credentialById('ann123')!.credentialVersion;

  it('lets nobody in as the bot of a webhook, which would leave its room', () => {
    chat.do(ann, { kind: 'found', room: '#den', entry: 'open', shows: 'all' });
    order({ kind: 'hook', room: '#den', name: 'disk', key: 'ab'.repeat(16) });
    const { account } = personOf('disk-bot');
    const onlyPosts = { why: 'only-posts', subject: 'disk-bot' };
    expect(order({ kind: 'address', name: 'disk-bot', mail: 'ann@example.com' })).toMatchObject(onlyPosts);
    const asBot = chat.seat();
    expect(chat.do(asBot, { ...renew(1), account } as CommandBody)).toMatchObject(onlyPosts);
    chat.do(asBot, { kind: 'leave', room: '#den' });
    expect(copyOf(chat.machine, NEXT_RULES).stateHash()).toBe(chat.machine.stateHash());
  });

  it('is good once, and logs out whoever was logged in', () => {
    const linked = version();
    const seat = chat.seat();
    expect(chat.do(seat, renew(linked))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(chat.view(ann)?.account).toBe(null);
    expect(chat.view(seat)?.account?.name).toBe('ann');
    expect(chat.do(chat.seat(), renew(linked, 'thief'))).toMatchObject({ why: 'link-used' });
    expect(chat.do(chat.seat(), checkedLogin(chat, 'ann123', true)).kind).toBe('logged-in');
  });

  it('helps nobody who is banned, or logs in with a company', () => {
    order({ kind: 'ban', name: 'ann', note: 'spam' });
    expect(chat.do(chat.seat(), renew(version()))).toMatchObject({ why: 'banned', subject: 'spam' });
    order({ kind: 'unban', name: 'ann' });
    const provider = { issuer: 'https://a.example', client: 'c', secret: '', name: 'A', only: '', days: 30 };
    order({ kind: 'login', login: 'on', mail: 'verified', ...provider });
    const seat = chat.seat();
    chat.do(seat, checkedLogin(chat, 'ann123', true));
    chat.do(seat, { kind: 'vouch', company: 'c-ann', mail: '', name: 'ann', displayName: '' });
    expect(chat.do(chat.seat(), renew(version())), 'it would outlive that').toMatchObject({ why: 'rests' });
  });

  it('belongs to an account, and not to its name', () => {
    const old = renew(version());
    chat.do(ann, { kind: 'delete', id: 'ann123' });
    chat.person('ann', n1, 'another');
    expect(chat.do(chat.seat(), old)).toMatchObject({ why: 'link-used' });
  });
});

describe('mail about what somebody missed', () => {
  beforeEach(() => {
    confirm('ann', 'ann@example.com');
    chat.do(ann, { kind: 'logout' });
  });

  it('is for who is away, and comes once until they were there', () => {
    const [account] = away();
    expect(account).toBe(personOf('ann').account);
    expect(mailed('ann', 5)).toMatchObject({ kind: 'ordered' });
    expect(mailed('ann', 6), 'a node that was frozen while it led').toEqual({ kind: 'noted' });
    expect(away()).toEqual([]);
    const seat = chat.seat(n2);
    chat.do(seat, checkedLogin(chat, 'ann123', true));
    expect(away(), 'she is there').toEqual([]);
    chat.do(seat, { kind: 'logout' });
    expect(away()).toEqual([account]);
  });

  it('comes again after they chose another password, or came while one was written', () => {
    confirm('ann', 'ann@example.com');
    chat.do(ann, { kind: 'logout' });
    mailed('ann', 1);
    order({ kind: 'reset', name: 'ann', passwordHash: 'once', forMs: HOUR_MS });
    const { proof } = checkedLogin(chat, 'ann123', true) as Extract<CommandBody, { readonly kind: 'login' }>;
    const there = chat.seat();
    chat.do(there, { kind: 'choose-password', id: 'ann123', proof, passwordHash: 'own' });
    mailed('ann', 2);
    chat.do(there, { kind: 'logout' });
    expect(away()).toEqual([personOf('ann').account]);
  });

  it('comes again after a phone that stayed logged in was there', () => {
    const phone = chat.seat(n2);
    chat.do(phone, { kind: 'hello-device', client: clientKey('d'), floor: 1 });
    chat.ask(phone, 1, checkedLogin(chat, 'ann123', true));
    chat.do(phone, { kind: 'logout' });
    mailed('ann', 5);
    expect(away()).toEqual([]);
    const again = chat.seat(n2);
    chat.do(again, { kind: 'hello-device', client: clientKey('d'), floor: 2 });
    chat.do(again, { kind: 'logout' });
    expect(away()).toHaveLength(1);
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });

  it('ends for good when they say so, but not the address', () => {
    mailed('ann', 0);
    const seat = chat.seat();
    chat.do(seat, checkedLogin(chat, 'ann123', true));
    chat.do(seat, { kind: 'logout' });
    expect(away()).toEqual([]);
    expect(personOf('ann').mail).toBe('ann@example.com');
    const copy = copyOf(chat.machine, NEXT_RULES);
    expect(copy.stateHash()).toBe(chat.machine.stateHash());
    expect(copy.people()?.emailCandidates(HOUR_MS)).toEqual([]);
    chat.do(seat, checkedLogin(chat, 'ann123', true));
    confirm('ann', 'ann@example.com');
    chat.do(seat, { kind: 'logout' });
    expect(away(), 'she wants it again').toHaveLength(1);
  });

  it('is not for who is banned, nor for who has no address', () => {
    chat.do(chat.person('bob'), send('ann', 'hi'));
    order({ kind: 'ban', name: 'ann', note: '' });
    expect(away()).toEqual([]);
    expect(mailed('bob', 5)).toEqual({ kind: 'noted' });
    expect(personOf('bob').mailedUpTo).toBe(0);
  });
});

describe('a mail server', () => {
  const server = {
    server: 'smtp://mail.example.com:587',
    from: 'chat@example.com',
    user: '',
    password: 'hush',
  };

  it('is named by an operator, turned off, and on again', () => {
    expect(order({ kind: 'mail', mail: 'on', ...server })).toMatchObject({ kind: 'ordered' });
    expect(chat.machine.people()?.mailServer).toEqual(server);
    order({ kind: 'mail', mail: 'off', server: '', from: '', user: '', password: '' });
    expect(chat.machine.people()?.mailServer).toBe(null);
    order({ kind: 'mail', mail: 'on', server: '', from: '', user: '', password: '' });
    expect(chat.machine.people()?.mailServer).toEqual(server);
  });

  it.each([
    ['mail.example.com', 'chat@example.com', 'no-such-server'],
    ['smtp://mail.example.com', 'chat', 'no-mail-address'],
    ['', '', 'no-such-server'],
  ])('cannot be %s with mail from %s', (address, from, why) => {
    expect(order({ kind: 'mail', mail: 'on', ...server, server: address, from })).toMatchObject({ why });
  });
});
