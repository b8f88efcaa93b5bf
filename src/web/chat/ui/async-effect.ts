import { useEffect, useLayoutEffect, useRef, useState, type Inputs } from 'preact/hooks';
import type { ChatSession } from '../session/chat-session.ts';
import { waitForPeople, type Wait } from '../session/waits.ts';

/**
 * An effect that waits for something. `isCurrent` returns false once the dependencies have changed or the
 * component is gone, so that the effect can drop a late result.
 */
type AsyncEffect = (isCurrent: () => boolean) => Promise<unknown>;

/** Like `useEffect`, for an asynchronous effect. */
export function useAsyncEffect(dependencies: Inputs, effect: AsyncEffect): void {
  useEffect(() => {
    let isCurrent = true;
    void effect(() => isCurrent);
    return () => {
      isCurrent = false;
    };
  }, dependencies);
}

/** Runs an effect once its dependencies have been unchanged for `delayMs`. */
export function useDebouncedEffect(dependencies: Inputs, delayMs: number, effect: AsyncEffect): void {
  useAsyncEffect(dependencies, async (isCurrent) => {
    setTimeout(() => void (isCurrent() && effect(isCurrent)), delayMs);
  });
}

/**
 * Searches the cluster for people while the user types, because the page may not have loaded all profiles.
 * The results appear in `state.people`.
 * @returns a function that searches at once, for a key that needs the results.
 */
export function usePeopleSearch(
  session: ChatSession,
  typed: string,
  delayMs: number,
  onFound?: () => void,
): () => Wait {
  const searched = useRef('');
  const search = (): Wait => {
    if (typed === '' || typed === searched.current) return null;
    const onReply = (): void => {
      searched.current = typed;
      onFound?.();
    };
    return waitForPeople(session, [typed])?.then(onReply) ?? null;
  };

  useDebouncedEffect([typed, session], delayMs, async () => search());
  return search;
}

/** Returns a wait that ends when the component first renders with `isDone`. */
export function useWaitUntil(isDone: boolean): Wait {
  const end = useRef<() => void>(undefined);
  const [wait] = useState(() => new Promise<void>((resolve) => (end.current = resolve)));
  if (!isDone) return wait;

  end.current?.();
  return null;
}

/**
 * Returns a function that tells whether the component is still shown. A late reply must not navigate, or
 * close a dialog, once the user has moved on.
 */
export function useIsMounted(): () => boolean {
  const isMounted = useRef(true);
  useLayoutEffect(() => () => void (isMounted.current = false), []);
  return () => isMounted.current;
}
