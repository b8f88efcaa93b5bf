/* Records a scenario's results, state hashes and snapshot, in the form that the golden tests pin. */

import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { ITEM, ItemSplitter } from '../../../src/chat/snapshot/snapshot-format.ts';
import { newSlabRecord, readRecord } from '../../../src/chat/state/messages/message-slab.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { n1, type Chat, type TestConnection } from '../harness.ts';
import { concatPieces, copyOf, piecesOf } from './snapshot-helpers.ts';

/** Connection number 0 stands for the node itself, which submits operator and maintenance commands. */
export const NODE = { node: n1, number: 0 };

export interface Golden {
  /** Each recorded command, its result, and the state hash after it. `ordered:N` is a node's success. */
  readonly steps: readonly string[];
  /** The codes of the snapshot items that have the new records and fields. */
  readonly itemCodes: readonly number[];
  /** Those items in hexadecimal, each after its code. */
  readonly items: readonly string[];
  /** The digest of all items, which also covers the share in a line's head. */
  readonly digest: string;
}

/** A connection that has sent `hello`, and so must number its commands. */
interface NumberingClient extends TestConnection {
  nextRequest: number;
}

function formatResult(result: ChatResult): string {
  if (result.kind === 'refused') return `refused:${result.why}`;
  if (result.kind === 'ordered') return `ordered:${result.count}`;
  return result.kind === 'done' ? result.action : result.kind;
}

/**
 * Returns functions that apply commands to a chat, and the list `steps` in which they record them.
 * @param beforeStep may replace the machine with an equal one, such as a copy restored from its snapshot.
 */
export function recorderOf(chat: Chat, beforeStep: (machine: ChatMachine) => ChatMachine) {
  const steps: string[] = [];

  /** Applies a command, and records its name, its result, and the state hash after it. */
  const step = (
    connection: TestConnection | NumberingClient,
    body: CommandBody,
    name: string = body.kind,
  ): void => {
    chat.machine = beforeStep(chat.machine);
    const result =
      'nextRequest' in connection
        ? chat.doNumbered(connection, connection.nextRequest++, body, name)
        : chat.do(connection, body);
    steps.push(`${name} ${formatResult(result)} ${chat.machine.stateHash()}`);
  };
  const operate = (command: OperatorCommand): void =>
    step(NODE, { kind: 'operate', operator: 'root', command }, command.kind);
  const lastMessage = () => messageId(chat.machine.conversations().last);

  return { steps, step, operate, lastMessage };
}

/** Plays a scenario, and passes `beforeStep` to `recorderOf`. */
type Play = (beforeStep?: (machine: ChatMachine) => ChatMachine) => {
  readonly machine: ChatMachine;
  readonly steps: readonly string[];
};

/** Declares the tests that compare a scenario with its recorded values. */
export function itKeepsItsGolden(play: Play, golden: Golden): void {
  it('keeps its released results and state hashes', () => {
    const { machine, steps } = play();
    expect(steps).toEqual(golden.steps);
    expect(machine.recomputeHash()).toBe(machine.stateHash());
  });

  it('gives the same ones on a node that restores a snapshot before each command', () => {
    expect(play((machine) => copyOf(machine)).steps).toEqual(golden.steps);
  });

  it('keeps its released snapshot bytes', () => {
    const { machine } = play();
    expect(itemsOf(machine, golden.itemCodes)).toEqual(golden.items);
    expect(itemsDigestOf(machine)).toBe(golden.digest);
  });
}

/** The snapshot's items with one of these codes, in hexadecimal, each after its code. */
export function itemsOf(machine: ChatMachine, codes: readonly number[]): readonly string[] {
  const items: string[] = [];
  const splitter = new ItemSplitter((bytes, start, end) => {
    const code = bytes[start] ?? 0;
    if (codes.includes(code))
      items.push(`${code} ${Buffer.from(bytes.subarray(start + 1, end)).toString('hex')}`);
  });
  for (const piece of piecesOf(machine)) splitter.add(piece);
  return items;
}

/**
 * The SHA-256 digest of all items, with the messages last and sorted by ID. A node writes its messages in
 * storage order, which after removals depends on whether they are in memory or in its history file.
 */
export function itemsDigestOf(machine: ChatMachine): string {
  const digest = createHash('sha256');
  const messages: { id: number; bytes: Buffer }[] = [];
  const splitter = new ItemSplitter((bytes, start, end) => {
    if (bytes[start] !== ITEM.records) {
      digest.update(bytes.subarray(start, end));
      return;
    }

    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const record = newSlabRecord();
    for (let at = start + 1; at < end;) {
      const next = readRecord(view, at, end, record);
      messages.push({ id: record.id, bytes: Buffer.from(bytes.subarray(at, next)) });
      at = next;
    }
  });
  for (const piece of piecesOf(machine)) splitter.add(piece);

  for (const { bytes } of messages.toSorted((a, b) => a.id - b.id)) digest.update(bytes);
  return digest.digest('hex');
}

/** The SHA-256 digest of the whole snapshot. */
export const snapshotDigestOf = (machine: ChatMachine): string =>
  createHash('sha256')
    .update(concatPieces(piecesOf(machine)))
    .digest('hex');
