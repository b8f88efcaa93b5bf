/* Has the cluster end logins. Each tab, open or closed, has a device with a login of its own. */

import { requestLine } from '../../../client/request-lines.ts';
import type { Device } from './device-storage.ts';
import { requestAsNewClient } from './one-off-client.ts';

/** How long signing out waits for the cluster. It is enough to leave a silent node for another. */
const TIMEOUT_MS = 15_000;

/**
 * Ends the logins of these devices. It uses a new client, because the tab's own would first send the unsent
 * messages, which the user has chosen to discard.
 */
export async function endLoginsOf(devices: readonly Pick<Device, 'saved'>[]): Promise<'ended' | 'unknown'> {
  const clientIds = new Set(devices.flatMap(({ saved }) => saved?.clientId ?? []));
  const { reply, close } = await requestAsNewClient(
    requestLine('sign-out', 'clients', ...clientIds),
    TIMEOUT_MS,
  );
  await close();

  return reply?.code === 'ok' ? 'ended' : 'unknown';
}
