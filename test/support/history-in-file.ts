import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import { searchTextsOf } from '../../src/chat/state/messages/search-texts.ts';
import { HistoryFile, type HistoryFileSizes } from '../../src/disk/history-file.ts';
import { HistoryKeeper } from '../../src/node/history/history-keeper.ts';
import { MemoryFile } from './memory-file.ts';

/** A history file backed by memory. Its sizes are so small that nearly every message moves into it. */
export class SmallHistory {
  readonly raw = new MemoryFile();
  readonly file: HistoryFile;
  readonly failures: Error[] = [];

  constructor(sizes: Partial<HistoryFileSizes> = {}) {
    const all = { slabBytes: 400, warmBytes: 0, pageBytes: 128, cachedPages: 4, ...sizes };
    this.file = new HistoryFile(this.raw, (error) => this.failures.push(error), all);
  }

  /** Runs the background work of an idle node, for this many simulated hours. */
  idle(machine: ChatMachine, hours = 0, isSnapshotOpen = false): void {
    // Like a node's thread, this calls back later. The keeper would otherwise recurse once for each slab.
    const prepared: (() => void)[] = [];
    const settle = (): void => {
      for (this.raw.settle(); prepared.length > 0; this.raw.settle()) prepared.shift()!();
    };
    const keeper = new HistoryKeeper({
      file: this.file,
      messages: () => machine.coldMessages,
      prepare: (slab, done) => {
        const texts = searchTextsOf(slab);
        prepared.push(() => done(texts));
      },
      sweepEveryMs: 3_600_000,
      isSnapshotOpen: () => isSnapshotOpen,
    });
    for (let hour = 0; hour <= hours; hour++) {
      settle();
      keeper.poll(hour * 3_600_000, 'idle');
    }
    settle();
  }

  /** Runs a query's generator to completion, and completes the reads that it waits for. */
  finish<Result>(view: Generator<unknown, Result>): Result {
    for (;;) {
      const step = view.next();
      if (step.done === true) return step.value;
      this.raw.settle();
    }
  }
}
