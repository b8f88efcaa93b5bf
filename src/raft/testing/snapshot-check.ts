/*
 * Detects a `takeSnapshot` that reads live state. Whenever a test cluster's replica takes a snapshot, the
 * machine is asked for two. The first is read at once, and stored. The second stays open while commands are
 * applied, as a slow disk would keep it. Both must restore to the same state.
 */

import { createHash } from 'node:crypto';
import { isUint8Array } from 'node:util/types';
import type { StateMachine } from '../../base/ordered-log.ts';
import { hashText, wrapMachine } from '../library/machine-wrapper.ts';
import type { ReplicaMachine } from '../library/replica-options.ts';

/** The second snapshot is read after this many commands, unless something else needs it sooner. */
const MAX_COMMANDS = 32;

const ADVICE =
  'takeSnapshot returns pieces that change when later commands are applied. Copy the state before the first ' +
  'piece is yielded, for example with Array.from(map), and never change the copied values in place.';

type Pieces = Iterator<Uint8Array, undefined>;

/** A check in progress. Both snapshots were requested at the same moment, so they should hold one state. */
interface OpenCheck {
  /** The first snapshot, which was read at once. */
  readonly early: readonly Uint8Array[];
  /** The second snapshot, which is read only after further commands. */
  readonly unread: Pieces;
  /** The number of commands applied since both were requested. */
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

    // Wrap the machine, to see its commands, snapshots and restores. Async results pass through, so the
    // replica reports them.
    const inner = wrapMachine(parts.machine);
    this.machine = {
      ...inner,
      apply: (command) => {
        const result = inner.apply(command);
        this.#countCommand();
        return result;
      },
      takeSnapshot: () => this.#begin(inner),
      // A real replica stops reading its snapshot before it restores another, so the check must not read
      // later than that either.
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

  #countCommand(): void {
    if (this.#open === null) return;
    this.#open.commands += 1;
    if (this.#open.commands >= MAX_COMMANDS) this.#finish();
  }

  /**
   * Takes both snapshots, and returns the first one's pieces for the replica to store. An earlier check is
   * finished first, because a real replica never has snapshots of two moments open.
   */
  #begin(machine: StateMachine<Result>): Pieces {
    this.#finish();

    // A snapshot with an invalid piece is not checked, because the replica reports that itself.
    const early = readAll(machine.takeSnapshot());
    if (early.every(isUint8Array)) this.#open = { early, unread: machine.takeSnapshot(), commands: 0 };
    return early.values();
  }

  /** Reads the open check's second snapshot, and reports a fault if later commands have changed it. */
  #finish(): void {
    if (this.#open === null) return;
    const { early, unread, commands } = this.#open;
    this.#open = null;

    try {
      const late = readAll(unread);
      if (commands > 0 && this.#holdDifferentStates(early, late)) this.#parts.onFault(ADVICE);
    } catch (error) {
      this.#parts.onFault(
        `A snapshot failed after later commands (${String(error)}). Perhaps ${ADVICE}`,
        error,
      );
    }
  }

  /** True only if the two snapshots provably hold different states. */
  #holdDifferentStates(early: readonly Uint8Array[], late: readonly Uint8Array[]): boolean {
    if (digestsOf(late).join() === digestsOf(early).join()) return false;

    // The bytes differ, but that alone is no fault, because a machine may write one state in different
    // orders. So restore both snapshots, and compare the states.
    const earlyState = this.#fingerprintOf(early);
    const earlyStateAgain = this.#fingerprintOf(early);
    const lateState = this.#fingerprintOf(late);

    // If even the same snapshot gives two fingerprints, a difference from the late one proves nothing.
    const isRepeatable = earlyState === earlyStateAgain;
    return isRepeatable && lateState !== earlyState;
  }

  /** Restores the pieces into a new machine. Returns its `stateHash`, or else a digest of its snapshot. */
  #fingerprintOf(pieces: readonly Uint8Array[]): string {
    const machine = wrapMachine(this.#parts.newMachine());
    const restore = machine.beginRestore();
    for (const piece of pieces) restore.add(piece);
    restore.finish();

    // For a machine without `stateHash`, the hash is empty. The digests of its snapshot's pieces are used
    // then, sorted so that their order does not count.
    const hash = hashText(machine.stateHash());
    if (hash) return hash;
    return digestsOf(readAll(machine.takeSnapshot())).toSorted().join();
  }
}

/** Copies each piece, because it is valid only until the next one is requested. An invalid one is kept. */
function readAll(pieces: Pieces): Uint8Array[] {
  const copies: Uint8Array[] = [];
  for (let next = pieces.next(); !next.done; next = pieces.next())
    copies.push(isUint8Array(next.value) ? new Uint8Array(next.value) : next.value);
  return copies;
}

const digestsOf = (pieces: readonly Uint8Array[]): readonly string[] =>
  pieces.map((piece) => createHash('sha256').update(piece).digest('base64'));
