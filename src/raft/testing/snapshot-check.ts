/*
 * Detects a `takeSnapshot` that reads live state. Whenever a test cluster's replica takes a snapshot, the
 * machine is asked for two. The first is read at once, and stored. The second stays open while commands are
 * applied, as a slow disk would keep it. Both must restore to the same state.
 */

import { createHash } from 'node:crypto';
import { isUint8Array } from 'node:util/types';
import type { StateMachine } from '../../base/ordered-log.ts';
import { withDefaultMethods, type ReplicaMachine } from '../library/replica-options.ts';

/** The second snapshot is read after this many commands, unless something else needs it sooner. */
const MAX_COMMANDS = 32;

const ADVICE =
  'takeSnapshot returns pieces that change when later commands are applied. Copy the state before the first ' +
  'piece is yielded, for example with Array.from(map), and never change the copied values in place.';

type Pieces = Iterator<Uint8Array, undefined>;

interface OpenCheck {
  readonly expected: readonly Uint8Array[];
  readonly pieces: Pieces;
  commands: number;
}

interface SnapshotCheckParts<Result> {
  readonly machine: ReplicaMachine<Result>;
  /** Creates an empty machine. It is needed only if the two snapshots differ in their bytes. */
  readonly newMachine: () => ReplicaMachine<unknown>;
  readonly onFault: (message: string, cause?: unknown) => void;
}

/** Checks the snapshots of one state machine. */
export class SnapshotCheck<Result> {
  /** The machine to give to the replica. */
  readonly machine: StateMachine<Result>;
  readonly #parts: SnapshotCheckParts<Result>;
  #open: OpenCheck | null = null;

  constructor(parts: SnapshotCheckParts<Result>) {
    this.#parts = parts;

    // Wrap the machine, to see its commands, snapshots and restores.
    const inner = withDefaultMethods(parts.machine);
    this.machine = {
      ...inner,
      apply: (command) => {
        const result = inner.apply(command);
        if (this.#open !== null && (this.#open.commands += 1) >= MAX_COMMANDS) this.#finish();
        return result;
      },
      takeSnapshot: () => this.#begin(inner),
      // A replica never reads a snapshot beyond the start of a restore, or two at once.
      beginRestore: () => {
        this.#finish();
        return inner.beginRestore();
      },
    };
  }

  /** Finishes the open check, if a command was applied since it began. */
  conclude(): void {
    if (this.#open !== null && this.#open.commands > 0) this.#finish();
  }

  #begin(machine: StateMachine<Result>): Pieces {
    this.#finish();
    const expected = readAll(machine.takeSnapshot());
    // The replica reports an invalid piece itself.
    if (expected.every(isUint8Array)) this.#open = { expected, pieces: machine.takeSnapshot(), commands: 0 };
    return expected.values();
  }

  #finish(): void {
    if (this.#open === null) return;
    const { expected, pieces, commands } = this.#open;
    this.#open = null;
    try {
      const actual = readAll(pieces);
      if (commands === 0 || digestsOf(actual).join() === digestsOf(expected).join()) return;
      // Equal states may yield different pieces. If not even one snapshot restores to the same fingerprint
      // twice, nothing can be compared.
      const [first, second, late] = [expected, expected, actual].map((it) => this.#fingerprintOf(it));
      if (first === second && first !== late) this.#parts.onFault(ADVICE);
    } catch (error) {
      this.#parts.onFault(
        `A snapshot failed after later commands (${String(error)}). Perhaps ${ADVICE}`,
        error,
      );
    }
  }

  /** Restores the pieces into a new machine. Returns its `stateHash`, or else a digest of its snapshot. */
  #fingerprintOf(pieces: readonly Uint8Array[]): string {
    const machine = withDefaultMethods(this.#parts.newMachine());
    const restore = machine.beginRestore();
    for (const piece of pieces) restore.add(new Uint8Array(piece));
    restore.finish();
    return machine.stateHash() || digestsOf(readAll(machine.takeSnapshot())).toSorted().join();
  }
}

/** Copies each piece, because it is valid only until the next one is requested. */
const readAll = (pieces: Pieces): Uint8Array[] =>
  Array.from({ [Symbol.iterator]: () => pieces }, (it) => (isUint8Array(it) ? new Uint8Array(it) : it));

const digestsOf = (pieces: readonly Uint8Array[]): readonly string[] =>
  pieces.map((piece) => createHash('sha256').update(piece).digest('base64'));
