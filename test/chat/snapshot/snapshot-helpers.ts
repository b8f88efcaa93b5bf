import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { Rules } from '../../../src/chat/versions.ts';

/** Takes a snapshot of the machine, and returns its pieces. */
export const piecesOf = (machine: ChatMachine): Uint8Array[] => drainSnapshot(machine.takeSnapshot());

/** Reads the remaining pieces of a snapshot in progress. */
export function drainSnapshot(snapshot: Iterator<Uint8Array, undefined>): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (let next = snapshot.next(); next.done !== true; next = snapshot.next())
    pieces.push(next.value.slice());
  return pieces;
}

/** Restores the pieces into the machine. Throws if they are invalid. */
export function restore(machine: ChatMachine, pieces: Iterable<Uint8Array>): void {
  const restoring = machine.beginRestore();
  for (const piece of pieces) restoring.add(piece);
  restoring.finish();
}

/** Copies a machine by taking and restoring a snapshot. */
export function copyOf(machine: ChatMachine, rules?: readonly Rules[]): ChatMachine {
  const copy = new ChatMachine(rules === undefined ? {} : { rules });
  restore(copy, piecesOf(machine));
  return copy;
}

/** Concatenates the pieces of a snapshot. */
export function concatPieces(pieces: readonly Uint8Array[]): Uint8Array {
  return Uint8Array.from(pieces.flatMap((piece) => [...piece]));
}
