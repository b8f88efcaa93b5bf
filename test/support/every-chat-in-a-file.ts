/*
 * A Vitest setup file for deep runs. It makes every `ChatMachine` keep all but its newest messages in a
 * history file, so that the ordinary tests cover that path too.
 */

import { vi } from 'vitest';
import type * as Original from '../../src/chat/chat-machine.ts';
import type { ColdStore } from '../../src/base/cold-store.ts';
import type { CommittedCommand } from '../../src/base/ordered-log.ts';

vi.mock('../../src/chat/chat-machine.ts', async (importOriginal) => {
  const original = await importOriginal<typeof Original>();
  const { SmallHistory } = await import('./history-in-file.ts');
  type History = InstanceType<typeof SmallHistory>;

  /**
   * Wraps the file so that each read finishes before its call returns, because these tests never wait for
   * I/O.
   */
  const synchronousStore = ({ file, raw }: History): ColdStore => ({
    slabBytes: file.slabBytes,
    warmBytes: file.warmBytes,
    put(bytes, onFree) {
      const cold = file.put(bytes, onFree);
      raw.settle();
      return {
        ...cold,
        prefetch(...wanted) {
          cold.prefetch(...wanted);
          raw.settle();
          return true;
        },
        readAll: (done) => done(cold.readAllSync()),
      };
    },
  });

  class ChatMachine extends original.ChatMachine {
    readonly #history: History | null;

    constructor(options: ConstructorParameters<typeof original.ChatMachine>[0] = {}) {
      const history = new SmallHistory({ slabBytes: 1_000, pageBytes: 512, cachedPages: 16 });
      super({ cold: synchronousStore(history), ...options });
      this.#history = options.cold === undefined ? history : null;
    }

    override apply(command: CommittedCommand): ReturnType<Original.ChatMachine['apply']> {
      if (command.index % 50 === 0) this.#history?.idle(this);
      return super.apply(command);
    }
  }
  return { ...original, ChatMachine };
});
