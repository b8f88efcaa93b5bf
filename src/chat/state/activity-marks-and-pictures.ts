/*
 * Two optional records of an account: its marks in Activity, and its profile picture. Both are deleted
 * with the account. In `record`, `item` and `fact` are the type's codes in snapshots and in the state's hash,
 * and `bytes` estimates its memory use.
 */

import { countCopy } from '../../base/work.ts';
import {
  account,
  conversation,
  list,
  message,
  messageOrNone,
  withMemoryCost,
  type ValueOf,
} from '../schema/field.ts';
import { added, group } from '../schema/group.ts';
import { initially, record } from '../schema/record.ts';
import type { AccountIndex, ConversationIndex, MessageId, MessageIdOrNone } from '../ids.ts';
import { readEntriesIn, withMarks, type ReadEntries } from '../text/entry-marks.ts';
import type { ChatState } from './chat-state.ts';
import { storedFile, type StoredFile } from './message-metadata.ts';

const messageIdList = initially<readonly MessageId[]>([], list(withMemoryCost(8, message)));

const follow = withMemoryCost(
  60,
  group('follow', {
    /** The thread's first message. */
    message,
    room: conversation,
    /** The chat's last line when the account began to follow. Only later replies are in its Activity. */
    after: message,
  }),
);
/** A thread that an account follows. */
export type Follow = ValueOf<typeof follow>;

/** A thread's first message, and the line up to which the account has read the thread. */
const threadMark = withMemoryCost(50, group('threadMark', { message, upTo: message }));

/**
 * What an account has read in Activity, its list of mentions and thread replies, and which threads it has
 * muted or follows. All of its devices share these marks.
 */
export type ActivityMarks = ValueOf<typeof ActivityMarks>;
export const ActivityMarks = record(
  'activityMarks',
  { item: 33, fact: 41, bytes: 200 },
  {
    account,
    readUpTo: initially(0, messageOrNone),
    /** Entries above `readUpTo` that were read one by one. Ascending, until `floor` is set. */
    opened: messageIdList,
    /** The first messages of muted threads, in the order of muting. */
    muted: messageIdList,
    /** Sorted by `message`, and unset instead of empty. No thread is both muted and followed. */
    followed: added(list(follow)),
    /** Both are set by the account's first reading under version 12 of the rules (`text/entry-marks.ts`). */
    threads: added(list(threadMark)),
    floor: added(messageOrNone),
  },
);

export const activityMarksOf = ({ activityMarks }: ChatState, account: AccountIndex): ActivityMarks =>
  activityMarks.get(account) ?? ActivityMarks.create({ account });

/** Marks in their present form. Those that were stored before version 12 have no floor. */
export type MarksWithFloor = ActivityMarks & { readonly floor: number };

/** Adds read marks by the rules of version 12. Their IDs must be those of lines. */
export function withReadMarks(marks: ActivityMarks, read: Partial<ReadEntries>): MarksWithFloor {
  const { upTo, also, threads, floor } = withMarks(readEntriesIn(marks), read);
  return { ...marks, readUpTo: upTo, opened: also, threads, floor } as MarksWithFloor;
}

/** Finds a followed thread by its first message. It is a binary search, because scans ask for each reply. */
export function findFollow({ followed }: ActivityMarks, thread: MessageIdOrNone): Follow | undefined {
  let low = 0;
  let high = followed?.length ?? 0;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const found = followed?.[middle];
    if (found === undefined || found.message === thread) return found;
    if (found.message < thread) low = middle + 1;
    else high = middle;
  }
  return undefined;
}

export const withFollows = (marks: ActivityMarks, followed: readonly Follow[]): ActivityMarks => ({
  ...marks,
  followed: followed.length === 0 ? undefined : followed,
});

export const withoutFollow = (marks: ActivityMarks, thread: MessageId): ActivityMarks =>
  withFollows(marks, marks.followed?.filter((it) => it.message !== thread) ?? []);

/** Ends the account's follows in a room that it is no longer in. */
export function dropFollows(state: ChatState, room: ConversationIndex, account: AccountIndex): void {
  const marks = state.activityMarks.get(account);
  if (marks?.followed === undefined) return;

  const kept = marks.followed.filter((it) => it.room !== room);
  if (kept.length === marks.followed.length) return;

  // Storing the record hashes its lists again.
  countCopy(marks.muted.length + marks.followed.length + (marks.threads?.length ?? 0));
  state.activityMarks.set(withFollows(marks, kept));
  state.pendingChanges.activityMarks(account);
}

/** A user's picture. Unlike the file of a message, it is never deleted to free space. */
export type Picture = ValueOf<typeof Picture>;
export const Picture = record('picture', { item: 34, fact: 42, bytes: 400 }, { account, file: storedFile });

/**
 * Replaces or removes the account's picture. `recordChange` reports which file is now stored (true) or gone
 * (false), so that nodes delete the old one from their disks.
 */
export function setPicture(
  state: ChatState,
  { account, file }: { account: AccountIndex; file: StoredFile | null },
): void {
  const { pictures, files, pendingChanges } = state;
  const previous = pictures.get(account);
  if (previous === undefined && file === null) return;

  if (previous !== undefined) files.recordChange(previous.file.id, false);
  if (file === null) pictures.delete(account);
  else {
    pictures.set({ account, file });
    files.recordChange(file.id, true);
  }

  pendingChanges.profile(account, ['picture']);
}

/** The file with this ID, whether attached to a message or used as a picture; null if there is none. */
export function fileWithId(state: ChatState, id: string): StoredFile | null {
  const message = state.files.messageWith(id);
  const found = message === undefined ? state.picturesByFile.of(id)[0] : state.messageMetadata.get(message);
  return found?.file ?? null;
}
