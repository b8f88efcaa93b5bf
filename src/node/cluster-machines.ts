/* The IP addresses of the cluster's machines. They may use a node's plain ports even if it has TLS ports. */

import { isIP } from 'node:net';
import { parseAddress } from '../config/address.ts';
import { Networks } from '../config/limits-schema.ts';
import type { MemberAddresses } from '../raft/driver/members-payload.ts';
import { addressesOf } from '../transport/peers/outgoing-connection.ts';

/** Members come and go, and their names may move to other addresses. */
const REFRESH_EVERY_MS = 10_000;

/** Looks the hosts up in the background, so that no client waits for DNS, or can cause a lookup. */
export class ClusterMachines {
  readonly #members: () => readonly MemberAddresses[];
  readonly #timer = setInterval(() => this.refresh(), REFRESH_EVERY_MS).unref();
  /** The last known addresses of each host. A failed lookup changes nothing. */
  #byHost = new Map<string, readonly string[]>();
  #addresses: readonly string[] = [];
  readonly #networks = new Networks(() => this.#addresses);

  constructor(members: () => readonly MemberAddresses[]) {
    this.#members = members;
    this.refresh();
  }

  has(address: string): boolean {
    return this.#networks.has(address);
  }

  refresh(): void {
    const hosts = this.#members()
      .flatMap(({ peer, client, http }) => [peer, client, http])
      .flatMap((address) => parseAddress(address)?.host ?? []);
    this.#byHost = new Map(hosts.map((host) => [host, isIP(host) ? [host] : (this.#byHost.get(host) ?? [])]));
    this.#collect();

    for (const host of this.#byHost.keys()) if (isIP(host) === 0) void this.#lookUp(host);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
  }

  async #lookUp(host: string): Promise<void> {
    const found = await addressesOf(host).catch(() => null);
    if (found === null || !this.#byHost.has(host)) return;

    const addresses = found.map(({ address }) => address);
    this.#byHost.set(host, addresses);
    this.#collect();
  }

  #collect(): void {
    this.#addresses = [...this.#byHost.values()].flat();
  }
}
