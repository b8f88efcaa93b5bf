import { useMemo, useState } from 'preact/hooks';
import { keyOf } from '../model/conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { Wait } from '../session/waits.ts';
import { usePeopleSearch } from '../ui/async-effect.ts';
import { useMoves } from './open-conversation.ts';

const DEBOUNCE_MS = 150;

interface Matches {
  readonly names: readonly string[];
  /** Searches for people at once, for a key that needs the results. */
  readonly searchNow: () => Wait;
}

/**
 * Returns the conversations that `find` lists for a typed text. They change only with the text, and with the
 * replies that it needs. So a new message or room cannot reorder them just before the user presses Enter.
 */
export function useMatches(session: ChatSession, typed: string, find: () => readonly string[]): Matches {
  // The search's reply counts only if it has brought more people.
  const [searches, setSearches] = useState(0);
  const searchNow = usePeopleSearch(session, typed, DEBOUNCE_MS, () => {
    if (session.state.value.people.size !== found.peopleCount) setSearches((count) => count + 1);
  });

  const { isLoaded, people } = session.state.value;
  const found = useMemo(
    () => ({ names: find(), peopleCount: people.size }),
    [typed, searches, isLoaded, session.people.isComplete],
  );
  useMoves(session, (from, to) => {
    found.names = found.names.map((name) => (keyOf(name) === from ? to : name));
  });
  return { names: found.names, searchNow };
}
