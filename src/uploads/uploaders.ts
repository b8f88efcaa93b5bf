/* What the replicated state says about the accounts that upload, for `FileStore`. */

import { isBoundToOtherCode, newFileId } from './file-ids.ts';
import type { IncomingUpload, ReferencedFiles, Uploader } from './upload.ts';

/** Looks up uploaders. An account that this node does not know yet counts as an ordinary user. */
export class Uploaders {
  readonly #state: () => ReferencedFiles | null;

  constructor(state: () => ReferencedFiles | null) {
    this.#state = state;
  }

  /** The account whose limits apply to this one's uploads. */
  readonly ownerOf = (account: number): number => this.#find(account)?.creator ?? account;

  /**
   * What this account's unsent uploads count against. If a user's webhooks have a share of their own, they
   * cannot keep that user from uploading.
   */
  readonly shareOf = (account: number): number => this.#find(account)?.share ?? this.ownerOf(account);

  isDeleted(account: number): boolean {
    return this.#find(account)?.isDeleted === true;
  }

  /** The ID for a new upload ticket of the account. */
  newFileId(account: number): string {
    return newFileId(this.#find(account)?.webhook ?? null);
  }

  /** Whether the upload's account was deleted, or its webhook has had a new code since the ticket's issue. */
  isRevoked({ id, account, clusterMs }: IncomingUpload): boolean {
    const uploader = this.#find(account);
    if (uploader === undefined) return false;
    if (uploader.isDeleted) return true;
    if (uploader.webhook === null || clusterMs === undefined) return false;

    // If the ticket is newer than this node's state, its code may be one that the node has yet to learn.
    const isFromFuture = clusterMs > (this.#state()?.ticketClusterMs ?? 0);
    return !isFromFuture && isBoundToOtherCode(id, uploader.webhook);
  }

  #find(account: number): Uploader | undefined {
    return this.#state()?.uploader?.(account);
  }
}
