import type { QueueMeter } from '../base/meters.ts';
import { GIB, MIB } from '../base/units.ts';

/**
 * Limits on one node for *unsent* uploads, which no chat message refers to yet. They are rare, because the
 * web client posts each file as soon as it is uploaded.
 *
 * There are two tiers. The *regular space* is `MAX_TOTAL_BYTES`. An account may start an upload of any size
 * there while it uses less than `MAX_BYTES_PER_ACCOUNT`, and less than its share of what is free. The
 * *reserve* is further space, which admits only small uploads of accounts that have used little.
 */
const MAX_BYTES_PER_ACCOUNT = 250 * MIB;
const MAX_TOTAL_BYTES = GIB;
/** Each file counts as at least this many bytes, to cover its metadata file and folder entries. */
const MIN_BYTES_PER_FILE = 8_192;
/** An account may use this share of the free regular space, so a few accounts cannot take all of it. */
const ACCOUNT_SHARE = 1 / 3;
/** The size of the reserve. */
const RESERVE_BYTES = 2 ** 29;
/**
 * In the reserve, an account may use this share of all free space. Once the regular space is full, the first
 * account gets 16 MiB, and the hundredth still gets over 600 KiB.
 */
const RESERVE_SHARE = 1 / 32;

/** The memory of an upload's records, here and in `FileKeeper`, if it is its account's only one. */
const RECORD_BYTES = 800;
/** The limits on disk space also bound the number of records. */
const MAX_RECORDS = (MAX_TOTAL_BYTES + RESERVE_BYTES) / MIN_BYTES_PER_FILE;

/** The reason for a refusal by these limits. */
export const TOO_MANY_UNSENT =
  'too many files were uploaded but never sent: send them, or try again tomorrow';

interface CountedUpload {
  readonly account: number;
  readonly bytes: number;
}

/** The uploads of one account. */
interface Uploader {
  /** Whose limit they count against. */
  owner: number;
  bytes: number;
  count: number;
  /** The keys of the uploads that `takeUnreviewed` has not returned yet. */
  readonly unreviewed: Set<unknown>;
}

/**
 * Counts uploads that no message refers to yet. Without a limit, one account could fill the disk with them.
 * An account's uploads count against its *owner*, which is usually the account itself. The bots of one user's
 * webhooks have the same owner (`Uploaders.shareOf`).
 */
export class UnsentUploads {
  readonly #ownerOf: (account: number) => number;
  /**
   * Finished uploads are keyed by file ID, and unfinished ones by the object that tracks their transfer
   * (`Arrival`).
   */
  readonly #uploads = new Map<unknown, CountedUpload>();
  readonly #uploaders = new Map<number, Uploader>();
  readonly #bytesByOwner = new Map<number, number>();
  #totalBytes = 0;
  /**
   * Like `#totalBytes`, but no upload counts as more than `MAX_BYTES_PER_ACCOUNT`. The reserve uses this
   * total, because an operator can allow files so large that a single one would otherwise take all of it.
   */
  #cappedBytes = 0;
  #refusedCount = 0;

  constructor(ownerOf: (account: number) => number = (account) => account) {
    this.#ownerOf = ownerOf;
  }

  /** The memory of the records, and the refusals of `accepts`. */
  get meter(): QueueMeter {
    const bytes = this.#uploads.size * RECORD_BYTES;
    return { bytes, limitBytes: MAX_RECORDS * RECORD_BYTES, dropped: this.#refusedCount };
  }

  /** The accounts that have unsent uploads. */
  get accounts(): Iterable<number> {
    return this.#uploaders.keys();
  }

  /**
   * The IDs of the account's finished uploads that no earlier call has returned. After an account is deleted,
   * `FileStore` calls this at every tick to "review" each upload once: it removes those that can no longer be
   * sent. The others stay counted.
   */
  takeUnreviewed(account: number): readonly string[] {
    const unreviewed = this.#uploaders.get(account)?.unreviewed;
    const ids = [...(unreviewed ?? [])].filter((key) => typeof key === 'string');
    unreviewed?.clear();
    return ids;
  }

  /**
   * Counts an upload, or updates its size. @param key the file's ID, or its `Arrival`. @param bytes received
   * so far.
   */
  add(key: unknown, account: number, bytes: number): void {
    this.forget(key);
    const upload = { account, bytes: Math.max(bytes, MIN_BYTES_PER_FILE) };
    this.#uploads.set(key, upload);
    this.#adjustTotals(key, upload, 1);
  }

  /** Stops counting an upload that was sent or removed. */
  forget(key: unknown): void {
    const upload = this.#uploads.get(key);
    if (upload === undefined) return;
    this.#uploads.delete(key);
    this.#adjustTotals(key, upload, -1);
  }

  /**
   * Moves the account's uploads to its present owner. A node that is catching up counts a bot's uploads
   * before it knows the webhook, and a new code can give a webhook another creator.
   */
  updateOwner(account: number): void {
    const uploader = this.#uploaders.get(account);
    const owner = this.#ownerOf(account);
    if (uploader === undefined || uploader.owner === owner) return;

    this.#charge(uploader.owner, -uploader.bytes);
    this.#charge(owner, uploader.bytes);
    uploader.owner = owner;
  }

  /**
   * Whether the account may store an upload of this size, in the regular space or in the reserve.
   * @param key the upload, if it is in progress.
   */
  accepts(account: number, bytes: number, key?: unknown): boolean {
    if (this.hasRoom(account, key)) return true;

    // `hasRoom` ignores the size of the upload, so enough accounts can take all of the regular space. In the
    // reserve the size counts, so each account leaves most of it to the next.
    //
    // Compare what the account would use with this upload to what is free without it. An upload in progress
    // is in the totals already, with `countedBytes`, so that is subtracted from both.
    const countedBytes = this.#uploads.get(key)?.bytes ?? 0;
    const ownOtherBytes = this.#usedBy(account) - countedBytes;
    const allOtherBytes = this.#cappedBytes - cappedSize(countedBytes);

    const wantedBytes = ownOtherBytes + Math.max(bytes, MIN_BYTES_PER_FILE);
    const freeBytes = MAX_TOTAL_BYTES + RESERVE_BYTES - allOtherBytes;
    const fits = wantedBytes <= freeBytes * RESERVE_SHARE;
    if (!fits) this.#refusedCount += 1;
    return fits;
  }

  /**
   * Whether the regular space has room for another upload of the account, of any size.
   * @param key an upload in progress, which is not counted.
   */
  hasRoom(account: number, key?: unknown): boolean {
    const excludedBytes = this.#uploads.get(key)?.bytes ?? 0;
    const freeBytes = MAX_TOTAL_BYTES - (this.#totalBytes - excludedBytes);
    return this.#usedBy(account) - excludedBytes < Math.min(MAX_BYTES_PER_ACCOUNT, freeBytes * ACCOUNT_SHARE);
  }

  /** The bytes that count against the account's owner. */
  #usedBy(account: number): number {
    this.updateOwner(account);
    return this.#bytesByOwner.get(this.#ownerOf(account)) ?? 0;
  }

  #adjustTotals(key: unknown, { account, bytes }: CountedUpload, sign: 1 | -1): void {
    const uploader = this.#uploaders.get(account) ?? {
      owner: this.#ownerOf(account),
      bytes: 0,
      count: 0,
      unreviewed: new Set(),
    };
    if (sign === 1) uploader.unreviewed.add(key);
    else uploader.unreviewed.delete(key);
    uploader.count += sign;
    if (uploader.count === 0) this.#uploaders.delete(account);
    else this.#uploaders.set(account, uploader);

    uploader.bytes += sign * bytes;
    this.#charge(uploader.owner, sign * bytes);
    this.#totalBytes += sign * bytes;
    this.#cappedBytes += sign * cappedSize(bytes);
  }

  #charge(owner: number, bytes: number): void {
    const ownerBytes = (this.#bytesByOwner.get(owner) ?? 0) + bytes;
    if (ownerBytes === 0) this.#bytesByOwner.delete(owner);
    else this.#bytesByOwner.set(owner, ownerBytes);
  }
}

/** The size with which an upload enters `#cappedBytes`. */
const cappedSize = (bytes: number): number => Math.min(bytes, MAX_BYTES_PER_ACCOUNT);
