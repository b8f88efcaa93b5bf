/* The order of a search by time, and its cursor. Nodes, the client library and the chat page share them. */

import { parseWhole } from '../../base/whole-number.ts';

/** A line's place in time. Lines of different conversations can share a time, and then the ID decides. */
export interface TimePosition {
  readonly wallTimeMs: number;
  readonly id: number;
}

export const oldestFirst = (a: TimePosition, b: TimePosition): number =>
  a.wallTimeMs - b.wallTimeMs || a.id - b.id;

export const isOlder = (a: TimePosition, b: TimePosition): boolean => oldestFirst(a, b) < 0;

/** The position of a line as clients have it, with its time in ISO 8601. */
export const positionOf = ({ time, id }: { readonly time: string; readonly id: number }): TimePosition => ({
  wallTimeMs: Date.parse(time),
  id,
});

const CURSOR = /^(\d{1,16})-(\d{1,16})$/;

/** Formats a cursor such as `1769860800000-17`. */
export const formatPosition = ({ wallTimeMs, id }: TimePosition): string => `${wallTimeMs}-${id}`;

/** Returns null if the text is not a cursor. */
export function parsePosition(text: string): TimePosition | null {
  const parts = CURSOR.exec(text)?.slice(1) ?? [];
  const [wallTimeMs = null, id = null] = parts.map((part) =>
    parseWhole(part, { notation: 'padded', aboveMax: 'clamp' }),
  );
  return wallTimeMs === null || id === null ? null : { wallTimeMs, id };
}
