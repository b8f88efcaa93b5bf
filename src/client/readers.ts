/*
 * Decides when `ShownMessages` may forget the ID of a shown message, which it keeps to hide repeats. That
 * depends on the kind of client, and each kind has a `Reader`:
 *
 * - A plain client gets only its account's mailbox. It keeps an ID until the message has surely left that.
 * - A device, such as the web page, gets the lines (messages and events) of all its account's conversations.
 *   They come in order of ID, so one number can stand for many IDs: the "cursor", which is the newest so far.
 *
 * A new client starts with a mailbox reader. Its first line shows that it is a device.
 */

import { NO_MESSAGE } from '../chat/ids.ts';
import type { Acknowledgement } from './acknowledgement-queue.ts';
import type { ShownIds } from './shown-ids.ts';

export interface Reader {
  /** Moves the cursor to a pushed line. Returns the reader to use from now on, which is a device reader. */
  advance(id: number): Reader;
  /** The IDs to save for the client's next run. */
  remembered(): readonly number[];
  /**
   * Handles a chat that was erased and set up again, so that its IDs restart at 1. It is called before each
   * repeated push, and before a new one if the cluster has just forgotten the client.
   */
  checkChat(id: number, familiarity: 'pushed-before' | 'never-pushed'): void;
  /**
   * Forgets the IDs that cannot be pushed again. Returns false if they must be acknowledged once more.
   * @param isProven whether the cluster's reply proves that the messages have left the mailbox.
   */
  acknowledged(acknowledgement: Acknowledgement, isProven: boolean): boolean;
  /** Takes an ID out of `inDoubt`, because its message was pushed again, or the ID was forgotten. */
  dropDoubt(id: number): void;
  loginChanged(isOtherAccount: boolean): void;
  /** Moves the cursor back, so that it hides no line after `id`. */
  moveBackTo(id: number): void;
}

/** @param firstCursor where the cursor starts if the client turns out to be a device. */
export function mailboxReader(shown: ShownIds, firstCursor: number): Reader {
  /** The messages that were acknowledged under this login without proof. They may still be in the mailbox. */
  const inDoubt = new Set<number>();

  const mailbox: Reader = {
    advance: (id) => deviceReader(shown, mailbox, firstCursor).advance(id),
    remembered: () => shown.readIds,
    checkChat() {},
    acknowledged({ id: upTo, covers }, isProven) {
      for (const id of covers) inDoubt.add(id);
      if (!isProven) return false;

      // The mailbox is pushed oldest first. So a proof for `upTo` also ends the doubt about older messages.
      for (const id of inDoubt) if (id <= upTo && inDoubt.delete(id)) shown.delete(id);
      return true;
    },
    dropDoubt: (id) => inDoubt.delete(id),
    loginChanged: () => inDoubt.clear(),
    moveBackTo: (id) => (firstCursor = Math.min(firstCursor, id)),
  };
  return mailbox;
}

/** Adds the cursor to a mailbox reader. Lines at or below it were shown, or were left out on purpose. */
export function deviceReader(shown: ShownIds, mailbox: Reader, cursor: number): Reader {
  /** The newest line that was acknowledged under this login. The next run resumes after it. */
  let acknowledgedUpTo: number = NO_MESSAGE;
  /** Where the cursor stood before `checkChat` reset it, in case that was a mistake. */
  let cursorBeforeReset: number = NO_MESSAGE;

  return {
    ...mailbox,
    remembered: () => shown.readIds.filter((id) => id > acknowledgedUpTo),
    advance(id) {
      // An ID in `shown` hides its line.
      if (id <= cursor) shown.add(id);
      else cursor = id;
      return this;
    },
    checkChat(id, familiarity) {
      // A new line below the cursor suggests a new chat, so the cursor is reset. The old IDs must go too,
      // because the next run would resume after the highest one.
      if (familiarity === 'never-pushed' && id <= cursor) {
        shown.deleteReadUpTo(Infinity);
        cursorBeforeReset = Math.max(cursorBeforeReset, cursor);
        cursor = NO_MESSAGE;
      }

      // The reset is a mistake if the chat is the same, and the new line had only been skipped. The lines
      // that were shown before the reset then come again, and must stay hidden.
      if (familiarity === 'pushed-before' && id <= cursorBeforeReset) shown.add(id);
    },
    acknowledged(acknowledgement) {
      // IDs beyond the cursor are kept. After a restart of the client, this reply can overtake lines that are
      // being pushed again, and only their IDs keep them from being shown twice.
      shown.deleteReadUpTo(Math.min(acknowledgement.id, cursor));
      acknowledgedUpTo = Math.max(acknowledgedUpTo, acknowledgement.id);
      return mailbox.acknowledged(acknowledgement, true);
    },
    loginChanged(isOtherAccount) {
      // Two accounts can get the same line of a room, and each must be shown it.
      if (isOtherAccount) shown.deleteReadUpTo(Infinity);
      acknowledgedUpTo = NO_MESSAGE;
      mailbox.loginChanged(isOtherAccount);
    },
    moveBackTo(id) {
      cursor = Math.min(cursor, id);
      cursorBeforeReset = Math.min(cursorBeforeReset, id);
    },
  };
}
