import type { Pause } from '../../base/cold-store.ts';
import type { AccountIndex, ConversationIndex, MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { FLAG } from '../state/message-codec.ts';
import { activityMarksOf } from '../state/personal.ts';
import { callsOf } from '../text/links.ts';
import { looksFor } from './activity-index.ts';
import type { ChatSummary, Line } from './conversation-types.ts';
import { idsFrom, inOrder, type Remembered } from './history-views.ts';
import { COUNTED, countMentions } from './unread-texts.ts';
import { seen, seesText, viewerIn, type LastEdits } from './who-sees.ts';

/** Lines that are read for the index before others have their turn. */
const LOOKS = 250;
/** The same of lines in which the account may be named: code and addresses in a long text take a millisecond. */
const LOOKS_FOR_NAME = 50;
/** After this many lines it says where it stopped, so that the caller can go on. */
const MAX_LOOKS = 100_000;
const MAX_LINES = 50;
/** A count of mentions waits for the index for this many turns. The index keeps its progress for the next question. */
const MAX_INDEX_TURNS = 1_000;
/** Possible mentions that are checked in one room. Only deleted, quoted and blocked ones can use this up. */
const MAX_CANDIDATES = 2_000;

export interface Activity {
  /** Texts in rooms that mention the account, and answers in threads in which it had written before. Newest first. */
  readonly lines: readonly Line[];
  /** Everything from here on was looked at; 0: everything was. */
  readonly below: MessageId | 0;
}

/** What concerns an account in all its rooms, below this ID. Each `yield` lets others change the state. */
export function* activityOf(
  state: ChatState,
  { edits, activity }: Remembered,
  account: AccountIndex,
  below: number,
): Generator<Pause, Activity> {
  while ((yield* activity.load(state, LOOKS)) === 'more') yield;
  const isCalled = callsOf(state.accounts.get(account)?.name ?? '', state.people.personOf(account).isBot);
  const lists = activity.listsFor(account).map((list) => idsFrom(list, below, 'before'));
  const lines: Line[] = [];
  let looked = 0;
  let turn = LOOKS_FOR_NAME;
  let last = below;
  for (const id of inOrder(lists, 'before')) {
    // An answer may name the account, too.
    if (id === last) continue;
    last = id;
    const why = activity.concerns(account, id, activityMarksOf(state, account).muted);
    const line =
      why === 'no' ? null : yield* state.messages.cold.read(() => textOfOther(state, edits, account, id));
    if (line !== null && (why === 'answer' || isCalled(line.text))) lines.push(line);
    looked += looksFor(line?.text ?? '');
    if (lines.length === MAX_LINES || looked >= MAX_LOOKS) return { lines, below: id };
    if (looked < turn) continue;
    turn = looked + LOOKS_FOR_NAME;
    yield;
  }
  return { lines, below: 0 };
}

/** Completes the summary of a room with more unread texts than are counted: mentions among the older ones count, too. */
export function* withOlderMentions(
  state: ChatState,
  { edits, activity }: Remembered,
  account: AccountIndex,
  room: ConversationIndex,
  chat: ChatSummary,
): Generator<Pause, ChatSummary> {
  const { rings, unread, unreadFrom, readUpTo } = chat;
  if (rings === null || unread < COUNTED || rings.mentions >= COUNTED) return chat;
  if (state.conversations.table.get(room)?.kind !== 'room') return chat;
  for (let turn = 0; (yield* activity.load(state, LOOKS)) === 'more'; turn += 1) {
    if (turn === MAX_INDEX_TURNS) return chat;
    yield;
  }
  const { lists, wrote } = activity.callsIn(room, account);
  const read = unreadFrom > 0 ? unreadFrom - 1 : Math.max(readUpTo, wrote);
  let [mentions, checked, looked, last] = [0, 0, 0, 0];
  for (const id of inOrder(
    lists.map((list) => idsFrom(list, chat.last + 1, 'before')),
    'before',
  )) {
    if (id <= read || mentions === COUNTED || checked === MAX_CANDIDATES) break;
    if (id === last) continue;
    last = id;
    checked += 1;
    const line = yield* state.messages.cold.read(() => textOfOther(state, edits, account, id));
    if (line !== null && line.flags === undefined)
      mentions += yield* state.messages.cold.read(() => countMentions(state, account, [id]));
    looked += looksFor(line?.text ?? '');
    if (looked < LOOKS_FOR_NAME) continue;
    looked = 0;
    yield;
  }
  return { ...chat, rings: { ...rings, mentions: Math.max(mentions, rings.mentions) } };
}

/** A text that somebody else wrote; null: it is none, only a further file of one, or the account does not see it. */
function textOfOther(state: ChatState, edits: LastEdits, account: AccountIndex, id: MessageId): Line | null {
  const head = state.messages.lineHead(id);
  if (head === undefined || head.sender === account || (head.flags & FLAG.continued) !== 0) return null;
  const viewer = viewerIn(state, edits, account, head.conversation);
  return viewer !== null && seesText(viewer, id, head) ? seen(viewer, id) : null;
}
