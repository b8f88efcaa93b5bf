import type { AccountIndex, ClientKey } from '../../chat/ids.ts';
import { idOfName } from '../../chat/text/account-ids.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import { clientKeyOf } from '../pipe/secret-hashes.ts';
import { temporaryClientKeyOf, temporaryIdsOf } from '../pipe/temporary-ids.ts';
import type { IrcContext } from './irc-context.ts';

/*
 * An IRC client without a password gets a temporary account. That account is deleted when the connection
 * ends. The deletion can fail if the node dies, or the client leaves while the account is being created. The
 * leader then deletes the account a little later. It recognizes such accounts by their client IDs, which are
 * derived from the nick and a cluster secret.
 */

/**
 * Picks a client ID for a temporary account. A nick has several possible IDs, and this takes an unused one at
 * random, so that two nodes admitting the same nick at once rarely collide. If all are in use, it returns a
 * random ID.
 */
export function temporaryId({ chat, newId }: Pick<IrcContext, 'chat' | 'newId'>, nick: string): string {
  const randomId = newId();
  const free = [...temporaryIdsOf(chat, nick)].filter((id) => chat.client(clientKeyOf(id)) === undefined);
  if (free.length === 0) return randomId;

  // The first 32 bits of the random ID's hash serve as the random number.
  const randomNumber = Number.parseInt(clientKeyOf(randomId).slice(0, 8), 16);
  return free[randomNumber % free.length] ?? randomId;
}

export const POLL_EVERY_MS = 1_000;
/** The grace period, in which the account's own node or the next client with this nick may clean up first. */
const GRACE_PERIOD_MS = 10_000;
/**
 * One scan examines at most `MAX_NAMES` accounts, and checks for at most `MAX_CHECKS` whether they are
 * temporary. That check takes a millisecond of hashing.
 */
const MAX_NAMES = 1_000;
const MAX_CHECKS = 8;
/** The most accounts deleted at a time. */
const MAX_DELETIONS_PER_SCAN = 50;

/** Finds the temporary accounts whose clients have disconnected, by scanning all accounts in batches. */
export class AbandonedAccounts {
  readonly #chat: ChatViews;
  /** When each temporary account was first seen offline. Another account may take its name. */
  readonly #offlineSince = new Map<string, { readonly account: AccountIndex; readonly sinceMs: number }>();
  /** The names of accounts that proved permanent, by their lists of clients. Entries die with the list. */
  readonly #permanentNames = new WeakMap<readonly ClientKey[], string>();
  #nextNameIndex = 0;

  constructor(chat: ChatViews) {
    this.#chat = chat;
  }

  /** Scans the next batch of accounts. @returns the names of those to delete. */
  scan(nowMs: number): readonly string[] {
    this.#scanNextBatch(nowMs);

    // Forget an account that is back, has a password now, or is deleted. The others are due after a while.
    const due: string[] = [];
    for (const [name, { account, sinceMs }] of this.#offlineSince)
      if (this.#offlineAccountWithoutPassword(name) !== account) this.#offlineSince.delete(name);
      else if (nowMs - sinceMs >= GRACE_PERIOD_MS && due.length < MAX_DELETIONS_PER_SCAN) due.push(name);
    return due;
  }

  #scanNextBatch(nowMs: number): void {
    const names = this.#chat.freezeNames();
    const end = Math.min(names.length, this.#nextNameIndex + MAX_NAMES);
    let hashesLeft = MAX_CHECKS;

    for (; this.#nextNameIndex < end && hashesLeft > 0; this.#nextNameIndex += 1) {
      const name = names.at(this.#nextNameIndex);
      if (name === undefined || this.#offlineSince.has(name)) continue;
      const account = this.#offlineAccountWithoutPassword(name);
      if (account === null) continue;

      // The result depends on the account's name and clients, so it holds until one of them changes.
      const clients = this.#chat.ownClientsOf(account);
      if (clients.length === 0 || this.#permanentNames.get(clients) === name) continue;

      hashesLeft -= 1;
      if (temporaryClientKeyOf(this.#chat, name, account) === null) this.#permanentNames.set(clients, name);
      else this.#offlineSince.set(name, { account, sinceMs: nowMs });
    }

    if (this.#nextNameIndex >= names.length) this.#nextNameIndex = 0;
  }

  /** Returns the account if it has no password and is offline, and otherwise null. */
  #offlineAccountWithoutPassword(name: string): AccountIndex | null {
    const credential = this.#chat.credentialById(idOfName(name));
    if (credential === undefined || credential.passwordHash !== null) return null;

    // While a ban or a setting shuts the account out, its deletion would be refused at every scan.
    if (this.#chat.people().access.refusalOfPassword(credential.account)) return null;
    return this.#chat.conversations().isOnline(credential.account) ? null : credential.account;
  }
}
