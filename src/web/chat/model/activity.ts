import type { ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from './chat-state.ts';
import { changed } from './history.ts';
import { callsMe, isText, keyOf, linesOf } from './talk.ts';

/** What concerns the user in all rooms, as far as it is loaded. */
export interface Activity {
  /** Texts that mention the user, and replies in threads in which the user has written. Newest first. */
  readonly lines: readonly ConversationLine[];
  /** Below this message there may be more of them; 0: there are none. */
  readonly downTo: number;
  readonly done: Done;
}

/** What of it the user has dealt with, whatever was read in the rooms. */
export interface Done {
  /** Everything up to this message. */
  readonly upTo: number;
  /** Messages above it that were opened one by one. */
  readonly also: readonly number[];
}

export const isNewTo = ({ upTo, also }: Done, { id }: ConversationLine): boolean =>
  id > upTo && !also.includes(id);

/** What the user has not dealt with, but for conversations that are muted. */
export const newActivity = ({ activity, talks }: ChatState): readonly ConversationLine[] =>
  activity?.lines.filter(
    (line) => isNewTo(activity.done, line) && talks.get(keyOf(line.conversation))?.notify !== 'none',
  ) ?? [];

/** So many opened messages are remembered at most. */
const MAX_ALSO = 1_000;

/** The user has opened a message, which may not be loaded yet. Below the oldest one that is left, all is done. */
export function withOpened({ lines, downTo, done }: Activity, id: number): Done {
  if (id <= done.upTo || done.also.includes(id)) return done;
  const now = { ...done, also: [...done.also, id].slice(-MAX_ALSO) };
  if (downTo > done.upTo) return now;
  const left = lines.findLast((line) => isNewTo(now, line));
  const upTo = Math.max(done.upTo, left === undefined ? (lines[0]?.id ?? 0) : left.id - 1);
  return { upTo, also: now.also.filter((one) => one > upTo) };
}

/** In a browser that has not shown the list yet, what was read in the rooms is done. */
export function doneAtFirst({ talks }: ChatState, lines: readonly ConversationLine[], downTo = 0): Done {
  const isRead = ({ id, conversation }: ConversationLine): boolean =>
    id <= (talks.get(keyOf(conversation))?.readUpTo ?? 0);
  const oldest = lines.findLast((line) => !isRead(line));
  // Unread mentions may lie below the loaded entries.
  const marks =
    downTo === 0 ? [] : [...talks.values()].flatMap((talk) => (talk.mentions > 0 ? talk.readUpTo : []));
  const upTo = Math.min(oldest === undefined ? (lines[0]?.id ?? 0) : oldest.id - 1, ...marks);
  return { upTo, also: lines.flatMap((line) => (line.id > upTo && isRead(line) ? line.id : [])) };
}

/** Applies an edit, a deletion or a clearing to the entries. */
export function withChange(activity: Activity, line: ConversationLine): Activity {
  const [page] = changed([{ key: 0, lines: activity.lines }], line);
  return page?.lines === activity.lines ? activity : { ...activity, lines: page?.lines.filter(isText) ?? [] };
}

/** Whether a new line may add or remove an entry, so that the cluster has to be asked. */
export function mayConcern(state: ChatState, line: ConversationLine): boolean {
  const me = keyOf(state.account?.name ?? '');
  // Entries name their room, which may have been renamed.
  if (line.kind === 'room') return true;
  if (keyOf(line.from) === me) return line.kind === 'left';
  if (line.kind === 'edit')
    return (
      callsMe(state, { ...line, kind: 'text', about: 0 }) !==
      (state.activity?.lines.some(({ id }) => id === line.about) ?? false)
    );
  if (!isText(line) || callsMe(state, line)) return isText(line);
  if (line.about === 0) return false;
  // If the whole thread is loaded, the page knows who wrote in it.
  const talk = state.talks.get(keyOf(line.conversation));
  const firstOf = new Map<number, number>();
  const mine = new Set<number>();
  for (const { id, about, from } of talk === undefined ? [] : linesOf(talk)) {
    const first = about === 0 ? id : firstOf.get(about);
    if (first !== undefined) firstOf.set(id, first);
    if (first !== undefined && keyOf(from) === me) mine.add(first);
  }
  const first = firstOf.get(line.about);
  return first === undefined || mine.has(first);
}

/** Rooms count replies in the user's threads among what calls the user. The cluster counts only those to the user's own messages. */
export function withCalls(state: ChatState): ChatState {
  const calls = new Map<string, number>();
  for (const { id, conversation } of state.activity?.lines ?? []) {
    const key = keyOf(conversation);
    if (id > (state.talks.get(key)?.readUpTo ?? Infinity)) calls.set(key, (calls.get(key) ?? 0) + 1);
  }
  const talks = new Map(state.talks);
  for (const [key, count] of calls) {
    const talk = talks.get(key);
    const mentions = Math.min(count, talk?.unread ?? 0);
    if (talk !== undefined && talk.mentions < mentions) talks.set(key, { ...talk, mentions });
  }
  return { ...state, talks };
}
