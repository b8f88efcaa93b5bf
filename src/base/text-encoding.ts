/*
 * Turns the bytes of a user's file into text, by the Encoding Standard. A byte order mark selects UTF-8 or
 * UTF-16, and is removed. A file without one is UTF-8. Nothing is guessed.
 */

import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * Decodes a file that may have undecodable bytes in parts that nobody uses, such as a comment. Those bytes
 * become U+FFFD, so check the other parts with `isGarbled`.
 */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes);

/**
 * Whether a part of a decoded text came from another encoding. A code page such as Windows-1252 leaves
 * U+FFFD. UTF-32, and UTF-16 without a byte order mark, leave zeros between the letters.
 */
export const isGarbled = (text: string): boolean => text.includes('\ufffd') || text.includes('\0');

/**
 * Returns a decoder that throws at undecodable bytes. It is for a file that is used whole, and in which
 * U+FFFD may be a real character.
 */
export const strictDecoderFor = (firstBytes: Uint8Array): InstanceType<typeof TextDecoder> =>
  new TextDecoder(getBOMEncoding(firstBytes) ?? 'utf-8', { fatal: true });
