/*
 * The copies that separate a replica's memory from its program's. A program may keep and change whatever the
 * library hands to it, and may reuse whatever it hands in.
 */

import { isUint8Array } from 'node:util/types';
import type { Entry } from '../core/entry.ts';

/** Copies bytes. A `Buffer` stays one, but its own `slice` would return a view. */
export const copyBytes = (bytes: Uint8Array, start?: number, end?: number): Uint8Array =>
  Uint8Array.prototype.slice.call(bytes, start, end);

/**
 * Copies plain data deeply. `structuredClone` would copy the whole buffer behind a view, which for a short
 * log entry is a thousand times its size.
 */
export function copyData<Data>(data: Data): Data {
  if (typeof data !== 'object' || data === null) return data;
  if (isUint8Array(data)) return copyBytes(data) as Data;
  if (Array.isArray(data)) return data.map(copyData) as Data;

  // A copy of a class's instance, such as a custom network's greeting, would lack the inherited fields.
  if (Object.getPrototypeOf(data) !== Object.prototype) return data;
  if (isEntry(data)) return copyEntry(data) as Data;

  const copy = { ...data };
  for (const key in copy) copy[key] = copyData(copy[key]);
  return copy;
}

const isEntry = (data: object): data is Entry => 'payload' in data && 'bytes' in data;

/** Copies an entry's bytes once, so that its payload stays a view into them. */
function copyEntry(entry: Entry): Entry {
  const bytes = copyBytes(entry.bytes);
  const start = entry.payload.byteOffset - entry.bytes.byteOffset;
  return { ...entry, bytes, payload: bytes.subarray(start, start + entry.payload.length) };
}
