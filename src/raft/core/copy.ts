import type { Entry } from './entry.ts';
import type { LogIndex, Term } from './ids.ts';
import type { Message } from './messages.ts';
import { ReadRounds } from './read-rounds.ts';
import type { LogPosition } from './snapshot-meta.ts';

/** A core's state as text, without what people wrote: of an entry's content only the length is kept. */

/** All content that is not kept lies here. */
let zeros = new Uint8Array(2 ** 16);

const sized = (length: number): Uint8Array => {
  if (length > zeros.length) zeros = new Uint8Array(2 * length);
  return zeros.subarray(0, length);
};

/** The core reads who the members are, and nothing else. */
export const emptied = (entry: Entry): Entry =>
  entry.kind === 'members'
    ? { ...entry, payload: new Uint8Array(entry.payload), bytes: sized(entry.bytes.length) }
    : { ...entry, payload: sized(0), bytes: sized(entry.bytes.length) };

export const messageWithoutContent = (message: Message): Message =>
  message.kind === 'append-entries' ? { ...message, entries: message.entries.map(emptied) } : message;

/** For `JSON.stringify`. Bytes look as a `Buffer` would make them look, because some are in one. */
export function plain(_key: string, value: unknown): unknown {
  if (value instanceof Map) return { map: [...value] };
  if (value instanceof Set) return { set: [...value] };
  if (!(value instanceof Uint8Array)) return value;
  return value.every((byte) => byte === 0) ? { zeros: value.length } : { type: 'Buffer', data: [...value] };
}

/** For `JSON.parse`. */
export function revived(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  if ('map' in value) return new Map(value.map as [unknown, unknown][]);
  if ('set' in value) return new Set(value.set as unknown[]);
  if ('zeros' in value) return sized(value.zeros as number);
  if ('data' in value) return new Uint8Array(value.data as number[]);
  return 'confirmedSeq' in value ? ReadRounds.from(value) : value;
}

/** A log as text: the last index of each term, and the bytes from one place to the next. */
export interface LogOutline {
  readonly base: LogPosition;
  readonly terms: readonly (readonly [term: Term, upTo: LogIndex])[];
  readonly sizes: readonly (readonly [upTo: number, bytes: number])[];
}

/** Entries without content. What is known of several only together, the last of them has. */
export function entriesOf({ base, terms, sizes }: LogOutline): readonly Entry[] {
  const sizeOf = new Map(sizes);
  const entries: Entry[] = [];
  for (const [term, upTo] of terms)
    while (base.index + entries.length < upTo) {
      const index = (base.index + entries.length + 1) as LogIndex;
      const bytes = sized(sizeOf.get(index) ?? 0);
      entries.push({ term, index, kind: 'commands', clusterTimeMs: 0, payload: sized(0), bytes });
    }
  return entries;
}
