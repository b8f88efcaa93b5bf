import { useMemo, useState } from 'preact/hooks';
import { isRoom, keyOf } from '../model/conversation.ts';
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
  const [searches, setSearches] = useState(0);
  const searchNow = usePeopleSearch(session, typed, DEBOUNCE_MS, () => setSearches((count) => count + 1));

  const found = useMemo(() => ({ names: find() }), [typed, session.state.value.isLoaded]);
  // A reply with profiles counts only if it has brought another person into the list.
  useMemo(() => {
    const names = find();
    if (names.some((name) => !isRoom(name) && !found.names.includes(name))) found.names = names;
  }, [searches, session.people.isComplete]);

  useMoves(session, (from, to) => {
    found.names = found.names.map((name) => (keyOf(name) === from ? to : name));
  });
  return { names: found.names, searchNow };
}
