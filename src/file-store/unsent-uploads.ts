/** Limits of unsent uploads on one node. The chat page sends each file as soon as it is uploaded. */
const MAX_BYTES_OF_ACCOUNT = 250 * 2 ** 20;
const MAX_BYTES_IN_ALL = 2 ** 30;
/** Each file counts as at least this many bytes, to cover its metadata file and folder entries. */
const LEAST_OF_FILE = 8_192;
/** An account may use this share of the remaining space, so a few accounts cannot take all of it. */
const SHARE = 1 / 3;

interface Held {
  readonly account: number;
  readonly bytes: number;
}

/** Counts uploads that no message refers to yet. Without a limit, one account could fill the disk with them. */
export class UnsentUploads {
  /** Finished uploads are keyed by ID, and unfinished ones by their `Arrival`. */
  readonly #held = new Map<unknown, Held>();
  readonly #byAccount = new Map<number, number>();
  #all = 0;

  /** Counts an upload, or updates its size. @param of the file's ID, or its `Arrival`. @param bytes received so far. */
  add(of: unknown, account: number, bytes: number): void {
    this.forget(of);
    const held = { account, bytes: Math.max(bytes, LEAST_OF_FILE) };
    this.#held.set(of, held);
    this.#count(held, 1);
  }

  /** Stops counting an upload that was sent or removed. */
  forget(of: unknown): void {
    const held = this.#held.get(of);
    if (held === undefined) return;
    this.#held.delete(of);
    this.#count(held, -1);
  }

  /** Whether the account may store another upload. @param of an upload in progress, which is not counted. */
  hasRoom(account: number, of?: unknown): boolean {
    const part = this.#held.get(of)?.bytes ?? 0;
    const own = (this.#byAccount.get(account) ?? 0) - part;
    return own < Math.min(MAX_BYTES_OF_ACCOUNT, (MAX_BYTES_IN_ALL - (this.#all - part)) * SHARE);
  }

  #count({ account, bytes }: Held, sign: 1 | -1): void {
    this.#all += sign * bytes;
    const own = (this.#byAccount.get(account) ?? 0) + sign * bytes;
    if (own === 0) this.#byAccount.delete(account);
    else this.#byAccount.set(account, own);
  }
}
