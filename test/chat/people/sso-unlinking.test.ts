/* Unlinking accounts from single sign-on, moving to a new issuer, and `reset-password --revoke-all`. */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { Chat, checkedLogin, n1, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

let chat: Chat;

const submit = (body: CommandBody) => chat.do({ node: n1, number: 0 }, body);
const operate = (command: OperatorCommand) => submit({ kind: 'operate', operator: 'root', command });
const personOf = (name: string) => chat.machine.people().byName(name)!;
const confirm = (name: string, mail: string) =>
  submit({ kind: 'set-mail', account: personOf(name).account, mail });
const ban = (name: string) => operate({ kind: 'ban', name, note: 'spam' });
const PROVIDER = {
  client: 'chat',
  secret: '',
  name: '',
  only: 'groups=chat',
  mail: 'verified',
  days: 30,
} as const;
const setUp = (host: string) =>
  operate({ kind: 'login', login: 'on', issuer: `https://${host}`, ...PROVIDER });

afterEach(() => {
  expect(copyOf(chat.machine).recomputeHash()).toBe(chat.machine.stateHash());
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
/** A single sign-on at a new issuer, whose subject had the identity `past` at the old one. */
const signOnWithSubjectOf = (past: string, mail = ''): string =>
  enter({ kind: 'vouch', company: 'moved', name: 'moved', mail, displayName: '', pastIdentities: [past] });
const usePassword = (): string => enter(checkedLogin(chat, 'ann123', true));

function useOneTimePassword(): string {
  const { account, credentialVersion } = chat.machine.credentialById('ann123')!;
  const proof = { kind: 'checked', account, credentialVersion, passwordMatches: true } as const;
  return enter({ kind: 'choose-password', id: 'ann123', proof, passwordHash: 'new' });
}

// ann has a password, and has linked the identity `old-ann`, from which she got her address.
let ann: TestConnection;
beforeEach(() => {
  chat = new Chat();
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

  it('keeps its ban without an address, for its identity, its subject and its name', () => {
    operate({ kind: 'address', name: 'ann', mail: '' });
    ban('ann');
    unlinkAnn();
    expect(signOn('old-ann', ANN)).toBe('banned');

    // A stranger may have her subject or her name, and must not learn the ban's reason.
    setUp('new.example');
    expect([signOnWithSubjectOf('old-ann', ANN), signOn('ann', ANN)]).toEqual(['awaits-link', 'awaits-link']);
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

  it.each(['/', '/.well-known/openid-configuration'])('does not begin if the URL only gains %s', (suffix) => {
    setUp(`old.example${suffix}`);
    expect(signOn('zoe')).toBe('zoe');
  });

  it('gives no account for a subject alone, until an operator sets an address', () => {
    unlinkAll();
    expect(signOnWithSubjectOf('old-ann', 'zoe@example.com')).toBe('awaits-link');

    chat.createUser('zoe', n1, 'hash');
    operate({ kind: 'address', name: 'zoe', mail: 'zoe@example.com' });
    expect(signOnWithSubjectOf('old-ann', 'zoe@example.com')).toBe('zoe');
  });

  it('admits a namesake who has another address', () => {
    unlinkAll();
    expect(signOn('ann', 'ann.other@example.com')).toBe('ann2');
  });

  it('does not match an address that the old provider has since replaced', () => {
    signOn('old-ann', 'married@example.com');
    unlinkAll();
    expect(signOn('successor', ANN)).toBe('awaits-link');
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

describe('an address from before version 9, which the user may have entered', () => {
  beforeEach(() => {
    chat = new Chat({}, { version: 8 });
    setUp('old.example');
    signOn('ann');
    confirm('ann', ANN);
    chat.machine.behaviourChanged(9);
  });

  it('matches only together with the subject', () => {
    unlinkAll();
    expect([signOn('other', ANN), signOnWithSubjectOf('ann', ANN)]).toEqual(['awaits-link', 'ann']);
  });

  it('matches alone once the old provider has reported it', () => {
    signOn('ann', ANN);
    unlinkAll();
    expect(signOn('new-ann', ANN)).toBe('ann');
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
    expect(chat.machine.people().invitations).toEqual([]);
    expect([signOn('old-ann', ANN), useOneTimePassword()]).toEqual(['old-ann', 'ann']);
  });
});
