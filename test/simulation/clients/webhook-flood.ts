/*
 * The workload in which one user floods a small history through several webhooks, each in a room of its own.
 * The generators look at the reference model.
 */

import { messageId } from '../../../src/chat/ids.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import type { RefClient, ReferenceState } from '../oracle/reference-state.ts';
import type { Stream } from '../world/dice.ts';
import { ownLoginLine } from './administration-workload.ts';
import type { Texts } from './workload.ts';

/** With this many, no single bot has a quarter of history. */
const HOOKS_PER_USER = 5;

/** A request of a client that logs in to the account `own`, and manages its webhooks and their rooms. */
export function floodLine(
  stream: Stream,
  state: ReferenceState,
  own: string,
  client: RefClient | undefined,
  texts: Texts,
): string {
  const sender = state.accounts.get(client?.account ?? 0);
  if (sender === undefined) return ownLoginLine(stream, state, own);

  const name = `f${sender.index}x${stream.below(HOOKS_PER_USER)}`;
  const room = state.conversations?.roomCalled(`#${name}`);
  if (room === undefined) return `create|#${name}`;
  if (state.conversations?.hooks.in(room).length === 0)
    return `hook|#${name}|${name}|the-secret-code-of-${name}`;
  return stream.chance(0.1) ? `unhook|#${name}|${name}` : `3|#${name}|${texts.next()}`;
}

/**
 * A post through a webhook of the user who has the oldest one; null if no user has any. It often replies to
 * the oldest post that the model has in its room, which fails if a node has removed other lines.
 */
export function floodPost(stream: Stream, state: ReferenceState, texts: Texts): ExternalCommand | null {
  const { conversations } = state;
  const ofUsers = conversations?.hooks.hooks.filter(({ creator }) => creator !== 0) ?? [];
  if (conversations === null || ofUsers.length === 0) return null;

  const { key, bot } = stream.pick(ofUsers.filter(({ creator }) => creator === ofUsers[0]?.creator));
  const post = { kind: 'post', key, text: texts.next() } as const;
  const oldest = [...conversations.lines.values()].find(
    (it) => it.sender === bot.index && it.kind === 'notice',
  );
  if (oldest === undefined || stream.chance(0.3)) return post;
  return { ...post, thread: { message: messageId(oldest.id), isBroadcast: true } };
}
