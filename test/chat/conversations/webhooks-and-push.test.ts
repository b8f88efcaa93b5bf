/*
 * Webhooks and push subscriptions. `hook|ROOM|NAME|CODE` creates a webhook, which posts as the account
 * NAME-bot. Its code is the secret that authorizes its posts.
 *
 * `asNode` runs a command that a node submits itself. `asOperator` runs one of a cluster operator, and
 * returns "ordered" on success.
 */

import { describe, expect, it } from 'vitest';
import { finished } from '../../support/run-generator.ts';
import { blocking } from '../views/blocking-views.ts';
import { ALL, TypingUsers } from './typing-users.ts';

const CODE = 'a-code-that-nobody-guesses';
const OTHER_CODE = 'another-one-of-that-kind';

const post = (users: TypingUsers, text = 'disk full', key = CODE): string =>
  users.asNode({ kind: 'post', key, text });

/** Ann owns #lobby, which has the member bob and the webhook "alerts". */
function usersInLobby(): TypingUsers {
  const users = new TypingUsers('ann', 'bob');
  users.typeAll('ann', 'create|#lobby', `hook|#lobby|alerts|${CODE}`);
  users.type('bob', 'join|#lobby');
  return users;
}

const hooksOf = (users: TypingUsers) => users.views.hooks(users.account('ann'), '#lobby');
const lobbyMembers = (users: TypingUsers): readonly string[] => {
  const members = blocking(users.views).members(users.account('ann'), '#lobby');
  return typeof members === 'string' ? [members] : members.map(({ name }) => name);
};

describe('webhooks', () => {
  it('post notices to their room from a bot account of their own', () => {
    const users = usersInLobby();
    expect(post(users)).toBe('[notice sent to #lobby]');
    const page = blocking(users.views).page(users.account('bob'), '#lobby', ALL);
    expect(typeof page === 'string' ? page : page.lines.at(-1)).toMatchObject({
      from: 'alerts-bot',
      kind: 'notice',
      text: 'disk full',
    });
    expect(lobbyMembers(users)).toEqual(['alerts-bot', 'ann', 'bob']);
    expect(
      finished(users.views.findPeople(users.account('ann'), { words: 'alerts', after: 0 })).people,
    ).toMatchObject([{ isBot: true }]);
    expect(hooksOf(users)).toMatchObject([{ name: 'alerts', bot: 'alerts-bot', by: 'ann' }]);
  });

  it('record the time of their last post', () => {
    const users = usersInLobby();
    expect(hooksOf(users)).toMatchObject([{ usedMs: 0 }]);
    users.asNode({ kind: 'clock', wallTimeMs: 1e12 });
    post(users);
    // Each command advances the clock by 1 ms.
    expect(hooksOf(users)).toMatchObject([{ usedMs: 1e12 + 1 }]);
  });

  it('can be created and deleted only by room operators', () => {
    const users = usersInLobby();
    expect(users.type('bob', `hook|#lobby|build|${OTHER_CODE}`)).toBe(
      '[only operators of #lobby can do that]',
    );
    expect(users.type('bob', 'unhook|#lobby|alerts')).toBe('[only operators of #lobby can do that]');

    // As a room operator, bob can delete the webhook. Its code and its bot go with it, and its name is free
    // again.
    users.type('ann', 'rank|#lobby|bob|operator');
    expect(users.type('bob', 'unhook|#lobby|alerts')).toBe('[alerts-bot posts to #lobby no more]');
    expect(post(users)).toBe('[no webhook has this code]');
    expect(lobbyMembers(users)).toEqual(['ann', 'bob']);
    expect(users.type('bob', `hook|#lobby|alerts|${OTHER_CODE}`)).toContain('alerts-bot posts to #lobby');
  });

  it('can be created only by cluster operators while registration is closed', () => {
    const users = usersInLobby();
    users.asOperator({ kind: 'registration', registration: 'closed' });
    expect(users.type('ann', `hook|#lobby|build|${OTHER_CODE}`)).toBe(
      '[only the operators of this server make webhooks here: ask one]',
    );
    expect(users.asOperator({ kind: 'hook', room: '#lobby', name: 'build', key: OTHER_CODE })).toBe(
      'ordered',
    );
    expect(post(users, 'red', OTHER_CODE)).toBe('[notice sent to #lobby]');
  });

  it('get a new code when created again, which revokes the old code', () => {
    const users = usersInLobby();
    post(users);
    // Repeating the same code succeeds: "whatever is sent" is part of the reply that confirms a webhook.
    expect(users.type('ann', `hook|#lobby|alerts|${CODE}`)).toContain('whatever is sent');

    // A cluster operator, whose name is "root", gives it a new code.
    expect(users.asOperator({ kind: 'hook', room: '#LOBBY', name: 'Alerts', key: OTHER_CODE })).toBe(
      'ordered',
    );
    expect(post(users)).toBe('[no webhook has this code]');
    expect(post(users, 'x', OTHER_CODE)).toBe('[notice sent to #lobby]');
    expect(hooksOf(users)).toMatchObject([{ name: 'alerts', by: 'root' }]);
  });

  it('refuse a code or name that another webhook uses', () => {
    const users = usersInLobby();
    users.type('ann', 'create|#den');
    expect(users.type('ann', `hook|#den|build|${CODE}`)).toBe(
      '[another webhook has this code: choose one that nobody can guess]',
    );
    expect(users.type('ann', `hook|#den|alerts|${OTHER_CODE}`)).toBe(
      '[there is already an account alerts-bot: give the webhook another name]',
    );
  });

  it('are limited to a burst of 60 posts, then one a second', () => {
    const users = usersInLobby();
    const replies = Array.from({ length: 61 }, () => post(users));
    expect(new Set(replies.slice(0, 60))).toEqual(new Set(['[notice sent to #lobby]']));
    expect(replies[60]).toBe('[this webhook may post 60 messages at once, and then one a second]');
    users.chat.advanceTime(1_000);
    expect([post(users), post(users)]).toEqual(['[notice sent to #lobby]', replies[60]]);
  });

  it('are limited to 10 per room', () => {
    const users = usersInLobby();
    // "alerts" is the first.
    for (let number = 2; number <= 10; number += 1)
      users.type('ann', `hook|#lobby|h${number}|${CODE}${number}`);
    expect(users.type('ann', `hook|#lobby|eleven|${OTHER_CODE}`)).toBe(
      '[#lobby has 10 webhooks already, the limit: end one first]',
    );
  });
});

describe("a webhook's bot account", () => {
  it('refuses messages, invitations, ranks, ownership, password resets and deletion by ID', () => {
    const users = usersInLobby();
    const refusal = '[alerts-bot belongs to a webhook: it only posts, and reads nothing]';
    users.type('ann', 'create|#den');
    for (const line of [
      '3|alerts-bot|hi',
      'notice|alerts-bot|hi',
      'invite|#den|alerts-bot',
      'rank|#lobby|alerts-bot|operator',
      'owner|#lobby|alerts-bot',
    ])
      expect(users.type('ann', line), line).toBe(refusal);
    expect(users.asOperator({ kind: 'reset', name: 'alerts-bot', passwordHash: 'x', forMs: 1 })).toBe(
      refusal,
    );
    expect(users.type('ann', '5|alerts-bot123')).toBe('login-first');
  });

  it('cannot post while banned, and loses its webhook when removed or deleted', () => {
    const users = usersInLobby();
    users.asOperator({ kind: 'ban', name: 'alerts-bot', note: 'too loud' });
    expect(post(users)).toBe('[an operator has closed this account: too loud]');
    users.asOperator({ kind: 'unban', name: 'alerts-bot' });
    expect(post(users)).toBe('[notice sent to #lobby]');

    expect(users.type('ann', 'remove|#lobby|alerts-bot')).toBe('[you removed alerts-bot from #lobby]');
    expect(post(users)).toBe('[no webhook has this code]');

    users.type('ann', `hook|#lobby|alerts|${CODE}`);
    users.asOperator({ kind: 'delete', name: 'alerts-bot' });
    expect(post(users)).toBe('[no webhook has this code]');
    expect(hooksOf(users)).toEqual([]);
  });

  it('never inherits the room, and is deleted when the last user leaves', () => {
    const users = usersInLobby();
    users.type('ann', 'leave|#lobby');
    expect(users.ownerOf('#lobby', 'bob')).toBe('bob');
    users.type('bob', 'leave|#lobby');
    expect(post(users)).toBe('[no webhook has this code]');
    expect(users.chat.names()).toEqual(['ann', 'bob']);
    expect(users.type('ann', 'join|#lobby')).toBe('[there is no room #lobby]');
  });
});

/** A browser's public key for Web Push. Like `AUTH`, its secret, it only needs the right shape. */
const KEY = `BA${'k'.repeat(85)}`;
const AUTH = 'a'.repeat(22);
const subscribeLine = (address: number | string): string =>
  `push|https://push.example/${address}|${KEY}|${AUTH}`;

/** A chat of ann and bob with push notifications enabled. */
function withPushEnabled(): TypingUsers {
  const users = new TypingUsers('ann', 'bob');
  users.asOperator({ kind: 'push', push: 'on', contact: '' });
  return users;
}

/** The user's push subscriptions, each as the number that was passed to `subscribeLine`. */
const browsersOf = (users: TypingUsers, name = 'ann'): readonly string[] =>
  users.chat.machine
    .integrations()
    .subscriptions(users.account(name))
    .map(({ address }) => address.replace('https://push.example/', ''));

describe('push notifications', () => {
  it('are off until an operator turns them on', () => {
    const users = new TypingUsers('ann');
    expect(users.type('ann', subscribeLine(1))).toBe('[this server sends no push notices]');
    users.asOperator({ kind: 'push', push: 'on', contact: '' });
    expect(users.type('ann', subscribeLine(1))).toContain('this browser is told');
    expect(browsersOf(users)).toEqual(['1']);
  });

  it('keep 8 browsers per account, and evict the least recently subscribed', () => {
    const users = withPushEnabled();
    for (let address = 1; address <= 8; address += 1) {
      users.type('ann', subscribeLine(address));
      users.chat.advanceTime(1_000);
    }

    // A day later, browser 1 subscribes again. That leaves browser 2 as the one that 9 evicts.
    users.chat.advanceTime(86_400_000);
    users.type('ann', subscribeLine(1));
    users.type('ann', subscribeLine(9));
    expect(browsersOf(users)).toEqual(['1', '3', '4', '5', '6', '7', '8', '9']);
  });

  it('stop for a browser that unsubscribes, switches accounts or is reported gone', () => {
    const users = withPushEnabled();
    for (const address of [1, 2, 3]) users.type('ann', subscribeLine(address));
    // bob cannot unsubscribe a browser of ann's.
    users.type('bob', 'unpush|https://push.example/1');
    expect(browsersOf(users)).toEqual(['1', '2', '3']);

    users.type('ann', 'unpush|https://push.example/1');
    // Browser 2 switches to bob, and a node reports browser 3 as gone.
    users.type('bob', subscribeLine(2));
    users.asNode({ kind: 'end-push', address: 'https://push.example/3' });
    expect([browsersOf(users), browsersOf(users, 'bob')]).toEqual([[], ['2']]);
  });

  it('stop when an operator logs the account out', () => {
    const users = withPushEnabled();
    users.type('ann', subscribeLine(1));
    users.asOperator({ kind: 'log-out', name: 'ann' });
    expect(browsersOf(users)).toEqual([]);
  });

  it('keep the first signing key that a node submits', () => {
    const users = withPushEnabled();
    for (const key of ['first', 'second']) users.asNode({ kind: 'sign-push', key });
    expect(users.chat.machine.integrations().key).toBe('first');
  });

  it('allow extra push services that an operator lists as host:port', () => {
    const users = withPushEnabled();
    const setServices = (services: string): string => users.asOperator({ kind: 'push-services', services });
    expect(setServices('push.example:443, [fd00::1]:8443')).toBe('ordered');
    expect(users.chat.machine.integrations().services).toEqual(['push.example:443', '[fd00::1]:8443']);
    expect(setServices('https://push.example')).toContain('name up to 10 services');
  });
});
