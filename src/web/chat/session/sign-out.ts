/* Has the cluster end logins. Each tab, open or closed, has a device with a login of its own. */

import { ClientShell } from '../../../client/client-shell.ts';
import { ClientError } from '../../../client/requests.ts';
import { connectWeb, webClientOptions } from './connection.ts';
import type { Device } from './device-storage.ts';

/** How long signing out waits for the cluster. It is enough to leave a silent node for another. */
const TIMEOUT_MS = 15_000;

/** The command that signs out these devices (`clients`), or all but them (`others`). */
export function signOutLine(whom: 'clients' | 'others', devices: readonly Device[]): string {
  const clientIds = new Set(devices.flatMap(({ saved }) => saved?.clientId ?? []));
  return ['sign-out', whom, ...clientIds].join('|');
}

/**
 * Ends the logins of these devices. It uses a new client, because the tab's own would first send the unsent
 * messages, which the user has chosen to discard.
 * @returns `unsupported` for a cluster before version 10.
 */
export async function endLoginsOf(devices: readonly Device[]): Promise<'ended' | 'unsupported' | 'unknown'> {
  const client = new ClientShell(
    { ...webClientOptions(), acknowledge: 'when-shown' },
    { connect: connectWeb, saved: null, save: () => undefined },
    () => undefined,
  );
  client.start();

  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const { code } = await client.request(signOutLine('clients', devices), { signal });
    if (code === 'invalid') return 'unsupported';
    return code === 'ok' ? 'ended' : 'unknown';
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return 'unknown';
  } finally {
    await client.close(0);
  }
}
