/* Lets the main panel use the sidebar's lists of rooms and people, and its search field. */

import { useLayoutEffect } from 'preact/hooks';

interface SidebarActions {
  readonly showAll: (kind: 'rooms' | 'people') => void;
  /** Puts the text into the search field, and focuses it. */
  readonly search: (text: string) => void;
}

/** The actions of the page's one sidebar; null while nobody is signed in. */
export const sidebarActions: { current: SidebarActions | null } = { current: null };

/** Provides the actions of the sidebar's latest render. */
export function useSidebarActions(actions: SidebarActions): void {
  useLayoutEffect(() => {
    sidebarActions.current = actions;
    return () => {
      sidebarActions.current = null;
    };
  });
}
