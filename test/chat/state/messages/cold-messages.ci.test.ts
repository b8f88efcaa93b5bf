/*
 * Cold messages are stored in the history file instead of in memory. `SmallHistory` is such a file with tiny
 * slabs (blocks of messages), so that a few hundred lines push the older ones out of memory. Its fake disk,
 * `raw`, completes I/O on `settle()`. `idle` runs the file's background work, optionally for a number of
 * simulated hours.
 *
 * The command `found` creates a room, and `erase` deletes a message.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { textInPlace } from '../../../../src/chat/bytes/byte-writer.ts';
import { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import { LOGGED_COMMANDS } from '../../../../src/chat/commands/index.ts';
import { accountIndex, messageId, type AccountIndex } from '../../../../src/chat/ids.ts';
import { recomputeBytes } from '../../../../src/chat/state/chat-state.ts';
import { MessageStore } from '../../../../src/chat/state/messages/message-store.ts';
import type { Line } from '../../../../src/chat/views/conversation-types.ts';
import { HistoryReadError } from '../../../../src/disk/history-file.ts';
import { seededRandom } from '../../../../src/raft/core/random.ts';
import { SmallHistory } from '../../../support/history-in-file.ts';
import { NEXT, NEXT_RULES } from '../../../support/next-rules.ts';
import { randomRuns } from '../../../support/test-depth.ts';
import { AllCommands } from '../../all-commands.ts';
import { Chat, collect, textsOf } from '../../harness.ts';
import { applyStep } from '../../random-log.ts';
import { piecesOf, restore } from '../../snapshot/snapshot-helpers.ts';
import { searchAll } from '../../views/search-all.ts';
import { blocking } from '../../views/blocking-views.ts';

const ANN = accountIndex(1);

const search = (machine: ChatMachine, history: SmallHistory, account: AccountIndex, word: string): Line[] =>
  searchAll(machine.conversations(), account, word, { finish: (steps) => history.finish(steps) });

/** A chat with a history file, in which ann writes to #tea. */
class TeaRoom {
  readonly history: SmallHistory;
  readonly chat: Chat;
  readonly ann;

  constructor(history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 })) {
    this.history = history;
    this.chat = new Chat(
      { storedMessages: 10_000 },
      { version: 5, machine: new ChatMachine({ cold: history.file }) },
    );
    this.ann = this.chat.createUser('ann');
    this.chat.do(this.ann, { kind: 'found', room: '#tea', entry: 'open', shows: 'all' });
  }

  /** Sends a message, and returns its ID. */
  say(text: string): number {
    this.chat.do(this.ann, { kind: 'send', to: '#tea', text, wallTimeMs: 0 });
    this.history.raw.settle();
    return this.chat.machine.conversations().last;
  }

  /** Sends filler messages, which push earlier ones into the file. */
  fill(lines: number): void {
    for (let at = 0; at < lines; at++) this.say(`filler ${at}`);
  }

  idle(hours = 0): void {
    this.history.idle(this.chat.machine, hours);
  }

  find(word: string): readonly string[] {
    return search(this.chat.machine, this.history, ANN, word).map(({ text }) => text);
  }
}

describe('messages in the history file', () => {
  const LIMITS = {
    mailboxMessages: 30,
    storedMessages: 400,
    accounts: 8,
    clientsPerAccount: 3,
    clientsWithoutAccount: 3,
    outstandingPerClient: 50,
    stateBytes: 500_000,
  };
  const NODE_COMMANDS = new Set(
    LOGGED_COMMANDS.flatMap(({ kind, sender }) => (sender === 'node' ? [kind] : [])),
  );

  /** Every account's search results, lines and conversation list. */
  function allViews(machine: ChatMachine, history: SmallHistory): unknown {
    // Version 1 has no conversations.
    if (machine.rulesVersion === 1) return null;

    const views = machine.conversations();
    return Array.from({ length: 12 }, (_, at) => {
      const account = accountIndex(at + 1);
      const searches = ['x', 'ann', 'text', '✓', 'zzz'].map((word) =>
        search(machine, history, account, word),
      );
      // `receivedUpTo` comes from a per-node cache that includes deleted messages, so ignore it.
      const chats = blocking(views)
        .chats(account)
        .map((summary) => ({ ...summary, receivedUpTo: 0 }));
      return { searches, lines: blocking(views).linesAfter(account, 0, Infinity, 'all'), chats };
    });
  }

  it('give the same results, hashes, views and snapshots as messages in memory', async () => {
    let reads = 0;
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const random = seededRandom(seed);
        const history = new SmallHistory({ slabBytes: random.below(2) === 0 ? 300 : 1_500 });
        const machineWith = ({ file }: SmallHistory) => new ChatMachine({ rules: NEXT_RULES, cold: file });
        const inMemory = new Chat(LIMITS, {
          version: 1,
          machine: new ChatMachine({ rules: NEXT_RULES, cold: null }),
        });
        let cold = new Chat(LIMITS, { version: 1, machine: machineWith(history) });

        // `AllCommands` generates random commands of every kind.
        const commands = new AllCommands(inMemory, random, NODE_COMMANDS);
        /** A snapshot that is read piece by piece while commands are applied. */
        let slowSnapshot: { of: Iterator<Uint8Array, undefined>; hash: string; pieces: Uint8Array[] } | null =
          null;
        const version = 1 + random.below(NEXT);

        for (let at = 0; at < 800; at += 1) {
          // Both chats start under a random version, and are upgraded after 200 commands.
          for (const { machine } of [inMemory, cold]) machine.behaviourChanged(at < 200 ? version : NEXT);
          const step = commands.next();
          expect(applyStep(cold, step), JSON.stringify(step)).toEqual(applyStep(inMemory, step));
          expect(cold.machine.stateHash(), JSON.stringify(step)).toBe(inMemory.machine.stateHash());

          // Now and then the disk fills up or gets space again, and the background work runs.
          if (random.below(40) === 0) history.raw.isFull = !history.raw.isFull;
          if (random.below(10) === 0) history.idle(cold.machine, slowSnapshot === null ? 6 : 0);

          // A slow snapshot advances by one piece for each command. Once it is complete, it must restore the
          // state in which it began.
          if (slowSnapshot === null && random.below(50) === 0)
            slowSnapshot = {
              of: cold.machine.takeSnapshot(),
              hash: inMemory.machine.stateHash(),
              pieces: [],
            };
          else if (slowSnapshot !== null) {
            const next = slowSnapshot.of.next();
            if (next.done !== true) slowSnapshot.pieces.push(next.value.slice());
            else {
              const copy = machineWith(new SmallHistory());
              restore(copy, slowSnapshot.pieces);
              expect(copy.recomputeHash()).toBe(slowSnapshot.hash);
              slowSnapshot = null;
            }
          }

          // About every hundredth command, compare the views, and restart the cold chat from a snapshot.
          if (random.below(100) > 0) continue;
          expect(allViews(cold.machine, history)).toEqual(allViews(inMemory.machine, history));
          const copy = machineWith(history);
          restore(copy, piecesOf(cold.machine));
          cold = inMemory.withMachine(copy);
        }

        expect(cold.machine.recomputeHash()).toBe(inMemory.machine.stateHash());
        expect(recomputeBytes(cold.machine.freeze())).toBe(recomputeBytes(inMemory.machine.freeze()));
        reads += history.file.status.reads;
        expect(history.failures).toEqual([]);
      }),
      { numRuns: randomRuns(20), endOnFailure: true },
    );
    expect(reads).toBeGreaterThan(0);
  });

  it('are searchable at all times, before and after background indexing', () => {
    const room = new TeaRoom();
    for (let at = 1; at <= 200; at += 1) {
      room.say(`Grüße ${at}`);
      if (at % 60 === 0) room.idle();
      expect(room.find('grusse')).toHaveLength(at);
    }
  });

  it("are found by their edited text, and by a removed file's name but not its address", () => {
    const room = new TeaRoom();
    const message = messageId(room.say('the old word'));
    // This is a file's address without a stored file, so it is shown as removed (`gone=yes`).
    room.say(`/files/${'a'.repeat(32)}/plan.pdf?bytes=1`);
    room.fill(200);
    room.idle();
    room.chat.do(room.ann, { kind: 'edit', message, text: 'the new word' });
    room.fill(200);
    room.idle();

    expect(room.find('old')).toEqual([]);
    expect(room.find('new')).toEqual(['the new word']);
    expect(room.find('plan.pdf')).toEqual([expect.stringContaining('gone=yes')]);
    for (const word of ['gone=yes', 'bytes']) expect(room.find(word)).toEqual([]);
  });

  it('are not read one by one in a search for a rare word', () => {
    const room = new TeaRoom();
    room.say('needle');
    room.fill(2_000);
    room.idle();

    const { reads } = room.history.file.status;
    expect(room.find('needle')).toEqual(['needle']);
    expect(room.history.file.status.reads - reads).toBeLessThan(5);
  });

  it('are overwritten within a day of deletion or edit, leaving their neighbours intact', () => {
    const room = new TeaRoom();
    const deleted = messageId(room.say('first secret'));
    const edited = messageId(room.say('second secret'));
    room.say('neighbour');
    room.fill(200);
    room.idle();

    room.chat.do(room.ann, { kind: 'erase', message: deleted });
    room.chat.do(room.ann, { kind: 'edit', message: edited, text: 'harmless' });

    // The old texts stay in the file until the background work has run, here for 14 hours.
    expect(room.history.raw.bytes.includes('secret')).toBe(true);
    room.idle(14);
    expect(room.history.raw.bytes.includes('secret')).toBe(false);
    expect(room.find('neighbour')).toEqual(['neighbour']);
    expect(room.chat.machine.recomputeHash()).toBe(room.chat.machine.stateHash());
  });

  it('stay readable for a snapshot that stalls for days', () => {
    const room = new TeaRoom();
    const { chat, history } = room;
    const { machine } = chat;
    room.fill(200);
    const hash = machine.stateHash();
    const stalled = machine.takeSnapshot();
    // The state that follows shares no bytes with the snapshot.
    restore(machine, piecesOf(machine));
    history.idle(machine, 48, /* isSnapshotOpen */ true);

    const copy = new ChatMachine();
    restore(
      copy,
      Array.from({ [Symbol.iterator]: () => stalled }, (piece) => piece.slice()),
    );
    expect([copy.stateHash(), history.failures]).toEqual([hash, []]);
  });

  it('never reach the file if they are deleted while they are in memory', () => {
    const room = new TeaRoom();
    room.chat.do(room.ann, { kind: 'erase', message: messageId(room.say('a secret')) });
    room.fill(200);
    expect(room.history.raw.bytes.includes('filler 0')).toBe(true);
    expect(room.history.raw.bytes.includes('secret')).toBe(false);
  });

  it('stay intact in a collected result when their memory is reused', () => {
    const room = new TeaRoom();
    const ben = room.chat.createUser('ben');
    room.chat.do(ben, { kind: 'logout' });
    room.chat.do(room.ann, { kind: 'send', to: 'ben', text: 'for ben', wallTimeMs: 0 });
    const result = room.chat.do(ben, collect('ben123'));
    room.fill(500);
    expect(textsOf(result)).toEqual(['for ben']);
  });

  it('throw HistoryReadError when unreadable, as does every read of the poisoned machine', () => {
    const room = new TeaRoom();
    const message = messageId(room.say('hello'));
    room.fill(200);
    room.history.raw.misread = () => 'flipped-bit';
    const { machine } = room.chat;

    expect(() => room.chat.do(room.ann, { kind: 'edit', message, text: 'x' })).toThrow(HistoryReadError);

    // After a failed read, a node marks its machine as unusable with `poison`.
    machine.poison(room.history.failures[0]!);
    for (const read of [
      () => machine.conversations().last,
      () => machine.stateHash(),
      () => machine.takeSnapshot(),
    ])
      expect(read).toThrow(HistoryReadError);
  });
});

describe('ColdMessages.eraseAfter', () => {
  it('leaves newer messages intact if the slab is freed and its number reused during the read', () => {
    const { file, raw } = new SmallHistory({ slabBytes: 1_024 });
    const store = new MessageStore(file);
    const textOf = (id: number): string => `${id} `.padEnd(200, '.');
    // Four of these messages fill a slab.
    const appendUpTo = (last: number): void => {
      while (store.length < last) store.append('ann', 1, textInPlace(textOf(store.length + 1)));
    };
    appendUpTo(12);
    raw.settle();

    // Deleting a message leaves text to erase in the first slab. `eraseAfter` begins to read that slab.
    store.remove(messageId(1));
    expect(store.cold.eraseAfter(0, () => undefined)).toBe(true);

    // Before the read completes, the slab's other messages are removed, and new ones take its number.
    for (const id of [2, 3, 4]) store.remove(messageId(id));
    appendUpTo(20);
    raw.settle();
    for (let id = 5; id <= 20; id += 1) expect(store.get(messageId(id))?.text).toBe(textOf(id));
  });
});

describe('loading a snapshot with interleaved mailboxes', () => {
  it('reads each page of the history file once', () => {
    const chat = new Chat({ storedMessages: 10_000, mailboxMessages: 1_000, accounts: 100 }, { version: 5 });
    const names = Array.from({ length: 20 }, (_, at) => `box${at}x`);
    for (const name of names) chat.do(chat.createUser(name), { kind: 'logout' });

    const ann = chat.createUser('ann');
    for (let at = 0; at < 1_000; at += 1)
      chat.do(ann, { kind: 'send', to: names[at % names.length]!, text: `line ${at}`, wallTimeMs: 0 });

    // The cache has only four pages, so reading the mailboxes one after the other would read each page many
    // times.
    const pageBytes = 1_024;
    const history = new SmallHistory({ slabBytes: 2_048, pageBytes, cachedPages: 4 });
    const machine = new ChatMachine({ cold: history.file });
    const restoring = machine.beginRestore();
    for (const piece of piecesOf(chat.machine))
      for (let at = 0; at < piece.length; at += 64) {
        restoring.add(piece.subarray(at, at + 64));
        history.raw.settle();
      }

    restoring.finish();

    expect(machine.people().byName('ann')).toEqual(chat.machine.people().byName('ann'));
    const { reads, fileBytes } = history.file.status;
    expect(reads).toBeGreaterThan(0);
    expect(reads).toBeLessThanOrEqual(Math.ceil(fileBytes / pageBytes));
  });
});
