import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';

/** The items per chunk. A list may have many, so the response yields to the event loop between chunks. */
const ITEMS_PER_CHUNK = 250;
/** The size limit of a chunk, which rooms with many members reach first. */
const MAX_CHUNK_CHARACTERS = 65_536;

/**
 * Streams `,"name":[…]`, a further field of a JSON object that the caller has opened. Undefined items are
 * skipped, but count toward the size of a chunk.
 */
export async function* streamJsonList(
  name: string,
  items: Iterable<object | undefined>,
): AsyncGenerator<string> {
  let chunk = `,"${name}":[`;
  let visited = 0;
  let comma = '';

  for (const item of items) {
    visited += 1;
    if (item !== undefined) {
      chunk += comma + JSON.stringify(item);
      comma = ',';
    }

    const hasSpaceLeft = visited % ITEMS_PER_CHUNK !== 0 && chunk.length < MAX_CHUNK_CHARACTERS;
    if (hasSpaceLeft) continue;

    yield chunk;
    chunk = '';
    await setImmediate();
  }

  yield `${chunk}]`;
}

/**
 * Makes the body of a response from chunks of text. `objectMode: false` turns each into bytes, because a long
 * string that is not ASCII would stall the response. Node 26.10 measures a string in bytes when it asks the
 * writer to wait, but in characters when it decides whether to emit `drain`.
 */
export const bodyOf = (chunks: AsyncIterable<string>): Readable =>
  Readable.from(chunks, { objectMode: false });
