/*
 * The notice with which a webhook tells its own room that one of its posts was refused. The stored notice is
 * also the record of that, so every node knows of it, even after a restart.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { ChatState } from '../state/chat-state.ts';
import { inEachRoom, type Hook } from '../state/settings-and-hooks.ts';
import { MessageReader } from './message-reader.ts';

/** It has nothing of the post, which may be private. Nodes find earlier notices by this exact text. */
export const REFUSAL_NOTICE =
  "A post of this webhook was refused, because it was for a room or a person that the webhook cannot post to. Correct the sender's channel, or add that room to the webhook. This notice appears at most once an hour.";

const PAGE_LINES = 100;
/** The most lines that one search reads in a room. */
const MAX_LINES = 20_000;

/** The time of the webhook's latest notice since `sinceMs`, in any of its rooms; 0 if there is none. */
export function* lastRefusalNotice(state: ChatState, hook: Hook, sinceMs: number): Pausing<number> {
  const reader = new MessageReader(state, hook.account);

  // A notice counts as a post, so a room without a recent post has none.
  let latestMs = 0;
  for (const { room, usedMs } of inEachRoom(state, hook))
    if (usedMs >= sinceMs) latestMs = Math.max(latestMs, yield* lastNoticeIn(reader, room, sinceMs));
  return latestMs;
}

function* lastNoticeIn(reader: MessageReader, room: Hook['room'], sinceMs: number): Pausing<number> {
  const { state, account } = reader;

  let below: number = state.nextMessage;
  for (let count = 0; count < MAX_LINES; count += PAGE_LINES) {
    const ids = state.conversations.lines.of(room).before(below, PAGE_LINES);
    const oldest = ids.at(-1);
    if (oldest === undefined) break;

    for (const { id, text, wallTimeMs } of yield* reader.lines(ids)) {
      if (wallTimeMs < sinceMs) return 0;
      if (text === REFUSAL_NOTICE && reader.head(id)?.sender === account) return wallTimeMs;
    }
    below = oldest;
  }
  return 0;
}
