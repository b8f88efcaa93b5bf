/*
 * The IDs of new uploads. When a webhook's secret code is replaced, the upload tickets (signed permissions to
 * upload) from the old code must stop working. But a ticket names only an account, and the webhook keeps its
 * bot's account. So the file's ID in a webhook's ticket is bound to the code, by two "tags":
 *
 *     16 random digits | 8 digits that mark the ID as bound | 8 digits that depend on the code
 *
 * The mark tells it from a random ID, which an upload from an earlier release may have. Both tags are
 * signatures, so the whole ID is as hard to guess as a random one.
 */

import { createHmac, randomBytes } from 'node:crypto';
import type { WebhookKeys } from './upload.ts';

const ID_DIGITS = 32;
const RANDOM_DIGITS = 16;
const TAG_DIGITS = 8;

/** @param webhook the keys of the uploader's webhook; null if it is not a webhook's bot. */
export function newFileId(webhook: WebhookKeys | null): string {
  const id = randomBytes(ID_DIGITS / 2).toString('hex');
  return webhook === null ? id : boundId(id, webhook);
}

/** Whether the ID was issued for a code other than the webhook's present one. */
export function isBoundToOtherCode(id: string, webhook: WebhookKeys): boolean {
  const expected = boundId(id, webhook);
  const isMarked = id.startsWith(expected.slice(0, RANDOM_DIGITS + TAG_DIGITS));
  return isMarked && id !== expected;
}

/** Keeps the random digits of the ID, and replaces the others with the tags. */
function boundId(id: string, { uploadKey, codeDigest }: WebhookKeys): string {
  const random = id.slice(0, RANDOM_DIGITS);
  const tagOf = (text: string): string =>
    createHmac('sha256', uploadKey).update(`file ID ${text}`).digest('hex').slice(0, TAG_DIGITS);
  return `${random}${tagOf(random)}${tagOf(`${random} ${codeDigest}`)}`;
}
