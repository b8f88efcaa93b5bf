/*
 * Records which entries of Activity an account has read. Activity is its list of mentions and thread replies
 * in all rooms. The rules store these marks, and the page applies them ahead of the cluster.
 *
 * Both lists of marks are bounded. From version 12 of the rules on, a full list drops the mark that was set
 * first, so an overflow can only make a read entry unread again. Before, it read all older comments.
 */

import { NO_MESSAGE } from '../ids.ts';

/** Before version 12 of the rules, an account keeps this many individually read entries, the newest ones. */
export const MAX_READ_ENTRIES = 200;

/** From version 12 on, the length of each list of marks. It is part of the rules. Only tests change it. */
export const markLimit = { perList: 500 };

/** A thread is read up to the line `upTo`. It is known by its first message. */
export interface ThreadMark {
  readonly message: number;
  readonly upTo: number;
}

/** Which entries of Activity the account has read. */
export interface ReadEntries {
  /** All entries up to this message ID are read. */
  readonly upTo: number;
  /** The IDs of entries above `upTo` that were read individually. They ascend while there is no `floor`. */
  readonly also: readonly number[];
  /** The marks of threads that were read beyond `upTo`. */
  readonly threads?: readonly ThreadMark[] | undefined;
  /** The comments up to this ID are read. It is set from version 12 of the rules on, and never rises. */
  readonly floor?: number | undefined;
}

/** The marks as the cluster stores and reports them. */
interface ReportedMarks extends Pick<ReadEntries, 'threads' | 'floor'> {
  readonly readUpTo: number;
  readonly opened: readonly number[];
  readonly openedOlder?: readonly number[] | undefined;
}

export const readEntriesIn = ({
  readUpTo,
  opened,
  openedOlder,
  threads,
  floor,
}: ReportedMarks): ReadEntries => ({
  upTo: readUpTo,
  also: openedOlder === undefined ? opened : [...openedOlder, ...opened],
  ...(floor !== undefined && { floor, threads: threads ?? [] }),
});

/**
 * The ID up to which comments count as read. A comment is a reply that appears only in its thread.
 *
 * Before version 12, a full `also` drops its oldest IDs, and everything below its oldest one counts as read.
 * While it is shorter, `at` finds nothing. Version 12 fixes that cut-off as the `floor`.
 */
export const floorOf = ({ floor, also }: ReadEntries): number =>
  floor ?? also.at(-MAX_READ_ENTRIES) ?? NO_MESSAGE;

/** The line up to which a thread has its own mark; 0 if it has none. */
export const threadMarkOf = ({ threads }: ReadEntries, thread: number): number =>
  threads?.find(({ message }) => message === thread)?.upTo ?? NO_MESSAGE;

/** The highest ID that any mark covers. */
export const newestMarked = ({ upTo, also, threads = [] }: ReadEntries): number =>
  Math.max(upTo, ...also, ...threads.map((it) => it.upTo));

/**
 * Whether a mark covers an entry.
 * @param thread the first message of its thread, or 0 if it is no reply. It may then begin a thread itself.
 */
export const isMarked = (entries: ReadEntries, id: number, thread: number): boolean =>
  id <= entries.upTo || entries.also.includes(id) || id <= threadMarkOf(entries, thread || id);

/** Adds marks by the rules of version 12. The result's lists have the mark that was set last at their end. */
export function withMarks(entries: ReadEntries, added: Partial<ReadEntries>): Required<ReadEntries> {
  const upTo = Math.max(entries.upTo, added.upTo ?? NO_MESSAGE);
  const also = new Set([...entries.also, ...(added.also ?? [])]);

  // A thread's mark only rises. When it does, it moves to the end.
  const threads = new Map(entries.threads?.map((it) => [it.message, it]));
  for (const mark of added.threads ?? []) {
    if (mark.upTo <= (threads.get(mark.message)?.upTo ?? NO_MESSAGE)) continue;
    threads.delete(mark.message);
    threads.set(mark.message, mark);
  }

  return {
    upTo,
    also: [...also].filter((id) => id > upTo).slice(-markLimit.perList),
    threads: [...threads.values()].filter((it) => it.upTo > upTo).slice(-markLimit.perList),
    floor: floorOf(entries),
  };
}
