/*
 * Checks whether a node could start with its configuration, secret and certificate, so that the operator is
 * warned before a restart.
 */

import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { ENDPOINTS } from '../../config/check-cluster.ts';
import { formatAddress, type Address } from '../../config/address.ts';
import { nodeDataDir, type ClusterConfig } from '../../config/cluster-config.ts';
import { ConfigError } from '../../config/config-error.ts';
import { readSavedShared, savedSharedFile } from '../../config/saved-shared-settings.ts';
import { SecretNeededError, whySecretIsNeeded, type StoredSetup } from '../../config/trial.ts';
import { checkCertificate } from '../../secrets/certificate.ts';
import { readSecretFile } from '../../secrets/secret-file.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { ListenError } from '../../transport/listen-error.ts';

/** The start of the warning that a restart would fail or do harm. */
export const DO_NOT_RESTART = 'do not restart this node yet';

/** Tests an address by listening on it briefly. Rejects with a `ListenError`. */
export function tryToListen(address: Address): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy())
      .once('error', (cause) => reject(new ListenError(formatAddress(address), cause)))
      .listen({ host: address.listensEverywhere ? undefined : address.host, port: address.port }, () =>
        server.close(() => resolve()),
      );
  });
}

/**
 * Throws if the node has no secret, but its cluster is more than a trial.
 * @param stored what the running cluster reports, if it was asked.
 * @throws {SecretNeededError}
 */
export function requireSecretOrTrial(config: ClusterConfig, self: NodeId, stored: StoredSetup = {}): void {
  const why = whySecretIsNeeded(config, stored);
  if (why !== null) throw new SecretNeededError(config, why);

  // The node starts with its own copy of the shared settings, which is outdated if they changed since.
  const folder = nodeDataDir(config, self);
  const whyByCopy = whySecretIsNeeded(config, { shared: readSavedShared(folder) });
  if (whyByCopy !== null)
    throw new SecretNeededError(
      config,
      `${whyByCopy} (if that was reset since, delete ${savedSharedFile(folder)})`,
    );
}

/**
 * Returns an error if `next` changes the secret or certificate path to an unusable file, for example by a
 * typo. Otherwise null.
 */
export function movedKeyFileError(current: ClusterConfig, next: ClusterConfig): ConfigError | null {
  const errorOf = (key: string, check: () => unknown): ConfigError | null => {
    try {
      check();
      return null;
    } catch (cause) {
      const problem = `changed to a file that cannot be used (${(cause as ConfigError).file}). Check its path, permissions and contents.`;
      return new ConfigError({ file: next.file, key, what: problem }, { cause });
    }
  };

  const { secretFile, tls } = next;
  const hasSecretMoved = secretFile && current.secretFile && secretFile !== current.secretFile;
  const secretError = hasSecretMoved ? errorOf('secretFile', () => readSecretFile(secretFile)) : null;
  if (secretError !== null) return secretError;

  if (!tls || !current.tls) return null;
  const hasTlsMoved = tls.certFile !== current.tls.certFile || tls.keyFile !== current.tls.keyFile;
  return hasTlsMoved ? errorOf('tls', () => checkCertificate(tls)) : null;
}

/**
 * Tests whether the running node could start with `next`, using its own permissions. Resolves with a warning,
 * or null if a restart would work.
 */
export async function restartAlarm(
  started: ClusterConfig,
  next: ClusterConfig,
  self: NodeId,
): Promise<string | null> {
  const addressesIn = ({ nodes }: ClusterConfig): readonly Address[] =>
    ENDPOINTS.flatMap((endpoint) => nodes.find(({ id }) => id === self)?.[endpoint] ?? []);
  const ownPorts = new Set(addressesIn(started).map(({ port }) => port));

  const folder = nodeDataDir(started, self);
  const nextFolder = nodeDataDir(next, self);
  if (nextFolder !== folder && !existsSync(nextFolder))
    return `${DO_NOT_RESTART}: dataDir changed, so it would not find its data. Correct dataDir, or stop the node and move ${folder} to ${nextFolder}`;

  // Try what a start does first: read the keys, and open the ports.
  try {
    requireSecretOrTrial(next, self);
    if (next.secretFile) readSecretFile(next.secretFile);
    const { clientTls, https, ircTls } = next.nodes.find(({ id }) => id === self) ?? {};
    if (next.tls && (clientTls ?? https ?? ircTls)) checkCertificate(next.tls);

    // The running node occupies its own ports, but a restart would free them. So for those, only the host is
    // tested, with port 0, which picks any free port.
    for (const address of addressesIn(next))
      await tryToListen({ ...address, port: ownPorts.has(address.port) ? 0 : address.port });
    return null;
  } catch (error) {
    return failedStartAlarm(error);
  }
}

/** The warning that a start would end with this error. */
export function failedStartAlarm(error: unknown): string {
  // The operator did not configure that port 0, so `example.com:0 …` becomes `example.com …`.
  const reason = (error as Error).message.replace(/^(\S+):0 /, '$1 ');
  return `${DO_NOT_RESTART}, because it would fail to start: ${reason}`;
}
