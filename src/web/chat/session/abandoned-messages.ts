/*
 * Sends the messages that closed tabs have left unsent. They are saved in the tab's device, which is a client
 * identity in the browser's storage.
 */

import { ClientShell } from '../../../client/client-shell.ts';
import { refusedBy, type Refused } from '../model/outgoing.ts';
import { connectWeb, webClientOptions } from './connection.ts';
import { isFree, type Device, type DeviceStorage } from './device-storage.ts';

/** Time allowed for sending a closed tab's messages. The next tab sends any that remain. */
const DELIVERY_TIMEOUT_MS = 60_000;

type OnRefused = (account: string, message: Refused) => void;

/**
 * Sends the unsent messages of closed tabs, each through its own device. Its saved command numbers let the
 * cluster drop duplicates, so nothing is sent twice.
 * @param open the IDs of the other open tabs.
 * @param own the name of this tab's device.
 */
export function deliverAbandoned(
  devices: DeviceStorage,
  open: ReadonlySet<string>,
  own: string,
  onRefused: OnRefused,
): void {
  for (const device of devices.all())
    if (device.name !== own && device.outgoing.length > 0 && isFree(device, open))
      void deliver(devices, device, onRefused);
}

async function deliver(devices: DeviceStorage, { name }: Device, onRefused: OnRefused): Promise<void> {
  const { account, saved, conversationById } = devices.claim(name);
  const client = new ClientShell(
    { ...webClientOptions(), acknowledge: 'when-shown' },
    { connect: connectWeb, saved, save: (state) => devices.save(name, account, state, conversationById) },
    (event) => {
      const refused = event.kind === 'reply' ? refusedBy(event.reply, conversationById) : null;
      if (refused !== null && account !== null) onRefused(account.name, refused);
    },
  );

  // The client sends its saved commands on starting, and closing waits for their replies.
  client.start();
  await client.close(DELIVERY_TIMEOUT_MS);
  devices.release(name, Date.now());
}
