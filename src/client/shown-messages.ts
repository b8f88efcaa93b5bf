import { NO_MESSAGE } from '../chat/ids.ts';
import { PushTimes } from './push-times.ts';

/**
 * The maximum number of message IDs that are remembered. It is far more than a typical mailbox leaves
 * unacknowledged.
 */
const MAX_REMEMBERED = 20_000;

/** The outcome of a command that may have changed the login. */
export type LoginOutcome =
  | { readonly kind: 'unchanged' }
  /** The client is now logged in as this account; null: logged out. */
  | { readonly kind: 'changed'; readonly login: string | null }
  /** The client has created this account, and is logged in as it. */
  | { readonly kind: 'created'; readonly login: string };

/**
 * The content of the protocol command `6|id`, which acknowledges this message and those before it, so that
 * the cluster does not push them again.
 */
export interface Acknowledgement {
  readonly id: number;
  /** The messages whose IDs can be forgotten once it is answered. */
  readonly covers: readonly number[];
}

/**
 * Tracks which pushed messages were shown to the user, and which may be acknowledged to the cluster. Until it
 * is acknowledged, a message is pushed again after a reconnect or a later login, and is deduplicated here by
 * ID. `checkTime` keeps the IDs of a former chat at the same address from hiding new messages.
 *
 * An acknowledgement covers what was pushed up to that message *for the current login*. So a message is
 * acknowledged only if it was certainly pushed for that login, on this connection. That excludes messages
 * that arrive while the login is "uncertain", because a command that may change it is unanswered.
 *
 * An acknowledgement is "urgent" if it covers a direct message, which waits in the mailbox until then. One of
 * only lines of rooms merely moves the position from which the device resumes.
 *
 * By default, a message counts as read as soon as it was shown. With explicit reads, the user calls
 * `markRead` for each. An unread message is neither acknowledged nor saved, so that it is delivered again if
 * the program dies. If the login ends first, it is "withdrawn", and returns to the account's mailbox in the
 * cluster.
 */
export class ShownMessages {
  /*
   * Three sets of IDs follow a message. It is in `#shown` from when it is passed to the user until the
   * cluster accepts its acknowledgement. It is in `#acknowledgeable` too while it certainly belongs
   * to the current login and connection. With explicit reads, it is also in `#unread` until `markRead`.
   */

  /** The IDs of messages that were shown, and are not known to be acknowledged, in the order of showing. */
  readonly #shown: Set<number>;
  /** The IDs that may be acknowledged, in the order in which they were pushed. */
  readonly #acknowledgeable = new Set<number>();
  /** Those of `#acknowledgeable` that are not urgent. */
  readonly #canWait = new Set<number>();
  /** Those of `#shown` whose acknowledgement under the current login may have had no effect. */
  readonly #inDoubt = new Set<number>();
  /** Whether the node has skipped lines, and has pushed no line of a room since. */
  #isAfterGap = false;
  #waitingSinceMs: number | null = null;
  #login: string | null;
  /**
   * For a device (a client that receives all conversations of an account), the ID of the last line shown, and
   * the account that it belongs to. Unlike `#login`, that account is kept after a logout.
   */
  #cursor: { readonly login: string | null; readonly last: number };
  readonly #times: PushTimes;
  /** Whether the session has expired, and no push has shown since whether the chat is still the same. */
  #mayBeNewChat = false;
  /** Where the cursor was before `checkTime` moved it back. */
  #rewoundFrom: number = NO_MESSAGE;
  /** For a device, the highest ID that the cluster has accepted as acknowledged during this login. */
  #acknowledgedUpTo: number = NO_MESSAGE;
  /** The messages that arrived while the login was uncertain; null when it is certain. */
  #arrivedWhileUncertain: number[] | null = null;
  /** The IDs of messages that were shown, but not read yet. */
  readonly #unread = new Set<number>();
  readonly #onWithdrawn: ((ids: readonly number[]) => void) | null;
  /** Whether the IDs in `#shown` were pushed to a device. */
  #isDevice: boolean;

  /**
   * @param shown the IDs that an earlier run saved.
   * @param onWithdrawn turns on explicit reads, and is called with the messages that are withdrawn. Pass null
   * if a message counts as read once it was shown.
   * @param isDevice whether that run was a device.
   */
  constructor(
    shown: readonly number[],
    login: string | null,
    onWithdrawn: ((ids: readonly number[]) => void) | null = null,
    isDevice = false,
  ) {
    this.#isDevice = isDevice;
    this.#shown = new Set(shown);
    this.#times = new PushTimes(shown);
    this.#login = login;
    // Without explicit reads, all lines up to the newest saved ID were shown, so the cursor starts there.
    // With them, an older line may still be unread, so only the saved IDs themselves are skipped.
    const canResumeAfterNewest = login !== null && onWithdrawn === null;
    this.#cursor = { login, last: canResumeAfterNewest ? Math.max(NO_MESSAGE, ...shown) : NO_MESSAGE };
    this.#onWithdrawn = onWithdrawn;
  }

  /** The last known ID of the account that the client is logged in as. */
  get login(): string | null {
    return this.#login;
  }

  /** The ID of the account of the latest login, even if that has ended; null before the first. */
  get lastLogin(): string | null {
    return this.#cursor.login;
  }

  /** Whether an unanswered command may have changed the login. */
  get isLoginUncertain(): boolean {
    return this.#arrivedWhileUncertain !== null;
  }

  /** The IDs to save, so that a later run does not show these messages again. */
  get remembered(): readonly number[] {
    // `#shown` may hold acknowledged lines, because they can still arrive on this connection. A later run
    // resumes after them, and so does not need their IDs.
    return [...this.#shown].filter((id) => id > this.#acknowledgedUpTo && !this.#unread.has(id));
  }

  /** Called when the cluster does not know the client. It has evicted the client, or is another cluster. */
  sessionExpired(): void {
    this.#mayBeNewChat = true;
  }

  /**
   * Must be called before a push is recorded. If the message is certainly new although its ID looks old, the
   * chat was set up again. This then forgets what would hide the message.
   */
  checkTime(id: number, timeMs: number): void {
    const familiarity = this.#times.record(id, timeMs);
    if (familiarity === 'unknown') return;

    const mayBeNewChat = this.#mayBeNewChat;
    this.#mayBeNewChat = false;

    // A line that was skipped in a gap can move the cursor back within one chat. Those after it are repeats.
    if (familiarity === 'pushed-before') {
      if (id <= this.#rewoundFrom) this.#shown.add(id);
      return;
    }

    this.#forget(id);
    if (!mayBeNewChat || !this.#isDevice || id > this.#cursor.last) return;

    // The old IDs must not be saved either, because the next run would resume after the highest one.
    this.#forgetReadUpTo(Infinity);
    this.#rewoundFrom = Math.max(this.#rewoundFrom, this.#cursor.last);
    this.#cursor = { ...this.#cursor, last: NO_MESSAGE };
  }

  /**
   * Records a message or event pushed to a device, and returns whether it is new. These arrive in order of
   * ID, so one at or below the cursor was already shown or was left out on purpose.
   */
  recordDevicePush(id: number, nowMs: number, from: 'room' | 'direct' = 'direct'): 'new' | 'shown-before' {
    this.#isDevice = true;

    // Adding the ID first makes `recordPush` report it as shown before.
    if (id <= this.#cursor.last) this.#shown.add(id);
    else this.#cursor = { ...this.#cursor, last: id };

    // Lines of rooms may have waited for hours. The delay of an urgent acknowledgement begins only now.
    const canWait = from === 'room' && !this.#isAfterGap;
    const becomesUrgent = !canWait && !this.isUrgent;
    if (becomesUrgent && this.#waitingSinceMs !== null) this.#waitingSinceMs = nowMs;

    // The node skips only lines of rooms, so only such a line shows that the gap has ended.
    if (from === 'room') this.#isAfterGap = false;

    const novelty = this.recordPush(id, nowMs);
    if (canWait && this.#acknowledgeable.has(id)) this.#canWait.add(id);
    return novelty;
  }

  /**
   * Called when the node skips lines, because the device is far behind. The next acknowledgement is then
   * urgent. Until it is sent, the device still counts as far behind, so a reconnect would skip new lines too.
   */
  linesSkipped(): void {
    this.#isAfterGap = true;
  }

  /** Records a pushed message, and returns whether it is new. */
  recordPush(id: number, nowMs: number): 'new' | 'shown-before' {
    const wasShown = this.#shown.has(id);
    this.#shown.add(id);
    this.#inDoubt.delete(id);
    if (!wasShown && this.#onWithdrawn !== null) this.#unread.add(id);
    this.#forgetOldest();
    if (this.#arrivedWhileUncertain === null) this.#markAcknowledgeable([id], nowMs);
    else this.#arrivedWhileUncertain.push(id);
    return wasShown ? 'shown-before' : 'new';
  }

  /** The user has handled a message. */
  markRead(id: number, nowMs: number): void {
    this.#unread.delete(id);
    this.#shown.add(id);
    if (this.#acknowledgeable.has(id)) this.#waitingSinceMs ??= nowMs;
  }

  /** Drops pending acknowledgements. Unacknowledged messages are pushed again on the next connection. */
  connectionLost(): void {
    this.#clearAcknowledgeable();
    if (this.#arrivedWhileUncertain !== null) this.#arrivedWhileUncertain = [];
  }

  /** Called when a command that may change the login is sent. */
  loginBecomesUncertain(): void {
    this.#arrivedWhileUncertain ??= [];
  }

  /**
   * Called when the login is certain again. Returns `unclear` if messages arrived meanwhile that may belong
   * to either login. A new connection resolves that, because all unacknowledged messages are pushed again.
   */
  loginSettled(outcome: LoginOutcome, nowMs: number): 'clear' | 'unclear' {
    const arrivedMeanwhile = this.#arrivedWhileUncertain ?? [];
    this.#arrivedWhileUncertain = null;
    if (outcome.kind === 'unchanged') {
      this.#markAcknowledgeable(arrivedMeanwhile, nowMs);
      return 'clear';
    }

    const previousLogin = this.#login;
    this.#login = outcome.login;

    // A new account has been shown nothing, even if it has the name of the last one, as in a new chat.
    const isCreated = outcome.kind === 'created';
    const hasOtherName = outcome.login?.toLowerCase() !== this.#cursor.login?.toLowerCase();
    if (outcome.login !== null && (isCreated || hasOtherName)) {
      // Two accounts can get the same line of a room, so a device must not skip what the other one was shown.
      if (this.#isDevice && (isCreated || this.#cursor.login !== null)) this.#forgetReadUpTo(Infinity);
      this.#cursor = { login: outcome.login, last: NO_MESSAGE };
      this.#rewoundFrom = NO_MESSAGE;
    }
    this.#acknowledgedUpTo = NO_MESSAGE;
    this.#inDoubt.clear();
    this.#clearAcknowledgeable();

    // After a switch of accounts, a message may belong to either. Without an earlier login, all messages
    // belong to the new one.
    if (previousLogin !== null) {
      const unclear = this.#withdrawUnread() === 'some' || arrivedMeanwhile.length > 0;
      return unclear && outcome.login !== null ? 'unclear' : 'clear';
    }
    this.#markAcknowledgeable(arrivedMeanwhile, nowMs);
    return 'clear';
  }

  /**
   * Called when the cluster ends the login. Messages received so far belong to this or an earlier login, and
   * have gone back to the mailbox.
   */
  loggedOut(): void {
    this.#login = null;
    this.#clearAcknowledgeable();
    this.#withdrawUnread();
    if (this.#arrivedWhileUncertain !== null) this.#arrivedWhileUncertain = [];
  }

  /** The number of messages that could be acknowledged now. */
  get unacknowledged(): number {
    return Math.max(0, this.#acknowledgeable.size - this.#unread.size);
  }

  /** Whether somebody may be waiting for the next acknowledgement. */
  get isUrgent(): boolean {
    return this.#acknowledgeable.size > this.#canWait.size;
  }

  /** When the oldest acknowledgeable message began waiting; null if there is none. */
  get waitingSinceMs(): number | null {
    return this.#waitingSinceMs;
  }

  /** Returns an acknowledgement of all messages that allow one now; null if there are none. */
  acknowledgement(): Acknowledgement | null {
    const read = this.#readPrefix();
    const id = read.at(-1);
    if (id === undefined) {
      // Wait until the user has read further.
      this.#waitingSinceMs = null;
      return null;
    }
    // IDs are not always in push order, because a withdrawn message may be pushed again after newer ones.
    // After the pushes 7, 9 and 8, this acknowledges 8 and covers 7 and 8. A later one acknowledges 9.
    return { id, covers: read.filter((readId) => readId <= id) };
  }

  /**
   * Called when the cluster accepts the acknowledgement. Forgets the messages that cannot come again.
   * @param reply `stored` if an earlier attempt may have run, so that this may be a copy of its reply.
   */
  acknowledged(
    { id: upTo, covers }: Acknowledgement,
    nowMs: number,
    reply: 'fresh' | 'stored' = 'fresh',
  ): void {
    // A program's acknowledgement has no effect if its message was deleted, or taken by another reader,
    // between two connections. The reply does not say so. It proves the effect only if the message was pushed
    // on this connection, and the command has run there too.
    if (!this.#isDevice && (reply === 'stored' || !this.#acknowledgeable.has(upTo))) {
      for (const id of covers) this.#inDoubt.add(id);
      return;
    }

    // The mailbox is pushed before newer messages. So an older one that has not come again never will.
    for (const id of this.#inDoubt) if (id <= upTo) this.#forget(id);
    for (const id of covers) this.#forget(id);

    // A device resumes after `upTo`, so it can forget all IDs up to there, even those that `covers` lacks.
    // Those are lines that an earlier connection has shown, and that were deleted or skipped since.
    // IDs beyond the cursor are kept. After a restart of the client, this reply can overtake lines that are
    // being pushed again, and only their IDs keep them from being shown twice.
    if (this.#isDevice) this.#forgetReadUpTo(Math.min(upTo, this.#cursor.last));
    if (this.#isDevice) this.#acknowledgedUpTo = Math.max(this.#acknowledgedUpTo, upTo);
    this.#removeAcknowledgeable(covers, nowMs);
  }

  /** The cluster refused the acknowledgement. It is not repeated, and the IDs are kept. */
  notAcknowledged({ covers }: Acknowledgement, nowMs: number): void {
    this.#removeAcknowledgeable(covers, nowMs);
  }

  /** The messages before the first unread one. An acknowledgement is cumulative, so it must stop there. */
  #readPrefix(): readonly number[] {
    const pushed = [...this.#acknowledgeable];
    if (this.#unread.size === 0) return pushed;
    const unread = pushed.filter((id) => this.#unread.has(id));
    const [firstUnread] = unread;
    if (firstUnread === undefined) return pushed;
    // A message must come before every unread one, both in push order and by ID.
    const lowestUnread = unread.reduce((lowest, id) => Math.min(lowest, id), firstUnread);
    return pushed.slice(0, pushed.indexOf(firstUnread)).filter((id) => id < lowestUnread);
  }

  /** Forgets the unread messages and reports them as withdrawn. Returns whether there were any. */
  #withdrawUnread(): 'some' | 'none' {
    if (this.#unread.size === 0) return 'none';
    const ids = [...this.#unread];
    this.#unread.clear();
    for (const id of ids) this.#shown.delete(id);
    // Move the cursor back, so that they are not skipped when they are pushed again.
    const beforeUnread = ids.reduce((lowest, id) => Math.min(lowest, id - 1), Infinity);
    this.#cursor = { ...this.#cursor, last: Math.min(this.#cursor.last, beforeUnread) };
    this.#rewoundFrom = Math.min(this.#rewoundFrom, beforeUnread);
    this.#onWithdrawn?.(ids);
    return 'some';
  }

  #forget(id: number): void {
    this.#shown.delete(id);
    this.#inDoubt.delete(id);
  }

  #forgetReadUpTo(upTo: number): void {
    for (const id of this.#shown) if (id <= upTo && !this.#unread.has(id)) this.#shown.delete(id);
  }

  #removeAcknowledgeable(covers: readonly number[], nowMs: number): void {
    for (const id of covers) {
      this.#acknowledgeable.delete(id);
      this.#canWait.delete(id);
    }
    if (this.#acknowledgeable.size === 0) this.#clearAcknowledgeable();
    else this.#waitingSinceMs = nowMs;
  }

  #clearAcknowledgeable(): void {
    this.#acknowledgeable.clear();
    this.#canWait.clear();
    this.#waitingSinceMs = null;
  }

  /** Appends the IDs in push order. An ID that was pushed before moves to the end. */
  #markAcknowledgeable(ids: readonly number[], nowMs: number): void {
    if (ids.length === 0) return;
    for (const id of ids) {
      this.#acknowledgeable.delete(id);
      this.#acknowledgeable.add(id);
    }
    if (ids.some((id) => !this.#unread.has(id))) this.#waitingSinceMs ??= nowMs;
  }

  #forgetOldest(): void {
    for (const oldest of this.#shown) {
      // An acknowledgement must never pass an unread message.
      if (this.#shown.size <= MAX_REMEMBERED || this.#unread.has(oldest)) return;
      this.#forget(oldest);
      this.#acknowledgeable.delete(oldest);
      this.#canWait.delete(oldest);
    }
  }
}
