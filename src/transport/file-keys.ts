/*
 * Issues and verifies the keys with which logins sign downloads (`chat/text/file-signature.ts`). A key is
 * derived from the nodes' key for uploads, the account and the client. Nothing is stored, so every node
 * accepts it, and it is valid for as long as that client is logged in to that account.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import type { AccountIndex, ClientKey } from '../chat/ids.ts';
import type { FileKey, Hmac } from '../chat/text/file-signature.ts';
import type { FileViews } from '../chat/views/file-views.ts';

/** Captures the account's number, which tells a node whose logins to search. */
const HANDLE = /^([1-9]\d{0,14})\.[0-9a-f]{32}$/;
const SIGNATURE = /^[0-9a-f]{64}$/;

const hmacOf: Hmac = (key, text) => createHmac('sha256', key).update(text).digest('hex');

const handleOf = (nodesKey: string, account: number, client: ClientKey): string =>
  `${account}.${hmacOf(nodesKey, `file handle ${account} ${client}`).slice(0, 32)}`;

const secretOf = (nodesKey: string, handle: string): string => hmacOf(nodesKey, `file secret ${handle}`);

export function issueFileKey(nodesKey: string, account: AccountIndex, client: ClientKey): FileKey {
  const handle = handleOf(nodesKey, account, client);
  return { handle, secret: secretOf(nodesKey, handle) };
}

/** Whether a login that still holds has signed the download. @param query the parameters of its URL. */
export function isSignedByLogin(
  views: Pick<FileViews, 'uploadKey' | 'loggedInClients'>,
  fileId: string,
  { login, signature }: Readonly<Record<string, unknown>>,
): boolean {
  const nodesKey = views.uploadKey;
  const [handle, account] = (typeof login === 'string' && HANDLE.exec(login)) || [];
  const isWellFormed = handle !== undefined && typeof signature === 'string' && SIGNATURE.test(signature);
  if (nodesKey === null || !isWellFormed) return false;

  // The signature comes first, so that a stranger cannot make the node search an account's logins.
  const expected = hmacOf(secretOf(nodesKey, handle), fileId);
  if (!timingSafeEqual(Buffer.from(signature), Buffer.from(expected))) return false;

  const clients = views.loggedInClients(Number(account));
  return clients.some((client) => handleOf(nodesKey, Number(account), client) === handle);
}
