/*
 * A cluster without a secret is a trial. Its nodes cannot authenticate each other, so it must stay on one
 * machine: every address is on loopback, and there is no `publicUrl`, which would imply a proxy.
 */

import { formatAddress, parseAddress } from './address.ts';
import { ENDPOINTS } from './check-cluster.ts';
import type { ClusterConfig } from './cluster-config.ts';
import { isLoopback, isLoopbackHost } from './ip-address.ts';

/** A node's addresses as `host:port`. An empty one is unknown. */
type NodeAddresses = { readonly id: string } & Readonly<Partial<Record<(typeof ENDPOINTS)[number], string>>>;

/** What a cluster has stored in its log. */
export interface StoredSetup {
  /** The shared settings by name. */
  readonly shared?: Readonly<Record<string, unknown>> | null | undefined;
  readonly members?: readonly NodeAddresses[];
}

/** How a cluster gets its first secret. A stopped node goes first, or a restart could cost the majority. */
export const SECRET_STEPS =
  'Run "npx --no conclave secret new" on one machine, and copy the files as it shows. ' +
  'Start any stopped node, and restart the others one at a time. Then run "npx --no conclave secret finish"';

export const isTrial = ({ secretFile = null }: Pick<ClusterConfig, 'secretFile'>): boolean =>
  secretFile === null;

/** Whether a shared setting is the URL of all nodes, or that of one, such as `n1.publicUrl`. */
export const isPublicUrlSetting = (name: string): boolean => /(^|\.)publicUrl$/.test(name);

/** Names the node's first address beyond loopback, as a clause; null if it has none. */
export function addressBeyondLoopback(node: NodeAddresses): string | null {
  const endpoint = ENDPOINTS.find((name) => {
    const host = parseAddress(node[name] ?? '')?.host;
    return host !== undefined && !isLoopbackHost(host) && !isLoopback(host);
  });
  if (endpoint === undefined) return null;
  return `the ${endpoint} address of ${node.id} (${node[endpoint]}) is not on loopback`;
}

/**
 * Says why a cluster without a secret may not run as a trial, in a clause that follows "because". Returns
 * null if it may, or if it has a secret. Pure.
 */
export function whySecretIsNeeded(config: ClusterConfig, stored: StoredSetup = {}): string | null {
  if (!isTrial(config)) return null;

  // A member's addresses in the file replace its stored ones. So check stored ones only if the file omits it.
  const unlisted = (stored.members ?? []).filter(({ id }) => config.nodes.every((node) => node.id !== id));
  const configured = config.nodes.map((node): NodeAddresses => {
    const addresses = ENDPOINTS.map((name) => [name, node[name] && formatAddress(node[name])]);
    return { id: node.id, ...Object.fromEntries(addresses) };
  });
  const address = [...configured, ...unlisted].map(addressBeyondLoopback).find((clause) => clause !== null);
  if (address !== undefined) return address;

  const [name, url] = Object.entries(stored.shared ?? {}).find(([key]) => isPublicUrlSetting(key)) ?? [];
  if (name !== undefined) return `the cluster stores ${name}=${String(url)}`;

  const withUrl = config.nodes.find(({ publicUrl }) => publicUrl !== undefined);
  return withUrl === undefined ? null : `${withUrl.id} has a publicUrl in ${config.file}`;
}

/** The refusal of a change that only a cluster with a secret may make. `why` is a clause. */
export const needsSecretText = (why: string): string =>
  `Nothing was done: this needs a secret, because ${why}. ${SECRET_STEPS}.`;

/** A node cannot run, because its cluster has no secret and is more than a trial. */
export class SecretNeededError extends Error {
  override readonly name = 'SecretNeededError';
  readonly code = 'SECRET_NEEDED';

  /** @param why a clause from `whySecretIsNeeded`. */
  constructor({ file, origin, dataDirSource, fault }: ClusterConfig, why: string) {
    const sentences = [
      `the cluster has no secret, but needs one, because ${why}.`,
      // If the file has an error, the node uses its last valid settings. The file may name a secret already.
      fault !== undefined && `Correct the configuration first: ${fault}`,
      // The node uses the built-in configuration, which `secret new` does not edit.
      dataDirSource === 'folder' && `Copy ${file} to the current folder.`,
      `${SECRET_STEPS}.`,
      // A node that has joined uses `joined.json`, which `secret new` does not edit either.
      origin === 'joined' &&
        `Before this node starts, set secretFile in ${file} to the secret's absolute path.`,
    ];
    super(sentences.filter(Boolean).join(' '));
  }
}
