/* Unlinking accounts from single sign-on, moving to a new issuer, and `reset-password --revoke-all`. */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { checkedLogin, chatWithNextRules, n1, type Chat, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

let chat: Chat;

const submit = (body: CommandBody) => chat.do({ node: n1, number: 0 }, body);
const operate = (command: OperatorCommand) => submit({ kind: 'operate', operator: 'root', command });
const personOf = (name: string) => chat.machine.people()!.byName(name)!;
const confirm = (name: string, mail: string) =>
  submit({ kind: 'set-mail', account: personOf(name).account, mail });
const ban = (name: string) => operate({ kind: 'ban', name, note: 'spam' });
const PROVIDER = { client: 'chat', secret: '', name: '', only: '', mail: 'verified', days: 30 } as const;
const setUp = (host: string) =>
  operate({ kind: 'login', login: 'on', issuer: `https://${host}`, ...PROVIDER });

afterEach(() => {
  expect(copyOf(chat.machine, NEXT_RULES).recomputeHash()).toBe(chat.machine.stateHash());
});

const ANN = 'ann@example.com';
const unlink = (name: string) => operate({ kind: 'unlink-sso', name, all: false });
const unlinkAll = () => operate({ kind: 'unlink-sso', name: '', all: true });
const reset = (more = {}) =>
  operate({ kind: 'reset', name: 'ann', passwordHash: 'once', forMs: DAY_MS, ...more });

/** Returns the name of the account that the command has opened, or the reason for its refusal. */
function enter(body: CommandBody, connection = chat.connect()): string {
  const result = chat.do(connection, body);
  return result.kind === 'refused' ? result.why : (chat.view(connection)?.account?.name ?? result.kind);
}

/** A single sign-on. A new account is named after its identity. */
const signOn = (identity: string, mail = '', connection?: TestConnection): string =>
  enter({ kind: 'vouch', company: identity, name: identity, mail, displayName: '' }, connection);
const usePassword = (): string => enter(checkedLogin(chat, 'ann123', true));

function useOneTimePassword(): string {
  const { account, credentialVersion } = chat.machine.credentialById('ann123')!;
  const proof = { kind: 'checked', account, credentialVersion, passwordMatches: true } as const;
  return enter({ kind: 'choose-password', id: 'ann123', proof, passwordHash: 'new' });
}

// ann has a password, and has linked the identity `old-ann`, from which she got her address.
let ann: TestConnection;
beforeEach(() => {
  chat = chatWithNextRules();
  setUp('old.example');
  ann = chat.createUser('ann', n1, 'hash');
  signOn('old-ann', ANN, ann);
});

describe.each([
  ['by name', () => unlink('ann')],
  ['with all others', unlinkAll],
])('an account that is unlinked %s', (_how, unlinkAnn) => {
  it('still expires, and gets no password by email', () => {
    unlinkAnn();
    chat.advanceTime(31 * DAY_MS);
    const { account, credentialVersion } = chat.machine.credentialById('ann123')!;

    expect(submit({ kind: 'rest' })).toMatchObject({ count: 1 });
    expect(usePassword()).toBe('rests');
    expect(enter({ kind: 'renew-password', account, credentialVersion, passwordHash: 'x' })).toBe('rests');
  });

  it("must still use single sign-on, until an operator's reset", () => {
    operate({ kind: 'require-sso', required: 'on' });
    unlinkAnn();
    expect(usePassword()).toBe('sso-required');

    reset();
    useOneTimePassword();
    chat.advanceTime(31 * DAY_MS);
    expect(usePassword()).toBe('ann');
  });

  it('is not opened by its old identity, and can link a new one while logged in', () => {
    unlinkAnn();
    expect(signOn('old-ann')).not.toBe('ann');
    expect([signOn('new-ann', '', ann), signOn('new-ann')]).toEqual(['ann', 'ann']);
  });

  it('keeps its ban for its identity and its address, even after a reset', () => {
    ban('ann');
    unlinkAnn();
    reset();
    expect([signOn('old-ann'), signOn('new-ann', ANN)]).toEqual(['banned', 'banned']);
  });
});

it('an identity that was unlinked by name cannot return by the address that it brought', () => {
  unlink('ann');
  expect(signOn('old-ann', ANN)).toBe('awaits-link');

  operate({ kind: 'address', name: 'ann', mail: 'real@example.com' });
  expect([signOn('old-ann', ANN), signOn('real', 'real@example.com')]).toEqual(['old-ann', 'ann']);
});

describe('a move to a new issuer', () => {
  it('keeps accounts and bans, and creates no account between its steps', () => {
    for (const name of ['bob', 'eve']) signOn(name);
    ban('eve');
    const signOnAll = () =>
      ['ann', 'bob', 'eve', 'zoe'].map((it) => signOn(`new-${it}`, `${it}@example.com`));

    setUp('new.example');
    expect(new Set(signOnAll())).toEqual(new Set(['issuer-changed']));
    for (const name of ['bob', 'eve']) operate({ kind: 'address', name, mail: `${name}@example.com` });
    expect(new Set(signOnAll())).toEqual(new Set(['issuer-changed']));

    expect(unlinkAll()).toMatchObject({ count: 3 });
    expect(signOnAll()).toEqual(['ann', 'bob', 'banned', 'new-zoe']);
    expect([signOn('new-ann'), signOn('new-zoe')]).toEqual(['ann', 'new-zoe']);
  });

  it('also works if the accounts are unlinked first', () => {
    unlinkAll();
    setUp('new.example');
    expect([signOn('new-ann', ANN), signOn('zoe')]).toEqual(['ann', 'zoe']);
  });

  it('is undone by setting up the old issuer again', () => {
    for (const host of ['typo.example', 'new.example', 'old.example']) setUp(host);
    expect([signOn('old-ann'), signOn('zoe')]).toEqual(['ann', 'zoe']);
  });

  it('ends when the last account is unlinked by name', () => {
    setUp('new.example');
    unlink('ann');
    expect(signOn('zoe')).toBe('zoe');
  });

  it('still finds an account whose password was reset meanwhile', () => {
    unlinkAll();
    reset();
    expect(signOn('new-ann', ANN)).toBe('ann');
  });

  it('does not match an address that only the user has entered', () => {
    confirm('ann', 'boss@example.com');
    unlinkAll();
    expect(signOn('boss', 'boss@example.com')).toBe('awaits-link');
  });

  it('does not match an address that two accounts have', () => {
    operate({ kind: 'address', name: 'ann', mail: ANN });
    signOn('successor', ANN);
    unlinkAll();
    expect(signOn('new-successor', ANN)).toBe('awaits-link');
  });
});

describe('a password reset', () => {
  it('keeps the address and the link', () => {
    reset();
    expect([personOf('ann').mail, signOn('old-ann')]).toEqual([ANN, 'ann']);
  });

  it('leaves only the one-time password with revokesAll', () => {
    operate({ kind: 'address', name: 'ann', mail: ANN });
    operate({ kind: 'invite', key: 'k', uses: 1, forMs: DAY_MS, note: '', inviter: personOf('ann').account });
    reset({ revokesAll: true });

    expect(confirm('ann', 'late@example.com')).toMatchObject({ why: 'link-used' });
    expect(personOf('ann')).toMatchObject({ mail: '', logins: 0 });
    expect(chat.machine.people()?.invitations).toEqual([]);
    expect([signOn('old-ann', ANN), useOneTimePassword()]).toEqual(['old-ann', 'ann']);
  });
});
