/* Lets a component put off its work until it is about to be seen. */

import type { RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';

/** Returns whether the element has come within a screen of the view. Once true, it stays true. */
export function useHasBeenNear(element: RefObject<Element | null>, isWanted = true): boolean {
  const [hasBeenNear, setHasBeenNear] = useState(false);
  useEffect(() => {
    if (!isWanted || hasBeenNear || element.current === null) return undefined;

    const observer = new IntersectionObserver(
      (entries) => {
        if (entries.some(({ isIntersecting }) => isIntersecting)) setHasBeenNear(true);
      },
      { root: element.current.closest('.scroller'), rootMargin: '100% 0px' },
    );
    observer.observe(element.current);
    return () => observer.disconnect();
  }, [isWanted, hasBeenNear]);
  return hasBeenNear;
}
