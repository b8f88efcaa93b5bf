/*
 * What an entry of the browser's history stores about its view, beyond the address. Back and a reload restore
 * it. `open-thread.ts` adds the open thread.
 */

import { useLayoutEffect, useState } from 'preact/hooks';
import type { ThreadEntry } from '../messages/open-thread.ts';
import { useStore, type Store } from '../session/store.ts';

/** The lists whose rows lead into conversations, by the key of their title. */
type MessageList = 'activity' | 'later' | 'searchResults';

interface HistoryEntry extends ThreadEntry {
  /** The search whose results cover the view; null once it has been ended. */
  readonly search?: { readonly account: string; readonly query: string } | null;
  /** The filter of Activity or Later. */
  readonly filter?: string;
  /** The list that the previous entry shows, if one of its rows has led here. */
  readonly openedFrom?: MessageList;
}

export const historyEntry = (): HistoryEntry => (history.state as HistoryEntry | null) ?? {};

export function updateHistoryEntry(change: HistoryEntry): void {
  try {
    history.replaceState({ ...historyEntry(), ...change }, '');
  } catch {
    // Safari and Firefox refuse very frequent changes, as from a held key. Only Back and a reload need them.
  }
}

/**
 * Returns a list's filter, and stores it in the history entry.
 * @param last the filter that the list had last. It applies unless the entry has its own.
 */
export function useListFilter<Filter extends string>(
  last: Store<Filter>,
  filters: readonly Filter[],
): Filter {
  // This runs before the first render, so that the list never shows another filter's rows.
  useState(() => last.change((filter) => filters.find((it) => it === historyEntry().filter) ?? filter));

  const filter = useStore(last);
  useLayoutEffect(() => updateHistoryEntry({ filter }), [filter]);
  return filter;
}

/** The list in which a link was clicked, until the browser has made that link's entry. */
let clickedList: MessageList | null = null;

export function noteClickIn(list: MessageList): void {
  clickedList = list;
}

/** Call this when the address has changed. */
export function storeClickedList(): void {
  const isNewEntry = history.state === null;
  if (isNewEntry && clickedList !== null) updateHistoryEntry({ openedFrom: clickedList });
  clickedList = null;
}
