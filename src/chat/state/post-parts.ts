/*
 * The parts of a webhook's post. A text that is too long for one line is stored as several "notices", the
 * kind of line that bots write. So everything that shows, searches or announces messages treats each part
 * like any other. From version 8 of the rules on, the parts' metadata links them, so that an edit can replace
 * them all. A post's files belong to its first part.
 */

import { NO_MESSAGE, type MessageId } from '../ids.ts';
import { MAX_CARRIED_FILES } from '../text/file-address.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import { memberOf } from './conversation.ts';
import { MessageMetadata, setMetadata } from './message-metadata.ts';
import { FLAG, type LineHead } from './messages/message-codec.ts';
import type { Hook } from './settings-and-hooks.ts';

/**
 * The most parts of one post. With its markup, a post can have 180 kB, which is 45 parts of the smallest
 * size, 4 kB. Each part counts against the rate limit, so this must stay below that limit's `MAX_BURST`.
 */
export const MAX_PARTS = 48;

/** The parts that follow this first part, in order, without those that were deleted or have expired. */
export function laterPartsOf(
  { messageMetadata, messages }: ChatState,
  first: MessageId,
): readonly MessageId[] {
  const parts = messageMetadata.get(first)?.laterParts ?? [];
  return parts.filter((id) => messages.lineHead(id)?.kind === 'notice');
}

/** Stands for the bans of a deleted account. No account has as many. */
const CREATOR_IS_DELETED = 2 ** 30;

/**
 * How often the webhook's creator has been banned. Each further ban ends the edits of earlier posts, and so
 * does deleting the account. Comparing this count spares a ban from visiting each of the user's webhooks.
 */
export function creatorBansOf({ rules, accounts, people }: ChatState, { maker }: Hook): number {
  const isOfOperator = maker === 0;
  if (isOfOperator || rules < VERSION_WITH.bansEndPostEdits) return 0;
  if (accounts.get(maker) === undefined) return CREATOR_IS_DELETED;

  const { ban, liftedBans } = people.personOf(maker);
  return liftedBans + (ban === null ? 0 : 1);
}

/**
 * Finds the first part of a post that was made with the webhook's present code, in a room that the webhook
 * has served ever since. Returns undefined for any other line, and for a deleted post. The code is the secret
 * that authorizes posts, and `hook.firstPost` is the first post that was made with the present one.
 */
export function findOwnPost(state: ChatState, hook: Hook, id: MessageId): LineHead | undefined {
  if (hook.creatorBans !== creatorBansOf(state, hook)) return undefined;

  // IDs order a post and a change of the code exactly, whereas their times can be equal.
  const isOfPresentCode = hook.firstPost !== NO_MESSAGE && id >= hook.firstPost;
  const head = isOfPresentCode ? state.messages.lineHead(id) : undefined;
  if (head?.kind !== 'notice' || head.sender !== hook.account) return undefined;

  const isFurtherFile = (head.flags & FLAG.continued) !== 0;
  const isLaterPart = state.messageMetadata.get(id)?.firstPart !== undefined;
  if (isFurtherFile || isLaterPart) return undefined;

  // The bot is a member of exactly the rooms that its webhook serves.
  const room = state.conversations.table.get(head.conversation);
  const membership = room?.kind === 'room' ? memberOf(room, hook.account) : null;
  return membership !== null && membership.since < id ? head : undefined;
}

/** Replaces the list of the parts that follow this first part. */
export function setLaterParts(
  state: ChatState,
  { message, laterParts }: { message: MessageId; laterParts: readonly MessageId[] },
): void {
  const metadata = state.messageMetadata.get(message) ?? MessageMetadata.create({ message });
  setMetadata(state, {
    metadata: { ...metadata, laterParts: laterParts.length === 0 ? undefined : laterParts },
  });
}

/**
 * Whether the file is attached to the post, which has one line for each file. A file that was sent to its
 * room just after it may pass for one of them.
 */
export function isFileOfPost(state: ChatState, first: MessageId, fileId: string): boolean {
  const { files, messages, messageMetadata } = state;
  const line = files.messageWith(fileId);
  if (line === undefined || !messageMetadata.get(first)?.file) return false;

  const isNear = line >= first && line < first + MAX_CARRIED_FILES;
  return isNear && messages.lineHead(line)?.conversation === messages.lineHead(first)?.conversation;
}
