/*
 * Decides which lines of an export a conversation already has from earlier imports.
 *
 * The cluster knows an imported line only by its time. A message's first line has the message's time, unless
 * that was taken, and each further line is a millisecond later. The number of lines depends on the converted
 * text, and so on the release that imported it. Lines therefore cannot be compared one by one. Instead, each
 * "run" of consecutive times in the cluster is shared among the messages that were written during it.
 *
 *     the export, converted now   A (at 100, two lines)   B (at 100)   C (at 250)
 *     the times in the cluster    100                     101
 *
 * Here the run has two lines for two messages. So A was stored as one line, B is present, and only C is new.
 *
 * A time is "raised" if it is later than in the export, because that millisecond was taken. B's is. A
 * `SortedMessage` has its time in the export as `writtenMs`, and the possibly raised one as `atMs`. This
 * release makes `lines` lines of it, and no release has made fewer than `minLines`.
 */

import type { KnownRoom } from '../chat/views/export-views.ts';
import { importedInOrderUpToMs, importedUpToMs } from './imported-times.ts';
import type { LineRange, LineStore, SortedLine, SortedMessage } from './survey.ts';

/** How the export's lines of one conversation relate to those in the cluster. */
export interface Comparison {
  /** The messages that the cluster lacks, although it has later ones. */
  readonly missing: readonly SortedMessage[];
  /** The times of the lines that follow the last imported one. All lines from the first of them are new. */
  readonly newTimes: readonly number[];
  /**
   * The time of a message in the last run for which the times cannot show whether the cluster has all of its
   * text. Null if there is none.
   */
  readonly uncertainEndMs: number | null;
  /** Maps the `atMs` of a message to the time by which replies find it in the cluster, if they differ. */
  readonly parentTimes: ReadonlyMap<number, number>;
}

/** A message of the export, and the lines that the cluster has of it. */
interface Match {
  readonly message: SortedMessage;
  /** The time of its first line in the cluster. */
  readonly storedMs: number;
  /** 0 if the message is missing. */
  readonly storedLines: number;
}

/**
 * Compares a conversation's lines in the export with the cluster.
 * @param ranges the positions of its lines in `store`.
 * @param clusterTimes the times of its lines that were imported in order.
 */
export function compareLines(
  store: LineStore,
  ranges: readonly LineRange[],
  room: KnownRoom,
  clusterTimes: readonly number[],
): Comparison {
  // If the room's import was interrupted (`isComing`), that explains a lack of lines better than a release
  // which left out the text of cards. A wrong guess may then repeat a line, instead of losing some.
  const messages = store
    .messagesIn(ranges)
    .map((message) => (room.isComing ? { ...message, minLines: message.likelyLines } : message));
  const endMs = importedUpToMs(room);

  // Lines that were imported after a user's post got the time of that import instead of their own. Where the
  // cluster's times are unknown, the export's are filled in, so that nothing there counts as missing.
  const knownUpToMs = importedInOrderUpToMs(room);
  const times = new Set(clusterTimes);
  for (const message of messages)
    for (const ms of lineTimesOf(message)) if (ms > knownUpToMs && ms <= endMs) times.add(ms);

  const { matches, lastRun } = matchMessages(messages, times, endMs);
  const newMessages = messages.slice(matches.length);

  // An import that was interrupted within a message has stored fewer lines than any release makes of it.
  const last = lastRun.at(-1);
  const isCut = last !== undefined && last.storedLines > 0 && last.storedLines < last.message.minLines;
  const restOfLast = isCut ? lineTimesOf(last.message).slice(last.storedLines) : [];

  // The end is uncertain if the cluster has fewer lines of a message than this release makes. In a room whose
  // import was interrupted, even an equal number may be only the beginning of the message.
  const uncertain = lastRun.findLast(
    ({ message, storedLines }) =>
      storedLines > 0 && (storedLines < message.lines || (room.isComing && message.mayHaveMoreParts)),
  );

  return {
    missing: matches.filter(({ storedLines }) => storedLines === 0).map(({ message }) => message),
    newTimes: [...restOfLast, ...newMessages.flatMap(lineTimesOf)],
    uncertainEndMs: uncertain?.message.writtenMs ?? null,
    parentTimes: parentTimesOf(matches, newMessages),
  };
}

export const lineTimesOf = ({ atMs, lines }: SortedMessage): readonly number[] =>
  Array.from({ length: lines }, (_, at) => atMs + at);

/**
 * Matches the messages in order, until the last imported line at `endMs` is used up. `lastRun` has the
 * matches of the run that ends there.
 */
function matchMessages(
  messages: readonly SortedMessage[],
  times: ReadonlySet<number>,
  endMs: number,
): { readonly matches: readonly Match[]; readonly lastRun: readonly Match[] } {
  const matches: Match[] = [];
  let lastRun: readonly Match[] = [];
  let firstFreeMs = 1;

  // Each message gets one match, so the next unmatched message is at `matches.length`.
  for (let message = messages[0]; message !== undefined; message = messages[matches.length]) {
    const earliestMs = Math.max(firstFreeMs, message.writtenMs);
    if (earliestMs > endMs) break;

    // A run normally begins at the time of its first message. If the run's first lines have been removed
    // since, it begins at this message's raised time instead.
    const raisedMs = Math.max(firstFreeMs, message.atMs);
    const startMs = [earliestMs, raisedMs].find((ms) => times.has(ms));
    if (startMs === undefined) {
      matches.push({ message, storedMs: 0, storedLines: 0 });
      continue;
    }

    let lastMs = startMs;
    while (times.has(lastMs + 1)) lastMs += 1;

    const run = shareRun(messagesUpTo(lastMs, messages, matches.length), startMs, lastMs);
    for (const match of run) matches.push(match);
    if (lastMs === endMs) lastRun = run;
    firstFreeMs = lastMs + 1;
  }
  return { matches, lastRun };
}

/** The messages from the index `start` on that were written by `lastMs`. */
function messagesUpTo(
  lastMs: number,
  messages: readonly SortedMessage[],
  start: number,
): readonly SortedMessage[] {
  let end = start;
  while ((messages[end]?.writtenMs ?? Infinity) <= lastMs) end += 1;
  return messages.slice(start, end);
}

/** Shares a run's lines among messages, in order. Those for which no line is left are not returned. */
function shareRun(messages: readonly SortedMessage[], startMs: number, lastMs: number): readonly Match[] {
  const counts = lineCounts(messages, lastMs - startMs + 1);

  const matches: Match[] = [];
  let firstFreeMs = startMs;
  for (const [at, message] of messages.entries()) {
    const storedMs = Math.max(firstFreeMs, message.writtenMs);
    if (storedMs > lastMs) break;

    const storedLines = Math.min(counts[at] ?? 0, lastMs - storedMs + 1);
    matches.push({ message, storedMs, storedLines });
    firstFreeMs = storedMs + storedLines;
  }
  return matches;
}

/** The number of lines that each message most likely got, if a run of `runLines` lines holds them. */
function lineCounts(messages: readonly SortedMessage[], runLines: number): readonly number[] {
  // No release fits all these messages into the run, so the earlier import ended among them.
  let spare = runLines - messages.reduce((sum, { minLines }) => sum + minLines, 0);
  if (spare < 0) return messages.map(({ lines }) => lines);

  // Each gets its minimum, and then more while lines are left. Those that a release may have dropped
  // altogether come last.
  const alwaysKept = messages.filter(({ minLines }) => minLines > 0);
  const maybeDropped = messages.filter(({ minLines }) => minLines === 0);
  const extraLines = new Map<SortedMessage, number>();
  for (const message of [...alwaysKept, ...maybeDropped]) {
    const extra = Math.min(spare, message.lines - message.minLines);
    extraLines.set(message, extra);
    spare -= extra;
  }
  return messages.map((message) => message.minLines + (extraLines.get(message) ?? 0));
}

/** Computes `Comparison.parentTimes`. The first reply to a missing message stands in for it. */
function parentTimesOf(
  matches: readonly Match[],
  newMessages: readonly SortedMessage[],
): ReadonlyMap<number, number> {
  const parentTimes = new Map<number, number>();
  const missingTimes = new Set<number>();
  const added = newMessages.map((message) => ({
    message,
    storedMs: message.atMs,
    storedLines: message.lines,
  }));

  for (const { message, storedMs, storedLines } of [...matches, ...added]) {
    if (storedLines === 0) {
      missingTimes.add(message.atMs);
      continue;
    }

    if (storedMs !== message.atMs) parentTimes.set(message.atMs, storedMs);
    const isFirstReply = missingTimes.delete(message.replyToMs);
    if (isFirstReply) parentTimes.set(message.replyToMs, storedMs);
  }
  return parentTimes;
}

/**
 * Whether the line with this time is in the cluster already, or is missing there for good.
 * @param earlier undefined if the conversation was not imported before.
 */
export const precedesNewLines = (atMs: number, earlier: Comparison | undefined): boolean =>
  earlier !== undefined && atMs < (earlier.newTimes[0] ?? Infinity);

/** Makes a new reply refer to its parent by the time that the parent has in the cluster. */
export function withStoredParent(line: SortedLine, earlier: Comparison | undefined): SortedLine {
  const parentMs = earlier?.parentTimes.get(line.replyToMs);
  if (parentMs === undefined) return line;

  // A reply that stands in for its missing parent has none itself.
  return { ...line, replyToMs: parentMs < line.atMs ? parentMs : 0 };
}
