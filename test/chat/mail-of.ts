import type { Mail, Message } from '../../src/chat/state/result.ts';

/** Wraps messages as the `Mail` that a `collected` result carries. */
export const mailOf = (...messages: readonly Message[]): Mail =>
  Object.assign([...messages], { ids: messages.map(({ id }) => id) });
