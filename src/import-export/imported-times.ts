import type { KnownRoom } from '../chat/views/export-views.ts';

/*
 * How far an earlier import got in a room (`KnownRoom`, as the cluster reports it), and whether a repeated
 * import can continue there.
 *
 * History can only be appended to. An import gives each line (message) its original time, as long as no user
 * has posted in the room. After such a post, it can only append lines "late": after the post, with the
 * current time.
 *
 *     the room's lines   1:00   3:00                      (a user's post)   4:00, appended late
 *                               ^ importedInOrderUpToMs                     ^ importedUpToMs
 */

// The next three functions translate the field names of the HTTP API.

/** The time of the last line that was imported with its original time; 0 if there is none. */
export const importedInOrderUpToMs = (room: KnownRoom): number => room.broughtMs;

/** The time of the room's last line, whether it was imported or posted. */
const lastLineMs = (room: KnownRoom): number => room.lastMs;

/**
 * The original time after which the cluster accepts late lines, which is that of the last imported line. Null
 * if the cluster no longer has that line.
 */
const acceptsLateAfterMs = (room: KnownRoom): number | null => room.lateMs ?? null;

/** The original time of the last imported line, whether it was imported in order or appended late. */
export const importedUpToMs = (room: KnownRoom): number =>
  acceptsLateAfterMs(room) ?? importedInOrderUpToMs(room);

/** Whether the room's last line is one that was imported with its original time. */
export const endsWithImport = (room: KnownRoom): boolean => lastLineMs(room) === importedInOrderUpToMs(room);

/**
 * Whether no user has posted since the import, and nothing was appended late, so that more lines can follow
 * with their original times.
 */
export const hasNoLocalPosts = (room: KnownRoom): boolean =>
  endsWithImport(room) && importedUpToMs(room) === importedInOrderUpToMs(room);

/**
 * Returns the original time after which the export's lines are appended late, or null if that is not needed
 * or not possible.
 * @param exportLines the number of lines that the export has for the room.
 * @param maxLines the cluster's limit of lines per conversation.
 */
export function lateAppendStartMs(
  room: KnownRoom | undefined,
  exportLines: number,
  maxLines: number,
): number | null {
  if (room === undefined || hasNoLocalPosts(room)) return null;

  const wouldDisplaceLines = room.lines + exportLines > maxLines;
  return wouldDisplaceLines ? null : acceptsLateAfterMs(room);
}
