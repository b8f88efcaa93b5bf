/*
 * The rules for upload tickets, from version 7 on. A command with files has a `ticket`, which names the
 * uploader and the cluster time at which a node issued the upload ticket.
 *
 * A ticket is valid for a day (`SPENT_FOR_MS`). For that long, the chat remembers the IDs of sent uploads as
 * "spent", up to `MAX_SPENT` for each account, so that a deleted file cannot be sent again. The refusal
 * `file-sent` means that the upload is spent, and `no-upload` that its ticket is not valid.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { MAX_SPENT, SPENT_FOR_MS } from '../../../src/chat/state/spent-uploads.ts';
import { NEWEST, VERSION_WITH } from '../../../src/chat/version-table.ts';
import { n1 } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { NamedUsers } from './named-users.ts';

/** The connection on which a node submits its own commands. */
const NODE = { node: n1, number: 0 };
const MINUTE_MS = 60_000;
/** The commands that take an upload. `answer` sends a file as a reply. */
const KINDS = ['file', 'answer', 'files', 'picture'] as const;
type Kind = (typeof KINDS)[number];
type Ticket = Extract<CommandBody, { kind: 'file' }>['ticket'];

const fileOf = (id: string) => ({ id, name: 'a.png', type: 'image/png', bytes: 10, checksum: '' });

/** A chat whose users are in #hall, which has one message. */
class Uploaders extends NamedUsers {
  readonly #firstMessage;

  constructor(version = NEWEST, names = ['ann', 'eve']) {
    super(names, { version, limits: { accounts: 200, storedMessages: 10_000 } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
    this.do('eve', { kind: 'join', room: '#hall' });
    this.do('ann', { kind: 'send', to: '#hall', text: 'hello', wallTimeMs: 1 });
    this.#firstMessage = messageId(this.views.last);
  }

  get usedBytes(): number {
    return this.chat.machine.memoryUse().usedBytes;
  }

  /** A ticket that is issued to this user now. */
  ticket(name: string): NonNullable<Ticket> {
    return { account: this.account(name), clusterMs: this.chat.nowMs };
  }

  /** Sends the upload `id` with a command of this kind. Returns `sent`, or the reason for the refusal. */
  send(name: string, kind: Kind, id: string, ticket: Ticket): string {
    const part = { text: 'look', file: fileOf(id) };
    const bodies = {
      file: { kind: 'file', to: '#hall', ...part },
      answer: { kind: 'answer', message: this.#firstMessage, ...part },
      files: {
        kind: 'files',
        target: { kind: 'conversation', to: '#hall' },
        // The upload under test is the second of two files. The first is new each time, so it is never spent.
        parts: [{ text: 'first', file: fileOf(`before ${id} ${this.chat.nowMs}`) }, part],
      },
      picture: { kind: 'picture', file: part.file },
    } as const;

    const result = this.do(name, { ...bodies[kind], ticket });
    if (result.kind === 'done') return 'sent';
    return result.kind === 'refused' ? result.why : result.kind;
  }

  /** Sends a file as ann, and deletes it. Returns its ticket. */
  sendAndDelete(kind: Kind, id: string): Ticket {
    const ticket =
      this.chat.machine.rulesVersion < VERSION_WITH.spentUploads ? undefined : this.ticket('ann');
    expect(this.send('ann', kind, id, ticket)).toBe('sent');

    this.do(
      'ann',
      kind === 'picture' ? { kind, file: null } : { kind: 'erase', message: messageId(this.views.last) },
    );
    expect(this.has(id)).toBe(false);
    return ticket;
  }

  /** Whether the chat stores this file. */
  has(id: string): boolean {
    return this.chat.machine.files().find(id) !== null;
  }

  /** Lets time pass, and applies `trim`, which forgets expired uploads. */
  trimAfter(ms: number): void {
    this.chat.advanceTime(ms);
    this.chat.do(NODE, { kind: 'trim' });
  }
}

describe.each(KINDS)('the command %s from version 7 on', (kind) => {
  it('refuses an upload that was sent and deleted, however it was sent', () => {
    const users = new Uploaders();
    for (const firstKind of KINDS) {
      const id = firstKind;
      const ticket = users.sendAndDelete(firstKind, id);

      expect(users.send('ann', kind, id, ticket)).toBe('file-sent');
      expect(users.has(id)).toBe(false);
    }
  });

  it('refuses an upload of another account, which can still send it', () => {
    const users = new Uploaders();
    const ticket = users.ticket('ann');
    expect(users.send('eve', kind, 'a', ticket)).toBe('no-upload');
    expect(users.send('ann', kind, 'a', ticket)).toBe('sent');
  });

  it('refuses a deleted upload on a node that was restored from a snapshot', () => {
    const users = new Uploaders();
    const ticket = users.sendAndDelete(kind, 'a');

    users.chat.machine = copyOf(users.chat.machine);
    expect(users.send('ann', kind, 'a', ticket)).toBe('file-sent');
  });

  it('asks for a new upload if the command or its ticket is from before the upgrade', () => {
    const users = new Uploaders(6);
    users.sendAndDelete(kind, 'a');

    users.chat.machine.behaviourChanged(NEWEST);
    expect(users.send('ann', kind, 'a', undefined)).toBe('no-upload');
  });

  it('is unreadable with a ticket before the upgrade', () => {
    const users = new Uploaders(6);
    expect(users.send('ann', kind, 'a', users.ticket('ann'))).toBe('unreadable');
  });
});

describe('upload tickets from version 7 on', () => {
  it('are valid for a day of cluster time', () => {
    const users = new Uploaders();
    const ticket = users.ticket('ann');
    users.trimAfter(SPENT_FOR_MS - MINUTE_MS);
    expect(users.send('ann', 'file', 'a', ticket)).toBe('sent');

    users.trimAfter(MINUTE_MS);
    expect(users.send('ann', 'file', 'b', ticket)).toBe('no-upload');
  });

  it('are refused if they are from the future, as after the restore of a backup', () => {
    const users = new Uploaders();
    const ticket = { ...users.ticket('ann'), clusterMs: users.chat.nowMs + MINUTE_MS };
    expect(users.send('ann', 'file', 'a', ticket)).toBe('no-upload');
  });

  it('are not spent by a message that is refused', () => {
    const users = new Uploaders();
    const ticket = users.ticket('eve');
    users.do('eve', { kind: 'leave', room: '#hall' });

    for (const kind of ['file', 'files'] as const)
      expect(users.send('eve', kind, 'a', ticket)).not.toBe('sent');

    users.do('eve', { kind: 'join', room: '#hall' });
    expect(users.send('eve', 'file', 'a', ticket)).toBe('sent');
  });

  it('stay spent until they expire, while other files are sent and the clock of a node is wrong', () => {
    const users = new Uploaders();
    const ticket = users.sendAndDelete('file', 'a');

    // A node's wall clock is years ahead, but the ticket still has a minute of cluster time left.
    users.chat.do(NODE, { kind: 'clock', wallTimeMs: 1_000 * SPENT_FOR_MS });
    users.trimAfter(SPENT_FOR_MS - MINUTE_MS);
    users.sendAndDelete('file', 'b');
    expect(users.send('ann', 'file', 'a', ticket)).toBe('file-sent');

    // The wall clock is back in 1970, and the ticket expires all the same.
    users.chat.do(NODE, { kind: 'clock', wallTimeMs: 0 });
    users.trimAfter(2 * MINUTE_MS);
    users.sendAndDelete('file', 'c');
    expect(users.send('ann', 'file', 'a', ticket)).toBe('no-upload');
  });

  it('leave the rule of version 6 unchanged, which accepts a deleted file again', () => {
    const users = new Uploaders(6);
    users.sendAndDelete('file', 'a');
    expect(users.send('eve', 'file', 'a', undefined)).toBe('sent');
  });
});

describe('the IDs of sent uploads from version 7 on', () => {
  it("count toward the state's size until their tickets have expired", () => {
    const users = new Uploaders();
    const emptyBytes = users.usedBytes;
    users.sendAndDelete('picture', 'a');

    users.trimAfter(SPENT_FOR_MS - MINUTE_MS);
    expect(users.usedBytes).toBeGreaterThan(emptyBytes);
    expect(recomputeBytes(users.chat.machine.freeze())).toBe(users.usedBytes);

    users.trimAfter(3 * MINUTE_MS);
    expect(users.usedBytes).toBe(emptyBytes);
  });

  it('expire in bounded steps, in the same order on a restored node', () => {
    const names = ['ann', 'eve', ...Array.from({ length: 98 }, (_, at) => `user${at}`)];
    const users = new Uploaders(NEWEST, names);
    for (const name of names.toReversed())
      expect(users.send(name, 'picture', name, users.ticket(name))).toBe('sent');

    const restored = users.chat.withMachine(copyOf(users.chat.machine));
    for (const chat of [users.chat, restored]) chat.advanceTime(2 * SPENT_FOR_MS);

    // One `trim` cannot forget the uploads of all 100 accounts, but two can.
    for (const isWorkLeft of [true, false]) {
      for (const chat of [users.chat, restored]) chat.do(NODE, { kind: 'trim' });
      expect(restored.machine.stateHash()).toBe(users.chat.machine.stateHash());
      expect(users.views.needsTrimming).toBe(isWorkLeft);
    }
  });

  it('take bounded memory for an account that floods, and every account can still send', () => {
    const users = new Uploaders();
    const ticketOfEve = users.ticket('eve');
    const idOf = (at: number): string => `${at}`.padStart(32, '0');
    /** Sends and deletes as many uploads as ann's record holds. Returns their tickets. */
    const flood = (from: number) =>
      Array.from({ length: MAX_SPENT }, (_, at) => users.sendAndDelete('picture', idOf(from + at)));

    const tickets = flood(0);
    const fullBytes = users.usedBytes;
    tickets.push(...flood(MAX_SPENT));

    expect(users.usedBytes).toBe(fullBytes);

    // The IDs of the first flood are forgotten, so their tickets are no longer valid.
    for (const [at, ticket] of tickets.entries())
      expect(users.send('ann', 'file', idOf(at), ticket)).toBe(at < MAX_SPENT ? 'no-upload' : 'file-sent');
    expect(users.send('eve', 'file', 'a', ticketOfEve)).toBe('sent');
  });
});
