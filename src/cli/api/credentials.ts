/*
 * Finds the keys with which a command authenticates to nodes. There are three sources, in this order:
 * 1. An operator key, in the file that `CONCLAVE_KEY` names.
 * 2. The cluster's secret file, from which `secretReaderKey` derives a key for a given user and host.
 * 3. Folder keys, which nodes write into their data folders while the cluster has no secret.
 * The result is a list of credentials to try in turn. It ends with an unauthenticated ("plain") connection if
 * that is allowed: `taken` means allowed, and `refused` forbidden, as in the secret file's `plainPeers`.
 */

import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { hostname, userInfo } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { decodeText } from '../../base/text-encoding.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import { loadLeniently } from '../../config/last-valid.ts';
import { configFilePath } from '../../config/load-config.ts';
import { CliError, printError } from '../output.ts';
import {
  FOLDER_HOST,
  PLAIN,
  folderKeyFile,
  secretReaderKey,
  readFolderKey,
  credentialsFor,
  type SharedKey,
  type Credentials,
} from '../../secrets/cluster-keys.ts';
import { ConfigError } from '../../config/config-error.ts';
import { permissionWarning, readSecretFile } from '../../secrets/secret-file.ts';
import { configToRun, type StartOptions } from '../node/preflight.ts';

/** The operator key file that `conclave keys add` writes. */
const KeyFile = z.object({
  about: z.string().optional(),
  identity: z.string().min(1).max(120),
  /** 32 bytes in base64url. */
  key: z.string().regex(/^[A-Za-z0-9_-]{43}$/),
  /** HTTP addresses of the nodes, so that nothing else is needed to find them. */
  nodes: z.array(z.string()).max(20).default([]),
});

interface OperatorKeyFile extends z.output<typeof KeyFile> {
  /** The path as given in `CONCLAVE_KEY`. */
  readonly file: string;
}

/** Reads the operator key file that `CONCLAVE_KEY` points to; null if the variable is not set. */
export function keyFromEnvironment(): OperatorKeyFile | null {
  const file = process.env['CONCLAVE_KEY'] ?? '';
  if (file === '') return null;

  let parsed: unknown;
  try {
    parsed = JSON.parse(decodeText(readFileSync(file)));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const why = code === undefined ? 'is not valid JSON' : `cannot be read (${code})`;
    throw new CliError(
      `CONCLAVE_KEY: ${file} ${why}. Set it to a file created by "npx --no conclave keys add".`,
    );
  }

  const checked = KeyFile.safeParse(parsed);
  if (!checked.success)
    throw new CliError(
      `CONCLAVE_KEY: ${file} is not an operator key. Set it to a file created by "npx --no conclave keys add".`,
    );

  warnAboutPermissions(file);
  return { ...checked.data, file };
}

/**
 * Returns the credentials for requests that change the cluster. It uses the key in `CONCLAVE_KEY`, or else
 * the secret file named in the configuration. A cluster without a secret uses the keys in the local nodes'
 * data folders.
 * @throws {CliError} or {ConfigError} if a named file cannot be used.
 */
export function operatorCredentials(options: StartOptions): readonly Credentials[] {
  const keyFile = keyFromEnvironment();
  return keyFile === null
    ? credentialsForSecret(secretFileOf(options.config), options)
    : credentialsForKey(keyFile, 'refused');
}

/**
 * Returns the credentials for status requests. They are an operator's if possible, so that responses are
 * authenticated. A user who cannot read the secret gets unauthenticated responses and a warning.
 * @param ask a node's address, if the cluster is not found through the configuration.
 * @throws {CliError} if `CONCLAVE_KEY` names a file that cannot be used.
 */
export function readerCredentials({
  ask,
  ...options
}: StartOptions & { readonly ask?: string }): readonly Credentials[] {
  const { config } = options;
  const keyFile = keyFromEnvironment();

  try {
    if (keyFile === null) return credentialsForSecret(secretFileOf(config), options);

    // A configuration given together with a key may belong to another cluster that has no secret.
    const mayLackSecret = config !== undefined && secretFileOf(config) === null;
    return credentialsForKey(keyFile, mayLackSecret ? 'taken' : 'refused');
  } catch (error) {
    // Continue without keys, unless the unusable file is the configuration and it is needed to find the
    // nodes.
    const isRequiredFile =
      ask === undefined && (error as ConfigError).file === configFilePath(config, process.cwd());
    if (!(error instanceof ConfigError) || isRequiredFile) throw error;
    printError(`warning: the responses are not authenticated, because no key is available: ${error.message}`);
    return PLAIN;
  }
}

/**
 * `plain` controls the fallback to an unauthenticated connection: `taken` allows it, and `refused` forbids
 * it.
 */
const credentialsForKey = (
  { identity, key }: OperatorKeyFile,
  plain: 'taken' | 'refused',
): readonly Credentials[] => credentialsFor([{ identity, key: Buffer.from(key, 'base64url') }], plain);

function secretFileOf(config: string | undefined): string | null {
  const file = configFilePath(config, process.cwd());
  // A file with an error yields its last valid settings. The error is not reported here.
  return existsSync(file) ? (loadLeniently(file, () => undefined).secretFile ?? null) : null;
}

const credentialsForSecret = (secretFile: string | null, options: StartOptions): readonly Credentials[] =>
  localCredentials(secretFile, () => configToRun(options, process.cwd()).dataDir);

/** Returns the credentials of a user who can read the files of this machine's nodes. */
export function localCredentials(secretFile: string | null, dataDir: () => string): readonly Credentials[] {
  if (secretFile === null) return credentialsFor(folderKeys(dataDir), 'taken');
  const { secrets, plainPeers } = readSecretFile(secretFile);
  warnAboutPermissions(secretFile);
  const keys = secrets.map((secret) => secretReaderKey(secret, userName(), hostname()));
  // Nodes that have not loaded the secret yet still need their folder keys.
  return credentialsFor(plainPeers === 'taken' ? [...keys, ...folderKeys(dataDir)] : keys, plainPeers);
}

/**
 * Returns the keys that local nodes store in their data folders while the cluster has no secret. Skips
 * folders that this user cannot read.
 */
function folderKeys(findDataDir: () => string): readonly SharedKey[] {
  try {
    const dataDir = findDataDir();
    return readdirSync(dataDir).flatMap((node) => {
      const secret = readFolderKey(folderKeyFile(join(dataDir, node)));
      // The key is derived as from a cluster secret, with the node as the user and a fixed name as the host.
      return secret === null ? [] : [secretReaderKey(secret, node, FOLDER_HOST)];
    });
  } catch {
    // The data folder is missing or unreadable, so there are no keys.
    return [];
  }
}

function warnAboutPermissions(file: string): void {
  const sentence = permissionWarning(file);
  if (sentence !== null) printError(`warning: ${sentence}`);
}

function userName(): string {
  // `userInfo` throws if the user has no passwd entry, which is common in containers.
  return unlessFailed(() => userInfo().username) ?? String(process.getuid?.() ?? 'user');
}
