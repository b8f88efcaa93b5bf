import { useCallback, useEffect, useMemo, useRef } from 'preact/hooks';

/** Observes whether an element is near the viewport. Returns a function that stops observing. */
export type Watch = (element: Element, onMove: (near: boolean, height: number) => void) => () => void;

/** Returns a function that observes whether an element of the scroller is within a margin of its viewport. */
export function useNearness(scroller: { readonly current: HTMLElement | null }, marginPx: number): Watch {
  const observer = useRef<IntersectionObserver | null>(null);
  const watched = useMemo(() => new Map<Element, (near: boolean, height: number) => void>(), []);

  useEffect(() => {
    // Renders all pages for printing.
    const renderAll = (): void => {
      for (const notify of watched.values()) notify(true, 0);
    };
    addEventListener('beforeprint', renderAll);
    return () => {
      removeEventListener('beforeprint', renderAll);
      observer.current?.disconnect();
    };
  }, []);

  // The observer is created on first use, because its root exists only after the first render.
  return useCallback((element, onMove) => {
    observer.current ??= new IntersectionObserver(
      (entries) => {
        for (const { target, isIntersecting, boundingClientRect } of entries)
          watched.get(target)?.(isIntersecting, boundingClientRect.height);
      },
      { root: scroller.current, rootMargin: `${marginPx}px 0px` },
    );

    watched.set(element, onMove);
    observer.current.observe(element);
    return () => {
      watched.delete(element);
      observer.current?.unobserve(element);
    };
  }, []);
}
