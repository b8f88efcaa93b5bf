/*
 * Sends the messages that closed tabs have left unsent. They are saved in the tab's device, which is a client
 * identity in the browser's storage.
 */

import { DAY_MS } from '../../../base/units.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import type { SavedState } from '../../../client/saved-state.ts';
import { lateReminderCommand } from '../model/late-timers.ts';
import { refusedBy, outgoingOf, type Outgoing, type Refused } from '../model/outgoing.ts';
import { hasWorkLeft, isFree, type Device, type DeviceStorage } from './device-storage.ts';
import { PageClient } from './page-client.ts';
import type { Request } from './sender.ts';

/** Time allowed for sending a closed tab's messages. It outlasts any journey without a network. */
const DELIVERY_TIMEOUT_MS = 7 * DAY_MS;

/** The open tab, which takes over what a closed tab would have done after sending. */
export interface Heir {
  /** Reports the messages that a device has yet to send. `request` queues a command behind them. */
  readonly onOutgoing: (
    account: string,
    device: string,
    messages: readonly Outgoing[],
    request?: Request,
  ) => void;
  readonly onRefused: (account: string, message: Refused) => void;
}

/**
 * Sends the unsent messages of closed tabs, each through its own device. Its saved command numbers let the
 * cluster drop duplicates, so nothing is sent twice.
 * @param open the IDs of the other open tabs.
 */
export function deliverAbandoned(devices: DeviceStorage, open: ReadonlySet<string>, heir: Heir): void {
  // This tab holds its own device, and those whose messages it is sending already.
  const tabs = new Set([...open, devices.tab]);
  for (const device of devices.all())
    if (hasWorkLeft(device) && isFree(device, tabs)) void deliver(devices, device, heir);
}

async function deliver(devices: DeviceStorage, { name }: Device, heir: Heir): Promise<void> {
  const device = devices.claim(name);
  const { account, outgoing, conversationById } = device;
  if (outgoing.length === 0) return devices.release(name, Date.now());

  const save = (state: SavedState): void => {
    devices.save(name, account, state, conversationById);
    heir.onOutgoing(account?.name ?? '', name, outgoingOf(state, conversationById), (line) =>
      client.request(line),
    );
  };
  const onReply = (reply: ClientReply): void => {
    const dueNow = lateReminderCommand(reply, Date.now());
    if (dueNow !== null) return void client.request(dueNow).then(onReply);

    const refused = refusedBy(reply, conversationById);
    if (refused !== null && account !== null) heir.onRefused(account.name, refused);
  };
  const client = new PageClient(device, devices, {
    save,
    onEvent: (event) => {
      if (event.kind === 'reply') onReply(event.reply);
    },
  });

  // The client sends its saved commands on starting.
  client.shell.start();
  await client.untilAnswered(AbortSignal.timeout(DELIVERY_TIMEOUT_MS));
  await client.close();
  heir.onOutgoing(account?.name ?? '', name, []);
  devices.release(name, Date.now());
}
