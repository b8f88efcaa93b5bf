import { BoundedCache } from '../../base/caches.ts';
import type { Pause } from '../../base/cold-store.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import type { MessageId } from '../../chat/ids.ts';
import { readView } from './commands/command.ts';
import type { IrcSession } from './session.ts';

/** How many lines of a room's history (messages and events) are searched for the one that set its topic. */
const MAX_LINES = 500;
const PAGE_SIZE = 100;
/** Every entry counts as a topic of the greatest length, so that no topic decides what is evicted. */
const ENTRY_BYTES = 1_500;
/** The cost of examining one line against the client's rate limit. */
const WORK_PER_LINE = 10;

/** A cached topic, and the line that set it. */
interface CachedTopic {
  readonly topic: string;
  /** Null if the line is too far back in history. */
  readonly line: MessageId | null;
}

/**
 * Caches which line set each room's topic. That line may be far back in history, so it is searched for once
 * instead of on every join.
 */
export class TopicSetters {
  readonly #rooms = new BoundedCache<string, CachedTopic>('IRC topics', 2 * 2 ** 20, () => ENTRY_BYTES);

  /** Records a line that has set a topic. */
  record({ conversation, text, id }: Pick<Line, 'conversation' | 'text' | 'id'>): void {
    this.#cache(conversation, { topic: text, line: id });
  }

  /** Returns the line that set this topic. Null if it is too far back, or hidden from this user. */
  *find(session: IrcSession, room: string, topic: string): Generator<Pause, Line | null> {
    const { account } = session;
    const cached = this.#rooms.get(room.toLowerCase());
    if (cached?.topic === topic) {
      const { line } = cached;
      return line === null ? null : yield* readView(session, (views) => views.line(account, line));
    }
    let from = Number.MAX_SAFE_INTEGER;
    for (let searched = 0; searched < MAX_LINES; searched += PAGE_SIZE) {
      const query = { direction: 'before', from, max: PAGE_SIZE } as const;
      const page = yield* session.views.loadPage(account, room, query, PAGE_SIZE);
      // A string is a refusal to read the room.
      if (typeof page === 'string') return null;
      session.chargeWork(WORK_PER_LINE * page.lines.length);
      const found = page.lines.findLast(({ kind }) => kind === 'topic');
      if (found !== undefined) {
        if (found.text !== topic) return null;
        this.record(found);
        return found;
      }
      const [oldest] = page.lines;
      // Do not cache this miss, because other users may see earlier history.
      if (!page.more || oldest === undefined) return null;
      from = oldest.id;
    }
    this.#cache(room, { topic, line: null });
    return null;
  }

  #cache(room: string, cached: CachedTopic): void {
    // Copies, because a slice of a string would keep the whole line in memory.
    this.#rooms.set(structuredClone(room.toLowerCase()), structuredClone(cached));
  }
}
