import { useEffect, useState } from 'preact/hooks';

/** An observable value: listeners are called after each change. */
export class Store<Value> {
  #value: Value;
  readonly #listeners = new Set<() => void>();

  constructor(value: Value) {
    this.#value = value;
  }

  get value(): Value {
    return this.#value;
  }

  change(next: (value: Value) => Value): void {
    const before = this.#value;
    this.#value = next(before);
    if (this.#value !== before) for (const listener of this.#listeners) listener();
  }

  /** @returns a function that removes the listener. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/** A hook that returns a store's current value, and renders the component again after each change. */
export function useStore<Value>(store: Store<Value>): Value {
  const [value, setValue] = useState(store.value);
  useEffect(() => {
    const sync = (): void => setValue(() => store.value);
    sync();
    return store.listen(sync);
  }, [store]);
  return value;
}

/**
 * Returns a store's value, and a function that resets it to `none`. Unmounting resets it too, because the
 * next user of this tab must not see it.
 */
export function useDismissible<Value>(store: Store<Value>, none: Value): readonly [Value, () => void] {
  const dismiss = (): void => store.change(() => none);
  useEffect(() => dismiss, []);
  return [useStore(store), dismiss];
}
