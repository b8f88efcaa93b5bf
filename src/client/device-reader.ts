import { NO_MESSAGE } from '../chat/ids.ts';
import type { Familiarity } from './push-times.ts';
import type { ShownIds } from './shown-ids.ts';

/**
 * The state that only a device needs. A device is pushed the lines of all its account's conversations, in
 * order of ID. So a line at or below its cursor was already shown, or was left out on purpose.
 */
export class DeviceReader {
  /** Whether the client is a device. Without a saved state, only its first line shows that. */
  isActive: boolean;
  /** Whether the node has skipped lines of rooms, and has pushed none since. */
  isAfterGap = false;
  /** Whether the session has expired, and no push has shown since whether the chat is still the same. */
  mayBeNewChat = false;
  /** The highest ID that the cluster has accepted as acknowledged during this login. */
  acknowledgedUpTo: number = NO_MESSAGE;
  readonly #shown: ShownIds;
  #cursor: number;
  /** Where the cursor was before `checkChat` rewound it. */
  #rewoundFrom: number = NO_MESSAGE;

  constructor(shown: ShownIds, cursor: number, isActive: boolean) {
    this.#shown = shown;
    this.#cursor = cursor;
    this.isActive = isActive;
  }

  /** Rewinds the cursor if it would hide the first message of a chat that was set up again. */
  checkChat(id: number, familiarity: Familiarity): void {
    if (familiarity === 'unknown') return;

    const mayHideNewChat = this.isActive && this.mayBeNewChat && id <= this.#cursor;
    this.mayBeNewChat = false;

    if (familiarity === 'pushed-before') {
      // A line that was skipped in a gap can cause a rewind within one chat. Those after it are repeats.
      if (id <= this.#rewoundFrom) this.#shown.add(id);
    } else if (mayHideNewChat) {
      // The old IDs must not be saved either, because the next run would resume after the highest one.
      this.#shown.forgetReadUpTo(Infinity);
      this.#rewoundFrom = Math.max(this.#rewoundFrom, this.#cursor);
      this.#cursor = NO_MESSAGE;
    }
  }

  /** Moves the cursor to a pushed line, or marks the line as shown if the cursor has passed it. */
  advance(id: number): void {
    this.isActive = true;
    if (id <= this.#cursor) this.#shown.add(id);
    else this.#cursor = id;
  }

  /** The device will resume after `upTo`, so it can forget all IDs up to there, even of deleted lines. */
  acknowledged(upTo: number): void {
    // IDs beyond the cursor are kept. After a restart of the client, this reply can overtake lines that are
    // being pushed again, and only their IDs keep them from being shown twice.
    this.#shown.forgetReadUpTo(Math.min(upTo, this.#cursor));
    this.acknowledgedUpTo = Math.max(this.acknowledgedUpTo, upTo);
  }

  /** Moves the cursor back, so that it hides no line after `id`. */
  moveBackTo(id: number): void {
    this.#cursor = Math.min(this.#cursor, id);
    this.#rewoundFrom = Math.min(this.#rewoundFrom, id);
  }
}
