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
 * cluster pushes it again after each reconnect or login. `#reader` has the rules for one kind of client.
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
  #reader: Reader;
  #mayBeNewChat = false;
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

    // All lines up to the newest saved one were shown. But with `onWithdrawn`, some may not have been read.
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

  /** Called when the cluster does not know the client. The chat may have been set up again, and reuse IDs. */
  sessionExpired(): void {
    this.#mayBeNewChat = true;
  }

  /** Called when the node leaves a gap in the lines of rooms, because the device is far behind. */
  linesSkipped(): void {
    this.#isAfterGap = true;
  }

  /** Called before a push is recorded. The time tells a repeat from a new chat's message with the same ID. */
  checkTime(id: number, timeMs: number): void {
    const familiarity = this.#times.record(id, timeMs);
    if (familiarity === 'unknown') return;

    if (familiarity === 'never-pushed') this.#shown.delete(id);
    if (familiarity === 'pushed-before' || this.#mayBeNewChat) this.#reader.checkChat(id, familiarity);
    this.#mayBeNewChat = false;
  }

  recordPush(id: number, nowMs: number): 'new' | 'shown-before' {
    const isNew = !this.#shown.has(id);
    this.#shown.add(id);
    if (isNew && this.#onWithdrawn !== undefined) this.#shown.markUnread(id);
    this.#reader.dropDoubt(id);

    // An unread ID stays even beyond the limit, because it must block acknowledgements.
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
    // The first line after a gap is urgent. Until it is acknowledged, a reconnect would skip new lines too.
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

  /** @param reply `stored` if an earlier attempt may have run, so that this may be a copy of its reply. */
  acknowledged(sent: Acknowledgement, nowMs: number, reply: 'fresh' | 'stored'): void {
    // A program's acknowledgement has no effect if its message was deleted, or taken by another reader,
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

  /** Returns `unclear` if messages may belong to either login. A new connection pushes them again. */
  loginSettled(outcome: LoginOutcome, nowMs: number): 'clear' | 'unclear' {
    const arrived = this.#arrivedWhileUncertain ?? [];
    this.#arrivedWhileUncertain = null;
    const hasLoginEnded = outcome.kind !== 'unchanged' && this.#login !== null;
    if (outcome.kind !== 'unchanged') this.#changeLogin(outcome);

    if (hasLoginEnded) {
      const hasUnassigned = this.#withdrawUnread() > 0 || arrived.length > 0;
      return hasUnassigned && outcome.login !== null ? 'unclear' : 'clear';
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
