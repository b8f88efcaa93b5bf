/*
 * Quick ways for the keyboard between the regions of the page: the skip link, and the key F6. The regions are
 * the sidebar, and each list and composer of the main panel.
 */

import type { JSX } from 'preact';
import { say } from '../i18n/say.ts';
import { findInOrder, focusFirst, isUsable, precedes, tabStopsIn } from '../ui/focus.ts';

const REGION_SELECTOR = '.sidebar, .scroller, .composer, .activity, .join-bar, .join-prompt, .placeholder';

/** The address before the current one. On a narrow screen, the back arrow returns to its sidebar entry. */
let previousAddress = '';

/** Installs F6 and Shift+F6. They also work with Ctrl or ⌘, for browsers that reserve the plain key. */
export function listenForRegionKeys(): void {
  addEventListener('hashchange', ({ oldURL }) => {
    previousAddress = oldURL;
  });

  addEventListener('keydown', (event) => {
    if (event.key !== 'F6' || event.altKey || document.querySelector('dialog[open]') !== null) return;
    if (focusNextRegion(event.shiftKey ? 'backwards' : 'forwards')) event.preventDefault();
  });
}

/** Moves the focus to the adjacent region, wrapping around. Returns whether there was one. */
function focusNextRegion(direction: 'forwards' | 'backwards'): boolean {
  const focused = document.activeElement ?? document.body;
  const others = findInOrder(document.body, REGION_SELECTOR).filter(
    (region) => isUsable(region) && !region.contains(focused),
  );

  // The regions are in document order. Going forwards, those after the focus come first, and then the earlier
  // ones.
  const earlier = others.filter((region) => precedes(region, focused));
  const ahead = [...others.slice(earlier.length), ...earlier];
  const candidates = direction === 'forwards' ? ahead : ahead.toReversed();
  return candidates.some((region) => focusFirst(entriesOf(region)));
}

/** Returns the elements at which the focus can enter a region, the best first. */
function entriesOf(region: HTMLElement): readonly HTMLElement[] {
  if (region.matches('.sidebar')) return sidebarEntries();
  if (region.matches('.scroller')) return [region];
  return [...findInOrder(region, 'textarea', 'a.entry'), ...tabStopsIn(region)];
}

/** Returns the elements at which the focus can enter the sidebar, the best first. */
export function sidebarEntries(): readonly HTMLElement[] {
  const links = [...document.querySelectorAll<HTMLAnchorElement>('.sidebar a.entry')];
  return [
    ...links.filter((link) => link.hasAttribute('aria-current')),
    ...findInOrder(document.body, '.shows-results .search input'),
    ...links.filter(({ href }) => href === previousAddress),
    ...links,
    ...findInOrder(document.body, '.search input'),
  ];
}

/** Returns the elements at which the focus can enter the main panel, or a part of it, the best first. */
export const mainEntries = (panel: Element): readonly HTMLElement[] =>
  findInOrder(
    panel,
    'textarea',
    '.scroller',
    '.activity a.entry',
    ':is(.activity, .join-prompt, .placeholder) :is(a, button)',
  );

/**
 * The first tab stop of the page, which is visible only while it has the focus. It is a button, because the
 * address of a link within the page would be taken for a route.
 */
export function SkipLink(): JSX.Element {
  const skip = (): void => {
    const main = document.querySelector('main');
    if (main !== null) focusFirst([...mainEntries(main), main]);
  };

  return (
    <button class="button primary skip-link" type="button" onClick={skip}>
      {say('skipSidebar')}
    </button>
  );
}
