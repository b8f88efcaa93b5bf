import { setTimeout as sleep } from 'node:timers/promises';
import { Latencies } from '../../src/cli/local/bench.ts';
import { LoadSender } from '../../src/cli/local/chat-load.ts';
import { queryNode } from '../../src/cli/api/query-node.ts';
import { levelName } from '../levels.ts';
import { median } from '../load/summary.ts';
import type { Level } from '../measure.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { LOAD_KINDS, type LoadSource } from '../system/system.ts';
import { Uploader } from './uploader.ts';

export interface FilesOptions {
  readonly levels: readonly Level[];
  /** Upload periods at each level. */
  readonly rounds: number;
  readonly runMs: number;
  readonly say: (line: string) => void;
}

interface Figure {
  /** Messages a second. */
  readonly rate: number;
  /** From sending to the acknowledgement. */
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** A period with an upload, and the periods without one before and after it. */
export interface FilesSample {
  readonly level: Level;
  readonly before: Figure;
  readonly uploading: Figure;
  readonly after: Figure;
}

export interface FilesResult {
  readonly samples: readonly FilesSample[];
  readonly uploadedBytes: number;
  /** Raft terms that began during the benchmark. */
  readonly elections: number;
}

const WARM_UP_MS = 10_000;
const WARM_UP_LEVEL: Level = { inFlight: 1024, connections: 16 };
/** A pause before each measurement, so that data in transit arrives. */
const BETWEEN_MS = 150;
const PROGRESS_EVERY_ROUNDS = 10;

/**
 * Keeps one cluster under message load while a large upload alternately runs and pauses. The periods are
 * short, so other work on the machine affects both alike.
 */
export async function runFiles({ levels, rounds, runMs, say }: FilesOptions): Promise<FilesResult> {
  const system = await ClusterSystem.start();
  try {
    const source = await system.load(LOAD_KINDS.leader);
    const warmUp = await Load.begin(source, WARM_UP_LEVEL);
    await sleep(WARM_UP_MS);
    warmUp.end();
    const leader = system.config.nodes[await system.leader()];
    if (leader === undefined) throw new Error('there is no leader');
    const uploader = await Uploader.connect(leader.client);
    const termBefore = await termOf(system);
    const samples: FilesSample[] = [];
    for (const level of levels) {
      const load = await Load.begin(source, level);
      const quiet = (): Promise<Figure> => load.measure(runMs);
      let before = await quiet();
      for (let round = 1; round <= rounds; round += 1) {
        uploader.begin();
        const uploading = await Promise.race([load.measure(runMs), uploader.failed]);
        uploader.pause();
        const after = await quiet();
        samples.push({ level, before, uploading, after });
        before = after;
        if (round % PROGRESS_EVERY_ROUNDS === 0)
          say(`${levelName(level)} in flight, ${round} rounds: ${shareOf(samples, level).toFixed(2)}`);
      }
      load.end();
    }
    const elections = (await termOf(system)) - termBefore;
    uploader.close();
    return { samples, uploadedBytes: uploader.uploadedBytes, elections };
  } finally {
    await system.stop();
  }
}

/** The message rate during an upload, as a fraction of the rate without one. */
export function shareOf(samples: readonly FilesSample[], level: Level): number {
  const own = samples.filter((sample) => sample.level === level);
  return median(own.map(({ before, uploading, after }) => (2 * uploading.rate) / (before.rate + after.rate)));
}

/** A constant number of messages in flight, measured on demand. */
class Load {
  readonly #senders: LoadSender[] = [];
  #seen = new Latencies();

  static async begin(source: LoadSource, { inFlight, connections }: Level): Promise<Load> {
    const load = new Load();
    const each = Math.ceil(inFlight / connections);
    for (let index = 0; index < connections; index += 1) {
      const sender = new LoadSender(await source.open(index), each, {
        onReply: (meaning, sentAtMs, atMs) => {
          if (meaning === 'acknowledged') load.#seen.add(atMs - sentAtMs);
        },
        onDelivery: () => undefined,
      });
      load.#senders.push(sender);
      sender.send(each);
    }
    return load;
  }

  async measure(runMs: number): Promise<Figure> {
    await sleep(BETWEEN_MS);
    const seen = new Latencies();
    this.#seen = seen;
    const began = performance.now();
    await sleep(runMs);
    this.#seen = new Latencies();
    const seconds = (performance.now() - began) / 1_000;
    return { rate: seen.count / seconds, p50Ms: seen.quantile(0.5), p99Ms: seen.quantile(0.99) };
  }

  end(): void {
    for (const sender of this.#senders) {
      sender.stop();
      sender.close();
    }
  }
}

async function termOf({ config }: ClusterSystem): Promise<number> {
  const answers = await Promise.all(config.nodes.map(({ id, http }) => queryNode(id, http)));
  return Math.max(...answers.map((answer) => (answer.kind === 'up' ? answer.status.term : 0)));
}
