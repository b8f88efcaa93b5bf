/*
 * Keeps a guest's people current. A guest knows only those with whom they share a conversation, and no
 * `!online` or `!profile` notice reports that somebody has become known or unknown.
 */

import type { ConversationLine } from '../../../client/server-line.ts';
import { isRoom, keyOf } from '../model/conversation.ts';
import { isGuestUser, ownRole } from '../model/guests.ts';
import type { ChatSession } from './chat-session.ts';
import { paced } from './scheduling.ts';

/** The least time between two loads. Adding a team to a room causes a line for each person. */
const PAUSE_MS = 1_000;

type Parts = Pick<ChatSession, 'state' | 'lists' | 'people' | 'userGroups'>;

export class KnownPeople {
  readonly #parts: Parts;
  readonly #loadSoon = paced(PAUSE_MS, () => this.#load());

  constructor(parts: Parts) {
    this.#parts = parts;

    // A guest who becomes a member stays signed in, and then sees everybody.
    const { state, lists, userGroups } = parts;
    let role = ownRole(state.value);
    state.listen(() => {
      const wasGuest = role === 'guest';
      role = ownRole(state.value);
      if (!wasGuest || role !== 'member' || state.value.account === null) return;

      lists.expirePeople();
      void Promise.all([lists.load(), userGroups.load()]);
    });
  }

  /** Handles any sign that the user's rooms, or their members, have changed. */
  onChange(): void {
    if (ownRole(this.#parts.state.value) !== 'member') this.#loadSoon();
  }

  onLine({ kind, conversation }: ConversationLine): void {
    const state = this.#parts.state.value;
    const isFromStranger = !isRoom(conversation) && !state.people.has(keyOf(conversation));
    if (kind === 'joined' || kind === 'left' || isFromStranger) this.onChange();

    // A member's sidebar must show whether the sender is a guest.
    if (isFromStranger) void this.#parts.people.ensure([conversation]);
  }

  async #load(): Promise<void> {
    const { state, lists, people } = this.#parts;

    if (ownRole(state.value) === 'unknown') await people.loadOwnRole();
    if (isGuestUser(state.value)) await Promise.all([lists.loadOnline(), people.reload()]);
  }
}
