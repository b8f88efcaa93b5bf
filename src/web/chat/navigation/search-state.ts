/*
 * Tracks the search field's text, and whether its results are on the screen. The results have their own entry
 * in the browser's history, so Back leads from a result to them, and from them to the view that they cover.
 *
 * An entry's `search` is one of these:
 * - An account and a query: the entry shows the results.
 * - null: its search was ended, so it shows the covered view again.
 * - undefined: it never had a search.
 */

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { focusedSearchField } from '../ui/elements.tsx';
import { historyEntry, updateHistoryEntry } from './history-entry.ts';

interface Search {
  /** The text of the search field. It stays while the user views a result. */
  readonly query: string;
  /** Whether the results are on the screen. */
  readonly isShown: boolean;
  /** Shows the results for this text. An empty one ends the search. */
  readonly show: (query: string) => void;
  /** Call this for each click on the page, before the browser follows a link. */
  readonly onClick: (click: MouseEvent) => void;
}

/** @param isAtList tells whether the address names no view, but only the sidebar. That empties the field. */
export function useSearch(account: string, isAtList: () => boolean): Search {
  const [search, setSearch] = useState(() => {
    const query = storedQuery(account);
    return { query, isShown: query !== '' };
  });
  /** The address of the view that the results cover. */
  const covered = useRef(location.hash);

  /** Shows or hides the results, as the current history entry says. */
  const followEntry = (): void => {
    const query = storedQuery(account);
    covered.current = location.hash;
    if (query !== '') return setSearch({ query, isShown: true });

    // The field shows the results again when it gets the focus, so it must not keep it.
    focusedSearchField()?.blur();
    const keepsQuery = !isAtList();
    setSearch((before) => ({ query: keepsQuery ? before.query : '', isShown: false }));
  };

  /** Hides the results when the user opens the view that they cover. The address stays the same then. */
  const uncover = (): void => {
    if (historyEntry().search) updateHistoryEntry({ search: null });
    followEntry();
  };

  useLayoutEffect(() => {
    // On the way to another address, the results stay until `hashchange`. Otherwise the covered conversation
    // would appear for a moment, and be marked as read.
    const onPopState = (): void => {
      if (storedQuery(account) !== '' || location.hash === covered.current) followEntry();
    };
    // A shortcut that opens a conversation dispatches this event itself, so `isTrusted` is false.
    const onHashChange = ({ isTrusted }: Event): void => (isTrusted ? followEntry() : uncover());

    addEventListener('popstate', onPopState);
    addEventListener('hashchange', onHashChange);
    return () => {
      removeEventListener('popstate', onPopState);
      removeEventListener('hashchange', onHashChange);
    };
  }, [account]);

  const show = (query: string): void => {
    const isShown = query.trim() !== '';
    storeSearch(isShown ? { account, query } : null);
    covered.current = location.hash;
    setSearch({ query, isShown });
  };

  const onClick = (click: MouseEvent): void => {
    const link = (click.target as Element).closest<HTMLAnchorElement>('a[href]');
    if (link === null) return;

    const opensElsewhere =
      click.ctrlKey || click.metaKey || click.shiftKey || click.altKey || link.target !== '';
    const isInPage = link.href.split('#')[0] === location.href.split('#')[0];
    if (opensElsewhere || !isInPage || click.defaultPrevented) return;
    if (link.hash === location.hash) return search.isShown ? uncover() : undefined;

    // After an ended search, two entries show the same view. Replace this one, or Back would show it twice.
    const { search: stored, thread } = historyEntry();
    const isEndedSearch = stored === null && thread === undefined;
    if (!isEndedSearch) return;
    click.preventDefault();
    location.replace(link.href);
  };

  return { ...search, show, onClick };
}

/** The tab's history outlasts a sign-out, and the next user must not get this one's searches. */
function storedQuery(account: string): string {
  const { search } = historyEntry();
  return search?.account === account ? search.query : '';
}

/**
 * A new search adds a history entry, and ending it stores null there. `history.back()` would not do, because
 * it takes effect later, when the user may have typed more or followed a link.
 */
function storeSearch(search: { readonly account: string; readonly query: string } | null): void {
  const entry = historyEntry();
  if (search === null && entry.search === undefined) return;

  // With a thread open, reuse its entry. Closing the thread goes back by only one entry.
  if (entry.search !== undefined || entry.thread !== undefined) updateHistoryEntry({ search });
  else history.pushState({ search }, '');
}
