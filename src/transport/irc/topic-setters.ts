import { BoundedCache } from '../../base/caches.ts';
import type { Pausing } from '../../base/cold-store.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import { NO_MESSAGE, type ConversationIndex, type MessageId } from '../../chat/ids.ts';
import { readView } from './commands/command.ts';
import type { IrcSession } from './session.ts';

/** How many lines of a room's history (messages and events) are searched for the one that set its topic. */
const MAX_LINES = 500;
const PAGE_SIZE = 100;
/** The first page is short, because most searches only cover the few lines since the last one. */
const FIRST_PAGE_SIZE = 10;
const ENTRY_BYTES = 200;
/** The cost of examining one line against the client's rate limit. */
const WORK_PER_LINE = 10;

/** What is known about a room's history up to the line `upTo`. */
interface Searched {
  readonly upTo: number;
  /** The last line known to have set the topic. Null if that is too far back in history. */
  readonly line: MessageId | null;
}

const NOT_SEARCHED: Searched = { upTo: NO_MESSAGE, line: null };

/**
 * Caches which line set each room's topic. That line may be far back in history, so each part of the history
 * is searched once instead of on every join.
 *
 * All users share the cache. It holds no topics, because comparing with one would confirm a guess of a hidden
 * topic. Its keys are indexes, because another room can take the name of a deleted one.
 */
export class TopicSetters {
  readonly #rooms = new BoundedCache<ConversationIndex, Searched>('IRC topics', 2 ** 19, () => ENTRY_BYTES);

  /** Records a line that has set a topic. A slow client may report it after a later one. */
  record({ views, account }: IrcSession, line: MessageId): void {
    const room = views.originOf(account, line)?.conversation;
    if (room !== undefined && line > (this.#rooms.get(room)?.line ?? NO_MESSAGE))
      this.#rooms.set(room, { upTo: line, line });
  }

  /** Returns the line that set this topic. Null if it is too far back, or hidden from this user. */
  *find(session: IrcSession, name: string, topic: string): Pausing<Line | null> {
    const { views, account } = session;
    const room = views.roomIndex(account, name);
    if (room === null) return null;

    const searched = yield* searchNewLines(session, name, this.#rooms.get(room) ?? NOT_SEARCHED);
    if (searched === null) return null;
    this.#rooms.set(room, searched);

    const id = searched.line;
    const line = id === null ? null : yield* readView(session, (current) => current.line(account, id));
    return line?.text === topic ? line : null;
  }
}

/**
 * Searches a room backwards for a change of the topic, until it reaches the part that is `known`. Returns
 * null if the user's view of the history ends before that, because other users may see more.
 */
function* searchNewLines(session: IrcSession, room: string, known: Searched): Pausing<Searched | null> {
  const upTo = session.views.last;

  // `from` is exclusive, so the lines left to search are those between `known.upTo` and `from`.
  let from = upTo + 1;
  for (let lineCount = 0; lineCount < MAX_LINES && from > known.upTo + 1;) {
    const max = Math.min(lineCount === 0 ? FIRST_PAGE_SIZE : PAGE_SIZE, MAX_LINES - lineCount);
    const query = { direction: 'before', from, max } as const;
    const page = yield* session.views.page(session.account, room, query, PAGE_SIZE);
    // A string is a refusal to read the room.
    if (typeof page === 'string') return null;
    session.chargeWork(WORK_PER_LINE * page.lines.length);

    const found = page.lines.findLast(({ kind }) => kind === 'topic');
    if (found !== undefined && found.id > known.upTo) return { upTo, line: found.id };

    // Give up if the user can see no older lines, although the known part is not reached yet.
    const [oldest] = page.lines;
    if (oldest === undefined || (!page.more && oldest.id > known.upTo)) return null;
    from = oldest.id;
    lineCount += max;
  }

  // No newer change was found, so the known line remains the best answer.
  return { upTo, line: known.line };
}
