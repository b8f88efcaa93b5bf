/* The generators of `AllCommands` for the posts and edits of webhooks. They aim at what the chat has. */

import type { MessageId } from '../../src/chat/ids.ts';
import type { Random } from '../../src/raft/core/random.ts';
import type { Chat } from './harness.ts';

/** The keys of webhooks, invitations and app passwords. */
export const KEYS = ['k1', 'k2', 'k3', 'k4'];
/** An edit is aimed at a post among this many of the newest lines. */
const RECENT_LINES = 100;

export function postMakers(chat: Chat, random: Random, text: () => string, message: () => MessageId) {
  const oneIn = (chances: number): boolean => random.below(chances) === 0;
  const pick = <Value>(values: readonly Value[]): Value => values[random.below(values.length)]!;
  const moreTexts = () => Array.from({ length: random.below(4) }, () => ({ text: text() }));

  /** Usually the key of a webhook that exists. */
  function drawKey(): string {
    const inUse = KEYS.filter((key) => chat.machine.integrations().hook(key));
    return pick(inUse.length === 0 || oneIn(8) ? KEYS : inUse);
  }

  /** Usually a post that this key may edit. */
  function drawPost(key: string): MessageId {
    const posts = chat.machine.integrations().hook(key)?.posts;
    const last = chat.machine.conversations().last;
    const editable = Array.from(
      { length: RECENT_LINES },
      (_, back) => posts?.findEditable(last - back) ?? [],
    ).flat();
    return editable.length === 0 || oneIn(4) ? message() : pick(editable).id;
  }

  return {
    post: () => ({
      key: drawKey(),
      text: text(),
      ...(oneIn(2) && { moreTexts: moreTexts() }),
      ...(oneIn(3) && { pendingId: pick(['p1', 'p2']) }),
    }),
    'edit-post': () => {
      const key = drawKey();
      return { key, message: drawPost(key), text: text(), moreTexts: moreTexts() };
    },
  };
}
