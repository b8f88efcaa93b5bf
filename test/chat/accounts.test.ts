/*
 * Creating, logging in to and deleting accounts.
 *
 * A direct message is "in flight" from its push to a connection until `delivered(n)` confirms the first n.
 * For an offline account it waits in the mailbox (state `kept`), which `collect` fetches.
 *
 * `checkedLogin(chat, id, passwordMatches)` is a login whose password a node has already checked. The result
 * `check-again` asks the node for such a check. `logout` closes a connection, and `chat.view(connection)` is
 * undefined if the state has no record of it.
 */

import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../src/base/units.ts';
import { ITEM } from '../../src/chat/snapshot/snapshot-format.ts';
import { RESERVED_DAYS } from '../../src/chat/state/reserved-names.ts';
import { VERSION_WITH } from '../../src/chat/version-table.ts';
import {
  Chat,
  FIRST_AND_NEWEST,
  checkedLogin,
  collect,
  create,
  delivered,
  login,
  logout,
  n2,
  deleteAccount,
  send,
  textsOf,
} from './harness.ts';
import { itemsOf } from './snapshot/golden-scenario.ts';

describe.each(FIRST_AND_NEWEST)('account creation under rules version %i', (version) => {
  it('logs the connection in to the new account', () => {
    const chat = new Chat({}, { version });
    const connection = chat.connect();
    expect(chat.do(connection, create('Mason'))).toEqual({ kind: 'created', name: 'Mason' });
    expect(chat.view(connection)?.account).toEqual({ index: 1, name: 'Mason' });
  });

  it('refuses a name that is taken, ignoring case', () => {
    const chat = new Chat({}, { version });
    chat.createUser('Mason');
    expect(chat.do(chat.connect(), create('mASON'))).toEqual({ kind: 'name-taken', name: 'mASON' });
  });

  it("refuses a name that equals another account's login ID", () => {
    const chat = new Chat({}, { version });
    chat.createUser('mason');
    expect(chat.do(chat.connect(), create('Mason123')).kind).toBe('name-taken');
  });

  it("refuses a name whose login ID equals another account's name", () => {
    const chat = new Chat({}, { version });
    chat.createUser('mason123');
    expect(chat.do(chat.connect(), create('MASON')).kind).toBe('name-taken');
    expect(chat.do(chat.connect(), create('mason12')).kind).toBe('created');
  });

  it.each(['__proto__', 'constructor', 'toString', 'hasOwnProperty', 'valueOf'])(
    'treats %s as an ordinary name',
    (name) => {
      const chat = new Chat({}, { version });
      const sender = chat.createUser('ann');
      expect(chat.do(sender, send(name, 'hi'))).toEqual({ kind: 'no-recipient', to: name });
      expect(chat.do(chat.connect(), login(`${name}123`)).kind).toBe('not-recognized');

      const connection = chat.createUser(name);
      expect(chat.do(sender, send(name, 'hi'))).toMatchObject({ kind: 'sent', recipient: name });
      expect(chat.textsInFlight(connection)).toEqual(['hi']);
      expect(chat.do(chat.connect(), create(name)).kind).toBe('name-taken');
    },
  );

  it('switches a logged-in connection to the new account, and takes the old one offline', () => {
    const chat = new Chat({}, { version });
    const connection = chat.createUser('ann');
    const bob = chat.createUser('bob');
    chat.do(bob, send('ann', 'one'));

    chat.do(connection, create('carl'));
    expect(chat.view(connection)).toMatchObject({ account: { name: 'carl' }, loggedOutBecause: null });
    expect(chat.textsInFlight(connection)).toEqual([]);

    expect(chat.do(bob, send('ann', 'two'))).toMatchObject({ state: 'kept' });
    expect(textsOf(chat.do(bob, collect('ann123')))).toEqual(['one', 'two']);
  });

  it('is refused at the account limit, until an account is deleted', () => {
    const chat = new Chat({ accounts: 1 }, { version });
    const ann = chat.createUser('ann');
    expect(chat.do(chat.connect(), create('bob'))).toEqual({ kind: 'full', what: 'accounts', limit: 1 });
    chat.do(ann, deleteAccount('ann123'));
    expect(chat.do(chat.connect(), create('bob')).kind).toBe('created');
  });

  it('lists names in creation order and original case, without deleted accounts', () => {
    const chat = new Chat({}, { version });
    chat.createUser('Wayne');
    const gone = chat.createUser('gone');
    chat.createUser('ann');
    const frozenEarlier = chat.machine.freezeNames();

    chat.do(gone, deleteAccount('gone123'));
    chat.createUser('Gone');
    expect(chat.names()).toEqual(['Wayne', 'ann', 'Gone']);
    // A list that was frozen before the deletion does not change.
    expect([
      frozenEarlier.length,
      frozenEarlier.at(0),
      frozenEarlier.at(1),
      frozenEarlier.at(2),
      frozenEarlier.at(3),
    ]).toEqual([3, 'Wayne', 'gone', 'ann', undefined]);
  });
});

describe.each([...FIRST_AND_NEWEST, 11])('login under rules version %i', (version) => {
  it('finds the account by its login ID only, ignoring case', () => {
    const chat = new Chat({}, { version });
    chat.do(chat.createUser('Mason'), logout);
    const connection = chat.connect();
    expect(chat.do(connection, login('mason'))).toEqual({ kind: 'not-recognized', id: 'mason' });
    expect(chat.view(connection)).toBeUndefined();
    expect(chat.do(connection, login('MASON123'))).toEqual({ kind: 'logged-in', name: 'Mason' });
    expect(chat.view(connection)?.account?.name).toBe('Mason');
  });

  it('does not match Unicode letters that look like ASCII ones, such as the Kelvin sign', () => {
    const chat = new Chat({}, { version });
    chat.createUser('kim');
    expect(chat.do(chat.connect(), login('\u212Aim123')).kind).toBe('not-recognized');
  });

  it('accepts any password for an account that has none', () => {
    const chat = new Chat({}, { version });
    chat.createUser('ann');
    expect(chat.do(chat.connect(), checkedLogin(chat, 'ann123', false)).kind).toBe('logged-in');
  });

  it('requires a successful password check for an account with a password', () => {
    const chat = new Chat({}, { version });
    chat.createUser('ann', n2, 'hash');
    const connection = chat.connect();
    expect(chat.do(connection, login('ann123')).kind).toBe('check-again');
    expect(chat.do(connection, checkedLogin(chat, 'ann123', false))).toEqual({
      kind: 'not-recognized',
      id: 'ann123',
    });
    expect(chat.view(connection)).toBeUndefined();
    expect(chat.do(connection, checkedLogin(chat, 'ann123', true)).kind).toBe('logged-in');
  });

  it('returns check-again if the password was checked for a deleted account of that name', () => {
    const chat = new Chat({}, { version });
    const old = chat.createUser('ann', n2, 'hash');
    const proof = checkedLogin(chat, 'ann123', true);
    chat.do(old, deleteAccount('ann123'));
    chat.advanceTime(RESERVED_DAYS * DAY_MS);
    chat.createUser('ann', n2, 'other hash');
    expect(chat.do(chat.connect(), proof)).toEqual({ kind: 'check-again' });
  });

  it('logs the older connection out with a reason, and leaves it usable', () => {
    const chat = new Chat({}, { version });
    const older = chat.createUser('ann');
    const newer = chat.connect(n2);
    chat.do(newer, login('ann123'));
    expect(chat.view(older)).toMatchObject({ account: null, loggedOutBecause: 'elsewhere', client: 'none' });
    expect(chat.view(newer)?.account?.name).toBe('ann');

    // The older connection can no longer send, but it can log in to another account.
    expect(chat.do(older, send('ann', 'x'))).toEqual({ kind: 'not-logged-in' });
    expect(chat.do(older, create('bob')).kind).toBe('created');
    expect(chat.view(older)).toMatchObject({ account: { name: 'bob' }, loggedOutBecause: null });
  });

  it("returns the older connection's undelivered messages to the mailbox, in order", () => {
    const chat = new Chat({}, { version });
    const older = chat.createUser('ann');
    const bob = chat.createUser('bob');
    for (const text of ['one', 'two', 'three']) chat.do(bob, send('ann', text));
    chat.do(older, delivered(1));

    const newer = chat.connect();
    chat.do(newer, login('ann123'));
    chat.do(bob, send('ann', 'four'));

    expect(chat.textsInFlight(older)).toEqual([]);
    expect(chat.textsInFlight(newer)).toEqual(['four']);
    expect(textsOf(chat.do(newer, collect('ann123')))).toEqual(['two', 'three']);
  });

  it('changes at most the login time if the connection is already logged in to the account', () => {
    const chat = new Chat({}, { version });
    // The first message sets the chat's wall clock.
    chat.do(chat.createUser('bob'), send('bob', 'hi'));
    const ann = chat.createUser('ann');
    chat.do(ann, send('ann', 'to myself'));

    // From version 12 on, the connection gets a new sign-in with a later time. The head has the state hash.
    const changing: number[] = version >= VERSION_WITH.signInLists ? [ITEM.connection, ITEM.head] : [];
    const codes = Array.from({ length: 256 }, (_, code) => code).filter((it) => !changing.includes(it));
    const before = itemsOf(chat.machine, codes);

    // Each command takes a millisecond. Go back, so that this login has the same time as ann's first.
    chat.advanceTime(-2);
    expect(chat.do(ann, login('ann123'))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(itemsOf(chat.machine, codes)).toEqual(before);
    expect(chat.textsInFlight(ann)).toEqual(['to myself']);
  });
});

describe.each(FIRST_AND_NEWEST)('account deletion under rules version %i', (version) => {
  it('returns no-account for an unknown login ID', () => {
    const chat = new Chat({}, { version });
    expect(chat.do(chat.connect(), deleteAccount('ann'))).toEqual({ kind: 'no-account', id: 'ann' });
    chat.createUser('ann');
    expect(chat.do(chat.connect(), deleteAccount('ann')).kind).toBe('no-account');
  });

  it('needs only the login ID if there is no password, and logs the owner out', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const other = chat.connect();
    expect(chat.do(other, deleteAccount('ANN123'))).toEqual({ kind: 'deleted' });
    expect(chat.view(ann)).toMatchObject({ account: null, loggedOutBecause: 'deleted' });
    expect(chat.view(other)).toBeUndefined();
    expect(chat.do(ann, send('ann', 'x')).kind).toBe('not-logged-in');
  });

  it('logs out the deleting connection without a logout reason', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.do(ann, deleteAccount('ann123'));
    expect(chat.view(ann)).toMatchObject({ account: null, loggedOutBecause: null });
  });

  it('requires a login if the account has a password', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann', n2, 'hash');
    expect(chat.do(chat.createUser('bob'), deleteAccount('ann123'))).toEqual({ kind: 'login-first' });
    expect(chat.do(ann, deleteAccount('ann123')).kind).toBe('deleted');
  });

  it('is refused while the mailbox is not empty', () => {
    const chat = new Chat({}, { version });
    const bob = chat.createUser('bob');
    chat.do(chat.createUser('ann'), logout);
    chat.do(bob, send('ann', 'hi'));
    expect(chat.do(bob, deleteAccount('ann123'))).toEqual({ kind: 'mailbox-not-empty' });
  });

  it('treats messages in flight to the deleting connection as read', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const bob = chat.createUser('bob');
    // One message returns to the mailbox at the logout and is collected, and the other is pushed.
    chat.do(bob, send('ann', 'pushed'));
    chat.do(ann, logout);
    chat.do(ann, login('ann123'));
    chat.do(bob, send('ann', 'pushed too'));
    chat.do(ann, collect('ann123'));
    expect(chat.textsInFlight(ann)).toEqual(['pushed too', 'pushed']);

    expect(chat.do(ann, deleteAccount('ann123')).kind).toBe('deleted');
    expect(chat.inFlight(ann)).toEqual([]);
    expect(chat.undeliveredCount()).toBe(0);
  });

  it('is refused while messages are in flight to another connection', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const bob = chat.createUser('bob');
    chat.do(bob, send('ann', 'hi'));
    expect(chat.do(bob, deleteAccount('ann123')).kind).toBe('mailbox-not-empty');
    chat.do(ann, delivered(1));
    expect(chat.do(bob, deleteAccount('ann123')).kind).toBe('deleted');
  });

  it('frees the name for a new account that inherits nothing', () => {
    const chat = new Chat({}, { version });
    const old = chat.createUser('ann', n2, 'hash');
    const bob = chat.createUser('bob');
    chat.do(bob, send('ann', 'secret'));

    chat.do(old, deleteAccount('ann123'));

    chat.advanceTime(RESERVED_DAYS * DAY_MS);
    const next = chat.createUser('Ann');
    // Indexes are not reused: the first ann had 1, and bob has 2.
    expect(chat.view(next)?.account).toEqual({ index: 3, name: 'Ann' });
    expect(chat.inFlight(next)).toEqual([]);
    expect(chat.do(next, collect('ann123')).kind).toBe('nothing-kept');
    expect(chat.machine.credentialById('ANN123')).toEqual({
      account: 3,
      credentialVersion: 1,
      passwordHash: null,
      serves: 'always',
    });
  });

  it('frees a name whose login ID clashed with the deleted name', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann123');
    chat.do(ann, deleteAccount('ann123123'));
    expect(chat.do(ann, create('ann')).kind).toBe('created');
  });
});
