import { createHash } from 'node:crypto';
import { mailKey } from '../chat/state/people.ts';
import type { ImportFacts, ImportedLines } from '../chat/views/export-views.ts';
import { isLeaking, type AccessReview } from './access.ts';
import type { Archive } from './archive.ts';
import { hasNoLocalPosts, appendLateAfter, originOf } from './plan.ts';
import type { Survey } from './survey.ts';

/*
 * Reconciles an import with an earlier import of the same workspace. The cluster stores an origin for each imported person and room, which consists
 * of the workspace and the ID in the export.
 */

/** The workspace in the origin of a person or room, such as `slack T0001`. */
export const workspaceOf = (origin: string): string => origin.split(' ', 2).join(' ');

/** Gives the export the origin that an earlier import used for it. Exports have no reliable ID, so the workspace is recognized by its rooms. */
export function withEarlierOrigin(archive: Archive, facts: Pick<ImportFacts, 'people' | 'rooms'>): Archive {
  const known = new Set([...facts.rooms, ...facts.people].map(({ origin }) => origin));
  const workspaces = new Set(Array.from(known, workspaceOf));
  if (workspaces.has(archive.origin)) return archive;
  const named = archive.rooms.filter(({ name }) => name !== '');
  const origin = [...workspaces].find((it) => {
    if (!archive.couldHaveOrigin(it)) return false;
    const importedRooms = facts.rooms.filter(
      (room) => room.origin.startsWith(`${it} `) && /^#[^~]+$/.test(room.name),
    );
    const common = named.filter((room) => known.has(originOf({ origin: it }, room)));
    // More than half of the rooms must match, because two companies can share a few channels.
    return 2 * common.length > Math.min(importedRooms.length, named.length);
  });
  return origin === undefined ? archive : { ...archive, origin };
}

/**
 * Detects reused usernames. Mattermost's format identifies people only by username, which can be reassigned. A username whose email address differs
 * from that of its existing account is therefore treated as another person.
 * @param same the accounts that the operator has confirmed as the same person.
 */
export function withReusedNames(
  archive: Archive,
  facts: Pick<ImportFacts, 'people'>,
  same: readonly string[],
): Archive {
  if (archive.format === 'Slack') return archive;
  const known = new Map(facts.people.map((person) => [person.origin, person]));
  const confirmedNames = new Set(same.map((name) => name.toLowerCase()));
  const storedIds = new Map<string, string>();
  for (const { id, mail } of archive.people) {
    const { name = '', mail: earlierMail = '' } = known.get(originOf(archive, { id })) ?? {};
    // The other person's ID is the username plus a hash of the address.
    const replacementId = `${id}@${createHash('sha256').update(mailKey(mail)).digest('hex').slice(0, 12)}`;
    const differs = mail !== '' && earlierMail !== '' && mailKey(mail) !== mailKey(earlierMail);
    if (
      known.has(originOf(archive, { id: replacementId })) ||
      (differs && !confirmedNames.has(name.toLowerCase()))
    )
      storedIds.set(id, replacementId);
  }
  return { ...archive, storedIds };
}

/** Imported times can run ahead by this much, because messages of one millisecond get consecutive times. */
const SAME_TIME_MS = 60_000;

/** Whether an earlier import had newer messages than this export, whose members may then be outdated. */
export const endsBeforeEarlierImport = (
  { origin }: Archive,
  { lastMs }: Pick<Survey, 'lastMs'>,
  { rooms }: ImportFacts,
): boolean =>
  rooms.some(
    (it) =>
      it.origin.startsWith(`${origin} `) && Math.max(it.broughtMs, it.lateMs ?? 0) > lastMs + SAME_TIME_MS,
  );

/** Messages of the export that cannot be added to an imported conversation in their original order. */
export interface Gap {
  /** Empty for a direct conversation. */
  readonly room: string;
  /**
   * Why they are missing:
   * - `older`: they predate the last imported message.
   * - `written`: somebody has posted in the cluster since the import.
   * - `exposed`: people without access could read them.
   * - `late`: they are imported, but after the cluster's own posts.
   */
  readonly reason: 'older' | 'written' | 'exposed' | 'late';
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Whether `--undo` removes the conversation. */
  readonly isRemovable: boolean;
}

/** Reads the cluster's lines of one conversation. */
export type ReadClusterLines = (origin: string) => Promise<Omit<ImportedLines, 'next'> | null>;

/** Finds the messages that cannot be imported in order. Messages can only be appended, so history cannot be filled in later. */
export async function findGaps(
  archive: Archive,
  { lines }: Survey,
  facts: Pick<ImportFacts, 'rooms' | 'limits'>,
  review: AccessReview,
  readClusterLines: ReadClusterLines,
): Promise<readonly Gap[]> {
  const known = new Map(facts.rooms.map((room) => [room.origin, room]));
  const exposed = new Set(review.exposures.filter(isLeaking).map(({ room }) => room.origin));
  const rooms = archive.rooms.map((room) => known.get(originOf(archive, room)));
  // For each room that was imported before, the times of its lines in this export.
  const times = rooms.map((): number[] => []);
  for (const { room, start, end } of lines.ranges())
    if (rooms[room] !== undefined)
      for (let at = start; at < end; at += 1) times[room]?.push(lines.timeAt(at));

  const gaps: Gap[] = [];
  for (const [at, room] of rooms.entries()) {
    if (room === undefined) continue;
    // `broughtMs` is the time of the last imported line, so the two are equal if nobody has posted since.
    const isRemovable = room.lastMs === room.broughtMs;
    const isLate = appendLateAfter(room, times[at]?.length ?? 0, facts.limits.historyLines) !== null;
    const add = (reason: Gap['reason'], missing: readonly number[]): void => {
      const [count, firstMs = 0, lastMs = 0] = [missing.length, missing[0], missing.at(-1)];
      if (count > 0) gaps.push({ room: room.name, reason, count, firstMs, lastMs, isRemovable });
    };
    const older = times[at]?.filter((ms) => ms <= room.broughtMs) ?? [];
    const newer = times[at]?.filter((ms) => ms > (room.lateMs ?? room.broughtMs)) ?? [];
    const clusterLines = older.length === 0 ? null : await readClusterLines(room.origin);
    const present = new Set(clusterLines?.times ?? older);
    add(
      'older',
      older.filter((ms) => !present.has(ms)),
    );
    if (!isLate && !hasNoLocalPosts(room)) add('written', newer);
    else if (exposed.has(room.origin)) add('exposed', newer);
    else if (isLate) add('late', newer);
  }
  return gaps;
}
