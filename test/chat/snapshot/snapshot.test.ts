/*
 * A snapshot of the chat is a sequence of items, each with its length and its kind, delivered as byte arrays
 * ("pieces"). It starts with a header, whose first field is the format, and ends with an item of kind 11.
 *
 * A client is a connection that sent `hello(secret, floor)` and numbers its requests. Raising its floor frees
 * the stored results of lower numbers.
 */

import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { snapshotPieces } from '../../../src/chat/snapshot/encode-snapshot.ts';
import { NEWEST_FORMAT } from '../../../src/chat/snapshot/snapshot-format.ts';
import {
  Chat,
  FIRST_AND_NEWEST,
  collect,
  create,
  hello,
  loggedInClient,
  login,
  n1,
  n2,
  send,
  textsOf,
} from '../harness.ts';
import { copyOf, concatPieces, piecesOf, restore, drainSnapshot } from './snapshot-helpers.ts';

const MAX_PIECE_BYTES = 64 * 1_024;

it('ChatMachine snapshot round-trips the empty state before bootstrap', () => {
  const empty = new ChatMachine();
  expect(copyOf(empty).stateHash()).toBe(empty.stateHash());
});

describe.each(FIRST_AND_NEWEST)('ChatMachine snapshot under rules version %i', (version) => {
  it('comes in pieces of at most 64 KiB, however long a message is', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.createUser('bob', n2);
    for (const length of [1, 2_047, 2_048, 65_536, 500_000]) chat.do(ann, send('bob', 'é'.repeat(length)));

    const pieces = piecesOf(chat.machine);
    // The texts have over 1.1 MB, because each "é" takes two bytes.
    expect(pieces.length).toBeGreaterThan(16);
    expect(Math.max(...pieces.map((piece) => piece.length))).toBeLessThanOrEqual(MAX_PIECE_BYTES);

    const copy = new ChatMachine();
    restore(copy, pieces);
    expect(copy.stateHash()).toBe(chat.machine.stateHash());
  });

  it("keeps a client's collected messages, so a repeated request returns them again", () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.do(chat.createUser('ann'), send('carl', 'nobody'));
    const carl = chat.createUser('carl');
    chat.restart(n2);
    chat.do(carl, { kind: 'logout' });
    for (const text of ['1', '2', '3']) chat.do(chat.createUser(`x${text}`), send('carl', text));

    const first = chat.doNumbered(bot, 2, collect('carl123'));
    const restored = chat.withMachine(copyOf(chat.machine));
    const again = restored.doNumbered(bot, 2, collect('carl123'));
    expect(textsOf(again)).toEqual(['1', '2', '3']);
    expect(again).toEqual(first);

    // Raising the floor above request 2 frees its result, and with it the three messages.
    restored.do(bot, hello('k', 3));
    expect(restored.undeliveredCount()).toBe(0);
  });

  it('restores although an older release wrote a too-new message ID into a mailbox', () => {
    const chat = new Chat({}, { version });
    chat.do(chat.createUser('carl'), { kind: 'logout' });
    chat.do(chat.createUser('ann'), send('carl', 'hi'));

    // Imitate that release by adding the ID of a message that the snapshot does not have.
    const state = chat.machine.freeze();
    const carl = [...state.accounts.values()].find(({ name }) => name === 'carl');
    carl?.mailbox.add(messageId(state.messages.length + 1));

    const copy = new ChatMachine();
    restore(copy, drainSnapshot(snapshotPieces(state)));
    expect(copy.stateHash()).toBe(chat.machine.stateHash());
  });

  it('is unaffected when another snapshot is restored into its machine', () => {
    const chat = new Chat({}, { version });
    chat.createUser('ann');
    const snapshot = chat.machine.takeSnapshot();
    const hash = chat.machine.stateHash();

    restore(chat.machine, piecesOf(new Chat({}, { version }).machine));
    expect(chat.machine.stateHash()).not.toBe(hash);
    restore(chat.machine, drainSnapshot(snapshot));
    expect(chat.machine.stateHash()).toBe(hash);
  });

  it('replaces the state only when the restore finishes', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const pieces = piecesOf(chat.machine);
    const restoring = chat.machine.beginRestore();

    for (const piece of pieces) {
      chat.do(ann, send('ann', 'meanwhile'));
      restoring.add(piece);
    }
    expect(chat.machine.counts().messages).toBe(pieces.length);
    restoring.finish();
    expect(chat.machine.counts().messages).toBe(0);
  });
});

describe.each(FIRST_AND_NEWEST)('ChatMachine restore under rules version %i', (version) => {
  const emptySnapshot = (): Uint8Array => concatPieces(piecesOf(new Chat({}, { version }).machine));

  it('refuses an unknown format, and reports its number', () => {
    const bytes = emptySnapshot();
    bytes[2] = NEWEST_FORMAT + 1; // the format
    expect(() => restore(new ChatMachine(), [bytes])).toThrowError(
      `the snapshot of the chat cannot be restored: its format is ${NEWEST_FORMAT + 1}, and this program reads formats 3 to ${NEWEST_FORMAT}`,
    );
  });

  it('refuses a truncated snapshot', () => {
    const bytes = emptySnapshot();
    expect(() => restore(new ChatMachine(), [])).toThrowError('its end is missing');
    // The end marker is two bytes: its length and its kind.
    expect(() => restore(new ChatMachine(), [bytes.subarray(0, -2)])).toThrowError('its end is missing');
    expect(() => restore(new ChatMachine(), [bytes.subarray(0, -1)])).toThrowError('it ends within an item');
  });

  it('refuses a second header, and any item after the end marker', () => {
    const bytes = emptySnapshot();
    expect(() => restore(new ChatMachine(), [bytes, bytes])).toThrowError('not in its place');
    // The bytes 1 and 11 are a second end marker.
    expect(() => restore(new ChatMachine(), [bytes, Uint8Array.of(1, 11)])).toThrowError('not in its place');
  });

  it('refuses an impossible item length without waiting for more bytes', () => {
    const restoring = new ChatMachine().beginRestore();
    expect(() => restoring.add(Uint8Array.of(0xff, 0xff, 0xff, 0x7f))).toThrowError('an impossible length');
  });

  it('throws when it is used after failing or finishing', () => {
    const failed = new ChatMachine().beginRestore();
    // An item of the unknown kind 99 makes the restore fail.
    expect(() => failed.add(Uint8Array.of(1, 99))).toThrowError('not in its place');
    expect(() => failed.add(emptySnapshot())).toThrowError('has ended already');

    const finished = new ChatMachine().beginRestore();
    finished.add(emptySnapshot());
    finished.finish();
    expect(() => finished.finish()).toThrowError('has ended already');
  });

  it('refuses a state whose hash differs, and keeps the old state', () => {
    const chat = new Chat({}, { version });
    chat.createUser('ann');
    const bytes = concatPieces(piecesOf(chat.machine));

    // Change ann's name in the snapshot to "Ann", without changing the hash in its header.
    const name = [...new TextEncoder().encode('ann')];
    const nameOffset = bytes.findIndex((_, i) => name.every((byte, j) => bytes[i + j] === byte));
    bytes[nameOffset] = 'A'.charCodeAt(0);

    expect(() => restore(chat.machine, [bytes])).toThrowError(/it makes a state with the hash/);
    expect(chat.names()).toEqual(['ann']);
  });

  it('refuses a version of the rules that this release lacks', () => {
    // Repeating the list of rules imitates a newer release, which has more versions.
    const chat = new Chat(
      {},
      { version: RULES.length + 1, machine: new ChatMachine({ rules: [...RULES, ...RULES] }) },
    );
    const older = new Chat({}, { version });
    expect(() => restore(older.machine, piecesOf(chat.machine))).toThrowError(
      `the cluster applies commands by version ${RULES.length + 1} of the chat's rules, and this program knows versions 1 to ${RULES.length}`,
    );

    // The chat that refused the snapshot still works.
    older.do(older.connect(n1), create('ann'));
    expect(older.do(older.connect(n1), login('ann123'))).toEqual({ kind: 'logged-in', name: 'ann' });
  });
});
