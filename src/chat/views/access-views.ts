/* Read-only access to what lets people into the chat and into an account, for the replies to operators. */

import type { Pausing } from '../../base/cold-store.ts';
import { accountIndex } from '../ids.ts';
import { Turn } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { invitationsSentTo, isBannedInvitee } from '../state/invited-addresses.ts';
import { configOf, type Provider } from '../state/login-and-mail.ts';
import type { Invitation, Person } from '../state/people.ts';
import { pushServices } from '../state/settings-and-hooks.ts';
import { formerIssuerOf, isFoundByAddress, isLinked, linkCount, pastIssuers } from '../state/sso-links.ts';

/** Use the results before the next command is applied. `state/sso-links.ts` explains links. */
export class AccessViews {
  readonly #state: ChatState;

  constructor(state: ChatState) {
    this.#state = state;
  }

  /** The settings of single sign-on, even while it is off; null if it was never set up. */
  get storedProvider(): Provider | null {
    return configOf(this.#state, 'login');
  }

  get formerIssuer(): string | null {
    return formerIssuerOf(this.#state);
  }

  get pastIssuers(): readonly string[] {
    return pastIssuers(this.#state);
  }

  get linkCount(): number {
    return linkCount(this.#state);
  }

  /** The push services that an operator has allowed. */
  get pushServices(): readonly string[] {
    return pushServices(this.#state);
  }

  isLinked(person: Person): boolean {
    return isLinked(this.#state, person);
  }

  isFoundByAddress(person: Person): boolean {
    return isFoundByAddress(this.#state, person);
  }

  isBannedInvitee(mail: string): boolean {
    return isBannedInvitee(this.#state, mail);
  }

  invitationsSentTo(person: Person): readonly Invitation[] {
    return invitationsSentTo(this.#state, person);
  }

  /** The users of single sign-on whom no address identifies. Yields about every millisecond. */
  *unmatchedUsers(): Pausing<readonly Person[]> {
    const found: Person[] = [];
    const turn = new Turn();
    for (let index = 1; index < this.#state.nextAccount; index += 1) {
      while (turn.isOver()) yield;
      const person = this.#state.people.persons.get(accountIndex(index));
      if (person !== undefined && person.ssoIdentity !== '' && !this.isFoundByAddress(person))
        found.push(person);
    }
    return found;
  }
}
