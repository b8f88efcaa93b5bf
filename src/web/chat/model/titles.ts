/* What the page calls itself, in its headings and in the title of its tab. */

import { say } from '../i18n/say.ts';
import type { ChatState } from './chat-state.ts';

/** The team's name, or else the program's. */
export const chatName = ({ teamName }: Pick<ChatState, 'teamName'>): string => teamName || 'Conclave';

/**
 * The title of the tab without its unread count, such as `#general · Acme`. The place comes first, because a
 * narrow tab shows only the beginning.
 * @param place what is on the screen; null if it is only the list of conversations.
 */
export const tabTitle = (state: Pick<ChatState, 'teamName'>, place: string | null): string =>
  place === null ? chatName(state) : `${place} · ${chatName(state)}`;

/** The title of the tab without a login. If one has ended, the chat must not look merely quiet. */
export const signInTitle = (state: Pick<ChatState, 'teamName' | 'notice'>): string =>
  tabTitle(state, state.notice === null ? null : say('signIn'));
