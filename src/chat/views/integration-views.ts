/*
 * Read-only access to the chat state for features beyond chat connections. `IntegrationViews` serves webhooks
 * and Web Push, and the functions below it decide whether a user is notified of a message.
 *
 * A "line" is one item of a conversation's history, and a `pair` is the direct conversation of two users.
 * "Activity" is a user's feed of mentions and thread replies.
 */

import { NO_MESSAGE, type AccountIndex, type MessageId, type MessageIdOrNone } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import {
  PUSH,
  isPushOn,
  pushContact,
  pushKey,
  pushServices,
  suspendedFeaturesOf,
  type Subscription,
  type SuspendedFeatures,
} from '../state/settings-and-hooks.ts';
import { levelOf, marksIn, type Conversation, type Level } from '../state/conversation.ts';
import { findConversation, nameFor } from '../state/conversation-tables.ts';
import { plainText } from '../text/markup.ts';
import { endOfQuietHours } from '../text/quiet-hours.ts';
import { FLAG, isCrossed, isText } from '../state/messages/message-codec.ts';
import { HERE, withoutHere } from '../text/mentions.ts';
import type { Line } from './conversation-types.ts';
// oxlint-disable-next-line no-restricted-imports -- `hasAccount` serves webhooks
import { findAccount } from '../state/people.ts';
import { laterPartsOf } from '../state/post-parts.ts';
import { activityMarksOf } from '../state/activity-marks-and-pictures.ts';
import { safeLines } from '../text/visible-text.ts';
import { isUnread } from '../text/unread.ts';
import { NO_ACTIVITY_MATCH, asReceived, readEntriesOf, type ActivityMatch } from './activity.ts';
import { isMention, mentionMatcherFor } from './unread-texts.ts';
import { hookView, type HookView } from './hook-view.ts';
import { MessageReader } from './message-reader.ts';
import { roomTitleFor } from './room-views.ts';
import { Subscribers, pushCandidates, pushSource, type PushSource } from './push-subscribers.ts';
import { isTooOld } from '../state/login-lifetime.ts';

/** Read-only access to the current state, for serving webhooks and sending push notifications. */
export class IntegrationViews {
  readonly #state: ChatState;
  readonly #subscribers = new Subscribers();

  constructor(state: ChatState) {
    this.#state = state;
  }

  /** Whether this view belongs to `state`. */
  isViewOf(state: ChatState): boolean {
    return this.#state === state;
  }

  /** Whether push notifications are enabled. */
  get isPushEnabled(): boolean {
    return isPushOn(this.#state);
  }

  /** Whether an operator has ever turned push notifications on or off. */
  get isPushDecided(): boolean {
    return this.#state.settings.get(PUSH) !== undefined;
  }

  /** The features that are suspended after a restore from a backup, until an operator decides on them. */
  get undecided(): SuspendedFeatures {
    return suspendedFeaturesOf(this.#state);
  }

  /** The cluster's private key for push services, or null if none was generated yet. */
  get key(): string | null {
    return pushKey(this.#state);
  }

  /** The operator's address that is given to push services, or null. */
  get contact(): string | null {
    return pushContact(this.#state);
  }

  /** The push services that operators added, as `host:port`. */
  get services(): readonly string[] {
    return pushServices(this.#state);
  }

  /** The digests of all webhooks' codes. */
  get hookKeys(): readonly string[] {
    return Array.from(this.#state.hooks.values(), ({ key }) => key);
  }

  /** The webhook whose secret code has this digest, or null. */
  hook(key: string): HookView | null {
    const [hook] = this.#state.hooksByKey.of(key);
    return hook === undefined ? null : hookView(this.#state, hook);
  }

  hasAccount(name: string): boolean {
    return findAccount(this.#state, name) !== undefined;
  }

  /** The message, followed by its later parts if it begins a webhook's long post. */
  partsOf(id: MessageId): readonly MessageId[] {
    return [id, ...laterPartsOf(this.#state, id)];
  }

  /** Accounts whose browsers may need a push notification about a message. */
  pushCandidates(id: MessageId): readonly AccountIndex[] {
    return pushCandidates(this.#state, this.#subscribers, id);
  }

  /** The sender and the conversation that a message's push notifications count against, or null. */
  pushSource(id: MessageId): PushSource | null {
    return pushSource(this.#state, id);
  }

  /**
   * The push notification about a message for an account, or null.
   * @param activityMatch whether the message is in the account's Activity. The default says that it is not.
   */
  noticeFor(account: AccountIndex, id: MessageId, activityMatch = NO_ACTIVITY_MATCH): PushNotice | null {
    return buildNotification(new MessageReader(this.#state, account), id, activityMatch);
  }

  /** How an email names one of the account's rooms: by its display name, or else by its address. */
  roomTitle(account: AccountIndex, address: string): string {
    const room = findConversation(this.#state, account, address);
    if (typeof room === 'string' || room.kind !== 'room') return address;
    return roomTitleFor(this.#state, account, room) ?? address;
  }

  /** When the account's notification pause or quiet hours end, in wall-clock time. 0 if it has neither. */
  quietUntilMs(account: AccountIndex, wallTimeMs: number): number {
    const { quietUntilMs, quietHours } = this.#state.people.personOf(account);
    return Math.max(quietUntilMs, endOfQuietHours(quietHours, wallTimeMs));
  }

  subscriptions(account: AccountIndex): readonly Subscription[] {
    return this.#state.subscriptionsOf.of(account).filter(({ signIn }) => !isTooOld(this.#state, signIn));
  }
}

/** A push notification about a message. */
export interface PushNotice {
  /** The account that gets it. */
  readonly account: string;
  /** The conversation's name for that account. */
  readonly conversation: string;
  /** The room's display name with a `#`, if it has one. The address follows an unclear one. */
  readonly room?: string;
  readonly from: string;
  readonly id: MessageId;
  readonly text: string;
}

/** How many lines after a message are scanned for the account's own response. */
const RESPONSE_WINDOW = 64;

/**
 * Builds the push notification for an account. Returns null if it has read the message, cannot see it, or
 * does not want to be notified.
 */
function buildNotification(
  reader: MessageReader,
  id: MessageId,
  activityMatch: ActivityMatch,
): PushNotice | null {
  const { state, account } = reader;
  const head = reader.head(id);
  const conversation = head && reader.accessTo(head.conversation)?.conversation;
  const person = state.accounts.get(account);
  if (conversation === undefined || person === undefined) return null;

  const line = reader.line(id);
  if (line === null || !isText(line.kind)) return null;

  if (!isWanted(reader, conversation, line, activityMatch)) return null;
  if (!isUnseen(reader, conversation, line, activityMatch)) return null;

  const { from } = line;
  const text = plainText(safeLines(line.text));
  const title = conversation.kind === 'room' ? roomTitleFor(state, account, conversation) : null;
  const name = nameFor(state, account, conversation);
  const room = title === null ? {} : { room: title };
  return { account: person.name, conversation: name, ...room, from, id, text };
}

/** Whether the account's notification level asks for a notification about this line. */
function isWanted(
  reader: MessageReader,
  conversation: Readonly<Conversation>,
  line: Line,
  activityMatch: ActivityMatch,
): boolean {
  const level = levelForLine(reader, conversation, line);
  if (level !== 'mentions') return level === 'all';

  // At this level, entries of Activity notify, and so do mentions. `@here` alone puts a line in Activity, but
  // is no reason for a push notification. So an entry with `@here` needs another reason.
  const isReplyInOwnThread = activityMatch.isAnswer === true;
  if (activityMatch.isEntry && (isReplyInOwnThread || !line.text.includes(HERE))) return true;

  const ignoresHere = true;
  return isMention(reader, line, ignoresHere);
}

/** Whether the account has neither read the line nor responded to it. */
function isUnseen(
  reader: MessageReader,
  conversation: Readonly<Conversation>,
  line: Line,
  activityMatch: ActivityMatch,
): boolean {
  // A line is "settled" if the account has responded to it. Activity's index knows that only for rooms.
  const isSettled = activityMatch.isSettled ?? hasResponded(reader, conversation, line);

  // A message that was marked as unread again has been seen, so it causes no notification.
  const readUpTo = marksIn(conversation, reader.account)?.readUpTo ?? NO_MESSAGE;
  const marks = { readUpTo, unreadFrom: NO_MESSAGE };

  const entries = activityMatch.isEntry ? readEntriesOf(reader) : null;
  return isUnread(asReceived(line, { thread: activityMatch.thread, isSettled }), marks, entries);
}

/** How far up a chain of replies a muted thread is looked for. */
const MAX_DEPTH = 100;

/**
 * Returns the account's notification level for a line: `all`, `mentions` or `none`. It is the conversation's
 * level, lowered for thread-only replies, for the lines that carry a message's additional files, and in muted
 * threads.
 */
function levelForLine(
  reader: MessageReader,
  conversation: Readonly<Conversation>,
  { id, about, text, flags = 0 }: Line,
): Level['level'] {
  const { state, account } = reader;
  const level = levelOf(state, conversation, account);
  if (level === 'none' || (flags & FLAG.continued) !== 0) return 'none';

  // In a muted thread, only a mention in the text notifies. Being replied to does not.
  if (isInMutedThread(reader, about))
    return mentionMatcherFor(reader)(withoutHere(text), id) ? 'mentions' : 'none';

  const isComment = (flags & FLAG.thread) !== 0;
  return isComment ? 'mentions' : level;
}

/** Whether the account has muted the thread of this parent, or of a message further up its chain. */
function isInMutedThread(reader: MessageReader, parent: MessageIdOrNone): boolean {
  const { muted } = activityMarksOf(reader.state, reader.account);
  if (muted.length === 0 || parent === NO_MESSAGE) return false;

  const mutedIds = new Set(muted);
  let ancestor: MessageIdOrNone = parent;
  for (let depth = 0; ancestor !== NO_MESSAGE && depth < MAX_DEPTH; depth += 1) {
    if (mutedIds.has(ancestor)) return true;
    ancestor = reader.link(ancestor)?.about ?? NO_MESSAGE;
  }
  return false;
}

/**
 * Whether the account has posted after the line, or replied to it. This serves direct conversations, which
 * the index of Activity does not cover.
 */
function hasResponded(reader: MessageReader, { index }: Readonly<Conversation>, { id }: Line): boolean {
  const newerLines = reader.state.conversations.lines.of(index).after(id, RESPONSE_WINDOW);
  return newerLines.some((newerId) => {
    const head = reader.head(newerId);
    if (head?.sender !== reader.account || isCrossed(head)) return false;
    return isText(head.kind) && (head.about === NO_MESSAGE || head.about === id);
  });
}
