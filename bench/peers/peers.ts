import { InvalidArgumentError } from 'commander';
import packageJson from '../../package.json' with { type: 'json' };
import { ClusterSystem } from '../system/cluster-system.ts';
import { RelaySystem } from '../system/relay-system.ts';
import type { System } from '../system/system.ts';
import { ETCD, etcdPlan } from './etcd.ts';
import { NATS, natsPlan } from './nats.ts';
import { REDIS, redisPlan } from './redis.ts';
import { installedVersion, Servers, type Program } from './servers.ts';

export const PEER_NAMES = ['conclave', 'relay', 'etcd', 'nats', 'redis'] as const;
export type PeerName = (typeof PEER_NAMES)[number];

export interface Peer {
  /** What must be installed. Null for a system in this repository. */
  readonly program: Program | null;
  /** What an acknowledgement means in this configuration. */
  readonly guarantee: string;
  /** Leaves nothing behind if it fails, or if the signal aborts. */
  readonly start: (signal: AbortSignal) => Promise<System>;
}

export const PEERS: Readonly<Record<PeerName, Peer>> = {
  conclave: {
    program: null,
    guarantee: 'Raft. A message is synced to disk on two of three nodes, and applied. Failover is automatic.',
    start: (signal) => ClusterSystem.start({ signal }),
  },
  relay: {
    program: null,
    guarantee:
      'A line is synced to disk in two of three Node.js processes. There is no consensus, state or failover.',
    start: (signal) => RelaySystem.start('lines', signal),
  },
  etcd: {
    program: ETCD,
    guarantee: 'Raft. A put is synced to disk on two of three members, and applied. Failover is automatic.',
    start: async (signal) => Servers.start(await etcdPlan(), signal),
  },
  nats: {
    program: NATS,
    guarantee:
      'Raft. A message has reached two of three servers, but JetStream syncs only on a timer, so a power failure can lose it. Failover is automatic.',
    start: async (signal) => Servers.start(await natsPlan(), signal),
  },
  redis: {
    program: REDIS,
    guarantee:
      "A SET is synced to disk on the primary, and one of two replicas has received it. WAIT promises nothing about a replica's disk. There is no consensus or failover. Each server compacts its append-only file at Redis's default thresholds, and writes no other snapshots.",
    start: async (signal) => Servers.start(await redisPlan(), signal),
  },
};

/** Parses a list such as `conclave,redis`. */
export function parsePeers(text: string): readonly PeerName[] {
  return [...new Set(text.split(','))].map((word) => {
    const name = PEER_NAMES.find((known) => known === word);
    if (name === undefined) throw new InvalidArgumentError(`Systems are ${PEER_NAMES.join(', ')}.`);
    return name;
  });
}

export interface PeerDescription<Name extends string = string> {
  readonly name: Name;
  readonly version: string;
  readonly guarantee: string;
}

/** Throws if a program is missing. The error has the command that installs all missing ones. */
export function describePeers(
  names: readonly PeerName[],
  findVersion: (program: Program) => string | null = installedVersion,
): readonly PeerDescription<PeerName>[] {
  const missing: Program[] = [];
  const descriptions = names.map((name) => {
    const { program, guarantee } = PEERS[name];
    if (program === null) return { name, version: packageJson.version, guarantee };
    const version = findVersion(program);
    if (version === null) missing.push(program);
    return { name, version: version ?? '', guarantee };
  });
  if (missing.length === 0) return descriptions;
  const commands = missing.map(({ command }) => command).join(', ');
  const packages = missing.map(({ debianPackage }) => debianPackage).join(' ');
  throw new Error(
    `Not installed: ${commands}. Choose other systems with --systems, or run: sudo apt-get install ${packages}`,
  );
}
