import {
  bodyOf,
  type CommittedCommand,
  type ReplicaMachine,
  type StateRestore,
} from '../../../src/raft/index.ts';

/** A minimal state machine that keeps a list of the first byte of each command. */
export class ListMachine implements ReplicaMachine<number> {
  items: number[] = [];

  apply(command: CommittedCommand): number {
    return this.items.push(bodyOf(command)[0] ?? 0);
  }

  takeSnapshot(): Iterable<Uint8Array> {
    return [Uint8Array.from(this.items)];
  }

  beginRestore(): StateRestore {
    let items: number[] = [];
    return { add: (piece) => (items = [...piece]), finish: () => (this.items = items) };
  }

  stateHash(): string {
    return this.items.join();
  }
}
