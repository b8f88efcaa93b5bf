import { randomUUID } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { BIN } from './command.ts';

/** The clocks of the machines that run `program`. A test can set them while the nodes run. */
export class MachineClocks {
  /** Runs Conclave with these clocks. */
  readonly program: string;
  readonly #file: string;
  #state = { errorMs: 0, skippedMs: 0 };

  constructor(folder: string) {
    this.#file = join(folder, 'clocks.json');
    this.setError(0);
    this.program = this.programFor();
  }

  /** Returns a program that runs the one at this path with these clocks. */
  programFor(conclave = BIN): string {
    const program = `${this.#file}-${randomUUID()}.mjs`;
    const source = `
      import { readFileSync } from 'node:fs';
      const [wallMs, monotonicMs] = [Date.now, performance.now.bind(performance)];
      let state, readAtMs = -Infinity;
      function current() {
        if (monotonicMs() - readAtMs < 20) return state;
        readAtMs = monotonicMs();
        return (state = JSON.parse(readFileSync(${JSON.stringify(this.#file)}, 'utf8')));
      }
      Date.now = () => wallMs() + current().errorMs + current().skippedMs;
      performance.now = () => monotonicMs() + current().skippedMs;
      await import('${pathToFileURL(conclave).href}');`;
    writeFileSync(program, source);
    return program;
  }

  /** Sets how far the wall clocks are ahead. */
  setError(errorMs: number): void {
    this.#write({ ...this.#state, errorMs });
  }

  /** Lets time pass at once, on the monotonic clocks too. It can set the error in the same step. */
  skip(ms: number, { errorMs } = this.#state as { errorMs: number }): void {
    this.#write({ errorMs, skippedMs: this.#state.skippedMs + ms });
  }

  #write(state: { errorMs: number; skippedMs: number }): void {
    this.#state = state;
    writeFileSync(`${this.#file}.new`, JSON.stringify(state));
    renameSync(`${this.#file}.new`, this.#file);
  }
}
