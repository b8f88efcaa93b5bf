/*
 * The client of one tab, which can change its client ID. That ID is the secret of the tab's login, and
 * anybody who has used the browser may have copied it. So an ID never serves a second login.
 *
 * Terms:
 * - Device: a client's state in the browser's storage. One tab holds it at a time (device-storage.ts).
 * - ID: the client ID under which the cluster knows the device. Each ID has its own `ClientShell`.
 * - Settled: each command under the current ID has its final reply.
 * - Switch: replacing the ID, and with it the shell. The cluster recognizes a resent command only under the
 *   same ID, so a switch waits until the client is settled.
 * - Move: all the steps that carry a login over to a new ID. It ends with a switch, or is given up.
 * - Successor: a new ID that another tab has logged in for this device, and has stored (successors.ts).
 * - Promise: that tab's note in the storage that a successor is coming. It lapses unless it is renewed.
 * - Retired: an old ID that gets no new commands. It only resends those that have a number.
 * - Postponed: a command that certainly did not run under the old ID, and waits for the end of the move.
 *
 * The states of a move. With "switch" and "give up", it ends.
 *
 *     state               event                                                 next
 *     (no move)           this tab needs a new ID, as for a sign-in             logging-in
 *                         a successor is stored                                 awaiting-successor
 *                         the login ends, and a successor is promised           awaiting-successor
 *                         the login ends, and another tab may have ended it     awaiting-promise
 *     logging-in          the new ID is logged in by a login code               switch
 *                         the login has ended, and a successor is promised      awaiting-successor
 *                         a copy of the ID has used the next command numbers    switch (`#removeObstacle`)
 *                         any other refusal, or an abort                        give up
 *     awaiting-promise    after `STORAGE_LAG_MS`, a successor is promised       awaiting-successor
 *                         after that time, none is                              give up
 *     awaiting-successor  the successor is stored                               switch
 *                         the promise is withdrawn, or lapses                   give up
 *
 * A switch sends the postponed commands under the new ID, and ends any login of the old one. Giving up passes
 * on their refusals, and the logout that the move has held back.
 *
 * If the old login ends during a move, an unanswered command gets one of three replies:
 * - The stored result: the command ran before the end.
 * - "Not logged in": it certainly did not run, and is postponed.
 * - `expired`: the cluster has forgotten the ID. The page shows that the message may have been delivered.
 */

import { whenAborted } from '../../../base/arguments.ts';
import { MINUTE_MS } from '../../../base/units.ts';
import { LOGIN_NEEDED } from '../../../chat/text/read-replies.ts';
import { refusalIn } from '../../../chat/text/refusals.ts';
import { ClientShell, type ClientPlatform } from '../../../client/client-shell.ts';
import type { ClientEvent, ClientReply } from '../../../client/client-types.ts';
import { isQuery } from '../../../client/query-pipelining.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { ClientError } from '../../../client/requests.ts';
import { newSecretCode, type SavedState } from '../../../client/saved-state.ts';
import { say } from '../i18n/say.ts';
import { connectWeb, recordSilentNode, webClientOptions } from './connection.ts';
import { successorOf, type Device, type DeviceStorage } from './device-storage.ts';
import { requestAsNewClient, type OneOffClient } from './one-off-client.ts';
import { endLoginsOf } from './sign-out.ts';
import { expectsSuccessor, waitForSuccessor } from './successors.ts';

/** A login code is valid for this long. */
const ENTER_TIMEOUT_MS = MINUTE_MS;
/** Any other login of the account voids its login code, so an attempt can fail by chance. */
const MAX_LOGIN_ATTEMPTS = 3;
/** A command number that no page reaches by counting. */
const FAR_NUMBER = 2 ** 40;
/** How long a tab waits for its copy of the storage to show another tab's writes. */
const STORAGE_LAG_MS = 1_000;
/** The logouts that a command of another tab can cause. */
const REASONS_WITH_SUCCESSOR: ReadonlySet<string> = new Set(['password', 'signed-out', 'second-factor']);

const LOGGED_OUT = { kind: 'notice', name: 'logged-out', text: '' } as const;

export interface PageClientEvents {
  /** Saves the state in the device. Throws `ClientError` if that fails. */
  readonly save: (state: SavedState) => void;
  /** Gets the client's events, except for the end of a login that continues under a new ID. */
  readonly onEvent: (event: ClientEvent) => void;
  /** Called when the login has moved to a new ID. Lines may have been skipped. */
  readonly onMoved?: () => void;
}

export interface NewIdOptions {
  readonly signal?: AbortSignal;
  /** What happens if the current login cannot move to the new ID. */
  readonly ifMoveFails: 'refuse' | 'sign-out';
}

type NewLogin =
  | { readonly kind: 'logged-in'; readonly close: OneOffClient['close'] }
  | { readonly kind: 'refused'; readonly reply: ClientReply };

/** Passes a command's final reply to whoever waits for it. */
type Answer = (reply: ClientReply) => void;

/** A login on its way to a new ID. The top of this file lists the transitions between its states. */
interface Move {
  state: 'logging-in' | 'awaiting-promise' | 'awaiting-successor';
  /** The ID of the account. */
  readonly login: string;
  readonly postponed: { readonly refusal: ClientReply; readonly answer: Answer }[];
  /** The event that has reported the end of the old login. It is passed on only if the move fails. */
  ending: ClientEvent | null;
  /** The request that ends whatever login a retired ID has now; null until that ID reconnects. */
  signOut: Promise<unknown> | null;
}

function newMove(state: Move['state'], login: string): Move {
  return { state, login, postponed: [], ending: null, signOut: null };
}

/** The old ID stays in use only while this tab logs the new one in, because it sends the login code. */
const isOldIdRetired = ({ state }: Move): boolean => state !== 'logging-in';

export class PageClient {
  readonly #devices: DeviceStorage;
  readonly #device: string;
  readonly #events: PageClientEvents;
  #shell: ClientShell;
  /** What the shell has saved last. During the event of a logout, that still has the login. */
  #saved: SavedState | null;
  /** The unanswered commands of the last save that has succeeded. */
  #storedCommands: string[] = [];
  #move: Move | null = null;
  /** The number of requests whose reply has been neither passed on nor postponed. */
  #openRequests = 0;
  /** The end of the last task that needs a new ID. They run one at a time. */
  #lastTask: Promise<unknown> = Promise.resolve();
  readonly #waitingForChange: (() => void)[] = [];
  #isStopped = false;

  constructor({ name, saved }: Device, devices: DeviceStorage, events: PageClientEvents) {
    this.#devices = devices;
    this.#device = name;
    this.#events = events;
    this.#saved = saved;
    this.#shell = this.#createShell();
    addEventListener('storage', this.#takeSuccessor);
    addEventListener('visibilitychange', this.#updateBeats, { capture: true });
  }

  /** The client under the current ID. */
  get shell(): Pick<ClientShell, 'start' | 'setNodes' | 'isRetrying' | 'leaveNode' | 'roundTripMs'> {
    return this.#shell;
  }

  /**
   * Resolves with the reply. If the client library rejects the request, the reply's code is `not-taken`. It
   * is `kept` if the client has stopped, and the device's next client will send the command.
   */
  request(line: RequestLine, signal?: AbortSignal): Promise<ClientReply> {
    return new Promise((answer) => void this.#send(line, answer, signal));
  }

  /** Takes a new ID, with the current login if there is one, and sends the request under that ID. */
  requestWithNewId(line: RequestLine, { signal, ifMoveFails }: NewIdOptions): Promise<ClientReply> {
    return this.#inTurn(async () => {
      const refusal = await this.#moveLogin(signal);
      if (refusal !== null && ifMoveFails === 'refuse' && this.#shell.login !== null) return refusal;

      // This switch is left out only after an abort or a stop, and then the shell rejects the request too.
      if (refusal !== null) await this.#switchWhenSettled(null, signal);
      return this.request(line, signal);
    });
  }

  /** Logs a new client in as this client's account, by a login code. */
  async logInNewClient(login: string, signal?: AbortSignal): Promise<NewLogin> {
    for (let attempt = 1; ; attempt += 1) {
      const code = newSecretCode();
      const activation = await this.#requestOnce(requestLine('pass', code), signal);
      if (activation.code !== 'ok') return { kind: 'refused', reply: activation };

      const { reply, close } = await requestAsNewClient(requestLine('enter', login, code), ENTER_TIMEOUT_MS);
      if (reply?.code === 'ok') return { kind: 'logged-in', close };

      await close();
      if (reply === null) return { kind: 'refused', reply: notTaken('', say('noServerNow')) };
      const wasCodeVoided = refusalIn(reply.text)?.reason === 'no-pass';
      if (!wasCodeVoided || attempt === MAX_LOGIN_ATTEMPTS) return { kind: 'refused', reply };
    }
  }

  /**
   * Replaces this client if it is logged in as a program, which receives no rooms. An earlier page may
   * have stored such a client, and an ID keeps its kind.
   */
  replaceProgram(): void {
    void this.#inTurn(async () => {
      if (this.#shell.as === 'device' || this.#shell.login === null) return;

      const refusal = await this.#moveLogin();
      if (refusal !== null) await this.#switchWhenSettled(null);
    });
  }

  /** Waits until all commands have their final replies, or the signal aborts. */
  async untilAnswered(signal: AbortSignal): Promise<void> {
    while (this.#mayWait(signal) && (!this.#isSettled || this.#move !== null)) await this.#nextChange(signal);
  }

  /** Disconnects. Unanswered commands stay in the saved state. */
  async close(waitMs?: number): Promise<void> {
    this.#isStopped = true;
    removeEventListener('storage', this.#takeSuccessor);
    removeEventListener('visibilitychange', this.#updateBeats, { capture: true });
    await this.#shell.close(waitMs);
  }

  // ---- changing the ID ----

  #inTurn<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.#lastTask.then(task);
    this.#lastTask = result.catch(() => undefined);
    return result;
  }

  /** Moves the login to a new ID, and returns null. Otherwise returns the refusal, and keeps the ID. */
  async #moveLogin(signal?: AbortSignal): Promise<ClientReply | null> {
    while (this.#move !== null && this.#mayWait(signal)) await this.#nextChange(signal);
    const { login } = this.#shell;
    if (login === null || this.#move !== null) return notTaken('', say('signedOut'));

    const move = newMove('logging-in', login);
    this.#move = move;
    const next = await this.logInNewClient(login, signal);
    const saved = next.kind === 'logged-in' ? await next.close() : null;
    if (saved !== null && (await this.#switchWhenSettled(saved, signal))) return null;

    const refusal = next.kind === 'refused' ? next.reply : notTaken('', say('noServerNow'));
    if (await this.#removeObstacle(move, refusal)) return this.#moveLogin(signal);
    this.#giveUpMove();
    return refusal;
  }

  /** Acts on the refusal of a login code. Returns whether another attempt may succeed. */
  async #removeObstacle(move: Move, refusal: ClientReply): Promise<boolean> {
    // Another tab has ended this login first.
    if (lacksLogin(refusal) && expectsSuccessor(this.#devices, this.#device, move.login)) {
      await this.#moveToSuccessor(move);
      return true;
    }

    // A copy of this ID has used its next command numbers. If skipping them fails too, only a sign-out shuts
    // that copy out.
    if (this.#saved === null || !['below-floor', 'conflict'].includes(refusal.code)) return false;
    if (this.#saved.nextNumber < FAR_NUMBER)
      return this.#switchWhenSettled({ ...this.#saved, nextNumber: FAR_NUMBER, unanswered: [], waiting: [] });
    if (await this.#switchWhenSettled(null)) this.#events.onEvent({ ...LOGGED_OUT, text: 'copied' });
    return false;
  }

  /** Handles a sign that the login has ended. Returns the move that may continue it, if there is one. */
  #onLoginEnded(): Move | null {
    const login = this.#saved?.login ?? null;
    if (this.#move === null && login !== null && expectsSuccessor(this.#devices, this.#device, login)) {
      this.#move = newMove('awaiting-successor', login);
      void this.#moveToSuccessor(this.#move);
    }
    return this.#move;
  }

  /**
   * Begins the move if the device has a successor. No logout may announce that, because somebody with a copy
   * of the old ID can log it in to their own account. They would then read what this tab sends.
   */
  readonly #takeSuccessor = (): void => {
    if (this.#devices.read(successorOf(this.#device)).saved !== null) this.#onLoginEnded();
  };

  /**
   * Holds back a logout that another tab may have caused. Each tab has a copy of the storage, and a busy or
   * frozen one can get the logout before its copy has the promise of a successor.
   */
  #awaitLatePromise(reason: string): void {
    const login = this.#saved?.login ?? null;
    if (this.#onLoginEnded() !== null || login === null || !REASONS_WITH_SUCCESSOR.has(reason)) return;
    if (!this.#devices.all().some(({ name, saved }) => name !== this.#device && saved?.login === login))
      return;

    const move = newMove('awaiting-promise', login);
    this.#move = move;
    this.#shell.giveUpUnsent();
    setTimeout(() => {
      if (this.#move !== move || this.#isStopped) return;
      if (expectsSuccessor(this.#devices, this.#device, login)) void this.#moveToSuccessor(move);
      else this.#giveUpMove();
    }, STORAGE_LAG_MS);
  }

  /** Retires the old ID, and ends the move once the successor is stored, or is no longer promised. */
  async #moveToSuccessor(move: Move): Promise<void> {
    move.state = 'awaiting-successor';
    this.#shell.giveUpUnsent();

    const successor = await waitForSuccessor(this.#devices, this.#device);
    const hasSwitched = successor !== null && (await this.#switchWhenSettled(successor));

    // A tab that has taken the device over needs its successor.
    if (this.#devices.holds(this.#device)) this.#devices.remove(successorOf(this.#device));
    if (!hasSwitched) this.#giveUpMove();
  }

  /**
   * Continues as this client, or with null as a new one, once all commands have their replies.
   * @returns false if the signal has aborted, or the client has stopped.
   */
  async #switchWhenSettled(next: SavedState | null, signal?: AbortSignal): Promise<boolean> {
    while (this.#mayWait(signal) && !this.#isSettled) await this.#nextChange(signal);
    if (!this.#mayWait(signal)) return false;

    const [oldShell, old, move] = [this.#shell, this.#saved, this.#move];
    this.#move = null;
    this.#saved = next;
    this.#shell = this.#createShell();
    this.#shell.start();
    void oldShell.close(0);

    // An ID that has sent any command may have a login, as after an aborted sign-in.
    if (old !== null && old.nextNumber > 1 && old.clientId !== next?.clientId)
      void this.#requestOnce(requestLine('sign-out', 'clients', old.clientId));
    for (const { refusal, answer } of move?.postponed ?? []) void this.#send(refusal.line, answer);

    if (next !== null) this.#events.onMoved?.();
    else if (oldShell.login !== null) this.#events.onEvent(LOGGED_OUT);
    return true;
  }

  /** Passes on what a failed move has held back. A stopped client leaves that to the device's next tab. */
  #giveUpMove(): void {
    if (this.#move === null || this.#isStopped) return;
    const { postponed, ending } = this.#move;
    this.#move = null;

    if (ending !== null || postponed.length > 0) this.#events.onEvent(ending ?? LOGGED_OUT);
    for (const { refusal, answer } of postponed) answer(refusal);
    this.#saveIfPossible();
  }

  // ---- requests and events ----

  /** Creates a shell from `#saved`. It is ignored once another one has replaced it. */
  #createShell(): ClientShell {
    const save = (state: SavedState): void => {
      if (shell !== this.#shell) return;
      this.#saved = state;
      this.#save(state);
    };

    // This class replaces the ID, so the shell must not do that too.
    const shell: ClientShell = new ClientShell(
      { ...webClientOptions(), acknowledge: 'when-shown', beats: true, newIdAtSignIn: false },
      { connect: this.#connect, saved: this.#saved, save, onSilentNode: recordSilentNode },
      (event) => {
        if (shell === this.#shell) this.#onEvent(event);
      },
    );
    shell.setBeats(wantedBeats());
    return shell;
  }

  readonly #updateBeats = (): void => this.#shell.setBeats(wantedBeats());

  /** A retired ID still resends its numbered commands. Its handshake waits until it is logged out. */
  readonly #connect: ClientPlatform['connect'] = (node, listener, purpose) => {
    if (purpose === 'probe') return connectWeb(node, listener, purpose);

    const opened = (): void => {
      this.#takeSuccessor();
      if (this.#move === null || !isOldIdRetired(this.#move)) return listener.opened();

      this.#move.signOut ??= endLoginsOf([{ saved: this.#saved }]);
      void this.#move.signOut.then(() => listener.opened());
    };
    return connectWeb(node, { ...listener, opened });
  };

  async #send(line: string, answer: Answer, signal?: AbortSignal): Promise<void> {
    if (this.#move !== null && isOldIdRetired(this.#move))
      return this.#postpone(this.#move, notSent(line), answer);

    this.#openRequests += 1;
    const reply = await this.#requestOnce(line, signal);
    this.#openRequests -= 1;

    this.#onReply(reply, answer);
    this.#onChange();
  }

  /** Sends a request under the current ID, and never under another. */
  async #requestOnce(line: string, signal?: AbortSignal): Promise<ClientReply> {
    try {
      return await this.#shell.request(line, { signal });
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      const reply = notTaken(line, error.message);

      // A failed save rejects all open requests, oldest first, as when another tab has taken the device.
      // Those that were saved earlier still run, so the user must not be asked to send them again.
      const storedAt = error.code === 'STATE_FILE' ? this.#storedCommands.indexOf(line) : -1;
      if (storedAt === -1) return reply;
      this.#storedCommands.splice(storedAt, 1);
      return { ...reply, code: 'kept' };
    }
  }

  #onReply(reply: ClientReply, answer: Answer): void {
    // Only `giveUpUnsent` causes this code, because the client retries a node's `unavailable`.
    if (reply.code === 'unavailable' && this.#move !== null)
      return this.#postpone(this.#move, notSent(reply.line), answer);

    const move = lacksLogin(reply) ? this.#onLoginEnded() : null;
    if (move === null) answer(reply);
    else this.#postpone(move, reply, answer);
  }

  #postpone({ postponed }: Move, refusal: ClientReply, answer: Answer): void {
    // A numbered command is refused later than the unsent ones, but the user has issued it earlier.
    const firstUnsent = postponed.findIndex((it) => it.refusal.number === null);
    const isLast = refusal.number === null || firstUnsent === -1;
    postponed.splice(isLast ? postponed.length : firstUnsent, 0, { refusal, answer });
    this.#saveIfPossible();
  }

  #onEvent(event: ClientEvent): void {
    // This is the reply to a command from before the page was loaded.
    if (event.kind === 'reply')
      return this.#onReply(event.reply, (reply) => this.#events.onEvent({ kind: 'reply', reply }));

    if (event.kind === 'status' && event.status.kind === 'stopped') {
      this.#isStopped = true;
      this.#onChange();
    }

    const endsLogin = event.kind === 'expired' || (event.kind === 'notice' && event.name === 'logged-out');
    if (event.kind === 'notice' && endsLogin) this.#awaitLatePromise(event.text);
    const move = endsLogin ? this.#onLoginEnded() : null;
    if (move === null) this.#events.onEvent(event);
    else move.ending ??= event;
  }

  /** During a move, the saved state keeps the login and the postponed commands, so a reload loses neither. */
  #save(state: SavedState): void {
    const { login = state.login, postponed = [] } = this.#move ?? {};
    const writes = postponed.map(({ refusal }) => refusal.line).filter((line) => !isQuery(line));

    this.#onChange();
    this.#events.save({ ...state, login, waiting: [...writes, ...state.waiting] });
    this.#storedCommands = [...state.unanswered.map(({ line }) => line), ...state.waiting];
  }

  #saveIfPossible(): void {
    try {
      if (this.#saved !== null) this.#save(this.#saved);
    } catch (error) {
      // The shell's next save fails too, and stops the client.
      if (!(error instanceof ClientError)) throw error;
    }
  }

  // ---- waiting ----

  get #isSettled(): boolean {
    return this.#openRequests === 0 && this.#shell.unanswered === 0;
  }

  #mayWait(signal: AbortSignal | undefined): boolean {
    return !this.#isStopped && signal?.aborted !== true;
  }

  #nextChange(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const stopListening = whenAborted(signal, resolve);
      this.#waitingForChange.push(stopListening, resolve);
    });
  }

  #onChange(): void {
    for (const wake of this.#waitingForChange.splice(0)) wake();
  }
}

/** Beats would keep the radio of a phone awake, so a hidden tab gets none. */
const wantedBeats = (): 'on' | 'off' => (document.visibilityState === 'hidden' ? 'off' : 'on');

const lacksLogin = ({ code, text }: ClientReply): boolean => code === 'denied' && text === LOGIN_NEEDED;

const notSent = (line: string): ClientReply => notTaken(line, LOGIN_NEEDED);

function notTaken(line: string, text: string): ClientReply {
  return { ticket: null, number: null, line, code: 'not-taken', lines: [], text };
}
