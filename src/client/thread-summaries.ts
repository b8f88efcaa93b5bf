/* Parses the reply to the query `replies`, which summarizes the threads in a range of messages. */

import type { ClientReply } from './client-types.ts';
import { fieldReader } from './rooms.ts';

/** What the account sees of a thread's replies. Deleted ones and a message's further files do not count. */
export interface ThreadSummary {
  /** The ID of the thread's first message. */
  readonly id: number;
  /** The number of direct and indirect replies. */
  readonly count: number;
  /** The ID of the last reply, and its ISO-8601 time. */
  readonly lastReply: number;
  readonly lastTime: string;
  /** The last four authors, the most recent last. The name of one without an account has a `~`. */
  readonly repliers: readonly string[];
  /** The last reply if it is another user's comment, or 0. The account's crossed replies are skipped. */
  readonly lastComment: number;
}

export interface ThreadSummaryPage {
  readonly threads: readonly ThreadSummary[];
  /** The ID at which the next page begins; null after the last page. */
  readonly next: number | null;
}

/** Parses lines such as `17|count=3;last=42;at=2026-01-31T12:00:00.000Z;by=ann,bob;comment=42`. */
export function readThreadSummaries({ lines, text }: ClientReply): ThreadSummaryPage {
  const threads = lines.map((line): ThreadSummary => {
    const [id = '', fields = ''] = line.split('|');
    const field = fieldReader(fields);
    return {
      id: Number(id),
      count: Number(field('count')),
      lastReply: Number(field('last')),
      lastTime: field('at'),
      repliers: field('by').split(',').map(decodeURIComponent),
      lastComment: Number(field('comment')),
    };
  });

  const [, next] = /^more\|(\d+)$/.exec(text) ?? [];
  return { threads, next: next === undefined ? null : Number(next) };
}
