/*
 * `conclave address IP` runs keepalived, which moves that "floating" address to another machine after a
 * failure. It writes keepalived's file, and writes it again when the local node reports other members.
 *
 * deploy/conclave-address@.service runs this as root. The node's user can edit the cluster's configuration,
 * so no text from there may reach keepalived. That is why the floating address comes from the unit's name,
 * and why the peers' host names are resolved to IP addresses first.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { dialAddress, parseAddress } from '../../config/address.ts';
import type { NodeConfig } from '../../config/cluster-config.ts';
import { replaceFile } from '../../disk/durable-files.ts';
import { queryNode } from '../api/query-node.ts';
import { configToRun, nodeOfThisMachine } from '../node/preflight.ts';
import { CliError, EXIT, printError, printLines } from '../output.ts';
import { addressTowards } from '../setup/system.ts';
import { keepalivedFile } from './keepalived-file.ts';
import { localAddresses, ownAddressInSubnetOf } from './local-network.ts';

export interface AddressOptions {
  readonly config?: string;
  /** Where to write keepalived's files. */
  readonly folder: string;
}

const POLL_EVERY_MS = 1_000;
/**
 * How long keepalived still sends its heartbeats (VRRP advertisements) to a machine that was removed from the
 * cluster. That machine needs several seconds to notice that its node no longer serves. If the heartbeats
 * stopped at once, it would claim the floating address after one second.
 */
const KEEP_REMOVED_MS = 10_000;

/** Runs until keepalived ends. @returns 1 unless a signal has stopped it. */
export async function addressCommand(floating: string, options: AddressOptions): Promise<number> {
  if (isIP(floating) === 0) throw new CliError(`${floating}: must be an IP address.`);

  const { file: configFile, nodes } = configToRun(options, process.cwd());
  const own = await nodeOfThisMachine(nodes);
  if (own === undefined) throw new CliError(`${configFile} lists no node of this machine.`);

  // The configuration names the peers until the node answers.
  const file = join(options.folder, 'keepalived.conf');
  const configuredPeers = nodes.filter((node) => node !== own).map(({ peer }) => peer.host);
  const withRecentlyRemoved = rememberingPeers();
  let text = await fileFor(floating, own, withRecentlyRemoved((await peersOf(own)) ?? configuredPeers));
  replaceFile(file, text);

  const keepalived = startKeepalived(file, options.folder);
  const stopping = new AbortController();
  const stop = (): void => {
    stopping.abort();
    keepalived.kill('SIGTERM');
  };
  process.on('SIGTERM', stop).on('SIGINT', stop);

  // `once` rejects if the program cannot be started.
  const ended = once(keepalived, 'exit').catch(({ message }: Error) =>
    printError(`conclave: keepalived did not start (${message}).`),
  );
  while ((await Promise.race([ended, sleep(POLL_EVERY_MS, 'still-running')])) === 'still-running') {
    // While the node or the network is down, the last file stays.
    const members = await peersOf(own);
    if (members === null) continue;

    const peers = withRecentlyRemoved(members);
    const next = await fileFor(floating, own, peers).catch(() => text);
    if (next === text || stopping.signal.aborted) continue;

    text = next;
    replaceFile(file, text);
    keepalived.kill('SIGHUP');
    printLines(`keepalived's peers are now: ${peers.join(', ') || 'none'}`);
  }
  return stopping.signal.aborted ? EXIT.ok : EXIT.failed;
}

/** Returns a function that takes the present peers, and adds those removed within `KEEP_REMOVED_MS`. */
function rememberingPeers(): (hosts: readonly string[]) => readonly string[] {
  const dropAtMs = new Map<string, number | 'still-a-member'>();

  return (hosts) => {
    const nowMs = performance.now();
    // Treat every peer of the last call as removed. The second loop reverses that for the present ones.
    for (const [host, atMs] of dropAtMs) {
      if (atMs === 'still-a-member') dropAtMs.set(host, nowMs + KEEP_REMOVED_MS);
      else if (atMs <= nowMs) dropAtMs.delete(host);
    }
    for (const host of hosts) dropAtMs.set(host, 'still-a-member');
    return [...dropAtMs.keys()];
  };
}

/** The hosts of the other members; null if the node does not answer, or has no members yet. */
async function peersOf({ id, http }: NodeConfig): Promise<readonly string[] | null> {
  const answer = await queryNode(id, http);
  if (answer.kind === 'down' || answer.status.members.length === 0) return null;

  const others = answer.status.members.filter((member) => member.id !== id);
  return others.flatMap(({ peer }) => parseAddress(peer)?.host ?? []);
}

/** @throws {CliError} if this machine is not in the address's subnet, or a host cannot be resolved. */
async function fileFor(floating: string, node: NodeConfig, hosts: readonly string[]): Promise<string> {
  const inSubnet = ownAddressInSubnetOf(floating);
  if (inSubnet === undefined)
    throw new CliError(`no interface of this machine has ${floating} in its subnet.`);

  const family = isIP(floating);
  const peers = await Promise.all(hosts.map((host) => addressOf(host, family)));

  const source = peers[0] === undefined ? inSubnet.address : await addressTowards(peers[0]);
  const towardsPeers = localAddresses().find(({ address }) => address === source) ?? inSubnet;
  return keepalivedFile({
    floating,
    floatingInterface: inSubnet.interfaceName,
    peerInterface: towardsPeers.interfaceName,
    own: towardsPeers.address,
    peers: [...new Set(peers)],
    node: dialAddress(node.http),
  });
}

async function addressOf(host: string, family: number): Promise<string> {
  const found = await lookup(host, { family }).catch(() => null);
  if (found?.family !== family) throw new CliError(`${host} has no IPv${family} address.`);
  return found.address;
}

function startKeepalived(file: string, folder: string): ChildProcess {
  const files = [`--use-file=${file}`, `--pid=${folder}/main.pid`, `--vrrp_pid=${folder}/vrrp.pid`];
  const flags = ['--dont-fork', '--vrrp', '--log-console', '--no-syslog'];
  return spawn('keepalived', [...flags, ...files], { stdio: 'inherit' });
}
