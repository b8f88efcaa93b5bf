/*
 * Writes down what the cluster has stored for an account, in the form of `shown.ts`. Two pages that load
 * wrongly in the same way agree with each other, but not with this.
 */

import { withoutYielding } from '../../../../src/base/work.ts';
import { messageId, type AccountIndex } from '../../../../src/chat/ids.ts';
import { readEntriesIn } from '../../../../src/chat/text/entry-marks.ts';
import { NOTHING_READ, isUnread } from '../../../../src/chat/text/unread.ts';
import type { ActivityEntry } from '../../../../src/chat/views/activity.ts';
import type { Line } from '../../../../src/chat/views/conversation-types.ts';
import { fieldsOf, isoTime } from '../../../../src/chat/views/format-lines.ts';
import {
  clearingIn,
  isCleared,
  parseConversationLine,
  type ConversationLine,
} from '../../../../src/client/server-line.ts';
import type { ThreadSummary } from '../../../../src/client/thread-summaries.ts';
import { withFileUrl } from '../../../../src/transport/pipe/files.ts';
import type { Entry } from '../../../../src/web/chat/model/activity.ts';
import { isText } from '../../../../src/web/chat/model/conversation.ts';
import { ALL_IDS, type IdRange } from '../../../../src/web/chat/model/reloading.ts';
import { blocking } from '../../../chat/views/blocking-views.ts';
import type { Cluster } from './cluster.ts';
import { rowText, type Details } from './shown.ts';

export class Stored {
  readonly #cluster: Cluster;
  readonly #account: AccountIndex;

  constructor(cluster: Cluster, user: string) {
    this.#cluster = cluster;
    this.#account = cluster.accountOf(user)!;
  }

  /** The number of unread messages in each conversation that has any. */
  unread(): ReadonlyMap<string, number> {
    const chats = blocking(this.#cluster.views).chats(this.#account);
    return new Map(chats.flatMap(({ name, unread }) => (unread > 0 ? [[name, unread] as const] : [])));
  }

  /** Whether a name finds a room that has another name now. */
  isFormerName(name: string): boolean {
    const room = this.#cluster.views.room(this.#account, name);
    return room !== null && room.name !== name;
  }

  /** The lines of one of the account's conversations that have a row. */
  lines(conversation: string, range = ALL_IDS): readonly ConversationLine[] {
    const query = { direction: 'after', from: Math.max(0, range.first - 1), max: 1e6 } as const;
    const page = blocking(this.#cluster.views).page(this.#account, conversation, query);
    const lines = typeof page === 'string' ? [] : page.lines;

    const rows = lines.filter(({ id, kind }) => id <= range.last && kind !== 'edit' && kind !== 'deletion');
    return rows.map((line) => this.#parsed(line));
  }

  /** The same lines with their quotes and reactions. */
  rows(conversation: string, range = ALL_IDS): readonly string[] {
    return this.lines(conversation, range).map((line) => rowText(line, this.#details));
  }

  /** The IDs of purged messages that stay without their text until their recipient acknowledges them. */
  purgedInFlight(conversation: string): readonly number[] {
    const lines = this.lines(conversation);
    const purges = lines.flatMap((line) => clearingIn(line) ?? []);
    return lines.flatMap((line) =>
      !isText(line) && purges.some((it) => isCleared(it, line)) ? line.id : [],
    );
  }

  /** The IDs of a conversation's pinned messages. */
  pins(conversation: string): readonly number[] {
    const pins = withoutYielding(this.#cluster.views.pins(this.#account, conversation));
    return typeof pins === 'string' ? [] : pins.map(({ id }) => id);
  }

  /** The IDs of a thread's first message and its replies. */
  thread(rootId: number): readonly number[] {
    const ids: number[] = [];
    let after = 0;
    do {
      const page = withoutYielding(
        this.#cluster.views.thread(this.#account, { message: messageId(rootId), after }),
      );
      ids.push(...(page?.lines.map(({ id }) => id) ?? []));
      after = page?.upTo ?? 0;
    } while (after > 0);
    return ids;
  }

  /** The summaries of the threads that begin in a range. */
  summaries(conversation: string, { first, last }: IdRange): readonly ThreadSummary[] {
    const page = withoutYielding(
      this.#cluster.views.threadSummaries(this.#account, { conversation, first, last }),
    );
    if (typeof page === 'string') return [];

    const threads = page.threads.map((it) => ({ ...it, lastTime: isoTime(it.lastMs) }));
    return page.next === 0
      ? threads
      : [...threads, ...this.summaries(conversation, { first: page.next, last })];
  }

  /** The lines of Activity or of the account's threads, newest first. */
  activity(of: 'entries' | 'threads'): readonly Entry[] {
    const lines: ActivityEntry[] = [];
    let below = Infinity;
    do {
      const page = withoutYielding(this.#cluster.views.activity(this.#account, { of, below }));
      // A thread's first message is only quoted.
      lines.push(...page.lines.filter(({ id, thread }) => id !== thread));
      below = page.below;
    } while (below > 0);
    return lines.sort((a, b) => b.id - a.id).map((line) => ({ ...this.#parsed(line), thread: line.thread }));
  }

  /** Those of these entries of Activity that the account has not read. */
  unreadAmong(entries: readonly Entry[]): readonly Entry[] {
    const { views } = this.#cluster;
    const marks = new Map(
      blocking(views)
        .chats(this.#account)
        .map((chat) => [chat.name, chat]),
    );
    const done = readEntriesIn(views.activityMarks(this.#account));
    return entries.filter((it) => isUnread(it, marks.get(it.conversation) ?? NOTHING_READ, done));
  }

  mutedThreads(): readonly number[] {
    return this.#cluster.views.activityMarks(this.#account).muted;
  }

  /** A line in one of the account's conversations; null if it is gone or hidden. */
  line(id: number): ConversationLine | null {
    const line = this.#cluster.views.line(this.#account, messageId(id));
    return line && this.#parsed(line);
  }

  readonly #details: Details = {
    quote: (id) => this.line(id),
    reactions: (id) =>
      this.#cluster.views
        .reactionsTo(this.#account, messageId(id))
        ?.reactions.map(({ emoji, count, names }) => ({ emoji, count, by: names })),
  };

  #parsed(line: Line): ConversationLine {
    const { context } = this.#cluster.pipe.n1.service;
    return parseConversationLine(fieldsOf(withFileUrl(line, context, 'program'), true))!;
  }
}
