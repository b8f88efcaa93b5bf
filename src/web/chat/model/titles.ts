/* What the page calls itself, in its headings and in the title of its tab. */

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
