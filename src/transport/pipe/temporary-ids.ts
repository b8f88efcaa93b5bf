/*
 * An IRC client without a password gets a temporary account. Its client ID is derived from its nick, so that
 * any node can later recognize the account as temporary.
 */

import { createHmac } from 'node:crypto';
import type { AccountIndex, ClientKey } from '../../chat/ids.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import { clientKeyOf } from './secret-hashes.ts';

/**
 * How many client IDs are derived per nick. Nicks are often reused, and each temporary account needs an ID
 * that the chat has not seen.
 */
const IDS_PER_NICK = 64;
/** The start of the text that an ID is derived from. Stored IDs depend on these words. */
const ID_CONTEXT = 'irc guest';

/**
 * Yields the possible client IDs of temporary accounts with this nick. They are derived from the key that
 * signs uploads, which serves here as a secret that only nodes have.
 */
export function* temporaryIdsOf(chat: ChatViews, nick: string): Generator<string> {
  const secret = chat.files().uploadKey;
  if (secret === null) return;
  for (let id = 0; id < IDS_PER_NICK; id += 1)
    yield createHmac('sha256', secret)
      .update(`${ID_CONTEXT} ${id} ${nick.toLowerCase()}`)
      .digest('base64url');
}

/**
 * Returns the key (the hash of the client ID) that an account used while it was temporary, even if it has a
 * password by now. Null if there is none.
 */
export function temporaryClientKeyOf(chat: ChatViews, nick: string, account: AccountIndex): ClientKey | null {
  for (const id of temporaryIdsOf(chat, nick)) {
    const key = clientKeyOf(id);
    if (chat.isOwnClient(key, account)) return key;
  }
  return null;
}
