/*
 * A download must show that it comes from a login. The query `file-key` gives a login its key, with which it
 * signs the URL of any file.
 */

export interface FileKey {
  /** Names the login in a URL. */
  readonly handle: string;
  /** Never appears in a URL, so a signed URL opens no other file. */
  readonly secret: string;
}

/** HMAC-SHA-256 of two UTF-8 texts, in hex digits. Node and the page each have their own implementation. */
export type Hmac = (key: string, text: string) => string;

/** The query string, without its `?`, that lets a login download this file. */
export const fileSignatureQuery = ({ handle, secret }: FileKey, fileId: string, hmac: Hmac): string =>
  `login=${handle}&signature=${hmac(secret, fileId)}`;

const SIGNATURE_QUERY =
  /[?&]login=\d{1,15}\.[0-9a-f]{32}&signature=[0-9a-f]{64}(?:&download|&again=\d{1,9})?/g;

/** Makes the signed URLs in a text bare, such as the copied address of a picture. */
export const withoutFileSignatures = (text: string): string => text.replace(SIGNATURE_QUERY, '');

/** Parses the lines of the reply to `file-key`; null for a refusal, which has none. */
export function readFileKey([line = '']: readonly string[]): FileKey | null {
  const [handle = '', secret] = line.split('|');
  return secret === undefined ? null : { handle, secret };
}
