import { shellCommand } from '../base/shell-command.ts';
import { detectJsonEncoding } from '../base/text-encoding.ts';
import { visibleText } from '../chat/text/visible-text.ts';
import { ArchiveError } from './archive.ts';

/* Decodes the JSON files of an export. Nothing is guessed, because garbled text cannot be corrected later. */

/**
 * Matches the first four bytes of a UTF-32 file, in hexadecimal. They are a byte order mark or an ASCII
 * character. The group `little` matches if they are little-endian.
 */
const UTF_32 = /^(?:(?<little>fffe|(?!00)..00)0000|0000(?:feff|00(?!00)..))/;

/** Yields the chunks of a file, with UTF-16 converted to UTF-8. @throws {ArchiveError} for UTF-32. */
export async function* utf8Chunks(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
  name: string,
): AsyncGenerator<Buffer> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (const chunk of chunks) {
    if (decoder === undefined) {
      const utf32 = UTF_32.exec(chunk.toString('hex', 0, 4));
      const encoding = utf32?.groups?.['little'] === undefined ? 'UTF-32BE' : 'UTF-32LE';
      if (utf32 !== null) throw new ArchiveError(`${visibleText(name)} is UTF-32. ${iconvAdvice(encoding)}`);
      decoder = new TextDecoder(detectJsonEncoding(chunk));
    }
    yield decoder.encoding === 'utf-8' ? chunk : Buffer.from(decoder.decode(chunk, { stream: true }));
  }
}

/**
 * Decodes UTF-8, and removes a byte order mark. A character that is cut off at the end is dropped.
 * @param where the file, and the position in it.
 * @throws {ArchiveError} if the bytes are not UTF-8.
 */
export function decodeUtf8(bytes: Buffer, where: string): string {
  const text = bytes.toString();
  // Invalid bytes become U+FFFD. A valid text can contain that character too, so if it occurs, decode again
  // strictly.
  if (!text.includes('\ufffd')) return text.startsWith('\ufeff') ? text.slice(1) : text;
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: true });
  } catch (cause) {
    throw new ArchiveError(
      `${visibleText(where)} is not UTF-8. It may be Windows-1252, or the code page of another language. ${iconvAdvice('WINDOWS-1252')} If it is UTF-8 with a few damaged bytes, use "-c -f UTF-8" to drop them.`,
      { cause },
    );
  }
}

const iconvAdvice = (encoding: string): string =>
  `Import the original export, or convert the file with "${shellCommand('iconv', [], { f: encoding, t: 'UTF-8' })} FILE > NEW".`;
