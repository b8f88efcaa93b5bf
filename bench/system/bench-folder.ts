import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterConfig } from '../../src/config/cluster-config.ts';
import { TimingsSchema } from '../../src/config/limits-schema.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../src/secrets/secret-file.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { reservePorts } from './ports.ts';

const PORTS_PER_NODE = 4;
/** A node refuses an election timeout of fewer heartbeats. */
const MIN_HEARTBEATS_PER_TIMEOUT = 3;

/** Raised so that no run hits a limit. Timings and durability settings stay at their defaults. */
export const RAISED_LIMITS = {
  mailboxMessages: 1_000_000,
  storedMessages: 50_000_000,
  accounts: 1_000_000,
  connections: 50_000,
  connectionsPerAddress: 50_000,
  commandsPerSecond: 10_000_000,
} as const;

/**
 * For a busy machine, where the defaults cause elections and timeouts. Only processor time is worth measuring
 * there.
 */
const PATIENT_TIMINGS = { electionTimeoutMs: 3_000, nodeSilenceMs: 60_000, commandTimeoutMs: 120_000 };

/** A temporary folder with the configuration of a cluster on free local ports. */
export interface BenchFolder {
  readonly path: string;
  readonly config: ClusterConfig;
  remove(): void;
}

/**
 * `storage` overrides the default storage settings. `peers` chooses whether traffic between nodes is
 * encrypted. `heartbeatMs` replaces the default heartbeat. `limits` are added to the raised ones.
 */
export async function makeBenchFolder(
  nodeCount: number,
  storage: Readonly<Record<string, number>> = {},
  peers: 'plain' | 'encrypted' = 'plain',
  heartbeatMs?: number,
): Promise<BenchFolder> {
  const ports = await reservePorts(nodeCount * PORTS_PER_NODE);
  const addressOf = (index: number): string => `127.0.0.1:${ports[index] ?? 0}`;
  const nodes = Array.from({ length: nodeCount }, (_, index) => {
    const first = index * PORTS_PER_NODE;
    return {
      id: `n${index + 1}`,
      peer: addressOf(first),
      client: addressOf(first + 1),
      http: addressOf(first + 2),
      irc: addressOf(first + 3),
    };
  });
  const path = mkdtempSync(join(tmpdir(), 'conclave-bench-'));
  const file = join(path, 'cluster.config.json');
  const secretFile = peers === 'plain' ? null : join(path, SECRET_FILE_NAME);
  if (secretFile !== null)
    writeSecretFile(secretFile, { secrets: [newSecret()], plainPeers: 'refused', operators: [] });
  const timings = timingsFor(heartbeatMs);
  const written = {
    dataDir: './data',
    nodes,
    timings,
    storage,
    limits: RAISED_LIMITS,
    secretFile,
    signUp: 'open',
    // Most users of the benchmarks have no password, because hashing is slow.
    openAccounts: 'everywhere',
  };
  writeFileSync(file, JSON.stringify(written, null, 2));
  return {
    path,
    config: loadConfig(file),
    remove: () => rmSync(path, { recursive: true, force: true, maxRetries: 5 }),
  };
}

/** The timings that differ from the defaults. A slow heartbeat raises the election timeout if need be. */
function timingsFor(heartbeatMs: number | undefined): Readonly<Record<string, number>> {
  const timings = process.env['CONCLAVE_BENCH_BUSY'] === undefined ? {} : PATIENT_TIMINGS;
  if (heartbeatMs === undefined) return timings;

  const usualTimeoutMs = TimingsSchema.parse(timings).electionTimeoutMs;
  const electionTimeoutMs = Math.max(usualTimeoutMs, MIN_HEARTBEATS_PER_TIMEOUT * heartbeatMs);
  return { ...timings, heartbeatMs, electionTimeoutMs };
}
