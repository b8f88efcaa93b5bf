/*
 * The forms of a notification that has not been sent yet, and the memory that each takes. A message starts as
 * a `Batch`. Each of its accounts that wants a notification gets a `Delivery` for each browser, or a
 * `Deferral` if it has paused notifications.
 */

import type { Source } from '../../base/fair-queue.ts';
import type { AccountIndex, MessageId } from '../../chat/ids.ts';
import type { PushSource } from '../../chat/views/push-subscribers.ts';

/** The accounts that may need a notification of a message. They are checked one by one. */
export interface Batch {
  readonly kind: 'batch';
  readonly source: PushSource;
  /**
   * Usually one message. Otherwise the parts of a long post, or an account's deferred messages in one
   * conversation after its pause. Only the first that causes a notification is used.
   */
  readonly ids: readonly MessageId[];
  readonly accounts: readonly AccountIndex[];
  /** How many of the accounts have been checked. */
  checked: number;
  /** The time at which the batch is due. Once it is queued, the time since which it waits for its turn. */
  dueMs: number;
}

/** A notification for one browser. */
export interface Delivery {
  readonly kind: 'delivery';
  readonly source: PushSource;
  readonly id: MessageId;
  readonly account: AccountIndex;
  /** The browser's push address. */
  readonly address: string;
  /** Identifies the push service that this address belongs to. */
  readonly service: string;
  /** The time at which the delivery is due. Once it is queued, the time since which it waits for its turn. */
  dueMs: number;
  /** The deadline for retries. */
  readonly untilMs: number;
}

/** A message that would have notified an account during its pause. */
export interface Deferral {
  readonly kind: 'deferral';
  readonly source: PushSource;
  readonly id: MessageId;
  readonly account: AccountIndex;
}

export type Pending = Batch | Delivery | Deferral;

/** Translates a message's sender and conversation into the two keys by which the queue is shared fairly. */
export const queueSourceOf = ({ sender, conversation }: PushSource): Source => ({
  owner: String(sender),
  group: String(conversation),
});

/** The memory of an item with its source, and of its entry in the queue. */
const ITEM_BYTES = 360;
/** A number in an array takes 8 bytes, and the array may have allocated half as much again. */
const NUMBER_BYTES = 12;

/** An upper estimate of an item's memory. It never changes while the item is pending. */
export function bytesOf(item: Pending): number {
  switch (item.kind) {
    case 'batch':
      return 2 * ITEM_BYTES + NUMBER_BYTES * (item.ids.length + item.accounts.length);
    case 'delivery':
      return ITEM_BYTES + item.address.length + item.service.length;
    case 'deferral':
      return ITEM_BYTES;
    default:
      return item satisfies never;
  }
}
