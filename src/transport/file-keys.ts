/*
 * Issues and verifies the keys with which logins sign downloads (`chat/text/file-signature.ts`). A key is
 * derived from the account's signing key, its number and the client. Nothing is stored, so every node
 * accepts it, and it is valid for as long as that client is logged in to that account.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import { accountIndex, type AccountIndex, type ClientKey } from '../chat/ids.ts';
import type { FileKey, Hmac } from '../chat/text/file-signature.ts';
import type { FileViews } from '../chat/views/file-views.ts';

/** Captures the account's number, which tells a node whose logins to search. */
const HANDLE = /^([1-9]\d{0,14})\.[0-9a-f]{32}$/;
const SIGNATURE = /^[0-9a-f]{64}$/;

const hmacOf: Hmac = (key, text) => createHmac('sha256', key).update(text).digest('hex');

const handleOf = (signingKey: string, account: number, client: ClientKey): string =>
  `${account}.${hmacOf(signingKey, `file handle ${account} ${client}`).slice(0, 32)}`;

const secretOf = (signingKey: string, handle: string): string => hmacOf(signingKey, `file secret ${handle}`);

export function issueFileKey(signingKey: string, account: AccountIndex, client: ClientKey): FileKey {
  const handle = handleOf(signingKey, account, client);
  return { handle, secret: secretOf(signingKey, handle) };
}

/** The account whose login has signed the download, if that login still holds. Takes the URL's parameters. */
export function signerOf(
  views: Pick<FileViews, 'signingKeyOf' | 'loggedInClients'>,
  fileId: string,
  { login, signature }: Readonly<Record<string, unknown>>,
): AccountIndex | null {
  const [handle, account] = (typeof login === 'string' && HANDLE.exec(login)) || [];
  const isWellFormed = handle !== undefined && typeof signature === 'string' && SIGNATURE.test(signature);
  if (!isWellFormed) return null;
  const signingKey = views.signingKeyOf(Number(account));
  if (signingKey === null) return null;

  // The signature comes first, so that a stranger cannot make the node search an account's logins.
  const expected = hmacOf(secretOf(signingKey, handle), fileId);
  if (!timingSafeEqual(Buffer.from(signature), Buffer.from(expected))) return null;

  const clients = views.loggedInClients(Number(account));
  const isLoggedIn = clients.some((client) => handleOf(signingKey, Number(account), client) === handle);
  return isLoggedIn ? accountIndex(Number(account)) : null;
}
