/*
 * Decides who may use the plain ports of a node that also has TLS ports. Passwords, codes and messages cross
 * the network unencrypted there. So those ports serve only the node's own machine, the cluster's machines and
 * the trusted proxies. Plain IRC needs no check, because it listens only on loopback.
 */

import { formatAddress, formatHost, httpsUrlOf, isWildcardHost, type Address } from '../config/address.ts';
import type { ClusterConfig, NodeConfig } from '../config/cluster-config.ts';
import { isLoopback, unmapIPv4 } from '../config/ip-address.ts';
import { Networks } from '../config/limits-schema.ts';
import type { PipeListener } from './pipe/pipe-context.ts';

/** The two ends of a TCP connection. */
interface Ends {
  readonly remoteAddress?: string | undefined;
  readonly localAddress?: string | undefined;
}

const NO_PROXIES: readonly string[] = [];

export const hasTlsPort = ({ clientTls, https, ircTls }: NodeConfig): boolean =>
  (clientTls ?? https ?? ircTls) !== undefined;

export class PlainPorts {
  readonly #self: NodeConfig;
  readonly #config: ClusterConfig;
  readonly #machines: Pick<Networks, 'has'>;
  readonly #pipeProxies: Networks;
  readonly #httpProxies: Networks;
  readonly #onRefusal: (sender: string) => void;

  /**
   * @param config the settings in force, which may change.
   * @param machines the IP addresses of the cluster's machines.
   * @param onRefusal gets the IP address of each sender that `reportRefusal` names.
   */
  constructor(
    self: NodeConfig,
    config: ClusterConfig,
    machines: Pick<Networks, 'has'>,
    onRefusal: (sender: string) => void,
  ) {
    this.#onRefusal = onRefusal;
    this.#self = self;
    this.#config = config;
    this.#machines = machines;
    this.#pipeProxies = new Networks(() => config.strangers.trustedProxies);
    this.#httpProxies = new Networks(() => config.strangers.httpProxies ?? NO_PROXIES);
  }

  /** Describes a new connection to the `client` port. */
  describeClient(ends: Ends): Pick<PipeListener, 'isRemote' | 'tlsAdvice'> {
    if (this.#isInCluster(ends)) return {};
    if (!hasTlsPort(this.#self) || this.#pipeProxies.has(remoteOf(ends))) return { isRemote: true };

    const { clientTls } = this.#self;
    const tlsAdvice =
      clientTls === undefined
        ? "ask an operator to set this node's clientTls address"
        : `connect to tls://${addressFor(clientTls, ends)}`;
    return { isRemote: true, tlsAdvice };
  }

  /** Whether an unencrypted connection to the `http` port may use only the routes for monitoring. */
  restrictsHttp(ends: Ends): boolean {
    return hasTlsPort(this.#self) && !this.#isInCluster(ends) && !this.#httpProxies.has(remoteOf(ends));
  }

  /** Warns the operator of a refused HTTP request, because nobody may read the replies to a webhook. */
  reportRefusal(ends: Ends): void {
    if (ends.remoteAddress !== undefined) this.#onRefusal(remoteOf(ends));
  }

  /**
   * Where a refused HTTP client should go, such as `https://chat.example.com`; null if there is no such
   * place.
   * @param hostname the name under which the client has reached this machine, if it gave one.
   */
  httpsOrigin(ends: Ends, hostname?: string): string | null {
    const { id, https } = this.#self;
    const publicUrl = this.#config.nodes.find((node) => node.id === id)?.publicUrl ?? '';
    if (/^https:/i.test(publicUrl)) return publicUrl;
    if (https === undefined) return null;
    return isWildcardHost(https.host) ? `https://${addressFor(https, ends, hostname)}` : httpsUrlOf(https);
  }

  /** A program that connects to an address of its own machine has that address as its source. */
  #isInCluster(ends: Ends): boolean {
    const remote = remoteOf(ends);
    if (remote === '') return false;
    return isLoopback(remote) || ends.remoteAddress === ends.localAddress || this.#machines.has(remote);
  }
}

const remoteOf = ({ remoteAddress = '' }: Ends): string => unmapIPv4(remoteAddress);

/** A port that listens on all addresses is named with the host that the client has just used. */
function addressFor(address: Address, { localAddress = '' }: Ends, hostname?: string): string {
  if (!isWildcardHost(address.host)) return formatAddress(address);
  return `${hostname ?? formatHost(unmapIPv4(localAddress))}:${address.port}`;
}
