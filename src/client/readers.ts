/* The rules in which a program and a device differ. `ShownMessages` has one reader at a time. */

import { NO_MESSAGE } from '../chat/ids.ts';
import type { Acknowledgement } from './acknowledgement-queue.ts';
import type { ShownIds } from './shown-ids.ts';

export interface Reader {
  /** Records a line of a conversation, and returns the reader from now on, which is always a device's. */
  advance(id: number): Reader;
  remembered(): readonly number[];
  /** Called before a repeated push, and before a new one that may be the first of a new chat. */
  checkChat(id: number, familiarity: 'pushed-before' | 'never-pushed'): void;
  /** Forgets the messages that cannot come again. Returns false if the acknowledgement is in doubt. */
  acknowledged(acknowledgement: Acknowledgement, isProven: boolean): boolean;
  dropDoubt(id: number): void;
  loginChanged(isOtherAccount: boolean): void;
  /** Moves the cursor back, so that it hides no line after `id`. */
  moveBackTo(id: number): void;
}

/** A program reads only its account's mailbox. `firstCursor` is for a device reader that replaces this. */
export function mailboxReader(shown: ShownIds, firstCursor: number): Reader {
  /** The messages whose acknowledgement under the current login may have had no effect. */
  const inDoubt = new Set<number>();

  const mailbox: Reader = {
    advance: (id) => deviceReader(shown, mailbox, firstCursor).advance(id),
    remembered: () => shown.readIds,
    checkChat() {},
    acknowledged({ id: upTo, covers }, isProven) {
      for (const id of covers) inDoubt.add(id);
      if (!isProven) return false;

      // The mailbox is pushed before newer messages. So an older one that has not come again never will.
      for (const id of inDoubt) if (id <= upTo && inDoubt.delete(id)) shown.delete(id);
      return true;
    },
    dropDoubt: (id) => inDoubt.delete(id),
    loginChanged: () => inDoubt.clear(),
    moveBackTo: (id) => (firstCursor = Math.min(firstCursor, id)),
  };
  return mailbox;
}

/**
 * A device reads the mailbox and all its account's conversations, in order of ID. Its cursor is the newest
 * line so far. A line at or below the cursor was already shown, or was left out on purpose.
 */
export function deviceReader(shown: ShownIds, mailbox: Reader, cursor: number): Reader {
  /** The newest line that was acknowledged under this login. The next run resumes after it. */
  let acknowledgedUpTo: number = NO_MESSAGE;
  let cursorBeforeReset: number = NO_MESSAGE;

  return {
    ...mailbox,
    remembered: () => shown.readIds.filter((id) => id > acknowledgedUpTo),
    advance(id) {
      if (id <= cursor) shown.add(id);
      else cursor = id;
      return this;
    },
    checkChat(id, familiarity) {
      // A new line below the cursor suggests that the chat was set up again, so that IDs restart at 1. The
      // old IDs must go too, because the next run would resume after the highest one.
      if (familiarity === 'never-pushed' && id <= cursor) {
        shown.deleteReadUpTo(Infinity);
        cursorBeforeReset = Math.max(cursorBeforeReset, cursor);
        cursor = NO_MESSAGE;
      }

      // That line may only have been skipped earlier in the same chat. Then the repeats must stay hidden.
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
