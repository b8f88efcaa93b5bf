/*
 * Tests the operator command that purges the messages of an account. Its stored kind is `unsay`.
 *
 * A purge has two steps. The operator command is checked and audited, and the node then submits removal
 * commands, each for up to 100 messages. A notice (a line of the kind `clearing`) replaces the messages.
 *
 * Other stored names: `found` creates a room, the result `ordered` means that an operator command succeeded,
 * and `kept` counts the messages in a user's mailbox. `chat.do(name, command)` runs a command as that user.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { clientKey, conversationIndex, messageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { totalOf } from '../../../src/chat/views/authored-lines.ts';
import { clearingIn } from '../../../src/client/server-line.ts';
import {
  deletionCommands,
  removalCommands,
  purgeMessages,
} from '../../../src/node/history/purge-messages.ts';
import { NamedUsers } from '../../chat/conversations/named-users.ts';
import { checkConversations } from '../../chat/conversations/conversation-invariants.ts';
import { checkedLogin, delivered, n1, type TestConnection } from '../../chat/harness.ts';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { blocking } from '../../chat/views/blocking-views.ts';

type PurgeCommand = Extract<OperatorCommand, { readonly kind: 'unsay' }>;
const START_MS = 1_700_000_000_000;
/** The sender of the commands that the node itself submits. */
const NODE: TestConnection = { node: n1, number: 0 };

/** A chat in which ann, bob and spammer are members of #hall. */
class SpammedChat extends NamedUsers {
  /** How many removal commands the node has submitted. */
  removals = 0;
  /** Simulates a crash: after this many removal commands, further ones end in doubt. */
  crashAfter = Infinity;

  constructor(version = NEWEST) {
    super(['ann', 'bob', 'spammer'], {
      version,
      limits: { storedMessages: 100_000, mailboxMessages: 10_000 },
    });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    for (const name of ['bob', 'spammer']) this.do(name, { kind: 'join', room: '#hall' });
  }

  /** Sends a message as `name`, and returns its ID. */
  say(name: string, to: string, text: string): number {
    this.do(name, { kind: 'send', to, text, wallTimeMs: START_MS + this.chat.nowMs });
    return this.views.last;
  }

  /** Logs the user out, so that their messages stay in their mailbox. */
  logOut(name: string): void {
    this.do(name, { kind: 'logout' });
  }

  /** Runs the purge of spammer's messages, checks the state's consistency, and returns the outcome. */
  async purge(overrides: Partial<PurgeCommand> = {}) {
    const applyAsNode = (body: CommandBody): ChatResult => this.chat.do(NODE, body);
    const outcome = await purgeMessages(
      {
        machine: this.chat.machine,
        pauseMs: 0,
        isCurrentWithin: () => Promise.resolve(true),
        service: {
          nodeCommands: {
            operate: (operator, operatorCommand, done) =>
              done('done', applyAsNode({ kind: 'operate', operator, command: operatorCommand })),
            submit: (body, done) => {
              if (this.removals === this.crashAfter) return done('in-doubt');
              this.removals += 1;
              done('done', applyAsNode(body));
            },
          },
        },
      },
      'root',
      { kind: 'unsay', name: 'spammer', room: '', sinceMs: 0, found: 0, ...overrides },
    );
    const { machine } = this.chat;
    expect(machine.recomputeHash()).toBe(machine.stateHash());
    expect(copyOf(machine).stateHash()).toBe(machine.stateHash());
    checkConversations(machine);
    return outcome;
  }

  /** The conversation as `name` sees it, in lines such as `spammer: hi`. */
  read(name: string, conversation = '#hall'): readonly string[] {
    return this.history(name, conversation).map(({ from, kind, text }) =>
      kind === 'text' ? `${from}: ${text}` : kind === 'clearing' ? `${from} ${text}` : kind,
    );
  }
}

describe('purgeMessages', () => {
  it("replaces the account's messages with one notice in each conversation, and keeps others", async () => {
    const chat = new SpammedChat();
    const first = chat.say('spammer', '#hall', 'buy');
    chat.say('ann', '#hall', 'no');
    chat.say('spammer', '#hall', 'buy this');
    const last = chat.say('spammer', 'ann', 'buy, ann');
    // Ann confirms that her first direct message has arrived.
    chat.do('ann', delivered(1));

    expect(await chat.purge()).toMatchObject(['done', { subject: 'spammer', count: 3 }]);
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

    // A client can read the name and the range of IDs from the notice.
    expect(clearingIn(chat.history('ann').at(-1)!)).toEqual({ name: 'spammer', first, last });
  });

  it('purges rooms that the account has left, and writes one audit entry with the total', async () => {
    const chat = new SpammedChat();
    for (let i = 0; i < 2_500; i += 1) chat.say('spammer', '#hall', 'buy');
    chat.do('ann', { kind: 'remove', room: '#hall', name: 'spammer' });

    expect(await chat.purge()).toMatchObject(['done', { count: 2_500 }]);
    // Each command removes 100 messages.
    expect(chat.removals).toBe(25);
    expect(chat.read('ann').filter((line) => line.includes('removed what'))).toHaveLength(1);
    expect(chat.chat.machine.people().auditLog).toMatchObject([
      { by: 'root', what: 'unsay', subject: 'spammer', note: '2500' },
    ]);
  });

  it('removes an undelivered message without leaving a notice', async () => {
    const chat = new SpammedChat();
    chat.logOut('bob');
    chat.say('spammer', 'bob', 'buy');
    await chat.purge();
    expect(
      blocking(chat.views)
        .chats(chat.account('bob'))
        .map(({ name }) => name),
    ).toEqual(['#hall']);
    expect(chat.chat.machine.people().byName('bob')?.kept).toBe(0);
  });

  it('leaves a notice for an unacknowledged message that a device may already show', async () => {
    const chat = new SpammedChat();
    chat.logOut('bob');
    // Log bob in on a device, which is a client that must acknowledge each message.
    const phone = chat.chat.connect();
    chat.chat.do(phone, { kind: 'hello-device', client: clientKey('phone'), floor: 1 });
    chat.chat.doNumbered(phone, 1, checkedLogin(chat.chat, 'bob123', true));
    chat.say('spammer', 'bob', 'buy');
    await chat.purge();
    expect(chat.read('bob', 'spammer')).toEqual([expect.stringMatching(/^an operator removed what spammer/)]);
  });

  it('blanks a message in flight, and removes it once it is delivered', async () => {
    const chat = new SpammedChat();
    chat.say('spammer', 'ann', 'buy');
    expect(chat.chat.textsInFlight(chat.connectionOf('ann'))).toEqual(['buy']);

    await chat.purge();
    expect(chat.chat.textsInFlight(chat.connectionOf('ann'))).toEqual(['']);

    chat.do('ann', delivered(1));
    await chat.purge();
    expect(chat.read('ann', 'spammer')).not.toContain('deleted');
  });

  it('removes reactions, pins and edits of a message, but keeps replies to it', async () => {
    const chat = new SpammedChat();
    const id = messageId(chat.say('spammer', '#hall', 'buy'));
    chat.do('spammer', { kind: 'edit', message: id, text: 'buy now' });
    chat.do('ann', { kind: 'pin', message: id });
    chat.do('ann', { kind: 'react', message: id, emoji: '👍' });
    chat.do('ann', { kind: 'reply', message: id, text: 'never' });

    await chat.purge();
    expect(chat.read('bob')).toEqual([
      'joined',
      'joined',
      'ann: never',
      expect.stringMatching(/^an operator removed/),
    ]);
    expect(withoutYielding(chat.views.pins(chat.account('ann'), '#hall'))).toEqual([]);
  });

  it('shows the notice to users who block the account', async () => {
    const chat = new SpammedChat();
    chat.do('bob', { kind: 'block', name: 'spammer' });
    chat.say('spammer', '#hall', 'buy');
    await chat.purge();
    expect(chat.read('bob').at(-1)).toMatch(/^an operator removed what spammer wrote/);
  });

  it('can be limited to one room and a start time', async () => {
    const chat = new SpammedChat();
    chat.say('spammer', 'ann', 'hello');
    chat.say('spammer', '#hall', 'hello');
    chat.chat.advanceTime(3_600_000);
    chat.say('spammer', '#hall', 'buy');
    expect(await chat.purge({ room: '#hall', sinceMs: START_MS + 60_000 })).toMatchObject([
      'done',
      { count: 1 },
    ]);
    // The first three lines are the joins.
    expect(chat.read('ann').slice(3)).toEqual(['spammer: hello', expect.stringMatching(/^an operator/)]);
    expect(chat.read('ann', 'spammer')).toEqual(['spammer: hello']);
  });
});

describe('purge removal commands', () => {
  it('reach the same result when an interrupted purge is repeated', async () => {
    const uninterrupted = new SpammedChat();
    const interrupted = new SpammedChat();
    for (const chat of [uninterrupted, interrupted])
      for (let i = 0; i < 2_500; i += 1) chat.say('spammer', '#hall', `buy ${i}`);

    await uninterrupted.purge();

    // Two commands remove only 200 messages, so the history is still full of spam.
    interrupted.crashAfter = 2;
    expect(await interrupted.purge()).toEqual(['in-doubt']);
    expect(interrupted.read('ann').length).toBeGreaterThan(400);

    interrupted.crashAfter = Infinity;
    await interrupted.purge();
    expect(interrupted.read('ann')).toEqual(uninterrupted.read('ann'));
  });

  it('never remove a message of another account, even if they list it', () => {
    const chat = new SpammedChat();
    const id = messageId(chat.say('ann', '#hall', 'mine'));
    const [command] = removalCommands(
      chat.account('spammer'),
      [{ ...totalOf([]), conversation: conversationIndex(1), waiting: [], received: [id], texts: 1 }],
      { last: id },
    );
    expect(chat.chat.do(NODE, command!)).toMatchObject({ kind: 'ordered', count: 0 });
    expect(chat.read('ann')).toContain('ann: mine');
  });
});

it('accepts a purge with the largest possible start time', () => {
  const chat = new SpammedChat();
  const operatorCommand = {
    kind: 'unsay',
    name: 'spammer',
    room: '',
    sinceMs: Number.MAX_SAFE_INTEGER,
    found: 1,
  } as const;
  expect(chat.chat.do(NODE, { kind: 'operate', operator: 'root', command: operatorCommand })).toMatchObject({
    kind: 'ordered',
  });
});

it('rejects a purge of an unknown user or room, and does not audit an empty purge', async () => {
  const chat = new SpammedChat();
  expect(await chat.purge({ name: 'nobody' })).toMatchObject(['done', { why: 'no-person' }]);
  expect(await chat.purge({ room: '#nowhere' })).toMatchObject(['done', { why: 'no-room' }]);
  expect(await chat.purge()).toMatchObject(['done', { kind: 'ordered', count: 0 }]);
  expect(chat.chat.machine.people().auditLog).toEqual([]);
});

describe('the removal of long messages', () => {
  it('takes a command for about each 100 kB, in a purge and in a deletion by date', () => {
    const chat = new SpammedChat();
    for (let i = 0; i < 30; i++) chat.say('spammer', '#hall', 'x'.repeat(7_500));
    const people = chat.chat.machine.people();
    const written = withoutYielding(people.writtenBy({ name: 'spammer', room: '', sinceMs: 0 }));
    // `written` selects the messages by their author, and `old` by a date that is later than all of them.
    const old = withoutYielding(people.writtenBy({ beforeMs: 2 * START_MS }));

    // Thirteen messages of 7,500 bytes fit into 100 kB, so 30 need three commands.
    for (const commands of [
      [...removalCommands(people.byName('spammer')!.account, written, {})],
      [...deletionCommands(2 * START_MS, old)],
    ]) {
      const sizes = commands.map(({ messages }) => messages.length);
      expect([sizes.length, sizes[1]]).toEqual([3, 13]);
    }
  });
});
