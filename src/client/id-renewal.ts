/*
 * Decides when a client that saves its state takes a new client ID. The ID is the secret of the login, and
 * the saved state may have been copied. A sign-in under the same ID would log that copy in too. So a client
 * that is logged out signs in only under an ID that it has made for that purpose.
 *
 * A client that is still logged in keeps its ID, and with it a device's position. That is how a bot resumes,
 * although it logs in at every start.
 *
 * The new ID takes over that position too, and the cluster expires the old one.
 *
 * The cluster recognizes a resent command only under the same ID. The ID therefore changes only when all
 * commands before the sign-in have their replies. Those behind it have no numbers yet.
 */

import type { ClientMachineOptions } from './client-types.ts';
import { loginEffect, type Outbox, type WaitingCommand } from './outbox.ts';

/**
 * A small query that is `denied` without a login. The client cannot rely on the notice of a logout. That may
 * arrive after the handshake, and a copy of the ID can erase it, by creating an account and deleting it.
 */
export const LOGIN_CHECK = 'blocked';

/** What must happen before the next waiting command may be sent. */
export type RenewalStep = 'none' | 'check-login' | 'take-new-id';

export class IdRenewal {
  readonly #isEnabled: boolean;
  readonly #outbox: Outbox;
  /** Whether this run has made the ID, and has not used it for anything but one unanswered sign-in. */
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

  /** Called whenever the client may send. An ID with no sign-in waiting may be copied before one comes. */
  onReady(): void {
    if (this.#outbox.nextNumber === 1 && this.#nextSignIn === undefined) this.#isFresh = false;
  }

  /** Called at the reply to `LOGIN_CHECK`. */
  onLoginChecked(): void {
    this.#checkedFor = this.#outbox.waiting[0];
  }

  /** Called at the end of a sign-in. After a refused one, the ID may lie around for long too. */
  onLoginSettled(): void {
    this.#isFresh = false;
  }

  onNewId(): void {
    this.#isFresh = true;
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
