import { join } from 'node:path';
import type { NodeId } from '../base/ordered-log.ts';
import type { Address } from './address.ts';
import type { ClusterFile } from './cluster-schema.ts';
import type { RetiredSettings } from './retired-keys.ts';
import type { Site } from './site.ts';

/** A configuration that has been read, validated and fully resolved. */
export interface ClusterConfig {
  /** Absolute path of the file that it was read from. */
  readonly file: string;
  /** Absolute path. */
  readonly dataDir: string;
  /**
   * Where `dataDir` came from. `file` is the configuration file, `option` is `--data`, and `folder` is the
   * default below the working directory.
   */
  readonly dataDirSource: 'file' | 'option' | 'folder';
  /** Notices for the operator about how the file was interpreted, one sentence each. */
  readonly notices?: readonly string[];
  readonly nodes: readonly NodeConfig[];
  /** Where accounts may be created without a password. */
  readonly openAccounts: ClusterFile['openAccounts'];
  /** Who may sign up in a new cluster, and the hash of its first invitation's code. */
  readonly signUp?: ClusterFile['signUp'];
  readonly firstInvitationHash?: string | undefined;
  /** The file's keys that are ignored, and only passed on to joining nodes. */
  readonly retired?: RetiredSettings | undefined;
  readonly timings: Readonly<ClusterFile['timings']>;
  readonly limits: Readonly<ClusterFile['limits']>;
  /** The abuse limits, which apply per client address. `strangers` is their key in the configuration file. */
  readonly strangers: Readonly<ClusterFile['strangers']>;
  readonly log: Readonly<ClusterFile['log']>;
  readonly storage: Readonly<ClusterFile['storage']>;
  /** Absolute path of the file with the secret of the cluster; null if it has none. */
  readonly secretFile?: string | null;
  /** Whether a running node's file names a secret, which that node may load only at its next start. */
  readonly isSecretInFile?: boolean;
  /** Absolute paths of this machine's certificate and its key; null if it has none. */
  readonly tls?: CertificateFiles | null;
  /** The name under which all nodes serve TLS, if there is one. Its ports are part of `nodes`. */
  readonly site?: Site | undefined;
  /**
   * The kind of file. `file` is a `cluster.config.json`, which an operator wrote. `joined` is the
   * `joined.json` that a node saved when it joined an existing cluster.
   */
  readonly origin: 'file' | 'joined';
  /** The text of the configuration file. */
  readonly text?: string;
  /**
   * The settings that the cluster stores in its Raft log for all nodes, by name. Set if they have replaced
   * those of the file.
   */
  readonly shared?: Readonly<Record<string, unknown>> | undefined;
  /**
   * Set if the file has an error, which this describes. The other fields then hold the node's last valid
   * settings.
   */
  readonly fault?: string;
}

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

/**
 * A node's ID and addresses. `peer` is for the other nodes, `client` for the chat's line protocol, and `http`
 * for the web pages and the HTTP API.
 */
export interface NodeConfig {
  readonly id: NodeId;
  readonly peer: Address;
  readonly client: Address;
  readonly http: Address;
  /** The URL that browsers use if it differs from `http`, such as `https://chat.example.com`. */
  readonly publicUrl?: string;
  /** `clientTls` and `https` are TLS ports in addition to `client` and `http`. */
  readonly clientTls?: Address;
  readonly https?: Address;
  /** `irc` is plain IRC, which is allowed only on loopback. `ircTls` is IRC over TLS. */
  readonly irc?: Address;
  readonly ircTls?: Address;
  /** Plain HTTP that only redirects to the site, and answers the challenges of its certificate authority. */
  readonly redirect?: Address;
}

/**
 * Whether the node is more than a trial, because it has a secret. It then requires strong passwords, and
 * hides the routes that reveal the cluster.
 */
export const isStrict = ({ secretFile = null, isSecretInFile = false }: ClusterConfig): boolean =>
  secretFile !== null || isSecretInFile;

/** The folder that holds all of a node's data. */
export function nodeDataDir(config: ClusterConfig, node: NodeId): string {
  return join(config.dataDir, node);
}
