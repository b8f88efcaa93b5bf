import type { KnownRoom } from '../chat/views/export-views.ts';

/*
 * How far an earlier import got in a room (`KnownRoom`, as the cluster reports it), and whether a repeated
 * import can continue there.
 *
 * History can only be appended to. An import gives each line (message) its original time, as long as no user
 * has posted in the room. After such a post, it can only append lines "late": after the post, with the
 * current time.
 */

/**
 * The time of the last line that was imported with its original time; 0 if there is none. (`broughtMs` is its
 * name in the HTTP API.)
 */
export const importedInOrderUpToMs = (room: KnownRoom): number => room.broughtMs;

/**
 * The original time of the last imported line, including lines that were appended late. It is never before
 * `importedInOrderUpToMs`.
 */
export const importedUpToMs = (room: KnownRoom): number => room.lateMs ?? room.broughtMs;

/** Whether the room's last line is one that was imported with its original time. */
export const endsWithImport = (room: KnownRoom): boolean => room.lastMs === importedInOrderUpToMs(room);

/**
 * Whether no user has posted since the import, and nothing was appended late, so that more lines can follow
 * with their original times.
 */
export const hasNoLocalPosts = (room: KnownRoom): boolean =>
  endsWithImport(room) && importedUpToMs(room) === importedInOrderUpToMs(room);

/**
 * Returns the original time after which the export's lines are appended late, or null if that is not needed
 * or not possible. It needs a cluster that reports `lateMs`, and enough space that no existing line is
 * displaced.
 * @param exportLines the number of lines that the export has for the room.
 * @param maxLines the cluster's limit of lines per conversation.
 */
export function lateAppendStartMs(
  room: KnownRoom | undefined,
  exportLines: number,
  maxLines: number,
): number | null {
  if (room === undefined || hasNoLocalPosts(room) || room.lines + exportLines > maxLines) return null;
  return room.lateMs ?? null;
}
