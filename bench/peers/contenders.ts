/*
 * Lists what a run of `peers` measures: the chosen systems, and variants of Conclave. A variant takes part in
 * the same rounds as any other system, so the report has its ratio to Conclave as it ships.
 */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { releaseIn } from '../releases/release.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { describePeers, PEERS, type Peer, type PeerDescription, type PeerName } from './peers.ts';

export interface Contender extends PeerDescription {
  readonly start: Peer['start'];
}

export interface ContenderChoice {
  readonly systems: readonly PeerName[];
  /** Adds a Conclave whose nodes get these V8 flags after their own. Spaces separate the flags. */
  readonly v8Flags?: string;
  /** Adds the Conclave of the built clone in this folder. */
  readonly beside?: string;
}

/** Returns the contenders in the order of the first round. Throws if something is not installed. */
export function chooseContenders({ systems, v8Flags, beside }: ContenderChoice): readonly Contender[] {
  const peers = describePeers(systems).map((peer) => ({ ...peer, start: PEERS[peer.name].start }));
  if (v8Flags === undefined && beside === undefined) return peers;

  const conclave = peers.find(({ name }) => name === 'conclave');
  if (conclave === undefined)
    throw new Error('--v8-flags and --beside compare with Conclave. Add conclave to --systems.');

  // Conclave runs between its variants, because the machine's speed drifts within a round.
  return [
    ...(beside === undefined ? [] : [inClone(beside)]),
    conclave,
    ...(v8Flags === undefined ? [] : [withFlags(conclave, v8Flags)]),
    ...peers.filter((peer) => peer !== conclave),
  ];
}

function withFlags(conclave: Contender, v8Flags: string): Contender {
  const extraFlags = v8Flags.trim().split(/\s+/);
  if (!extraFlags.every((flag) => flag.startsWith('--')))
    throw new Error('Each V8 flag must start with two dashes, as in --v8-flags=--no-maglev.');

  return {
    ...conclave,
    name: `conclave ${extraFlags.join(' ')}`,
    start: (signal) => ClusterSystem.start({ extraFlags, signal }),
  };
}

function inClone(folder: string): Contender {
  const { name, program } = releaseIn(folder);
  if (!existsSync(program)) throw new Error(`${program} does not exist. Give --beside a clone of Conclave.`);

  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string };
  return {
    name: `conclave in ${name}`,
    version,
    guarantee: PEERS.conclave.guarantee,
    start: (signal) => ClusterSystem.start({ program, signal }),
  };
}
