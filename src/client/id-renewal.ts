/*
 * Decides when a client that saves its state takes a new client ID. The ID is the secret of the login, and
 * the state file may have been copied. A sign-in under the same ID would log that copy in too. So before a
 * sign-in, the client checks whether it is still logged in:
 * - If so, it keeps its ID. That is how a bot resumes, although it signs in at every start.
 * - If not, it takes a new ID. The cluster expires the old one, and a device resumes where that one stopped.
 *
 * The cluster recognizes a resent command only under the same ID. The ID therefore changes only when all
 * commands before the sign-in have their replies. The commands after it have not been sent yet.
 */

import type { ClientMachineOptions } from './client-types.ts';
import { loginEffect, type Outbox, type WaitingCommand } from './outbox.ts';

/**
 * Any small query that is `denied` without a login; this one lists the blocked users. The notice of a logout
 * is no substitute, because it may arrive after the handshake, or be erased through a copy of the ID.
 */
export const LOGIN_CHECK = 'blocked';

/** What must happen before the next waiting command may be sent. */
export type RenewalStep = 'none' | 'check-login' | 'take-new-id';

export class IdRenewal {
  readonly #isEnabled: boolean;
  readonly #outbox: Outbox;
  /**
   * Whether the ID is too new to have been copied, so that a sign-in may use it. In order of time:
   * 1. It is fresh if this run has made it, at a start without a saved state or later (`onNewId`).
   * 2. It stays fresh only if a sign-in is waiting when the client can first send (`onReady`).
   * 3. It stops being fresh when that sign-in ends, even with a refusal (`onLoginSettled`).
   */
  #isFresh: boolean;
  /** The sign-in for which the login has been checked on this connection. */
  #checkedFor: WaitingCommand | undefined;

  constructor({ atClose, newIdAtSignIn = true, saved }: ClientMachineOptions, outbox: Outbox) {
    // Nobody can copy an ID that is not saved.
    this.#isEnabled = newIdAtSignIn && atClose === 'keep';
    this.#outbox = outbox;
    this.#isFresh = saved === null;
  }

  /** @param login the last known ID of the account that the client is logged in as. */
  nextStep(login: string | null): RenewalStep {
    if (!this.#isEnabled || this.#isFresh) return 'none';
    const signIn = this.#nextSignIn;
    if (signIn === undefined) return 'none';

    if (login === null) return 'take-new-id';
    return signIn === this.#checkedFor ? 'none' : 'check-login';
  }

  onNewId(): void {
    this.#isFresh = true;
  }

  /** Called whenever the client may send. An ID that is first used for something else may get copied. */
  onReady(): void {
    const hasSentNothing = this.#outbox.nextNumber === 1;
    if (hasSentNothing && this.#nextSignIn === undefined) this.#isFresh = false;
  }

  onLoginSettled(): void {
    this.#isFresh = false;
  }

  /** Called at the reply to `LOGIN_CHECK`. */
  onLoginChecked(): void {
    this.#checkedFor = this.#outbox.waiting[0];
  }

  onConnectionLost(): void {
    this.#checkedFor = undefined;
  }

  /** The first waiting command, if it is a sign-in, and no command before it is unanswered. */
  get #nextSignIn(): WaitingCommand | undefined {
    const { waiting, lowestUnanswered, nextNumber } = this.#outbox;
    const [first] = waiting;
    if (first === undefined || lowestUnanswered < nextNumber) return undefined;
    return loginEffect(first.line).kind === 'login' ? first : undefined;
  }
}
