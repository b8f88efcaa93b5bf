/* Reads `cluster.config.json`. `cluster-schema.ts` and `limits-schema.ts` say what may stand in it. */

import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { nodeId, type NodeId } from '../base/ordered-log.ts';
import { formatAddress, parseAddress, type Address } from './address.ts';
import { explainIssues, findContradiction } from './check-cluster.ts';
import type { ClusterConfig, NodeConfig } from './cluster-config.ts';
import {
  ClusterFileSchema,
  LogSchema,
  NodeSchema,
  OpenAccountsSchema,
  SecretFileSchema,
  StorageSchema,
  TlsSchema,
  type ClusterFile,
} from './cluster-schema.ts';
import { ConfigError, decodeText, formatKeyPath, parseJson, readText } from './config-error.ts';
import { findDataFolder, programFile } from './folders.ts';
import { JOINED_FILE } from '../files/disk.ts';
import { makeFolder, replaceFile } from '../files/durable-files.ts';
import { LimitsSchema, StrangersSchema, TimingsSchema } from './limits-schema.ts';

const FILE_NAME = 'cluster.config.json';
/** The configuration that comes with the program. */
const OWN_FILE = programFile(FILE_NAME);

/**
 * Which file is meant: the given one (`--config`), else the one that `CONCLAVE_CONFIG` names, else `cluster.config.json` of the given folder,
 * else the one that comes with the program. The path is absolute; whether there is such a file is not looked at.
 */
export function configFilePath(
  given: string | undefined,
  folder: string,
  environment: NodeJS.ProcessEnv = process.env,
): string {
  // An empty variable is how one is taken back.
  const named = given ?? (environment['CONCLAVE_CONFIG'] || undefined);
  if (named !== undefined) return resolve(folder, named);
  const here = resolve(folder, FILE_NAME);
  return existsSync(here) ? here : OWN_FILE;
}

/**
 * Reads, checks and resolves a configuration file.
 * @throws {ConfigError} with one sentence that names the file and the key.
 */
export function loadConfig(path: string): ClusterConfig {
  const file = resolve(path);
  return resolveConfig(readText(file), file);
}

/** Checks and resolves the text of a configuration file. `file`, its absolute path, is where relative paths start from. */
export function resolveConfig(text: string, file: string): ClusterConfig {
  const parsed = parseJson(text, file);
  const checked = ClusterFileSchema.safeParse(parsed);
  if (!checked.success) throw new ConfigError({ file, ...explainIssues(checked.error.issues, parsed) });
  const contradiction = findContradiction(checked.data);
  if (contradiction !== undefined) {
    throw new ConfigError({ file, key: formatKeyPath(contradiction.path), what: contradiction.what });
  }
  return { ...resolved(checked.data, file), text };
}

function resolved(data: ClusterFile, file: string): ClusterConfig {
  const folder = findDataFolder(data.dataDir, dirname(file));
  if (folder.kind === 'unclear') throw new ConfigError({ file, key: 'dataDir', what: `${folder.why}.` });
  return {
    file,
    dataDir: folder.path,
    dataDirBy: 'file',
    notices: folder.notice === null ? [] : [folder.notice],
    nodes: data.nodes.map((node, place) => resolveNode(node, `nodes[${place}]`, file)),
    openAccounts: data.openAccounts,
    timings: data.timings,
    limits: data.limits,
    strangers: data.strangers,
    log: data.log,
    storage: data.storage,
    ...keyFiles(data, file),
    origin: 'file',
  };
}

/** Where the secret, the certificate and its key lie, from the folder of the file that names them. */
function keyFiles(
  { secretFile, tls: { certFile, keyFile } }: Pick<ClusterFile, 'secretFile' | 'tls'>,
  file: string,
): Pick<ClusterConfig, 'secretFile' | 'tls'> {
  const at = (path: string): string => resolve(dirname(file), path);
  return {
    secretFile: secretFile === null ? null : at(secretFile),
    tls: certFile === null || keyFile === null ? null : { certFile: at(certFile), keyFile: at(keyFile) },
  };
}

/** A node with its addresses read. `key`: where in the file it stands. */
function resolveNode(node: ClusterFile['nodes'][number], key: string, file: string): NodeConfig {
  return {
    id: nodeId(node.id),
    peer: addressAt(node.peer, `${key}.peer`, file),
    client: addressAt(node.client, `${key}.client`, file),
    http: addressAt(node.http, `${key}.http`, file),
    ...(node.publicUrl === undefined ? {} : { publicUrl: node.publicUrl }),
    ...(node.clientTls === undefined
      ? {}
      : { clientTls: addressAt(node.clientTls, `${key}.clientTls`, file) }),
    ...(node.https === undefined ? {} : { https: addressAt(node.https, `${key}.https`, file) }),
    ...(node.irc === undefined ? {} : { irc: addressAt(node.irc, `${key}.irc`, file) }),
    ...(node.ircTls === undefined ? {} : { ircTls: addressAt(node.ircTls, `${key}.ircTls`, file) }),
  };
}

function addressAt(text: string, key: string, file: string): Address {
  const address = parseAddress(text);
  if (address === undefined) throw new ConfigError({ file, key, what: `must be host:port, not "${text}".` });
  return address;
}

const ABOUT =
  'Written by "conclave node --join": this node\'s addresses, the members when it joined, and the settings that it copied. ' +
  "You can edit the settings. The cluster's log defines membership.";
const CURE = 'Correct the file, or start this node with --join ADDRESS again to rewrite it.';

/** Whatever a node goes by but its place in the cluster: what one that joins takes over from the others. */
export const SettingsSchema = z.object({
  openAccounts: OpenAccountsSchema,
  timings: TimingsSchema.prefault({}),
  limits: LimitsSchema.prefault({}),
  strangers: StrangersSchema.prefault({}),
  log: LogSchema.prefault({}),
  storage: StorageSchema.prefault({}),
});

/** The settings part of a configuration. */
export type NodeSettings = z.output<typeof SettingsSchema>;

const JoinedSchema = SettingsSchema.extend({
  about: z.string().optional(),
  nodes: z.array(NodeSchema).min(1).max(20),
  secretFile: SecretFileSchema,
  tls: TlsSchema.prefault({}),
}).strict();

/** Where a node that joined keeps what it learned, so that its next start needs no `--join`. */
export function joinedFilePath(dataDir: string, node: NodeId): string {
  return join(dataDir, node, JOINED_FILE);
}

interface Joining {
  readonly dataDir: string;
  readonly self: NodeId;
  /** The members and this node itself, if it was not one of them yet. */
  readonly nodes: readonly NodeConfig[];
  readonly settings: NodeSettings;
  /** Where this machine has the secret of the cluster, and its certificate. */
  readonly keys?: Pick<ClusterConfig, 'secretFile' | 'tls'>;
}

/** Keeps what was learned, on the disk when it returns. @returns the configuration that `loadJoined` gives from now on. */
export function keepJoined({ dataDir, self, nodes, settings, keys = {} }: Joining): ClusterConfig {
  const file = joinedFilePath(dataDir, self);
  const written = nodes.map(({ id, peer, client, http, publicUrl, clientTls, https, irc, ircTls }) => ({
    id,
    peer: formatAddress(peer),
    client: formatAddress(client),
    http: formatAddress(http),
    publicUrl,
    clientTls: clientTls && formatAddress(clientTls),
    https: https && formatAddress(https),
    irc: irc && formatAddress(irc),
    ircTls: ircTls && formatAddress(ircTls),
  }));
  const { secretFile = null, tls = null } = keys;
  const ownFiles = { secretFile, tls: tls ?? {} };
  makeFolder(dirname(file));
  const text = `${JSON.stringify({ about: ABOUT, nodes: written, ...ownFiles, ...settings }, null, 2)}\n`;
  replaceFile(file, text);
  return { file, dataDir, dataDirBy: 'file', nodes, ...settings, secretFile, tls, origin: 'joined', text };
}

/** Whether the node goes by what it kept when it joined, or is named by a file and has kept something all the same: it founds no cluster then. */
export function hasJoined(
  { origin, dataDir }: Pick<ClusterConfig, 'origin' | 'dataDir'>,
  node: NodeId,
): boolean {
  return origin === 'joined' || existsSync(joinedFilePath(dataDir, node));
}

/**
 * What a node that joined has kept in its folder; null if it has not.
 * @throws {ConfigError}
 */
export function loadJoined(dataDir: string, node: NodeId): ClusterConfig | null {
  const file = joinedFilePath(dataDir, node);
  return existsSync(file) ? resolveJoined(readText(file), file, dataDir) : null;
}

/** Checks and resolves the text of `joined.json`. */
export function resolveJoined(text: string, file: string, dataDir: string): ClusterConfig {
  const parsed = parseJson(text, file, CURE);
  const checked = JoinedSchema.safeParse(parsed);
  if (!checked.success) throw new ConfigError({ file, ...explainIssues(checked.error.issues, parsed) });
  const { about: _, nodes, secretFile, tls, ...settings } = checked.data;
  const resolved = nodes.map((entry, place) => resolveNode(entry, `nodes[${place}]`, file));
  const keys = keyFiles({ secretFile, tls }, file);
  return { file, dataDir, dataDirBy: 'file', nodes: resolved, ...settings, ...keys, origin: 'joined', text };
}

/**
 * What a configuration would be if its file were read now. Where an option has said where data lie, that holds.
 * @throws {ConfigError}
 */
export function readAgain(
  { file, origin, dataDir, dataDirBy }: ClusterConfig,
  bytes: Uint8Array,
): ClusterConfig {
  const text = decodeText(bytes);
  if (origin === 'joined') return { ...resolveJoined(text, file, dataDir), dataDirBy };
  const config = resolveConfig(text, file);
  return dataDirBy === 'file' ? config : { ...config, dataDir, dataDirBy };
}

/** What another node may take over from this configuration. */
export function settingsOf({
  openAccounts,
  timings,
  limits,
  strangers,
  log,
  storage,
}: ClusterConfig): NodeSettings {
  return { openAccounts, timings, limits, strangers, log, storage };
}

/** The keys of a node that only files know, and that the other nodes pass on to clients. */
export const ADVERTISED = ['publicUrl', 'https', 'clientTls'] as const;

/** What `doctor` compares between nodes. Each of `ADVERTISED` has a value for each node. Nodes that join ignore those. */
export function comparedSettings(
  config: ClusterConfig,
): NodeSettings & Readonly<Record<(typeof ADVERTISED)[number], object>> {
  const ofNodes = (key: (typeof ADVERTISED)[number]): object =>
    Object.fromEntries(
      config.nodes.map(({ id, [key]: it = null }) => [
        id,
        it === null || typeof it === 'string' ? it : formatAddress(it),
      ]),
    );
  return {
    ...settingsOf(config),
    publicUrl: ofNodes('publicUrl'),
    https: ofNodes('https'),
    clientTls: ofNodes('clientTls'),
  };
}
