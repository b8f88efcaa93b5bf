import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * Returns the ref for a scrolling list that starts at its top whenever its content is replaced.
 * @param contentKey identifies what the list shows, such as the query that filters it.
 */
export function useScrollToTop<List extends Element>(contentKey: string): RefObject<List | null> {
  const list = useRef<List>(null);
  useLayoutEffect(() => {
    if (list.current !== null) list.current.scrollTop = 0;
  }, [contentKey]);
  return list;
}
