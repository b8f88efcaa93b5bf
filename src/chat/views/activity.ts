import type { AccountIndex, MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { callsOf } from '../text/links.ts';
import { looksFor } from './activity-index.ts';
import type { Line } from './conversation-views.ts';
import { idsFrom, inOrder, type Remembered } from './history-views.ts';
import { seen, seesText, viewerIn, type LastEdits } from './who-sees.ts';

/** Lines that are read for the index before others have their turn. */
const LOOKS = 250;
/** The same of lines in which the account may be named: code and addresses in a long text take a millisecond. */
const LOOKS_FOR_NAME = 50;
/** After this many lines it says where it stopped, so that the caller can go on. */
const MAX_LOOKS = 100_000;
const MAX_LINES = 50;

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
): Generator<undefined, Activity> {
  while (activity.readOn(state, LOOKS) === 'more') yield;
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
    const why = activity.concerns(account, id);
    const line = why === 'no' ? null : textOfOther(state, edits, account, id);
    if (line !== null && (why === 'answer' || isCalled(line.text))) lines.push(line);
    looked += looksFor(line?.text ?? '');
    if (lines.length === MAX_LINES || looked >= MAX_LOOKS) return { lines, below: id };
    if (looked < turn) continue;
    turn = looked + LOOKS_FOR_NAME;
    yield;
  }
  return { lines, below: 0 };
}

/** A text that somebody else wrote; null: it is none, or the account does not see it. */
function textOfOther(state: ChatState, edits: LastEdits, account: AccountIndex, id: MessageId): Line | null {
  const head = state.messages.lineHead(id);
  if (head === undefined || head.sender === account) return null;
  const viewer = viewerIn(state, edits, account, head.conversation);
  return viewer !== null && seesText(viewer, id, head) ? seen(viewer, id) : null;
}
