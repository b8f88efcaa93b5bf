import { NO_MESSAGE } from '../chat/ids.ts';
import { AcknowledgementQueue, type Acknowledgement } from './acknowledgement-queue.ts';
import { DeviceReader } from './device-reader.ts';
import { PushTimes } from './push-times.ts';
import type { SavedState } from './saved-state.ts';
import { ShownIds } from './shown-ids.ts';

/** The outcome of a command that may have changed the login. */
export type LoginOutcome =
  | { readonly kind: 'unchanged' }
  /** The client is now logged in as this account; null: logged out. */
  | { readonly kind: 'changed'; readonly login: string | null }
  /** The client has created this account, and is logged in as it. */
  | { readonly kind: 'created'; readonly login: string };

type Saved = Pick<SavedState, 'shown' | 'login' | 'device'>;
type OnWithdrawn = (ids: readonly number[]) => void;
type Novelty = 'new' | 'shown-before';

/**
 * Decides which pushed messages are shown, and which are acknowledged. Until a message is acknowledged, the
 * cluster pushes it again after each reconnect or login. A program reads only its account's mailbox, and
 * recognizes such repeats by their IDs. A device also has a cursor, which `DeviceReader` keeps.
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
  readonly #device: DeviceReader;
  readonly #times: PushTimes;
  readonly #onWithdrawn: OnWithdrawn | undefined;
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
    const canSkipToNewest = login !== null && onWithdrawn === undefined;
    const cursor = canSkipToNewest ? Math.max(NO_MESSAGE, ...shown) : NO_MESSAGE;
    this.#device = new DeviceReader(this.#shown, cursor, device === true);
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
    // A device's next run resumes after the acknowledged lines, so it does not need their IDs.
    return this.#shown.read.filter((id) => id > this.#device.acknowledgedUpTo);
  }

  /** Called when the cluster does not know the client. It has evicted the client, or is another cluster. */
  sessionExpired(): void {
    this.#device.mayBeNewChat = true;
  }

  /** Called when the node skips lines, because the device is far behind. */
  linesSkipped(): void {
    this.#device.isAfterGap = true;
  }

  /** Called before a push is recorded. It keeps the IDs of a former chat from hiding a new message. */
  checkTime(id: number, timeMs: number): void {
    const familiarity = this.#times.record(id, timeMs);
    if (familiarity === 'never-pushed') this.#shown.forget(id);
    this.#device.checkChat(id, familiarity);
  }

  recordPush(id: number, nowMs: number): Novelty {
    const isNew = this.#shown.add(id);
    if (isNew && this.#onWithdrawn !== undefined) this.#shown.unread.add(id);
    this.#shown.inDoubt.delete(id);
    this.#shown.forgetOldest((oldest) => this.queue.delete(oldest));

    if (this.#arrivedWhileUncertain === null) this.queue.add(id, nowMs);
    else this.#arrivedWhileUncertain.push(id);
    return isNew ? 'new' : 'shown-before';
  }

  recordDevicePush(id: number, nowMs: number, from: 'room' | 'direct' = 'direct'): Novelty {
    // The first line after a gap is urgent. Until it is acknowledged, a reconnect would skip new lines too.
    const canWait = from === 'room' && !this.#device.isAfterGap;
    if (from === 'room') this.#device.isAfterGap = false;
    if (!canWait) this.queue.beforeUrgentPush(nowMs);

    this.#device.advance(id);
    const novelty = this.recordPush(id, nowMs);
    if (canWait) this.queue.letWait(id);
    return novelty;
  }

  markRead(id: number, nowMs: number): void {
    this.#shown.add(id);
    this.#shown.unread.delete(id);
    this.queue.startWaitIfRead(id, nowMs);
  }

  /** @param reply `stored` if an earlier attempt may have run, so that this may be a copy of its reply. */
  acknowledged({ id: upTo, covers }: Acknowledgement, nowMs: number, reply: 'fresh' | 'stored'): void {
    // A program's acknowledgement has no effect if its message was deleted, or taken by another reader,
    // between two connections. The reply does not say so. It proves the effect only if the message was pushed
    // on this connection, and the command has run there too.
    if (!this.#device.isActive && (reply === 'stored' || !this.queue.has(upTo))) {
      for (const id of covers) this.#shown.inDoubt.add(id);
      return;
    }

    // The mailbox is pushed before newer messages. So an older one that has not come again never will.
    for (const id of this.#shown.inDoubt) if (id <= upTo) this.#shown.forget(id);
    for (const id of covers) this.#shown.forget(id);
    if (this.#device.isActive) this.#device.acknowledged(upTo);
    this.queue.remove(covers, nowMs);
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

    if (outcome.kind !== 'unchanged') {
      const hadLogin = this.#login !== null;
      this.#changeLogin(outcome);
      if (hadLogin) {
        const hasUnassigned = this.#withdrawUnread() > 0 || arrived.length > 0;
        return hasUnassigned && outcome.login !== null ? 'unclear' : 'clear';
      }
    }

    // There was only one login meanwhile, so all messages belong to it.
    for (const id of arrived) this.queue.add(id, nowMs);
    return 'clear';
  }

  #changeLogin({ kind, login }: Exclude<LoginOutcome, { kind: 'unchanged' }>): void {
    this.#login = login;
    this.queue.clear();
    this.#shown.inDoubt.clear();
    this.#device.acknowledgedUpTo = NO_MESSAGE;

    // A created account is another one even if it has the name of the last, as in a new chat.
    const isCreated = kind === 'created';
    if (login === null || (!isCreated && login.toLowerCase() === this.#lastLogin?.toLowerCase())) return;

    // Two accounts can get the same line of a room, so a device must not skip what the other one was shown.
    const followsOtherAccount = isCreated || this.#lastLogin !== null;
    if (this.#device.isActive && followsOtherAccount) this.#shown.forgetReadUpTo(Infinity);
    this.#device.moveBackTo(NO_MESSAGE);
    this.#lastLogin = login;
  }

  /** Withdraws the unread messages, so that they are new when pushed again. Returns their number. */
  #withdrawUnread(): number {
    const ids = this.#shown.forgetUnread();
    for (const id of ids) this.#device.moveBackTo(id - 1);
    if (ids.length > 0) this.#onWithdrawn?.(ids);
    return ids.length;
  }
}
