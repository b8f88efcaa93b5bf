/*
 * State that survives a change of tab. Only the open tab is mounted, so its `useState` would lose what cannot
 * be loaded again, such as the link of a new invitation.
 */

import { createContext, type ComponentChildren, type JSX } from 'preact';
import { useContext, useState, type Dispatch, type StateUpdater } from 'preact/hooks';

type Values = Readonly<Record<string, unknown>>;

const KeptContext = createContext<readonly [Values, Dispatch<StateUpdater<Values>>]>([{}, () => undefined]);

/** Holds the state of `useKept` for as long as it is mounted. */
export function KeptState({ children }: { readonly children: ComponentChildren }): JSX.Element {
  return <KeptContext.Provider value={useState<Values>({})}>{children}</KeptContext.Provider>;
}

/** Like `useState`, but lasts until Administration closes. Components with the same key share the value. */
export function useKept<Value>(key: string, initial: Value): readonly [Value, (value: Value) => void] {
  const [values, setValues] = useContext(KeptContext);
  const value = key in values ? (values[key] as Value) : initial;
  return [value, (next) => setValues((others) => ({ ...others, [key]: next }))];
}
