/**
 * The network between replicas of `conclave/raft`, over TCP. Imports nothing beyond Node. See
 * docs/reference/raft-library.md.
 */
import { describeValue, type OptionNames } from '../../base/arguments.ts';
import { MIB } from '../../base/units.ts';
import { parseAddress } from '../../config/address.ts';
import {
  MIN_SECRET_CHARACTERS,
  PLAIN,
  peerKey,
  credentialsFor,
  type Credentials,
} from '../../secrets/cluster-keys.ts';
import { nodeId } from '../../base/ordered-log.ts';
import type { PeerAddress, PeerNetworkListener } from '../../raft/driver/peers.ts';
import {
  NETWORKS_WITHOUT_COPIES,
  ReplicaOptionsError,
  type ReplicaNetwork,
  assertKnownOptions,
} from '../../raft/library/replica-options.ts';
import { isPeerName } from './protocol.ts';
import type { PeerLinkEvent } from './link-event.ts';
import { PeerLinks } from './peer-links.ts';

export type { PeerLinkEvent } from './link-event.ts';
export { ListenError } from '../listen-error.ts';
export { ReplicaOptionsError } from '../../raft/library/replica-options.ts';
export type {
  Greeting,
  PeerAddress,
  PeerNetwork,
  PeerNetworkListener,
  VersionRange,
} from '../../raft/driver/peers.ts';
export type { ReplicaNetwork } from '../../raft/library/replica-options.ts';
export type { NodeId } from '../../base/ordered-log.ts';

const MAX_FRAME_BYTES = 128 * MIB;
/**
 * Leaves ample room for the headers around a command. An oversized frame would be resent forever, and block
 * everything after it.
 */
const MAX_COMMAND_BYTES = MAX_FRAME_BYTES - 64 * 1024;
const MAX_QUEUE_BYTES = 64 * MIB;

/** Options of `tcpNetwork`. */
export interface TcpNetworkOptions {
  /**
   * `host:port` to listen on, if that is not the address at which the others reach this node: `0.0.0.0:7001`
   * in a container.
   */
  readonly listenOn?: string;
  /**
   * Secrets that all nodes share, each 32 characters or more. Nodes use them to authenticate each other and
   * encrypt their connections. Without a secret, anyone who can reach the port is trusted.
   *
   * A node accepts any of them, and tries them in this order. To rotate the secret of a running cluster,
   * first give every node `[new, old]`, then only `[new]`.
   */
  readonly secrets?: readonly string[];
  /**
   * Whether plain (unauthenticated) connections are accepted (`taken`) despite `secrets`. The default is
   * `refused`. Accept them only while a running cluster gets its first secret node by node.
   */
  readonly plain?: 'taken' | 'refused';
  /** Called with events of the connections, for a log. */
  readonly observe?: (event: PeerLinkEvent) => void;
}

const TCP_OPTIONS: OptionNames<TcpNetworkOptions> = {
  listenOn: true,
  secrets: true,
  plain: true,
  observe: true,
};

/**
 * The network between replicas, over TCP, for the option `network` of `startReplica`:
 *
 *     const addresses = { n1: '10.0.0.1:7001', n2: '10.0.0.2:7001', n3: '10.0.0.3:7001' };
 *     const network = tcpNetwork(addresses);
 *     const nodes = Object.keys(addresses);
 *     const replica = await startReplica({ id: 'n1', nodes, network, folder, machine });
 *
 * It listens at the node's own address, keeps a connection to each other node, and ends with the replica.
 * Without the option `secrets`, any program that reaches the port can pose as a node, and nothing is
 * encrypted. In that case, make sure that only the cluster's nodes can reach the port.
 *
 * `startReplica` then rejects with `ListenError` if the address cannot be listened on.
 * @param addresses `host:port` of each node by its name, this one included. A node that has moved is found
 *   where this says.
 * @throws {ReplicaOptionsError} if an address is invalid, a name has other than 1 to 64 visible ASCII
 *   characters, or a secret is too short.
 */
export function tcpNetwork(
  addresses: Readonly<Record<string, string>>,
  options: TcpNetworkOptions = {},
): (listener: PeerNetworkListener) => Promise<ReplicaNetwork> {
  assertKnownOptions('tcpNetwork', options, TCP_OPTIONS);

  const configured = new Map(Object.entries(readAddresses(addresses)));
  const { listenOn, observe = () => undefined } = options;
  const credentials = readCredentials(options);
  const listenAddress = listenOn === undefined ? undefined : readAddress('listenOn', listenOn);

  return async (listener) => {
    // Read this node's own name and protocol versions from a greeting (its handshake). Any recipient will do.
    const { from: self, versions } = listener.greetingFor(nodeId(''));
    const ownAddress = configured.get(self);
    if (ownAddress === undefined)
      throw new ReplicaOptionsError(
        `tcpNetwork also needs the address of ${self} itself; it has those of ${[...configured.keys()].join(', ')}.`,
      );

    const links = new PeerLinks({
      self,
      listenOn: listenAddress ?? readAddress(self, ownAddress),
      peers: [...configured].map(([name, address]) => ({ id: nodeId(name), address })),
      versions,
      listener,
      maxFrameBytes: MAX_FRAME_BYTES,
      maxQueueBytes: MAX_QUEUE_BYTES,
      observe,
      credentials: () => credentials,
      secretAdvice: 'give tcpNetwork the same secrets on all nodes',
    });
    await links.open();

    const network = replicaNetworkOf(links, configured);
    NETWORKS_WITHOUT_COPIES.add(network);
    return network;
  };
}

/** Gives the links the interface that a replica needs. `configured` has the addresses of `tcpNetwork`. */
function replicaNetworkOf(links: PeerLinks, configured: ReadonlyMap<string, string>): ReplicaNetwork {
  // An address given to `tcpNetwork` overrides the one in the cluster's log.
  const withConfiguredAddress = (peer: PeerAddress): PeerAddress => {
    const address = configured.get(peer.id);
    return address === undefined ? peer : { id: peer.id, address };
  };

  return {
    maxCommandBytes: MAX_COMMAND_BYTES,
    takesAddress: (id, address) => configured.has(id) || parseAddress(address) !== undefined,
    nameProblem,
    addressOf: (id) => configured.get(id),
    send: (to, frames) => links.send(to, frames),
    setPeers: (peers) => links.setPeers(peers.map(withConfiguredAddress)),
    [Symbol.asyncDispose]: () => links.close(),
  };
}

function readCredentials({ secrets = [], plain = 'refused' }: TcpNetworkOptions): readonly Credentials[] {
  if (!Array.isArray(secrets) || secrets.some((secret: unknown) => !isSecret(secret)))
    throw new ReplicaOptionsError(
      `secrets must be an array of strings of ${MIN_SECRET_CHARACTERS} characters or more, such as randomBytes(32).toString('base64url').`,
    );
  return secrets.length === 0 ? PLAIN : credentialsFor(secrets.map(peerKey), plain);
}

const isSecret = (secret: unknown): boolean =>
  typeof secret === 'string' && secret.length >= MIN_SECRET_CHARACTERS;

const nameProblem = (name: string): string | null =>
  isPeerName(name)
    ? null
    : `Over TCP the name of a node must have 1 to 64 visible ASCII characters, not ${describeValue(name)}.`;

function readAddresses(addresses: unknown): Readonly<Record<string, string>> {
  if (typeof addresses !== 'object' || addresses === null || Array.isArray(addresses))
    throw new ReplicaOptionsError(
      `tcpNetwork takes the addresses of the nodes by their names, { n1: '10.0.0.1:7001', … }, not ${describeValue(addresses)}.`,
    );
  for (const [name, address] of Object.entries(addresses)) {
    const problem = nameProblem(name);
    if (problem !== null) throw new ReplicaOptionsError(problem);
    readAddress(name, address);
  }
  return addresses as Readonly<Record<string, string>>;
}

function readAddress(owner: string, text: unknown) {
  const address = typeof text === 'string' ? parseAddress(text) : undefined;
  if (address === undefined)
    throw new ReplicaOptionsError(
      `The address of ${owner} must be host:port, as in 10.0.0.1:7001, not ${describeValue(text)}.`,
    );
  return address;
}
