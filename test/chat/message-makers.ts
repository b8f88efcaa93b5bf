/* The generators of `AllCommands` for the messages that may name what their author had seen. */

import type { MessageId } from '../../src/chat/ids.ts';
import type { StoredFile } from '../../src/chat/state/message-metadata.ts';
import { VERSION_WITH } from '../../src/chat/version-table.ts';
import type { Random } from '../../src/raft/core/random.ts';
import type { Chat } from './harness.ts';

interface Draws {
  readonly to: () => string;
  readonly text: () => string;
  readonly message: () => MessageId;
  readonly file: () => StoredFile;
}

export function messageMakers(
  chat: Chat,
  random: Random,
  { to, text, message, file }: Draws,
  wallTime: () => { readonly wallTimeMs: number },
) {
  const oneIn = (chances: number): boolean => random.below(chances) === 0;
  const pick = <const Values extends unknown[]>(...values: Values): Values[number] =>
    values[random.below(values.length)];

  const seen = () => {
    const isSet = chat.machine.rulesVersion >= VERSION_WITH.crossedPosts && oneIn(2);
    return isSet ? { seenUpTo: oneIn(4) ? 0 : message() } : {};
  };
  const reply = () => ({ message: message(), text: text(), ...seen() });

  return {
    send: () => ({ to: to(), text: text(), ...wallTime(), ...seen() }),
    reply,
    comment: reply,
    files: () => ({
      ...seen(),
      target: pick(
        { kind: 'conversation', to: to() },
        { kind: pick('reply', 'comment'), message: message() },
      ),
      parts: Array.from({ length: random.below(4) }, () => ({ text: text(), file: file() })),
    }),
  };
}
