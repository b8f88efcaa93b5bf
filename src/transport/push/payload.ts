/* Turns a notification into the encrypted body of a request to a push service. */

import { createECDH, createHash, randomBytes } from 'node:crypto';
import { encrypt } from 'http_ece';
import { firstGraphemes } from '../../chat/text/letters.ts';
import type { PushNotice } from '../../chat/views/integration-views.ts';
import { isGoogle } from './services.ts';

const MAX_CHARACTERS = 500;
/** Every service accepts 4,096 bytes, of which encryption takes 103 (RFC 8291 §4). */
const MAX_PAYLOAD_BYTES = 3_993;

/**
 * Serializes a notification. If it is too large, graphemes are dropped from the end of its text until it
 * fits.
 */
export function payloadOf(notice: PushNotice): string {
  const beginning = firstGraphemes(notice.text, MAX_CHARACTERS);
  let excessBytes = jsonBytes({ ...notice, text: beginning }) - MAX_PAYLOAD_BYTES;
  if (excessBytes <= 0) return JSON.stringify({ ...notice, text: beginning });

  // A grapheme takes as many bytes as its own JSON, without the two quotes.
  const graphemes = Array.from(new Intl.Segmenter().segment(beginning), (part) => part.segment);
  while (excessBytes > 0 && graphemes.length > 0) excessBytes -= jsonBytes(graphemes.pop()) - '""'.length;
  return JSON.stringify({ ...notice, text: graphemes.join('') });
}

const jsonBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

/**
 * One topic per conversation, so that a device that was offline receives only the latest notification of
 * each.
 *
 * Google gets none. A topic makes a push "collapsible", and Firebase delivers a burst of 20 such messages to
 * a device, and then one every three minutes. It also stores only four topics for a device that is offline.
 */
export function topicHeader(url: URL, { account, conversation }: PushNotice): Record<string, string> {
  if (isGoogle(url)) return {};
  return {
    topic: createHash('sha256').update(`${account} ${conversation}`).digest('base64url').slice(0, 32),
  };
}

/** Encrypts a text that only one browser can read (RFC 8291). Throws if the browser's key is invalid. */
export function encryptNotice(
  text: string,
  { key, auth }: { readonly key: string; readonly auth: string },
): Buffer {
  const senderKeys = createECDH('prime256v1');
  senderKeys.generateKeys();
  return encrypt(Buffer.from(text), {
    version: 'aes128gcm',
    dh: key,
    privateKey: senderKeys,
    salt: randomBytes(16).toString('base64url'),
    authSecret: auth,
  });
}
