import { createHash } from 'node:crypto';
import { mailKey } from '../chat/state/people.ts';
import type { ImportFacts, ImportedLines } from '../chat/views/whole-views.ts';
import { leaks, type AccessReview } from './access.ts';
import type { Archive } from './archive.ts';
import { isUnwritten, lateAfter, originOf } from './plan.ts';
import type { Survey } from './survey.ts';

/* What an earlier import of the same workspace means for this one. */

/** The workspace in the origin of a person or room, such as `slack T0001`. */
export const workspaceOf = (origin: string): string => origin.split(' ', 2).join(' ');

/** The export under the origin that an earlier import used for it. Exports have no reliable ID, so it is recognized by its rooms. */
export function withEarlierOrigin(archive: Archive, facts: Pick<ImportFacts, 'people' | 'rooms'>): Archive {
  const known = new Set([...facts.rooms, ...facts.people].map(({ origin }) => origin));
  const workspaces = new Set(Array.from(known, workspaceOf));
  if (workspaces.has(archive.origin)) return archive;
  const named = archive.rooms.filter(({ name }) => name !== '');
  const origin = [...workspaces].find((it) => {
    if (!archive.couldHaveOrigin(it)) return false;
    const here = facts.rooms.filter((room) => room.origin.startsWith(`${it} `) && /^#[^~]+$/.test(room.name));
    const common = named.filter((room) => known.has(originOf({ origin: it }, room)));
    // Two companies can share a few channels.
    return 2 * common.length > Math.min(here.length, named.length);
  });
  return origin === undefined ? archive : { ...archive, origin };
}

/**
 * Mattermost's format identifies people only by username, which can pass to somebody else. A username with another email address than its account here is
 * therefore another person.
 * @param same the accounts for which the operator says otherwise.
 */
export function withReusedNames(
  archive: Archive,
  facts: Pick<ImportFacts, 'people'>,
  same: readonly string[],
): Archive {
  if (archive.format === 'Slack') return archive;
  const known = new Map(facts.people.map((person) => [person.origin, person]));
  const isSame = new Set(same.map((name) => name.toLowerCase()));
  const storedIds = new Map<string, string>();
  for (const { id, mail } of archive.people) {
    const { name = '', mail: earlier = '' } = known.get(originOf(archive, { id })) ?? {};
    const stored = `${id}@${createHash('sha256').update(mailKey(mail)).digest('hex').slice(0, 12)}`;
    const differs = mail !== '' && earlier !== '' && mailKey(mail) !== mailKey(earlier);
    if (known.has(originOf(archive, { id: stored })) || (differs && !isSame.has(name.toLowerCase())))
      storedIds.set(id, stored);
  }
  return { ...archive, storedIds };
}

/** Messages of the export that cannot be added to an imported conversation. */
export interface Gap {
  /** Empty for a direct conversation. */
  readonly room: string;
  /** `older`: than the last imported message. `written`: somebody has posted here since. `exposed`: the wrong people could read them. `late`: they are added, but behind the posts here. */
  readonly reason: 'older' | 'written' | 'exposed' | 'late';
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Whether `--undo` removes the conversation. */
  readonly isRemovable: boolean;
}

/** Reads the lines that the cluster has of one conversation. */
export type LinesHere = (origin: string) => Promise<Omit<ImportedLines, 'next'> | null>;

/** A conversation takes messages only at its end, so its history cannot be filled in later. */
export async function findGaps(
  archive: Archive,
  { lines }: Survey,
  facts: Pick<ImportFacts, 'rooms' | 'limits'>,
  review: AccessReview,
  linesHere: LinesHere,
): Promise<readonly Gap[]> {
  const known = new Map(facts.rooms.map((room) => [room.origin, room]));
  const exposed = new Set(review.exposures.filter(leaks).map(({ room }) => room.origin));
  const rooms = archive.rooms.map((room) => known.get(originOf(archive, room)));
  const times = rooms.map((): number[] => []);
  for (const { room, start, end } of lines.stretches())
    if (rooms[room] !== undefined)
      for (let at = start; at < end; at += 1) times[room]?.push(lines.timeAt(at));

  const gaps: Gap[] = [];
  for (const [at, room] of rooms.entries()) {
    if (room === undefined) continue;
    const isRemovable = room.lastMs === room.broughtMs;
    const isLate = lateAfter(room, times[at]?.length ?? 0, facts.limits.historyLines) !== null;
    const add = (reason: Gap['reason'], missing: readonly number[]): void => {
      const [count, firstMs = 0, lastMs = 0] = [missing.length, missing[0], missing.at(-1)];
      if (count > 0) gaps.push({ room: room.name, reason, count, firstMs, lastMs, isRemovable });
    };
    const older = times[at]?.filter((ms) => ms <= room.broughtMs) ?? [];
    const newer = times[at]?.filter((ms) => ms > (room.lateMs ?? room.broughtMs)) ?? [];
    const here = older.length === 0 ? null : await linesHere(room.origin);
    const present = new Set(here?.times ?? older);
    add(
      'older',
      older.filter((ms) => !present.has(ms)),
    );
    if (!isLate && !isUnwritten(room)) add('written', newer);
    else if (exposed.has(room.origin)) add('exposed', newer);
    else if (isLate) add('late', newer);
  }
  return gaps;
}
