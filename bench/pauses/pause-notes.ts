import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const PROBE = new URL('pause-probe.js', import.meta.url);

/** One stall of a process's event loop. Times are in milliseconds. */
export interface Pause {
  readonly pid: number;
  /** By the wall clock. */
  readonly endedAt: number;
  readonly pauseMs: number;
  /** How long the main thread ran on a core, during the pause and at most 5 ms before it. */
  readonly workedMs: number;
  /** How long the main thread waited for a core. */
  readonly waitedMs: number;
}

/**
 * Collects the pauses that `pause-probe.js` records. The probe is loaded into every process started between
 * construction and `remove`.
 */
export class PauseNotes {
  readonly #folder = mkdtempSync(join(tmpdir(), 'conclave-pauses-'));
  readonly #file = join(this.#folder, 'pauses.ndjson');
  readonly #optionsBefore = process.env['NODE_OPTIONS'] ?? '';

  constructor() {
    process.env['CONCLAVE_BENCH_PAUSES'] = this.#file;
    process.env['NODE_OPTIONS'] = `${this.#optionsBefore} --import=${PROBE.href}`;
  }

  /** All pauses of at least 10 ms recorded so far. */
  read(): readonly Pause[] {
    const lines = readOrNothing(this.#file).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Pause);
  }

  remove(): void {
    process.env['NODE_OPTIONS'] = this.#optionsBefore;
    rmSync(this.#folder, { recursive: true });
  }
}

function readOrNothing(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
