/*
 * Decides what screen readers say when lines (messages and events) arrive.
 *
 * A message in the open conversation or thread is read in full. Any other gets a short sentence without its
 * text, but only if it would cause a notification, so mutes and pauses apply. Lines that arrive together, as
 * after a reconnection, are summed up. Loaded history never comes here.
 */

import { firstGraphemes } from '../../../chat/text/letters.ts';
import { roomEventIn } from '../../../chat/text/room-events.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say } from '../i18n/say.ts';
import { localText } from '../model/built-in-messages.ts';
import type { ChatState } from '../model/chat-state.ts';
import {
  isDirectOrGroup,
  isText,
  keyOf,
  lineInHistory,
  loadedLine,
  mentionsUser,
} from '../model/conversation.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import { conversationName, shownName } from '../model/names.ts';
import { isSilenced } from '../model/schedules.ts';
import { isWanted, titleOf } from './notifications.ts';
import type { Store } from './store.ts';

/** Lines are collected for this long. Meanwhile the names of their authors and rooms are loaded. */
const COLLECT_MS = 250;
/** After each sentence, the next lines are collected for this long, so that speech can keep up. */
const PAUSE_PER_SENTENCE_MS = 1_000;
/** More sentences of one kind than this are replaced by the number of their messages. */
const MAX_SENTENCES = 5;
/** A longer message is cut off. The user can read the rest in the list. */
const MAX_CHARACTERS = 500;
/** How many announced messages are watched for edits and deletions. The log holds no more than that. */
const MAX_WATCHED = 10;

/** What the user is looking at. */
export interface OpenView {
  /** Null if no conversation is on the screen, or the user is in another window. */
  readonly conversation: string | null;
  /** The ID of the open thread's first message; 0 if none is open. */
  readonly threadId: number;
}

interface Arrival {
  readonly line: ConversationLine;
  /** The view at the time of the line's arrival. */
  readonly view: OpenView;
}

interface Sentence {
  readonly text: string;
  /** The message whose text it contains, if any. */
  readonly quotes?: ConversationLine;
}

/** Announces the lines that others write. */
export class Announcer {
  readonly #state: Store<ChatState>;
  readonly #announce: (text: string) => () => void;
  #arrivals: Arrival[] = [];
  #isCollecting = false;
  #watched: { readonly line: ConversationLine; readonly remove: () => void }[] = [];

  /** @param announce adds a sentence to the log, and returns a function that removes it. */
  constructor(state: Store<ChatState>, announce: (text: string) => () => void) {
    this.#state = state;
    this.#announce = announce;
    state.listen(() => this.#removeOutdated());
  }

  onLine(line: ConversationLine, view: OpenView): void {
    // What arrives while the page is loading was written before, and the sidebar counts it.
    const { account, isLoaded } = this.#state.value;
    if (!isLoaded || keyOf(line.from) === keyOf(account?.name ?? '')) return;

    this.#arrivals.push({ line, view });
    if (!this.#isCollecting) this.#collectFor(COLLECT_MS);
  }

  #collectFor(ms: number): void {
    this.#isCollecting = true;
    setTimeout(() => this.#speak(), ms);
  }

  #speak(): void {
    const sentences = sentencesFor(this.#state.value, this.#arrivals);
    this.#arrivals = [];

    for (const { text, quotes } of sentences) {
      const remove = this.#announce(text);
      if (quotes !== undefined) this.#watched.push({ line: quotes, remove });
    }
    this.#watched = this.#watched.slice(-MAX_WATCHED);

    this.#isCollecting = false;
    if (sentences.length > 0) this.#collectFor(sentences.length * PAUSE_PER_SENTENCE_MS);
  }

  /** Removes the text of a message from the log once the message is edited, deleted or no longer visible. */
  #removeOutdated(): void {
    this.#watched = this.#watched.filter(({ line, remove }) => {
      const isCurrent = lineInHistory(this.#state.value, line.conversation, line.id)?.text === line.text;
      if (!isCurrent) remove();
      return isCurrent;
    });
  }
}

function sentencesFor(state: ChatState, arrivals: readonly Arrival[]): readonly Sentence[] {
  const onScreen: Sentence[] = [];
  const elsewhere: string[] = [];
  const invitations: string[] = [];

  for (const { line: arrived, view } of arrivals) {
    if (!isText(arrived)) {
      invitations.push(...invitationIn(state, arrived));
      continue;
    }

    // The message may have been edited, deleted or purged since. A further file is not a new message.
    const line = lineInHistory(state, arrived.conversation, arrived.id);
    if (line === undefined || !isText(line) || line.isContinued === true) continue;

    if (isInView(state, line, view)) onScreen.push(fullSentence(state, line));
    else if (deservesNotice(state, line, view)) elsewhere.push(shortSentence(state, line));
  }

  const here =
    onScreen.length > MAX_SENTENCES ? [{ text: say('newMessages', { n: onScreen.length }) }] : onScreen;
  if (isSilenced(state)) return here;

  const notices = [
    ...summedUp(elsewhere, say('newElsewhere', { n: elsewhere.length })),
    ...summedUp(invitations, say('newRooms', { n: invitations.length })),
  ];
  return [...here, ...notices.map((text) => ({ text }))];
}

/** Drops repeated sentences. If too many remain, the summary replaces them. */
function summedUp(sentences: readonly string[], summary: string): readonly string[] {
  const distinct = [...new Set(sentences)];
  return distinct.length > MAX_SENTENCES ? [summary] : distinct;
}

const isOpen = (line: ConversationLine, view: OpenView): boolean =>
  keyOf(line.conversation) === keyOf(view.conversation ?? '');

/** Whether the view shows a message. A comment is a reply that appears only in its thread. */
function isInView(state: ChatState, line: ConversationLine, view: OpenView): boolean {
  if (!isOpen(line, view)) return false;
  if (line.isComment !== true) return true;
  if (view.threadId === 0) return false;

  // Follows the chain of replies upwards. A reply's ID is always above that of its parent (`about`).
  let id = line.about;
  while (id > view.threadId) id = loadedLine(state, line.conversation, id)?.about ?? 0;
  return id === view.threadId;
}

/** Whether a message that is not on the screen is one for which the user wants notifications. */
function deservesNotice(state: ChatState, line: ConversationLine, view: OpenView): boolean {
  // The read mark of the open conversation also passes the comments of closed threads, which nobody has read.
  const readUpTo = state.conversations.get(keyOf(line.conversation))?.readUpTo ?? 0;
  const wasReadElsewhere = line.id <= readUpTo && !isOpen(line, view);
  return !wasReadElsewhere && isWanted(state, line);
}

function fullSentence(state: ChatState, line: ConversationLine): Sentence {
  const shown = (name: string): string => shownName(state.people, name);
  const text = firstGraphemes(plainTextWithNames(localText(state, line), shown), MAX_CHARACTERS);
  const key = line.isComment === true ? 'someoneReplied' : 'someoneSaid';
  return { text: say(key, { name: shown(line.from), text }), quotes: line };
}

function shortSentence(state: ChatState, { id, from, conversation, text, about }: ConversationLine): string {
  if (!isDirectOrGroup(state, conversation)) {
    const names = { name: shownName(state.people, from), room: conversationName(state, conversation) };
    if (mentionsUser(state, text, id)) return say('mentionedYou', names);
    if (about > 0) return say('repliedIn', { ...names, n: 1 });
  }
  return say('messageFrom', { name: titleOf(state, from, conversation) });
}

/** Returns the sentence for an event that invites or adds the user to a room; none for other events. */
function invitationIn(state: ChatState, { kind, from, conversation, text }: ConversationLine): string[] {
  if (state.conversations.get(keyOf(conversation))?.notify === 'none') return [];

  // An invitation is a line of the direct conversation, and its text is the room.
  const name = shownName(state.people, from);
  if (kind === 'invitation') return [say('invitedYou', { name, room: conversationName(state, text) })];

  const event = kind === 'room' ? roomEventIn(text) : null;
  const addsUser = event?.kind === 'added' && keyOf(event.name) === keyOf(state.account?.name ?? '');
  return addsUser ? [say('addedYou', { name, room: conversationName(state, conversation) })] : [];
}
