import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/** For each list, what it showed last, and how far that was scrolled. */
const positions = new Map<string, { readonly content: string; readonly top: number }>();

/**
 * Returns the ref for a scrolling list that keeps its position while it is unmounted. The list
 * starts at its top when `content`, a name for what it shows, has changed. That is null while it is loading.
 */
export function useKeptScroll<List extends HTMLElement = HTMLDivElement>(
  list: string,
  content: string | null,
): RefObject<List | null> {
  const ref = useRef<List>(null);

  useLayoutEffect(() => {
    const element = ref.current;
    if (element === null || content === null) return undefined;

    const kept = positions.get(list);
    const top = kept?.content === content ? kept.top : 0;
    positions.set(list, { content, top });

    // A list in a dialog cannot scroll yet, because the dialog opens after the effects of its content.
    const restore = (): void => element.scrollTo({ top, behavior: 'instant' });
    if (element.clientHeight > 0) restore();
    else queueMicrotask(restore);

    const onScroll = (): void => void positions.set(list, { content, top: element.scrollTop });
    element.addEventListener('scroll', onScroll);
    return () => element.removeEventListener('scroll', onScroll);
  }, [list, content]);
  return ref;
}
