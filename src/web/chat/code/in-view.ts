/* Lets a component put off its work until it is on the screen. */

import type { RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';

/** Returns whether the element has come into view. Once true, it stays true. */
export function useHasBeenInView(element: RefObject<Element | null>, isWanted = true): boolean {
  const [hasBeenInView, setHasBeenInView] = useState(false);
  useEffect(() => {
    if (!isWanted || hasBeenInView || element.current === null) return undefined;

    const observer = new IntersectionObserver((entries) => {
      if (entries.some(({ isIntersecting }) => isIntersecting)) setHasBeenInView(true);
    });
    observer.observe(element.current);
    return () => observer.disconnect();
  }, [isWanted, hasBeenInView]);
  return hasBeenInView;
}
