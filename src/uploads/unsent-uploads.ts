/**
 * Limits on one node for *unsent* uploads, which no chat message refers to yet. They are rare, because the
 * web client posts each file as soon as it is uploaded.
 */
const MAX_BYTES_PER_ACCOUNT = 250 * 2 ** 20;
const MAX_TOTAL_BYTES = 2 ** 30;
/** Each file counts as at least this many bytes, to cover its metadata file and folder entries. */
const MIN_BYTES_PER_FILE = 8_192;
/** An account may use this share of the remaining space, so a few accounts cannot take all of it. */
const ACCOUNT_SHARE = 1 / 3;

interface CountedUpload {
  readonly account: number;
  readonly bytes: number;
}

/**
 * Counts uploads that no message refers to yet. Without a limit, one account could fill the disk with them.
 */
export class UnsentUploads {
  /**
   * Finished uploads are keyed by file ID, and unfinished ones by the object that tracks their transfer
   * (`Arrival`).
   */
  readonly #uploads = new Map<unknown, CountedUpload>();
  readonly #bytesByAccount = new Map<number, number>();
  #totalBytes = 0;

  /**
   * Counts an upload, or updates its size. @param key the file's ID, or its `Arrival`. @param bytes received
   * so far.
   */
  add(key: unknown, account: number, bytes: number): void {
    this.forget(key);
    const upload = { account, bytes: Math.max(bytes, MIN_BYTES_PER_FILE) };
    this.#uploads.set(key, upload);
    this.#adjustTotals(upload, 1);
  }

  /** Stops counting an upload that was sent or removed. */
  forget(key: unknown): void {
    const upload = this.#uploads.get(key);
    if (upload === undefined) return;
    this.#uploads.delete(key);
    this.#adjustTotals(upload, -1);
  }

  /** Whether the account may store another upload. @param key an upload in progress, which is not counted. */
  hasRoom(account: number, key?: unknown): boolean {
    const excludedBytes = this.#uploads.get(key)?.bytes ?? 0;
    const accountBytes = (this.#bytesByAccount.get(account) ?? 0) - excludedBytes;
    return (
      accountBytes <
      Math.min(MAX_BYTES_PER_ACCOUNT, (MAX_TOTAL_BYTES - (this.#totalBytes - excludedBytes)) * ACCOUNT_SHARE)
    );
  }

  #adjustTotals({ account, bytes }: CountedUpload, sign: 1 | -1): void {
    this.#totalBytes += sign * bytes;
    const accountBytes = (this.#bytesByAccount.get(account) ?? 0) + sign * bytes;
    if (accountBytes === 0) this.#bytesByAccount.delete(account);
    else this.#bytesByAccount.set(account, accountBytes);
  }
}
