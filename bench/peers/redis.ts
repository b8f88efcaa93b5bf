import { reservePorts } from '../system/ports.ts';
import type { Compactions } from '../system/system.ts';
import { ask, keyOf, type Codec, type Decoded, type Outcome } from './codec.ts';
import type { ClusterPlan, Program } from './servers.ts';

export const REDIS: Program = { command: 'redis-server', debianPackage: 'redis-server' };

const INTEGER_REPLY = /^:(\d+)\r\n/m;
/** The lines of a reply to INFO, which ends with an empty line. */
const INFO_REPLY = /^\$\d+\r\n(.*)\r\n\r\n/s;

/**
 * A primary and two replicas. Each syncs its append-only file after every write. With Redis's defaults, it
 * rewrites that file whenever it has doubled, from 64 MiB on.
 */
export async function redisPlan(): Promise<ClusterPlan> {
  const ports = await reservePorts(3);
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
        // A rewrite starts with a snapshot, so periodic snapshots would do that work twice.
        ['--save', ''],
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
    async compactions() {
      const request = command('INFO', 'persistence');
      return parseRewrites(await Promise.all(ports.map((port) => ask(port, request, INFO_REPLY))));
    },
  };
}

/** Adds up the rewrites of the append-only files, from each server's reply to `INFO persistence`. */
export function parseRewrites(replies: readonly string[]): Compactions {
  let started = 0;
  for (const reply of replies) {
    const [, count] = /^aof_rewrites:(\d+)/m.exec(reply) ?? [];
    if (count === undefined) throw new Error('This Redis does not count its rewrites. Install 7.0 or later.');
    started += Number(count);
  }

  const isPending = replies.some((reply) => /^aof_rewrite_(?:in_progress|scheduled):1/m.test(reply));
  return { started, isPending };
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
