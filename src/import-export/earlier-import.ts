import { createHash } from 'node:crypto';
import { workspaceOf } from '../chat/state/origins.ts';
import { mailKey } from '../chat/state/people.ts';
import type { ImportFacts, ImportedLines, KnownRoom } from '../chat/views/export-views.ts';
import { isLeaking, type AccessReview } from './access.ts';
import type { Archive, ArchiveFile } from './archive.ts';
import { endsWithImport, hasNoLocalPosts, importedUpToMs, lateAppendStartMs } from './imported-times.ts';
import { holdersOfUsernames, originOf } from './plan.ts';
import { compareLines, lineTimesOf, type Comparison } from './stored-lines.ts';
import type { Survey } from './survey.ts';

/*
 * Compares an export (`Archive`) with what an earlier import of the same workspace left in the cluster
 * (`ImportFacts`). It recognizes the workspace and its people, and finds the "gaps", which are messages that
 * can no longer be added in order.
 *
 * The two are linked by origins. The cluster stores one for each imported person and room. It consists of the
 * workspace and the ID in the export, such as `slack T0001 C0042`.
 */

/**
 * Matches the name of an ordinary room. Direct conversations have no name, and the names of group
 * conversations contain `~`.
 */
const ROOM_NAME = /^#[^~]+$/;

/**
 * Returns the export with the workspace ID (`archive.origin`) that an earlier import used for it. Exports
 * have no reliable ID, so the workspace is recognized by its rooms.
 */
export function withEarlierOrigin(archive: Archive, facts: Pick<ImportFacts, 'people' | 'rooms'>): Archive {
  const knownOrigins = new Set([...facts.rooms, ...facts.people].map(({ origin }) => origin));
  const workspaces = new Set(Array.from(knownOrigins, workspaceOf));
  if (workspaces.has(archive.origin)) return archive;

  const exportRooms = archive.rooms.filter(({ name }) => name !== '');
  // More than half of the rooms must match, because two organizations can share a few channels.
  const hasSameRooms = (workspace: string): boolean => {
    const clusterRooms = facts.rooms.filter(
      ({ origin, name }) => origin.startsWith(`${workspace} `) && ROOM_NAME.test(name),
    );
    const common = exportRooms.filter((room) => knownOrigins.has(originOf({ origin: workspace }, room)));
    return common.length > Math.min(clusterRooms.length, exportRooms.length) / 2;
  };

  const origin = [...workspaces].find((id) => archive.couldHaveOrigin(id) && hasSameRooms(id));
  return origin === undefined ? archive : { ...archive, origin };
}

/**
 * Gives a replacement ID to each person whose username may have belonged to another person in an earlier
 * import. Mattermost's format identifies people only by username, which can be reassigned. So a person keeps
 * an account only if it has their email address, this very export created it, or the operator confirms it.
 * @param samePersonNames the accounts that the operator has confirmed as the same person.
 */
export function withReusedNames(
  archive: Archive,
  facts: Pick<ImportFacts, 'people'>,
  samePersonNames: readonly string[],
): Archive {
  const { fingerprint } = archive;
  if (fingerprint === undefined) return archive;

  const holdersByOrigin = holdersOfUsernames(facts.people);
  const confirmedNames = new Set(samePersonNames.map((name) => name.toLowerCase()));
  const replacementIds = new Map<string, string>();

  for (const { id, mail } of archive.people) {
    const ownOrigin = originOf(archive, { id });
    const holders = holdersByOrigin.get(ownOrigin);
    if (holders === undefined) continue;

    // The new ID is derived from the address, so a later import gives the same person the same one. Without
    // an address, only this export does.
    const identity = mail === '' ? fingerprint : mailKey(mail);
    const suffix = `@${createHash('sha256').update(identity).digest('hex').slice(0, 12)}`;

    const account =
      holders.find(({ origin }) => origin === `${ownOrigin}${suffix}`) ??
      holders.find(({ createdByExport }) => createdByExport === fingerprint) ??
      holders.find((holder) => mail !== '' && mailKey(holder.mail) === mailKey(mail)) ??
      holders.find(({ name }) => confirmedNames.has(name.toLowerCase()));

    const usedSuffix = account?.origin.slice(ownOrigin.length) ?? suffix;
    if (usedSuffix !== '') replacementIds.set(id, `${id}${usedSuffix}`);
  }
  return { ...archive, replacementIds };
}

/**
 * How far imported times can run ahead of the export's, because messages of the same millisecond get
 * consecutive times.
 */
const MAX_DRIFT_MS = 60_000;

/** Whether an earlier import had newer messages than this export, whose member lists may then be outdated. */
export const endsBeforeEarlierImport = (
  { origin }: Archive,
  { lastMs: exportEndMs }: Pick<Survey, 'lastMs'>,
  { rooms }: ImportFacts,
): boolean =>
  rooms.some(
    (room) => room.origin.startsWith(`${origin} `) && importedUpToMs(room) > exportEndMs + MAX_DRIFT_MS,
  );

/**
 * Messages of the export that cannot be added to an already imported conversation in their original order.
 */
export interface Gap {
  /** The room's name. Empty for a direct conversation. */
  readonly room: string;
  /**
   * - `older`: skipped, because they predate the last imported message.
   * - `written`: skipped, because a user has posted in the cluster since the import.
   * - `exposed`: skipped, because people without access could read them.
   * - `late`: imported, but after the posts that users made in the cluster.
   * - `uncertain`: one message at the end of the earlier import, whose text may not be stored exactly once.
   */
  readonly reason: 'older' | 'written' | 'exposed' | 'late' | 'uncertain';
  readonly count: number;
  /** How many of them only say that a file was there. Earlier releases dropped such messages. */
  readonly lostFiles?: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Whether `--undo` removes the conversation. */
  readonly isRemovable: boolean;
}

/** Reads the cluster's lines (messages and events) of one conversation. */
export type ReadClusterLines = (origin: string) => Promise<Omit<ImportedLines, 'next'>>;

/**
 * Compares the lines of each conversation that an earlier import created. The result is indexed like
 * `archive.rooms`, and lacks the conversations that are new or have no lines in the export.
 */
export async function compareRooms(
  archive: Archive,
  { lines }: Survey,
  facts: Pick<ImportFacts, 'rooms'>,
  readClusterLines: ReadClusterLines,
): Promise<ReadonlyMap<number, Comparison & { readonly room: KnownRoom }>> {
  const roomsByOrigin = new Map(facts.rooms.map((room) => [room.origin, room]));
  const rangesByRoom = lines.rangesByRoom();

  const comparisons = new Map<number, Comparison & { readonly room: KnownRoom }>();
  for (const [index, source] of archive.rooms.entries()) {
    const room = roomsByOrigin.get(originOf(archive, source));
    const ranges = rangesByRoom.get(index);
    if (room === undefined || ranges === undefined) continue;

    const { times } = await readClusterLines(room.origin);
    comparisons.set(index, { room, ...compareLines(lines, ranges, room, times) });
  }
  return comparisons;
}

/**
 * Finds the messages that cannot be imported in order. Messages can only be appended, so history cannot be
 * filled in later.
 *
 * In this example, a first import added the messages of 1:00 and 3:00. Then a user posted in the cluster, so
 * a second import had to append the message of 4:00 "late", which means with the current time.
 *
 *     this export   1:00   2:00   3:00                     4:00           5:00
 *     the cluster   1:00          3:00   (a user's post)   4:00 (late)
 *                                 ^ importedInOrderUpToMs  ^ importedUpToMs
 *
 * Up to the first mark, the cluster has the original times, so a comparison finds that the "older" message of
 * 2:00 is missing. Between the marks, the times cannot be compared, and nothing is reported. The "newer"
 * message of 5:00 has not been imported yet, and can only be appended late too.
 */
export async function findGaps(
  archive: Archive,
  survey: Survey,
  facts: Pick<ImportFacts, 'rooms' | 'limits'>,
  review: AccessReview,
  readClusterLines: ReadClusterLines,
): Promise<readonly Gap[]> {
  const exposedOrigins = new Set(review.exposures.filter(isLeaking).map(({ room }) => room.origin));
  const comparisons = await compareRooms(archive, survey, facts, readClusterLines);

  const gaps: Gap[] = [];
  for (const [index, { room, missing, newTimes, uncertainEndMs }] of comparisons) {
    if (missing.length > 0) {
      // `minLines` is 0 if an earlier release may have dropped the message. That happened only to those that
      // had nothing but a lost file.
      const lostFiles = missing.filter(({ minLines }) => minLines === 0).length;
      gaps.push({ ...describeGap(room, 'older', missing.flatMap(lineTimesOf)), lostFiles });
    }
    if (uncertainEndMs !== null) gaps.push(describeGap(room, 'uncertain', [uncertainEndMs]));
    if (newTimes.length === 0) continue;

    // `lateAppendStartMs` is null if appending late is not needed, or not possible.
    const exportLines = survey.linesPerRoom[index] ?? 0;
    const isAppendedLate = lateAppendStartMs(room, exportLines, facts.limits.historyLines) !== null;
    const reason = reasonForNewer(room, isAppendedLate, exposedOrigins.has(room.origin));
    if (reason !== null) gaps.push(describeGap(room, reason, newTimes));
  }
  return gaps;
}

/** Why a room's newer messages cannot follow with their original times; null if they can. */
function reasonForNewer(room: KnownRoom, isAppendedLate: boolean, isExposed: boolean): Gap['reason'] | null {
  // After a user's post, appending late is the only way. It needs a newer cluster, and space in the room.
  const isBlockedByPosts = !hasNoLocalPosts(room) && !isAppendedLate;
  if (isBlockedByPosts) return 'written';
  if (isExposed) return 'exposed';
  return isAppendedLate ? 'late' : null;
}

const describeGap = (room: KnownRoom, reason: Gap['reason'], times: readonly number[]): Gap => ({
  room: room.name,
  reason,
  count: times.length,
  firstMs: times[0] ?? 0,
  lastMs: times.at(-1) ?? 0,
  isRemovable: endsWithImport(room),
});

/** A file of the export whose message an earlier import has stored without it. */
export interface FileLeftOut {
  readonly file: ArchiveFile;
  /** Whether `--undo` removes its conversation. */
  readonly isRemovable: boolean;
}

/** Finds those files by the times of their messages. So it misses the messages that were appended late. */
export async function findFilesLeftOut(
  archive: Archive,
  { lines, files: fileCount }: Survey,
  facts: Pick<ImportFacts, 'rooms'>,
  readClusterLines: ReadClusterLines,
): Promise<readonly FileLeftOut[]> {
  if (fileCount === 0) return [];
  const roomsByOrigin = new Map(facts.rooms.map((room) => [room.origin, room]));
  const rangesByRoom = lines.rangesByRoom();

  const found: FileLeftOut[] = [];
  for (const [index, source] of archive.rooms.entries()) {
    const room = roomsByOrigin.get(originOf(archive, source));
    if (room === undefined) continue;

    const times = new Set((await readClusterLines(room.origin)).withoutFile);
    for (const { start, end } of rangesByRoom.get(index) ?? [])
      for (let at = start; at < end; at += 1) {
        const file = times.has(lines.timeAt(at)) ? lines.lineAt(at).file : null;
        if (file !== null) found.push({ file, isRemovable: endsWithImport(room) });
      }
  }
  return found;
}
