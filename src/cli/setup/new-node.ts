/*
 * Builds the entry in the configuration's `nodes` list for a machine that joins a cluster: its ID, its
 * addresses, and the host name that its TLS certificate covers. An endpoint is one of a node's listening
 * addresses, such as `peer` or `https`.
 */

import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { parse } from 'jsonc-parser';
import { ENDPOINTS } from '../../config/check-cluster.ts';
import { nodeId } from '../../base/ordered-log.ts';
import { formatHost, isWildcardHost, type Address } from '../../config/address.ts';
import type { CertificateFiles, NodeConfig } from '../../config/cluster-config.ts';
import { MAX_NODES } from '../../config/cluster-size.ts';
import { isLoopback } from '../../config/ip-address.ts';
import { entryOf } from '../../config/load-config.ts';
import { withoutSitePorts } from '../../config/site.ts';
import { checkCertificate } from '../../secrets/certificate.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { withValue } from '../edit-config.ts';
import { CliError } from '../output.ts';
import { canListenOn } from '../node/preflight.ts';

const TLS_ENDPOINTS: ReadonlySet<string> = new Set(['clientTls', 'https', 'ircTls']);

/** The node's own addresses. Those of the site are the same on every machine. */
function addressesOf(node: NodeConfig): readonly (readonly [string, Address])[] {
  const own = withoutSitePorts(node);
  return ENDPOINTS.flatMap((key) => (own[key] === undefined ? [] : [[key, own[key]] as const]));
}

export const isLocal = (host: string): boolean => isLoopback(host) || host === 'localhost';

/**
 * Returns the next node ID, such as `n4` after `n1`, `n2` and `n3`. Its number is above every number in use,
 * and above the count of IDs.
 */
export function nextId(used: readonly string[]): string {
  const numbers = used.map((id) => Number(/^n(\d{1,9})$/.exec(id)?.[1] ?? 0));
  const highest = Math.max(new Set(used).size, ...numbers);
  return `n${highest + 1}`;
}

/** Whether this is a loopback host that the node uses beside its own address, for example behind a proxy. */
const isExtraLoopback = (node: NodeConfig, host: string): boolean => isLocal(host) && host !== node.peer.host;

/**
 * Copies a node's entry to another machine's address, with the same ports. The URL of a proxy is kept. So are
 * loopback addresses, unless the whole node runs on one.
 */
export function copyNodeTo(template: NodeConfig, id: string, address: string): NodeConfig {
  const moved = withHosts(template, (_endpoint, host) => (isExtraLoopback(template, host) ? host : address));
  return { ...moved, id: nodeId(id) };
}

/**
 * Returns the node with this host name on its TLS ports, except for those that listen on all addresses, or on
 * a loopback address other than the node's own.
 */
export const withTlsName = (node: NodeConfig, name: string): NodeConfig =>
  withHosts(node, (endpoint, host) =>
    TLS_ENDPOINTS.has(endpoint) && !isWildcardHost(host) && !isExtraLoopback(node, host) ? name : host,
  );

/** Replaces the host of each endpoint. `publicUrl` changes too if it pointed directly at the node. */
function withHosts(node: NodeConfig, hostFor: (endpoint: string, host: string) => string): NodeConfig {
  const addresses = addressesOf(node).map(
    ([endpoint, { host, port }]) => [endpoint, { host: hostFor(endpoint, host), port }] as const,
  );
  const changed: NodeConfig = { ...node, ...Object.fromEntries(addresses) };

  if (node.publicUrl === undefined) return changed;
  const url = new URL(node.publicUrl);
  const endpoint = url.protocol === 'https:' ? 'https' : 'http';
  const oldAddress = node[endpoint];
  const newAddress = changed[endpoint];
  if (oldAddress === undefined || newAddress === undefined) return changed;
  const pointsAtNode = formatHost(oldAddress.host) === url.hostname;
  if (!pointsAtNode) return changed;

  url.hostname = formatHost(newAddress.host);
  return { ...changed, publicUrl: url.origin };
}

/** The hosts of the node's TLS ports. */
export const tlsHostsOf = (node: NodeConfig): readonly string[] =>
  addressesOf(node).flatMap(([endpoint, { host }]) => (TLS_ENDPOINTS.has(endpoint) ? host : []));

/** The certificate of a machine that is about to join. */
export class OwnCertificate {
  readonly #file: string;
  readonly #certificate: X509Certificate;

  /** @throws {CliError} if it is missing, unusable or expired. */
  constructor(files: CertificateFiles) {
    this.#file = files.certFile;
    try {
      this.#certificate = checkCertificate(files);
    } catch (cause) {
      const { message } = cause as Error;
      throw new CliError(`the nodes serve TLS, so this machine needs its own certificate first. ${message}`, {
        cause,
      });
    }
    if (Date.parse(this.#certificate.validTo) < Date.now())
      throw new CliError(`the certificate ${this.#file} has expired. Renew it.`);
  }

  /** Returns a name in the certificate that resolves to this machine. @throws {CliError} if there is none. */
  async findOwnHostName(address: string): Promise<string> {
    for (const name of new Set([...this.#names(), address, hostname()])) {
      // A loopback name is of use only if the node itself is on a loopback address.
      if (isLocal(name) && !isLocal(address)) continue;
      if (this.#covers(name) && (await canListenOn(name))) return name;
    }

    throw this.#mismatchError(
      `this machine (${address})`,
      "Install this machine's own certificate. If it has a wildcard, pass the machine's name with --tls-name.",
    );
  }

  /** @throws {CliError} unless it is valid for all of these hosts. */
  requireNames(hosts: readonly string[]): void {
    const uncovered = hosts.find((host) => !this.#covers(host));
    if (uncovered !== undefined)
      throw this.#mismatchError(
        uncovered,
        "Install this machine's own certificate, or pass one of its names with --tls-name.",
      );
  }

  #covers(host: string): boolean {
    const match = isIP(host) === 0 ? this.#certificate.checkHost(host) : this.#certificate.checkIP(host);
    return match !== undefined;
  }

  /** Returns the certificate's subject alternative names, or else its common name. */
  #names(): readonly string[] {
    const { subjectAltName = '', subject } = this.#certificate;
    const names = Array.from(
      subjectAltName.matchAll(/(?:DNS|IP Address):([\w*.:-]+)/g),
      ([, name = '']) => name,
    );
    if (names.length > 0) return names;

    const commonName = /^CN=([\w*.-]+)$/m.exec(subject)?.[1];
    return [commonName ?? 'no host'];
  }

  #mismatchError(expectedHost: string, fix: string): CliError {
    return new CliError(
      `the certificate ${this.#file} is for ${joinWithAnd(this.#names())}, not for ${expectedHost}, so clients would reject it. ${fix}`,
    );
  }
}

/**
 * Chooses the entry that leaves a configuration when the node `id` is added to it, if any.
 * @param listed the IDs in that configuration.
 * @param members the IDs of the cluster's members.
 */
export function entryToDrop(
  listed: readonly string[],
  id: string,
  replaced: string | undefined,
  members: readonly string[],
): string | undefined {
  const others = listed.filter((other) => other !== id);

  // A node that is alone in its configuration founds a new cluster, so the last other entry must stay.
  if (others.length <= 1) return undefined;
  if (replaced !== undefined && others.includes(replaced)) return replaced;

  // A full list drops a former member, or else its last entry. It need not have all members, because it only
  // has to lead to the cluster.
  if (others.length < MAX_NODES) return undefined;
  return others.find((other) => !members.includes(other)) ?? others.at(-1);
}

/**
 * Edits the text of a valid configuration to add `node` and remove `replaced`. All other text is preserved,
 * including comments.
 */
export function withNode(text: string, node: NodeConfig, replaced: string | undefined): string {
  const nodesIn = (json: string) => (parse(json) as { nodes: readonly { id: string }[] }).nodes;
  const indexIn = (json: string, id: string | undefined): number =>
    nodesIn(json).findIndex((listed) => listed.id === id);

  const ownIndex = indexIn(text, node.id);
  const entry = entryOf(node);
  // Overwrite the node's own entry, or else the replaced node's. If neither exists, the index is -1, which
  // appends.
  const targetIndex = ownIndex === -1 ? indexIn(text, replaced) : ownIndex;
  const isUpToDate = isDeepStrictEqual(nodesIn(text)[ownIndex], entry);
  const added = isUpToDate ? text : withValue(text, ['nodes', targetIndex], entry);

  // If the replaced node is still listed, delete it by setting it to undefined.
  const replacedIndex = replaced === node.id ? -1 : indexIn(added, replaced);
  return replacedIndex === -1 ? added : withValue(added, ['nodes', replacedIndex], undefined);
}
