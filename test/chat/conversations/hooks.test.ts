import { describe, expect, it } from 'vitest';
import { finished } from '../../support/finished.ts';
import { ALL, Typed } from './typed.ts';

const CODE = 'a-code-that-nobody-guesses';
const ANOTHER = 'another-one-of-that-kind';

const post = (talk: Typed, text = 'disk full', key = CODE): string => talk.node({ kind: 'post', key, text });

/** A room of ann and bob, where programs post. */
function lobby(): Typed {
  const talk = new Typed('ann', 'bob');
  talk.all('ann', 'create|#lobby', `hook|#lobby|alerts|${CODE}`);
  talk.type('bob', 'join|#lobby');
  return talk;
}

const hooksOf = (talk: Typed) => talk.views.hooks(talk.account('ann'), '#lobby');
const namesIn = (talk: Typed): readonly string[] => {
  const members = talk.views.members(talk.account('ann'), '#lobby');
  return typeof members === 'string' ? [members] : members.map(({ name }) => name);
};

describe('a webhook', () => {
  it('posts notices into its room, as a bot of its own', () => {
    const talk = lobby();
    expect(post(talk)).toBe('[notice sent to #lobby]');
    const page = talk.views.page(talk.account('bob'), '#lobby', ALL);
    expect(typeof page === 'string' ? page : page.lines.at(-1)).toMatchObject({
      from: 'alerts-bot',
      kind: 'notice',
      text: 'disk full',
    });
    expect(namesIn(talk)).toEqual(['alerts-bot', 'ann', 'bob']);
    expect(finished(talk.views.findPeople({ words: 'alerts', after: 0 })).people).toMatchObject([
      { isBot: true },
    ]);
    expect(hooksOf(talk)).toMatchObject([{ name: 'alerts', bot: 'alerts-bot', by: 'ann' }]);
  });

  it('says when it posted last', () => {
    const talk = lobby();
    expect(hooksOf(talk)).toMatchObject([{ usedMs: 0 }]);
    talk.node({ kind: 'clock', wallTimeMs: 1e12 });
    post(talk);
    expect(hooksOf(talk)).toMatchObject([{ usedMs: 1e12 + 1 }]);
  });

  it('is made and ended by operators of the room', () => {
    const talk = lobby();
    expect(talk.type('bob', `hook|#lobby|build|${ANOTHER}`)).toBe('[only operators of #lobby can do that]');
    expect(talk.type('bob', 'unhook|#lobby|alerts')).toBe('[only operators of #lobby can do that]');
    talk.type('ann', 'rank|#lobby|bob|operator');
    expect(talk.type('bob', 'unhook|#lobby|alerts')).toBe('[alerts-bot posts to #lobby no more]');
    expect(post(talk)).toBe('[no webhook has this code]');
    expect(namesIn(talk)).toEqual(['ann', 'bob']);
    expect(talk.type('bob', `hook|#lobby|alerts|${ANOTHER}`)).toContain('alerts-bot posts to #lobby');
  });

  it('is made by operators of the cluster alone where only they create accounts', () => {
    const talk = lobby();
    talk.order({ kind: 'registration', registration: 'closed' });
    expect(talk.type('ann', `hook|#lobby|build|${ANOTHER}`)).toBe(
      '[only the operators of this server make webhooks here: ask one]',
    );
    expect(talk.order({ kind: 'hook', room: '#lobby', name: 'build', key: ANOTHER })).toBe('ordered');
    expect(post(talk, 'red', ANOTHER)).toBe('[notice sent to #lobby]');
  });

  it('gets another code if it is made again, and the old one is good for nothing', () => {
    const talk = lobby();
    post(talk);
    expect(talk.type('ann', `hook|#lobby|alerts|${CODE}`)).toContain('whatever is sent');
    expect(talk.order({ kind: 'hook', room: '#LOBBY', name: 'Alerts', key: ANOTHER })).toBe('ordered');
    expect(post(talk)).toBe('[no webhook has this code]');
    expect(post(talk, 'x', ANOTHER)).toBe('[notice sent to #lobby]');
    expect(hooksOf(talk)).toMatchObject([{ name: 'alerts', by: 'root' }]);
  });

  it('shares neither its code nor its name with another one', () => {
    const talk = lobby();
    talk.type('ann', 'create|#den');
    expect(talk.type('ann', `hook|#den|build|${CODE}`)).toBe(
      '[another webhook has this code: choose one that nobody can guess]',
    );
    expect(talk.type('ann', `hook|#den|alerts|${ANOTHER}`)).toBe(
      '[there is already an account alerts-bot: give the webhook another name]',
    );
  });

  it('posts sixty times at once, and then once a second', () => {
    const talk = lobby();
    const replies = Array.from({ length: 61 }, () => post(talk));
    expect(new Set(replies.slice(0, 60))).toEqual(new Set(['[notice sent to #lobby]']));
    expect(replies[60]).toBe('[this webhook may post 60 messages at once, and then one a second]');
    talk.chat.pass(1_000);
    expect([post(talk), post(talk)]).toEqual(['[notice sent to #lobby]', replies[60]]);
  });

  it('is one of ten in a room at most', () => {
    const talk = lobby();
    for (let number = 2; number <= 10; number += 1)
      talk.type('ann', `hook|#lobby|h${number}|${CODE}${number}`);
    expect(talk.type('ann', `hook|#lobby|eleven|${ANOTHER}`)).toBe(
      '[#lobby has 10 webhooks already, the limit: end one first]',
    );
  });
});

describe('the bot of a webhook', () => {
  it('takes no message, invitation, rank or room, and no password lets anybody log in as it', () => {
    const talk = lobby();
    const only = '[alerts-bot belongs to a webhook: it only posts, and reads nothing]';
    talk.type('ann', 'create|#den');
    for (const line of [
      '3|alerts-bot|hi',
      'notice|alerts-bot|hi',
      'invite|#den|alerts-bot',
      'rank|#lobby|alerts-bot|operator',
      'owner|#lobby|alerts-bot',
    ])
      expect(talk.type('ann', line), line).toBe(only);
    expect(talk.order({ kind: 'reset', name: 'alerts-bot', passwordHash: 'x', forMs: 1 })).toBe(only);
    expect(talk.type('ann', '5|alerts-bot123')).toBe('login-first');
  });

  it('takes the webhook with it when it is removed or deleted, and is silent while it is banned', () => {
    const talk = lobby();
    talk.order({ kind: 'ban', name: 'alerts-bot', note: 'too loud' });
    expect(post(talk)).toBe('[an operator has closed this account: too loud]');
    talk.order({ kind: 'unban', name: 'alerts-bot' });
    expect(post(talk)).toBe('[notice sent to #lobby]');
    expect(talk.type('ann', 'remove|#lobby|alerts-bot')).toBe('[you removed alerts-bot from #lobby]');
    expect(post(talk)).toBe('[no webhook has this code]');
    talk.type('ann', `hook|#lobby|alerts|${CODE}`);
    talk.order({ kind: 'delete', name: 'alerts-bot' });
    expect(post(talk)).toBe('[no webhook has this code]');
    expect(hooksOf(talk)).toEqual([]);
  });

  it('inherits no room, and ends with the last person in it', () => {
    const talk = lobby();
    talk.type('ann', 'leave|#lobby');
    expect(talk.ownerOf('#lobby', 'bob')).toBe('bob');
    talk.type('bob', 'leave|#lobby');
    expect(post(talk)).toBe('[no webhook has this code]');
    expect(talk.chat.names()).toEqual(['ann', 'bob']);
    expect(talk.type('ann', 'join|#lobby')).toBe('[there is no room #lobby]');
  });
});

const KEY = `BA${'k'.repeat(85)}`;
const AUTH = 'a'.repeat(22);
const push = (address: number | string): string => `push|https://push.example/${address}|${KEY}|${AUTH}`;

/** Ann, where operators allow push notices. */
function open(): Typed {
  const talk = new Typed('ann', 'bob');
  talk.order({ kind: 'push', push: 'on', contact: '' });
  return talk;
}

const browsersOf = (talk: Typed, name = 'ann'): readonly string[] =>
  talk.chat.machine
    .outside()!
    .subscriptions(talk.account(name))
    .map(({ address }) => address.replace('https://push.example/', ''));

describe('push notices', () => {
  it('are off until an operator turns them on', () => {
    const talk = new Typed('ann');
    expect(talk.type('ann', push(1))).toBe('[this server sends no push notices]');
    talk.order({ kind: 'push', push: 'on', contact: '' });
    expect(talk.type('ann', push(1))).toContain('this browser is told');
    expect(browsersOf(talk)).toEqual(['1']);
  });

  it('reach eight browsers of an account: a further one replaces the one that asked longest ago', () => {
    const talk = open();
    for (let address = 1; address <= 8; address += 1) {
      talk.type('ann', push(address));
      talk.chat.pass(1_000);
    }
    talk.chat.pass(86_400_000);
    talk.type('ann', push(1));
    talk.type('ann', push(9));
    expect(browsersOf(talk)).toEqual(['1', '3', '4', '5', '6', '7', '8', '9']);
  });

  it('end for a browser that signs out, is signed in as another account, or is gone', () => {
    const talk = open();
    for (const address of [1, 2, 3]) talk.type('ann', push(address));
    talk.type('bob', 'unpush|https://push.example/1');
    expect(browsersOf(talk)).toEqual(['1', '2', '3']);
    talk.type('ann', 'unpush|https://push.example/1');
    talk.type('bob', push(2));
    talk.node({ kind: 'end-push', address: 'https://push.example/3' });
    expect([browsersOf(talk), browsersOf(talk, 'bob')]).toEqual([[], ['2']]);
  });

  it('end with all logins of the account', () => {
    const talk = open();
    talk.type('ann', push(1));
    talk.order({ kind: 'log-out', name: 'ann' });
    expect(browsersOf(talk)).toEqual([]);
  });

  it('are signed with the first key that a node has made', () => {
    const talk = open();
    for (const key of ['first', 'second']) talk.node({ kind: 'sign-push', key });
    expect(talk.chat.machine.outside()?.key).toBe('first');
  });

  it('go to further services that operators name', () => {
    const talk = open();
    const order = (services: string): string => talk.order({ kind: 'push-services', services });
    expect(order('push.example:443, [fd00::1]:8443')).toBe('ordered');
    expect(talk.chat.machine.outside()?.services).toEqual(['push.example:443', '[fd00::1]:8443']);
    expect(order('https://push.example')).toContain('name up to 10 services');
  });
});
