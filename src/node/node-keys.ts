/*
 * The keys with which a node authenticates its peers and operators. `NodeKeys` derives them from the
 * cluster's secret file. A cluster without a secret uses a `FolderKey` on each node instead, for operators
 * only. In the secret file, `plainPeers` says whether nodes without a secret may connect.
 */

import { createHmac } from 'node:crypto';
import type { Logger } from 'pino';
import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { WatchedFiles, replaceFile } from '../disk/durable-files.ts';
import {
  derive,
  folderKeyFile,
  newSecret,
  operatorFinder,
  peerKey,
  readFolderKey,
  credentialsFor,
  type ClusterKeys,
  type FindOperator,
  type Credentials,
} from '../secrets/cluster-keys.ts';
import { permissionWarning, parseSecretFile, readSecretBytes } from '../secrets/secret-file.ts';
import { LOCAL_OPERATOR_NAME } from '../transport/http/admin/admin-guard.ts';
import type { KeysStatus } from '../status/node-status.ts';
import type { Alarms } from './monitoring/operator-log.ts';
import { KEYS_STILL_IN_USE } from '../base/released-phrases.ts';

/**
 * The cluster's secret and the keys derived from it. The file is reloaded when it changes, and an invalid
 * file leaves the previous keys in use.
 */
export class NodeKeys {
  readonly #file: string;
  readonly #watched: WatchedFiles;
  /** Looks up an operator's name and key by the identity that a connection presents. */
  #findOperator: FindOperator;
  #credentials: readonly Credentials[];
  #status: KeysStatus;
  #operators: ClusterKeys['operators'];
  /** Called when the credentials for peer connections have changed. */
  onCredentialsChanged: () => void = () => undefined;

  /** @throws {ConfigError} if the file cannot be used. */
  constructor(file: string, logger: Logger, alarms: Alarms) {
    this.#file = file;
    const bytes = readSecretBytes(file);
    const keys = parseSecretFile(bytes, file);
    this.#findOperator = operatorFinder(keys);
    this.#credentials = peerCredentialsOf(keys);
    this.#status = keysStatusOf(keys);
    this.#operators = keys.operators;
    this.#checkPermissions(alarms);

    this.#watched = new WatchedFiles([file], [bytes], {
      changed: ([contents]) => {
        if (contents === undefined) return;
        try {
          this.#useKeys(parseSecretFile(contents, file));
          logger.info(`reloaded ${file}`);
          this.#checkPermissions(alarms);
        } catch (error) {
          alarms.setFileAlarm(file, `${(error as Error).message} ${KEYS_STILL_IN_USE}.`);
        }
      },
      failed: () =>
        alarms.setFileAlarm(
          file,
          `${file} cannot be read. ${KEYS_STILL_IN_USE}, but do not restart this node. Copy the file to its machine from another one, and let the node's user read it`,
        ),
    });
  }

  /** The current credentials for peer connections. */
  get credentials(): readonly Credentials[] {
    return this.#credentials;
  }

  get status(): KeysStatus {
    return this.#status;
  }

  readonly findOperator: FindOperator = (identity) => this.#findOperator(identity);

  /**
   * Returns the name of the operator key that matches an account's name, such as `anna` or `anna-laptop` for
   * Anna.
   */
  operatorKeyOf(account: string): string | undefined {
    const lowerCaseName = account.toLowerCase();
    return this.#operators.find(
      ({ name }) => name === lowerCaseName || name.split(/[._-]/).includes(lowerCaseName),
    )?.name;
  }

  close(): Promise<void> {
    return this.#watched.close();
  }

  #useKeys(keys: ClusterKeys): void {
    this.#findOperator = operatorFinder(keys);
    this.#credentials = peerCredentialsOf(keys);
    this.#status = keysStatusOf(keys);
    this.#operators = keys.operators;
    this.onCredentialsChanged();
  }

  #checkPermissions(alarms: Alarms): void {
    alarms.setFileAlarm(this.#file, permissionWarning(this.#file));
  }
}

const peerCredentialsOf = ({ secrets, plainPeers }: ClusterKeys): readonly Credentials[] =>
  credentialsFor(secrets.map(peerKey), plainPeers);

/**
 * Summarizes the keys for `/status`. The summary's field `file` is a fingerprint of the secret file, by which
 * the nodes' files can be compared without revealing them.
 */
export function keysStatusOf(keys: ClusterKeys): KeysStatus {
  const { secrets, plainPeers, operators } = keys;
  const [newest = ''] = secrets;
  const contents = JSON.stringify([secrets, plainPeers, operators.map(({ name, id }) => [name, id])]);

  const fingerprint = createHmac('sha256', derive(newest, 'file')).update(contents).digest('hex').slice(0, 8);
  return { file: fingerprint, secrets: secrets.length, plainPeers };
}

/** How often the key file is checked, because its folder may be deleted while the node runs. */
const POLL_EVERY_MS = 5_000;

/**
 * The secret that a node keeps in its data folder while its cluster has none. Anyone who can read it is
 * accepted as an operator, and is logged under a fixed name that stands for a local user.
 */
export class FolderKey {
  readonly #file: string;
  readonly #secret: string;
  readonly #findOperator: FindOperator;
  readonly #timer: NodeJS.Timeout;

  /** @param nodeFolder the data folder of the node, which must exist. */
  constructor(nodeFolder: string) {
    this.#file = folderKeyFile(nodeFolder);
    this.#secret = readFolderKey(this.#file) ?? newSecret();
    this.#findOperator = operatorFinder({ secrets: [this.#secret], plainPeers: 'refused', operators: [] });
    this.#writeIfMissing();
    this.#timer = setInterval(() => this.#writeIfMissing(), POLL_EVERY_MS).unref();
  }

  readonly findOperator: FindOperator = (identity) => {
    const operator = this.#findOperator(identity);
    return operator === null ? null : { ...operator, name: LOCAL_OPERATOR_NAME };
  };

  async close(): Promise<void> {
    clearInterval(this.#timer);
  }

  #writeIfMissing(): void {
    if (existsSync(this.#file)) return;
    try {
      const folder = dirname(this.#file);
      // Not recursive, so that a deleted data folder is not recreated.
      if (!existsSync(folder)) mkdirSync(folder, { mode: 0o700 });
      replaceFile(this.#file, `${this.#secret}\n`);
    } catch {
      // A failing disk has its own warning. Operators cannot use this key until it is written.
    }
  }
}
