import { join } from 'node:path';
import type { NodeId } from '../base/ordered-log.ts';
import type { Address } from './address.ts';
import type { ClusterFile } from './cluster-schema.ts';

/** A configuration that has been read, checked and resolved: nothing in it is left to interpret. */
export interface ClusterConfig {
  /** Absolute path of the file that it was read from. */
  readonly file: string;
  /** Absolute path. */
  readonly dataDir: string;
  /** Where that comes from: the configuration, the option `--data`, or the folder in which the command was typed. */
  readonly dataDirBy: 'file' | 'option' | 'folder';
  /** What the operator who starts a node should know about how the file was read, a sentence each. */
  readonly notices?: readonly string[];
  readonly nodes: readonly NodeConfig[];
  readonly openAccounts: ClusterFile['openAccounts'];
  readonly timings: Readonly<ClusterFile['timings']>;
  readonly limits: Readonly<ClusterFile['limits']>;
  readonly strangers: Readonly<ClusterFile['strangers']>;
  readonly log: Readonly<ClusterFile['log']>;
  readonly storage: Readonly<ClusterFile['storage']>;
  /** Absolute path of the file with the secret of the cluster; null if it has none. */
  readonly secretFile?: string | null;
  /** Absolute paths of this machine's certificate and its key; null if it has none. */
  readonly tls?: CertificateFiles | null;
  /** `file`: written by a person, for a cluster to be founded or found. `joined`: kept by a node that joined one that lived already. */
  readonly origin: 'file' | 'joined';
  /** The text that it was resolved from. */
  readonly text?: string;
  /** The settings of the log, if they have replaced those of the file. */
  readonly shared?: Readonly<Record<string, unknown>> | undefined;
  /** The error in the file, if these are the last valid settings instead of what the file says. */
  readonly fault?: string;
}

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface NodeConfig {
  readonly id: NodeId;
  readonly peer: Address;
  readonly client: Address;
  readonly http: Address;
  /** `https://chat.example.com`: where browsers reach its HTTP, if that is not its address. */
  readonly publicUrl?: string;
  /** The same over TLS, beside them. */
  readonly clientTls?: Address;
  readonly https?: Address;
  /** For IRC clients: on this machine, and over TLS. */
  readonly irc?: Address;
  readonly ircTls?: Address;
}

/** The folder in which a node keeps all that it owns. */
export function nodeDataDir(config: ClusterConfig, node: NodeId): string {
  return join(config.dataDir, node);
}

/** How many nodes are a majority. */
export function quorumOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}
