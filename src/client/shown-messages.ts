import { NO_MESSAGE } from '../chat/ids.ts';
import { AcknowledgementQueue, type Acknowledgement } from './acknowledgement-queue.ts';
import { PushTimes } from './push-times.ts';
import { deviceReader, mailboxReader, type Reader } from './readers.ts';
import type { SavedState } from './saved-state.ts';
import { ShownIds } from './shown-ids.ts';

/** Far more IDs than a typical mailbox leaves unacknowledged. */
const MAX_REMEMBERED = 20_000;

/** The outcome of a command that may have changed the login. */
export type LoginOutcome =
  | { readonly kind: 'unchanged' }
  /** The client is now logged in as this account; null: logged out. */
  | { readonly kind: 'changed'; readonly login: string | null }
  /** The client has created this account, and is logged in as it. */
  | { readonly kind: 'created'; readonly login: string };

type Saved = Pick<SavedState, 'shown' | 'login' | 'device'>;
type OnWithdrawn = (ids: readonly number[]) => void;

/**
 * Decides which pushed messages are shown, and which are acknowledged. Until a message is acknowledged, the
 * cluster pushes it again after each reconnect or login. `#shown` has the IDs that hide those repeats.
 *
 * For each push, `ClientSession` calls `checkTime`, and then `recordPush` or `recordDevicePush`. A "device"
 * is a client that gets the lines of all its account's conversations, and not only the mailbox.
 *
 * An acknowledgement applies to the current login. So a message enters `queue` only if it was certainly
 * pushed for that login, on this connection. The login is "uncertain" while a command may be changing it.
 *
 * With `onWithdrawn`, a message is unread until `markRead`. Until then it is neither acknowledged nor saved,
 * so it comes again if the program dies. If the login ends first, it is "withdrawn" to the mailbox.
 */
export class ShownMessages {
  readonly queue: AcknowledgementQueue;
  readonly #shown: ShownIds;
  readonly #times: PushTimes;
  readonly #onWithdrawn: OnWithdrawn | undefined;
  /** Decides when an ID can leave `#shown`, which differs between a device and a plain client. */
  #reader: Reader;
  /** True from `sessionExpired` until a push whose time tells whether it is a repeat. */
  #mayBeNewChat = false;
  /** True from `linesSkipped` until the next line of a room. */
  #isAfterGap = false;
  #login: string | null;
  #lastLogin: string | null;
  /** The messages that arrived while the login was uncertain; null when it is certain. */
  #arrivedWhileUncertain: number[] | null = null;

  constructor({ shown, login, device }: Saved, onWithdrawn?: OnWithdrawn) {
    this.#shown = new ShownIds(shown);
    this.#times = new PushTimes(shown);
    this.queue = new AcknowledgementQueue(this.#shown.unread);
    this.#onWithdrawn = onWithdrawn;
    this.#login = this.#lastLogin = login;

    // A device hides the lines up to its cursor, which starts at the newest saved ID. With `onWithdrawn`, it
    // starts at 0, because an older line may have stayed unread, and must be shown again.
    const cursor = login !== null && onWithdrawn === undefined ? Math.max(NO_MESSAGE, ...shown) : NO_MESSAGE;
    const mailbox = mailboxReader(this.#shown, cursor);
    this.#reader = device ? deviceReader(this.#shown, mailbox, cursor) : mailbox;
  }

  /** The last known ID of the account that the client is logged in as. */
  get login(): string | null {
    return this.#login;
  }

  /** The ID of the account of the latest login, even if that has ended; null before the first. */
  get lastLogin(): string | null {
    return this.#lastLogin;
  }

  get isLoginUncertain(): boolean {
    return this.#arrivedWhileUncertain !== null;
  }

  /** The IDs to save, so that a later run does not show these messages again. */
  get remembered(): readonly number[] {
    return this.#reader.remembered();
  }

  /** Called when the cluster does not know the client. It may hold a new chat, whose IDs restart at 1. */
  sessionExpired(): void {
    this.#mayBeNewChat = true;
  }

  /** Called at the notice `!gap`: the device is so far behind that the node skips old lines of rooms. */
  linesSkipped(): void {
    this.#isAfterGap = true;
  }

  /** Keeps an old ID from hiding a new chat's message with the same ID. Only their times tell them apart. */
  checkTime(id: number, timeMs: number): void {
    const familiarity = this.#times.record(id, timeMs);
    if (familiarity === 'unknown') return;

    if (familiarity === 'never-pushed') this.#shown.delete(id);
    if (familiarity === 'pushed-before' || this.#mayBeNewChat) this.#reader.checkChat(id, familiarity);
    this.#mayBeNewChat = false;
  }

  /** Remembers a message and queues its acknowledgement. The caller shows it only if it is `new`. */
  recordPush(id: number, nowMs: number): 'new' | 'shown-before' {
    const isNew = !this.#shown.has(id);
    this.#shown.add(id);
    if (isNew && this.#onWithdrawn !== undefined) this.#shown.markUnread(id);
    this.#reader.dropDoubt(id);

    // Forgets the oldest IDs beyond the limit. An unread one stays, because it must block acknowledgements.
    for (const oldest of this.#shown) {
      if (this.#shown.size <= MAX_REMEMBERED || this.#shown.unread.has(oldest)) break;
      this.#shown.delete(oldest);
      this.#reader.dropDoubt(oldest);
      this.queue.delete(oldest);
    }

    if (this.#arrivedWhileUncertain === null) this.queue.add(id, nowMs);
    else this.#arrivedWhileUncertain.push(id);
    return isNew ? 'new' : 'shown-before';
  }

  recordDevicePush(id: number, nowMs: number, from: 'room' | 'direct' = 'direct'): 'new' | 'shown-before' {
    // The acknowledgement of a room's line can wait, except for the first after a gap. Until that one is
    // acknowledged, the device is still far behind, and a reconnect would skip the new lines too.
    const canWait = from === 'room' && !this.#isAfterGap;
    if (from === 'room') this.#isAfterGap = false;
    if (!canWait) this.queue.beforeUrgentPush(nowMs);

    this.#reader = this.#reader.advance(id);
    const novelty = this.recordPush(id, nowMs);
    if (canWait) this.queue.letWait(id);
    return novelty;
  }

  markRead(id: number, nowMs: number): void {
    this.#shown.markRead(id);
    this.queue.startWaitIfRead(id, nowMs);
  }

  /**
   * Called when the cluster has answered an acknowledgement with `ok`.
   * @param reply `stored` if the command was sent before, so that the cluster may only repeat its old reply.
   */
  acknowledged(sent: Acknowledgement, nowMs: number, reply: 'fresh' | 'stored'): void {
    // A plain client's acknowledgement has no effect if its message was deleted, or taken by another client,
    // between two connections. The reply does not say so. It proves the effect only if the message was pushed
    // on this connection, and the command has run there too.
    const isProven = reply === 'fresh' && this.queue.has(sent.id);
    if (this.#reader.acknowledged(sent, isProven)) this.queue.remove(sent.covers, nowMs);
  }

  connectionLost(): void {
    this.queue.clear();
    this.#arrivedWhileUncertain &&= [];
  }

  /** Called when the cluster ends the login. The messages received so far have gone back to the mailbox. */
  loggedOut(): void {
    this.#login = null;
    this.connectionLost();
    this.#withdrawUnread();
  }

  loginBecomesUncertain(): void {
    this.#arrivedWhileUncertain ??= [];
  }

  /**
   * Ends the uncertainty. Returns `unclear` if some messages may belong to the old login or to the new one.
   * The caller then reconnects, so that the cluster pushes those of the new login again.
   */
  loginSettled(outcome: LoginOutcome, nowMs: number): 'clear' | 'unclear' {
    const arrived = this.#arrivedWhileUncertain ?? [];
    this.#arrivedWhileUncertain = null;
    const hasLoginEnded = outcome.kind !== 'unchanged' && this.#login !== null;
    if (outcome.kind !== 'unchanged') this.#changeLogin(outcome);

    if (hasLoginEnded) {
      const hasUnclearMessages = this.#withdrawUnread() > 0 || arrived.length > 0;
      return hasUnclearMessages && outcome.login !== null ? 'unclear' : 'clear';
    }

    // There was only one login meanwhile, so all messages belong to it.
    for (const id of arrived) this.queue.add(id, nowMs);
    return 'clear';
  }

  #changeLogin({ kind, login }: Exclude<LoginOutcome, { kind: 'unchanged' }>): void {
    this.#login = login;
    this.queue.clear();

    // A created account is another one even if it has the name of the last, as in a new chat.
    const hasNewName = login !== null && login.toLowerCase() !== this.#lastLogin?.toLowerCase();
    const isOtherAccount = kind === 'created' || (hasNewName && this.#lastLogin !== null);
    this.#reader.loginChanged(isOtherAccount);
    if (!isOtherAccount && !hasNewName) return;

    // The cursor must not hide any line from an account that is new to this client.
    this.#reader.moveBackTo(NO_MESSAGE);
    this.#lastLogin = login;
  }

  /** Withdraws the unread messages, so that they are new when pushed again. Returns their number. */
  #withdrawUnread(): number {
    const ids = [...this.#shown.unread];
    this.#shown.deleteUnread();
    for (const id of ids) this.#reader.moveBackTo(id - 1);
    if (ids.length > 0) this.#onWithdrawn?.(ids);
    return ids.length;
  }
}
