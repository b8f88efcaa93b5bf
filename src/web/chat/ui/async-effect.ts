import { useEffect, type Inputs } from 'preact/hooks';
import type { ChatSession } from '../session/chat-session.ts';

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
 */
export const usePeopleSearch = (session: ChatSession, typed: string, delayMs: number): void =>
  useDebouncedEffect([typed, session], delayMs, async () => typed !== '' && session.findPeople(typed));
