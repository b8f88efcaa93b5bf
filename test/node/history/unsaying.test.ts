import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { clientKey, conversationIndex, messageId } from '../../../src/chat/ids.ts';
import type { Order } from '../../../src/chat/operator/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { clearingIn } from '../../../src/client/server-line.ts';
import { commandsFor, purgeMessages } from '../../../src/node/history/purge-messages.ts';
import { PeopleByName } from '../../chat/conversations/people-by-name.ts';
import { checkConversations } from '../../chat/conversations/conversation-invariants.ts';
import { checkedLogin, delivered, n1, type Seat } from '../../chat/harness.ts';
import { copyOf } from '../../chat/snapshot/carry.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';

type Unsay = Extract<Order, { readonly kind: 'unsay' }>;
const START_MS = 1_700_000_000_000;
const NODE: Seat = { node: n1, number: 0 };

/** Spammer writes in #hall, where ann and bob are, and to whom they like. */
class Flooded extends PeopleByName {
  /** Commands with which the node removed something. */
  removals = 0;
  /** The node dies behind so many of them. */
  dies = Infinity;

  constructor(version = NEXT) {
    super(['ann', 'bob', 'spammer'], {
      version,
      limits: { storedMessages: 100_000, mailboxMessages: 10_000 },
    });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    for (const name of ['bob', 'spammer']) this.do(name, { kind: 'join', room: '#hall' });
  }

  say(name: string, to: string, text: string): number {
    this.do(name, { kind: 'send', to, text, wallTimeMs: START_MS + this.chat.nowMs });
    return this.views.last;
  }

  /** Leaves, so that messages to them stay in their mailbox. */
  away(name: string): void {
    this.do(name, { kind: 'logout' });
  }

  /** What an operator's order comes to at a node. */
  async unsay(order: Partial<Unsay> = {}) {
    const tell = (body: CommandBody): ChatResult => this.chat.do(NODE, body);
    const outcome = await purgeMessages(
      {
        machine: this.chat.machine,
        pauseMs: 0,
        isCurrentWithin: () => Promise.resolve(true),
        service: {
          nodeCommands: {
            operate: (by, order, done) => done('done', tell({ kind: 'operate', by, order })),
            submit: (body, done) => {
              if (this.removals === this.dies) return done('in-doubt');
              this.removals += 1;
              done('done', tell(body));
            },
          },
        },
      },
      'root',
      { kind: 'unsay', name: 'spammer', room: '', sinceMs: 0, found: 0, ...order },
    );
    const { machine } = this.chat;
    expect(machine.recomputeHash()).toBe(machine.stateHash());
    expect(copyOf(machine, NEXT_RULES).stateHash()).toBe(machine.stateHash());
    checkConversations(machine);
    return outcome;
  }

  /** What ann reads: `spammer: hi`. */
  read(name: string, conversation = '#hall'): readonly string[] {
    return this.history(name, conversation).map(({ from, kind, text }) =>
      kind === 'text' ? `${from}: ${text}` : kind === 'clearing' ? `${from} ${text}` : kind,
    );
  }
}

describe('what an account said', () => {
  it('goes everywhere, without a trace but for one line in each conversation, and others keep theirs', async () => {
    const chat = new Flooded();
    const first = chat.say('spammer', '#hall', 'buy');
    chat.say('ann', '#hall', 'no');
    chat.say('spammer', '#hall', 'buy this');
    const last = chat.say('spammer', 'ann', 'buy, ann');
    chat.do('ann', delivered(1));
    expect(await chat.unsay()).toMatchObject(['done', { subject: 'spammer', count: 3 }]);
    expect(chat.read('ann')).toEqual([
      'joined',
      'joined',
      'joined',
      'ann: no',
      `an operator removed what spammer wrote from ${first} to ${last}`,
    ]);
    expect(chat.read('ann', 'spammer')).toEqual([
      `an operator removed what spammer wrote from ${last} to ${last}`,
    ]);
    expect(clearingIn(chat.history('ann').at(-1)!)).toEqual({ name: 'spammer', first, last });
  });

  it('goes from rooms that the account has left, and is noted in the journal once, with the total', async () => {
    const chat = new Flooded();
    for (let i = 0; i < 2_500; i += 1) chat.say('spammer', '#hall', 'buy');
    chat.do('ann', { kind: 'remove', room: '#hall', name: 'spammer' });
    expect(await chat.unsay()).toMatchObject(['done', { count: 2_500 }]);
    expect(chat.removals).toBe(25);
    expect(chat.read('ann').filter((it) => it.includes('removed what'))).toHaveLength(1);
    expect(chat.chat.machine.people()?.auditLog).toMatchObject([
      { by: 'root', what: 'unsay', subject: 'spammer', note: '2500' },
    ]);
  });

  it('that nobody has received goes as if it had not been sent', async () => {
    const chat = new Flooded();
    chat.away('bob');
    chat.say('spammer', 'bob', 'buy');
    await chat.unsay();
    expect(chat.views.chats(chat.account('bob')).map(({ name }) => name)).toEqual(['#hall']);
    expect(chat.chat.machine.people()?.byName('bob')?.kept).toBe(0);
  });

  it('is said to be gone where a device may show it already, though it was not received', async () => {
    const chat = new Flooded();
    chat.away('bob');
    const phone = chat.chat.seat();
    chat.chat.do(phone, { kind: 'hello-device', client: clientKey('phone'), floor: 1 });
    chat.chat.ask(phone, 1, checkedLogin(chat.chat, 'bob123', true));
    chat.say('spammer', 'bob', 'buy');
    await chat.unsay();
    expect(chat.read('bob', 'spammer')).toEqual([expect.stringMatching(/^an operator removed what spammer/)]);
  });

  it('loses its text while it is on its way to somebody, and goes when they have it', async () => {
    const chat = new Flooded();
    chat.say('spammer', 'ann', 'buy');
    expect(chat.chat.textsInFlight(chat.seat('ann'))).toEqual(['buy']);
    await chat.unsay();
    expect(chat.chat.textsInFlight(chat.seat('ann'))).toEqual(['']);
    chat.do('ann', delivered(1));
    await chat.unsay();
    expect(chat.read('ann', 'spammer')).not.toContain('deleted');
  });

  it('takes its reactions, pins and edits along, and an answer to it goes on to read well', async () => {
    const chat = new Flooded();
    const id = messageId(chat.say('spammer', '#hall', 'buy'));
    chat.do('spammer', { kind: 'edit', message: id, text: 'buy now' });
    chat.do('ann', { kind: 'pin', message: id });
    chat.do('ann', { kind: 'react', message: id, emoji: '👍' });
    chat.do('ann', { kind: 'reply', message: id, text: 'never' });
    await chat.unsay();
    expect(chat.read('bob')).toEqual([
      'joined',
      'joined',
      'ann: never',
      expect.stringMatching(/^an operator removed/),
    ]);
    expect(chat.views.pins(chat.account('ann'), '#hall')).toEqual([]);
  });

  it('is said to be gone also to those who block the account', async () => {
    const chat = new Flooded();
    chat.do('bob', { kind: 'block', name: 'spammer' });
    chat.say('spammer', '#hall', 'buy');
    await chat.unsay();
    expect(chat.read('bob').at(-1)).toMatch(/^an operator removed what spammer wrote/);
  });

  it('goes from one room, or since a time, if the order says so', async () => {
    const chat = new Flooded();
    chat.say('spammer', 'ann', 'hello');
    chat.say('spammer', '#hall', 'hello');
    chat.chat.pass(3_600_000);
    chat.say('spammer', '#hall', 'buy');
    expect(await chat.unsay({ room: '#hall', sinceMs: START_MS + 60_000 })).toMatchObject([
      'done',
      { count: 1 },
    ]);
    expect(chat.read('ann').slice(3)).toEqual(['spammer: hello', expect.stringMatching(/^an operator/)]);
    expect(chat.read('ann', 'spammer')).toEqual(['spammer: hello']);
  });
});

describe('an order that was interrupted', () => {
  it('comes to the same when it is given again, and its line names all that is gone', async () => {
    const whole = new Flooded();
    const broken = new Flooded();
    for (const chat of [whole, broken])
      for (let i = 0; i < 2_500; i += 1) chat.say('spammer', '#hall', `buy ${i}`);
    await whole.unsay();
    broken.dies = 2;
    expect(await broken.unsay()).toEqual(['in-doubt']);
    expect(broken.read('ann').length).toBeGreaterThan(400);
    broken.dies = Infinity;
    await broken.unsay();
    expect(broken.read('ann')).toEqual(whole.read('ann'));
  });

  it('removes nothing that is not that account’s, whatever a node names', () => {
    const chat = new Flooded();
    const id = messageId(chat.say('ann', '#hall', 'mine'));
    const [command] = commandsFor(
      chat.account('spammer'),
      [{ conversation: conversationIndex(1), waiting: [], received: [id], texts: 1 }],
      { last: id },
    );
    expect(chat.chat.do(NODE, command!)).toMatchObject({ kind: 'ordered', count: 0 });
    expect(chat.read('ann')).toContain('ann: mine');
  });
});

it('an order may name any time that a log can hold', () => {
  const chat = new Flooded();
  const order = {
    kind: 'unsay',
    name: 'spammer',
    room: '',
    sinceMs: Number.MAX_SAFE_INTEGER,
    found: 1,
  } as const;
  expect(chat.chat.do(NODE, { kind: 'operate', by: 'root', order })).toMatchObject({ kind: 'ordered' });
});

it('an order about nobody, or no room, is refused, and one that finds nothing is not noted', async () => {
  const chat = new Flooded();
  expect(await chat.unsay({ name: 'nobody' })).toMatchObject(['done', { why: 'no-person' }]);
  expect(await chat.unsay({ room: '#nowhere' })).toMatchObject(['done', { why: 'no-room' }]);
  expect(await chat.unsay()).toMatchObject(['done', { kind: 'ordered', count: 0 }]);
  expect(chat.chat.machine.people()?.auditLog).toEqual([]);
});
