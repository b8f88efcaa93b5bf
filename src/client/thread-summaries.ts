/* Parses the reply to the query `replies`, which summarizes the threads in a range of messages. */

import type { ClientReply } from './client-types.ts';
import { fieldReader } from './rooms.ts';

/** A thread's replies, without deleted ones. A reply with several files counts once. */
export interface ThreadSummary {
  /** The ID of the thread's first message. */
  readonly id: number;
  /** The number of direct and indirect replies. */
  readonly count: number;
  /** The ID of the last reply, and its ISO-8601 time. */
  readonly lastReply: number;
  readonly lastTime: string;
  /** The last four authors, the most recent last. One without an account is written as `ann~`. */
  readonly repliers: readonly string[];
  /**
   * The ID of the last reply if it is another user's, and is shown only in the thread; otherwise 0. A reply
   * that the account sent without having seen the lines before it is not taken as the last.
   */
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
