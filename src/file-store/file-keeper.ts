/** Until when a file counts as recent; null if it does not. A node that was cut off learns of files long after they were sent. */
export function recentUntil(sentMs: number, nowMs: number): number | null {
  return Math.abs(nowMs - sentMs) < RECENT_MS ? nowMs + RECENT_MS : null;
}
