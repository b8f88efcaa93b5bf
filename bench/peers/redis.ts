import { findFreePorts } from '../../src/cli/node/preflight.ts';
import { ask, keyOf, type Codec, type Decoded, type Outcome } from './codec.ts';
import type { ClusterPlan, Program } from './servers.ts';

export const REDIS: Program = { command: 'redis-server', debianPackage: 'redis-server' };

const INTEGER_REPLY = /^:(\d+)\r\n/m;

/** A primary and two replicas. Each syncs its append-only file after every write. */
export async function redisPlan(): Promise<ClusterPlan> {
  const ports = await findFreePorts(3);
  const [primary = 0] = ports;
  return {
    name: 'redis',
    program: REDIS,
    arguments: (index, folder) =>
      [
        ['--bind', '127.0.0.1'],
        ['--port', String(ports[index])],
        ['--dir', folder],
        ['--appendonly', 'yes'],
        ['--appendfsync', 'always'],
        // Snapshots and rewrites run in forked processes, whose processor time would not be counted.
        ['--save', ''],
        ['--auto-aof-rewrite-percentage', '0'],
        ['--repl-diskless-sync-delay', '0'],
        index === 0 ? [] : ['--replicaof', '127.0.0.1', String(primary)],
      ].flat(),
    async leaderPort() {
      // PUBLISH is replicated, but stores no key.
      const request = command('PUBLISH', 'ready', '') + command('WAIT', '2', '1000');
      const replicas = await ask(primary, request, /^:\d+\r\n:(\d+)\r\n/);
      if (replicas !== '2') throw new Error(`${replicas} of 2 replicas follow the primary`);
      return primary;
    },
    count: async (port) => Number(await ask(port, command('DBSIZE'), INTEGER_REPLY)),
    newCodec: () => new RedisCodec(),
  };
}

function command(...words: readonly string[]): string {
  let bytes = `*${words.length}\r\n`;
  for (const word of words) bytes += `$${word.length}\r\n${word}\r\n`;
  return bytes;
}

/** Waits without a timeout until one replica has received the connection's writes. */
const WAIT_FOR_REPLICA = command('WAIT', '1', '0');

/** Sends a SET for each text, and one WAIT for all texts of a batch. */
export class RedisCodec implements Codec {
  readonly opening = '';
  /** The number of SETs in each batch whose WAIT is not answered. */
  readonly #batchSizes: number[] = [];
  /** The replies to the SETs of the oldest batch. */
  #setOutcomes: Outcome[] = [];
  #partialLine = '';

  encode(texts: readonly string[]): string {
    this.#batchSizes.push(texts.length);
    let bytes = '';
    for (const text of texts) bytes += command('SET', keyOf(text), text);
    return bytes + WAIT_FOR_REPLICA;
  }

  decode(bytes: string): Decoded {
    const lines = (this.#partialLine + bytes).split('\r\n');
    this.#partialLine = lines.pop() ?? '';
    const outcomes: Outcome[] = [];
    for (const line of lines) {
      if (this.#setOutcomes.length < (this.#batchSizes[0] ?? 0)) {
        this.#setOutcomes.push(line === '+OK' ? 'acknowledged' : 'refused');
        continue;
      }
      const isReplicated = /^:[1-9]/.test(line);
      for (const outcome of this.#setOutcomes) outcomes.push(isReplicated ? outcome : 'refused');
      this.#setOutcomes = [];
      this.#batchSizes.shift();
    }
    return { outcomes, response: '' };
  }
}
