/*
 * The uploaded files on one node. `FileKeeper` decides what to copy, fetch and remove, and `FileStore` does
 * the I/O. It uses `FileCopier` for transfers between nodes, `CopyChecker` to keep damaged copies from
 * readers, and `Scrubber` to verify checksums in the background. A file is *sent* when a chat message with it
 * is posted. An *arrival* is an upload in progress.
 */

import { createReadStream } from 'node:fs';
import type { ConnectionMeter, QueueMeter } from '../base/meters.ts';
import { WorkLimit } from '../base/work-limit.ts';
import { Arrival, FileWaiters, MAX_ARRIVALS, admitUpload, type Arrivals } from './arrivals.ts';
import { CheckSchedule, TICK_MS } from './check-schedule.ts';
import { DeletedFiles } from './deleted-files.ts';
import { EarlierFiles } from './earlier-files.ts';
import type { FileClock } from './file-clock.ts';
import { TOO_MANY_UNSENT, UnsentUploads } from './unsent-uploads.ts';
import { Uploaders } from './uploaders.ts';
import { Throttle } from './throttle.ts';
import { FileCopier, type FileStoreOptions } from './file-copier.ts';
import {
  FileFolderError,
  UploadError,
  type IncomingUpload,
  type ReferencedFile,
  type Upload,
} from './upload.ts';
import { FileKeeper, RECENT_MS, SENDABLE_FOR_MS, type FileTask, type MissingCounts } from './file-keeper.ts';
import type { HeldFile, IncomingFile, OnReadError } from './file-folder.ts';
import { CopyChecker } from './copy-checker.ts';
import type { OpenFile } from './copy-verifier.ts';
import { Scrubber } from './scrubber.ts';
import { writeBody } from './write-body.ts';

const TOO_MANY_UPLOADS = 'too many uploads are in progress: try again in a moment';
const ALREADY_SENT = 'this file was already sent';
const UPLOAD_RESTARTED = 'the upload was restarted';
const UPLOAD_TICKET_TOO_OLD = 'the ticket is too old: request a new one';
const UPLOAD_TICKET_SPENT = 'the ticket was already used, or is too old: request a new one';
const UPLOAD_TICKET_REVOKED =
  "the ticket's account was deleted, or its webhook has a new code: request a new one";
/** The limit for all incoming files together. A higher rate would slow the chat. */
const BYTES_PER_SECOND = 5_000_000;
/** The calls of `replicateUnsent` in progress. Each may hold a connection to another node. */
const CHECKS_IN_PROGRESS = { bytesEach: 128 * 1_024, max: 256, maxPerOwner: 64 };
/** The calls of `uploadRefusal` that wait for the disk. Each may hold a client's closed connection. */
const TICKETS_IN_PROGRESS = { bytesEach: 8 * 1_024, max: 1_024, maxPerOwner: 256 };

/** What the store holds. `node/monitoring/node-meters.ts` describes each meter. */
interface FileStoreMeters extends Readonly<Record<'unsent' | 'checks' | 'tickets' | 'deleted', QueueMeter>> {
  readonly inProgress: Omit<ConnectionMeter, 'open'>;
}

/**
 * Stores the files of one node. It receives uploads, replicates them, fetches missing files, and removes
 * those whose message is gone.
 *
 * A file is *referenced* once a message in the log refers to it, and *unsent* until then. It is *held* if it
 * is complete on this node's disk. A client gets a file's ID from an *upload ticket*, which is a signed
 * permission to upload.
 */
export class FileStore {
  readonly clock: FileClock;
  readonly #options: FileStoreOptions;
  readonly #schedule: CheckSchedule;
  readonly #keeper: FileKeeper;
  readonly #copier: FileCopier;
  readonly #checker: CopyChecker;
  readonly #scrubber: Scrubber;
  readonly #deleted: DeletedFiles;
  readonly #earlierFiles: EarlierFiles;
  readonly #arrivals: Arrivals = new Map();
  /** The owner of each unfinished upload, including aborted ones that still wait for the disk. */
  readonly #unfinished = new Map<Arrival, number>();
  /** Callbacks that wait for a file to reach a majority, by file ID. */
  readonly #replicationWaiters = new Map<string, ((outcome: 'safe' | 'failed') => void)[]>();
  readonly #uploaders = new Uploaders(() => this.#options.referencedFiles());
  readonly #unsent = new UnsentUploads(this.#uploaders.shareOf);
  readonly #throttle = new Throttle(BYTES_PER_SECOND);
  readonly #waiters = new FileWaiters();
  readonly #checks = new WorkLimit(CHECKS_IN_PROGRESS);
  readonly #tickets = new WorkLimit(TICKETS_IN_PROGRESS);
  /** How many uploads were refused or aborted, because too many were in progress. */
  #droppedUploads = 0;
  /** The operations in progress, which `close` waits for. */
  readonly #operations = new Set<Promise<unknown>>();
  /** Whether the node had caught up with the log when `#readLogChanges` last ran. */
  #isCaughtUp = false;
  #ticker: NodeJS.Timeout | null = null;
  #hasRestoredAges = false;
  /** The identity of the folder at the last listing, to detect its replacement. */
  #folderIdentity = '';
  #state: 'open' | 'closed' = 'open';

  constructor(options: FileStoreOptions) {
    this.#options = options;
    this.clock = options.clock;
    this.#schedule = new CheckSchedule(this.clock);
    this.#deleted = new DeletedFiles(options.folder, this.clock);
    this.#keeper = new FileKeeper(options.self, (task) => this.#runTask(task));
    this.#earlierFiles = new EarlierFiles(options.folder, this.#keeper, this.clock);
    this.#copier = new FileCopier(options, this.#keeper, {
      arrivalOf: (id) => this.#arrivals.get(id)?.arrival,
      receiveCopy: (id, body, metadata) => this.#receiveCopy(id, body, metadata),
    });
    this.#checker = new CopyChecker(options.folder, this.#keeper, {
      findReferenced: (id) => this.#findReferenced(id),
      hasBegun: () => this.#ticker !== null,
      monotonicMs: () => this.clock.monotonicMs(),
      recordHeld: (id, sinceMs) => this.#recordHeld(id, sinceMs),
      repair: (id) => this.repair(id),
      warn: options.warn,
    });
    this.#scrubber = new Scrubber(
      options.folder,
      () => this.#heldAndReferenced(),
      ({ id }) => this.reportDamage(id),
    );
  }

  /** Scans the folder, and starts the background checks. */
  async begin(): Promise<void> {
    const { folder, warn } = this.#options;
    await folder.clean().catch((error: Error) => warn(error.message));
    await this.#countUnsent(this.#earlierFiles.add(await this.#rescanFolder()));
    this.#ticker = setInterval(() => this.#tick(), this.#options.checkEveryMs ?? TICK_MS);
  }

  /** Runs the background checks, unless they ran a moment ago. */
  tickIfDue(): void {
    const isRunning = this.#state === 'open' && this.#ticker !== null;
    if (isRunning && this.#schedule.isDue('tick')) this.#tick();
  }

  /** Whether files wait to be copied, fetched or verified. Each check then advances that work. */
  get isBusy(): boolean {
    return this.#keeper.isBusy || this.#schedule.isDue('scrub');
  }

  /** The folder in which each file is stored under its ID. */
  get path(): string {
    return this.#options.folder.path;
  }

  get meters(): FileStoreMeters {
    const inProgress = { limit: MAX_ARRIVALS, dropped: this.#droppedUploads };
    return {
      inProgress,
      unsent: this.#unsent.meter,
      checks: this.#checks.meter,
      tickets: this.#tickets.meter,
      deleted: this.#deleted.meter,
    };
  }

  /** Counts the files that this node lacks, as of the last applied entry. */
  countMissing(): MissingCounts {
    this.#readLogChanges();
    return this.#keeper.countMissing(this.clock.monotonicMs());
  }

  /** See `FileKeeper.beyondRepair`. */
  get beyondRepair(): readonly string[] {
    return this.#keeper.beyondRepair;
  }

  /** Lists the folder now, and so notices files that were added or removed by hand. Rejects if it cannot. */
  rescan(): Promise<readonly HeldFile[]> {
    return this.#track(this.#rescanFolder('throw'));
  }

  /** Whether an error such as EACCES or EIO leaves it unknown whether this node has the file. */
  isUnreadable(id: string): Promise<boolean> {
    return this.#options.folder.statReadable(id).then(
      () => false,
      () => true,
    );
  }

  /** Resolves when all writes have ended. Close the connections that transfer files first. */
  async close(): Promise<void> {
    // After the restart, a deletion that was not read yet would look like an unsent upload.
    this.#readLogChanges();
    this.#state = 'closed';
    if (this.#ticker !== null) clearInterval(this.#ticker);
    for (const [id, { arrival }] of this.#arrivals)
      this.#abortUpload(id, arrival, new UploadError('not-spread', 'this node is shutting down'));
    for (const id of this.#replicationWaiters.keys()) this.#settle(id, 'failed');
    this.#waiters.close();
    this.#checker.close();
    await this.#scrubber.close();
    await Promise.allSettled(this.#operations);
  }

  /** Returns the file ID for a new upload ticket of the account. */
  newFileId(account: number): string {
    return this.#uploaders.newFileId(account);
  }

  /**
   * Stores a client's upload. Resolves once a majority has it on disk.
   * @throws {UploadError | FileFolderError} after removing the partial file.
   */
  async receive(incoming: IncomingUpload): Promise<Upload> {
    const { id, account } = incoming;
    this.#assertUnused(incoming);

    // An aborted upload leaves `#arrivals` at once, but keeps its memory while the disk stalls.
    const owner = this.#uploaders.ownerOf(account);
    const busyError = new UploadError('too-many', TOO_MANY_UPLOADS);
    if ([...this.#unfinished.values()].filter((it) => it === owner).length >= MAX_ARRIVALS) {
      this.#droppedUploads += 1;
      throw busyError;
    }

    // A repeated upload replaces the first attempt.
    const earlierAttempt = this.#arrivals.get(id);
    if (earlierAttempt !== undefined)
      this.#abortUpload(id, earlierAttempt.arrival, new UploadError('broken-off', UPLOAD_RESTARTED));

    // Check the limits on unsent bytes, and on uploads in progress. The second may abort another upload.
    if (!this.#unsent.accepts(account, 0)) throw new UploadError('too-many', TOO_MANY_UNSENT);
    const abortOther = (otherId: string, other: Arrival): void => {
      this.#droppedUploads += 1;
      this.#abortUpload(otherId, other, busyError);
    };
    if (!admitUpload(this.#arrivals, owner, abortOther)) {
      this.#droppedUploads += 1;
      throw busyError;
    }

    const arrival = new Arrival(this.#options.folder.pathOf(id));
    this.#arrivals.set(id, { arrival, account: owner });
    this.#unfinished.set(arrival, owner);
    // While it arrives, the upload counts against the account's limit under the key `arrival`.
    this.#unsent.add(arrival, account, 0);

    try {
      return await this.#options.folder.unlessHung(() => this.#track(this.#storeUpload(arrival, incoming)));
    } catch (error) {
      this.#abortUpload(id, arrival, error as Error);
      throw error;
    } finally {
      this.#unfinished.delete(arrival);
      this.#unsent.forget(arrival);
      if (this.#arrivals.get(id)?.arrival === arrival) this.#arrivals.delete(id);
    }
  }

  /** Whether the file was deleted within the last day, and nothing refers to it now. */
  wasDeleted(id: string): boolean {
    this.#readLogChanges();
    return this.#deleted.has(id) && this.#findReferenced(id) === null;
  }

  /**
   * Whether the upload's ticket is "spent": the replicated state refuses it, because its file was sent or may
   * have been. `wasDeleted` knows only the deletions that this node saw, while this also covers those that it
   * missed. A ticket without a cluster time cannot be checked this way.
   */
  #isSpent({ id, account, clusterMs }: Upload | IncomingUpload): boolean {
    if (clusterMs === undefined) return false;
    return this.#options.referencedFiles()?.isSpent(id, account, clusterMs) === true;
  }

  /** Refuses an upload ticket that was revoked, or whose file was sent, even if it was deleted since. */
  #assertUnused(incoming: IncomingUpload): void {
    const { id, issuedAtMs } = incoming;
    // A message has the file now, or had it until a deletion that this node saw.
    if (this.#findReferenced(id) !== null || this.wasDeleted(id))
      throw new UploadError('sent-already', ALREADY_SENT);

    if (this.#uploaders.isRevoked(incoming)) throw new UploadError('revoked', UPLOAD_TICKET_REVOKED);
    if (this.#isSpent(incoming)) throw new UploadError('sent-already', UPLOAD_TICKET_SPENT);

    // This node's list of deletions covers at most a day. If the ticket is older than the list, its file may
    // have been sent and deleted, although `wasDeleted` is false.
    if (!this.#deleted.isCompleteSince(issuedAtMs))
      throw new UploadError('sent-already', UPLOAD_TICKET_TOO_OLD);
  }

  /** Writes the upload to the disk, and waits until a majority has it. */
  async #storeUpload(arrival: Arrival, incoming: IncomingUpload): Promise<Upload> {
    const { id, account, clusterMs, name, expectedBytes } = incoming;
    const { folder } = this.#options;
    const file = await folder.begin(id, expectedBytes);
    this.#keeper.beginArrival(id);

    try {
      // `stopped` rejects, so this throws the reason for the abort.
      if (arrival.isAborted) await arrival.stopped;

      // Copying to the other nodes begins now, and follows the bytes as they are written.
      arrival.begin(file);
      const replicated = this.#waitForReplication(id);
      this.#keeper.replicate(id, this.clock.monotonicMs());
      await writeBody(file, arrival, incoming, { folder, throttle: this.#throttle, unsent: this.#unsent });

      const upload = {
        id,
        name,
        ...(await this.#options.inspect(file.path)),
        bytes: file.bytes,
        checksum: file.checksum(),
        account,
        clusterMs,
      };

      // The ID may have been used while the bytes arrived.
      this.#assertUnused(incoming);

      const wasHeld = this.#keeper.has(id);
      arrival.complete(upload);
      await this.#commit(file, upload);

      const outcome = await replicated;
      // A different upload with the same upload ticket may have been sent meanwhile, and replaced this one.
      this.#assertUnused(incoming);
      if (outcome === 'safe') return upload;

      // The copying failed. Remove the file, because it cannot be sent and must not count against the
      // account's limit. If an earlier upload had stored a file under this ID (`wasHeld`), that one stays.
      if (!wasHeld) this.#keeper.discard(id);
      throw new UploadError('not-spread', 'the file could not be copied to a majority of the nodes');
    } catch (error) {
      await file.drop();
      throw error;
    } finally {
      this.#keeper.endArrival(id);
    }
  }

  /** Returns the reason why this account cannot upload a file of this size now, or null if it can. */
  async uploadRefusal(account: number, bytes: number): Promise<string | null> {
    if (!this.#unsent.accepts(account, bytes)) return TOO_MANY_UNSENT;

    const owner = String(this.#uploaders.ownerOf(account));
    const spaceCheck = this.#tickets.run(owner, () => this.#options.folder.checkFreeSpace(bytes));
    if (spaceCheck === null) return TOO_MANY_UPLOADS;

    try {
      await spaceCheck;
      return null;
    } catch (error) {
      return error instanceof FileFolderError ? error.message : null;
    }
  }

  /**
   * Reads and discards a refused upload, up to `maxBytes`. Closing at once would reset the connection before
   * the client reads the refusal.
   */
  async discardBody(body: IncomingUpload['body'], maxBytes: number, clientLeft: AbortSignal): Promise<void> {
    let discardedBytes = 0;
    try {
      for await (const { byteLength } of body) {
        await this.#throttle.pace(byteLength, 0, clientLeft);
        discardedBytes += byteLength;
        if (discardedBytes > maxBytes) return;
      }
    } catch {
      // The client has disconnected.
    }
  }

  /**
   * Stores a copy from another node. @param metadata returns the file's metadata, or null until it has
   * arrived. @throws {UploadError | FileFolderError}
   */
  receiveCopy(id: string, body: AsyncIterable<Uint8Array>, metadata: () => Upload | null): Promise<void> {
    return this.#track(this.#receiveCopy(id, body, metadata));
  }

  async #receiveCopy(id: string, body: IncomingUpload['body'], metadata: () => Upload | null): Promise<void> {
    const { folder } = this.#options;
    const file = await folder.begin(id, metadata()?.bytes);
    this.#keeper.beginArrival(id);

    try {
      for await (const chunk of body) {
        await file.write(chunk);
        await this.#throttle.pace(chunk.byteLength, folder.writeQueue.takeBusyMs());
      }

      const upload = metadata();
      if (upload === null) throw new UploadError('broken-off', 'the copy was interrupted');
      if (this.wasDeleted(id)) throw new UploadError('sent-already', ALREADY_SENT);
      await this.#commit(file, upload, this.#findReferenced(id)?.checksum);
    } catch (error) {
      await file.drop();
      throw error;
    } finally {
      this.#keeper.endArrival(id);
    }
  }

  /**
   * Ensures that a majority has an upload before its message is submitted, whichever node received it.
   * Returns null if this account cannot send an upload with this ID.
   */
  async ensureReplicated(id: string, account: number): Promise<Upload | null> {
    const upload = await this.replicateUnsent(id, account);
    return upload === 'unavailable' ? null : upload;
  }

  /** Like `ensureReplicated`, but returns `unavailable` if a later attempt may succeed. */
  async replicateUnsent(id: string, account: number): Promise<Upload | 'unavailable' | null> {
    const owner = String(this.#uploaders.ownerOf(account));
    return this.#checks.run(owner, () => this.#replicateUnsent(id, account)) ?? 'unavailable';
  }

  async #replicateUnsent(id: string, account: number): Promise<Upload | 'unavailable' | null> {
    const { folder } = this.#options;

    // Get the file from another node if it is not here, or if the copy is damaged.
    const isOnDisk = this.#keeper.has(id) && (await folder.statFile(id)) !== null;
    if (isOnDisk && !(await this.#isUsable(id))) this.#keeper.removeHeld(id);
    const isAbsenceFinal = this.#keeper.has(id) || (await this.#copier.fetchUnsent(id));
    const upload = await folder.readMetadata(id);
    const held = upload !== null && (await this.#isUsable(id)) ? await folder.statFile(id) : null;
    // A missing file is final if this node had it and lost it, or if `fetchUnsent` found that a majority
    // lacks it. Otherwise, a node that is unreachable now may still have it.
    if (upload === null || held === null) return isAbsenceFinal ? null : 'unavailable';

    if (upload.account !== account || this.#isSpent(upload)) return null;
    this.#restoreAges();
    const nowMs = this.clock.monotonicMs();
    const ageMs = nowMs - (this.#keeper.arrivedAtMs(id) ?? nowMs);
    if (ageMs > SENDABLE_FOR_MS || this.wasDeleted(id)) return null;

    const replicated = this.#waitForReplication(id);
    this.#keeper.replicate(id, nowMs);
    return (await replicated) === 'safe' ? upload : 'unavailable';
  }

  /**
   * Whether this node has the file, and no message refers to it. @param checksum the expected one, if known.
   */
  async holdsUnsent(id: string, checksum: string | null): Promise<boolean> {
    if (this.wasDeleted(id) || !this.#keeper.has(id) || this.#keeper.isReferenced(id)) return false;
    if (!(await this.#isUsable(id))) return false;
    return checksum === null || checksum === (await this.#options.folder.storedChecksum(id));
  }

  /** Resolves with the path of a message's file, and fetches it if necessary; null after the timeout. */
  async find(id: string, withinMs: number): Promise<string | null> {
    const path = this.#options.folder.pathOf(id);
    if (await this.#isUsable(id)) return path;

    // The copy is absent or damaged. Fetch the file before all other missing ones, and wait for it.
    if ((await this.#options.folder.statFile(id)) === null) this.#keeper.removeHeld(id);
    this.#readLogChanges();
    if (!this.#keeper.hasUsable(id)) {
      const arrived = this.#waiters.wait(id, withinMs);
      if (this.#keeper.isDamaged(id)) this.repair(id);
      else this.#keeper.prioritize(id, this.clock.monotonicMs());
      await arrived;
    }
    return (await this.#isUsable(id)) ? path : null;
  }

  /** Opens a file for another node; null if it is absent or damaged. Rejects if it is unreadable. */
  async open(id: string): Promise<OpenFile | null> {
    const { folder } = this.#options;
    if (!(await this.#track(this.#checker.isUsable(id)))) return null;

    const referenced = this.#findReferenced(id);
    const upload = await (referenced === null ? folder.readMetadata(id) : folder.metadataOf(referenced));
    return upload && { upload, body: createReadStream(folder.pathOf(id)) };
  }

  /** Whether this node has a copy that it can read, and that is not known to be damaged. */
  #isUsable(id: string): Promise<boolean> {
    return this.#track(this.#checker.isUsable(id)).catch(() => false);
  }

  /** Returns the file if a message in the log refers to it, otherwise null. */
  #findReferenced(id: string): ReferencedFile | null {
    return this.#options.referencedFiles()?.find(id) ?? null;
  }

  /** The files on this disk that messages refer to. */
  *#heldAndReferenced(): Generator<ReferencedFile> {
    // Files that arrive meanwhile are checked in the next round.
    for (const id of Array.from(this.#keeper.held)) {
      const file = this.#findReferenced(id);
      if (file !== null) yield file;
    }
  }

  #tick(): void {
    const nowMs = this.clock.monotonicMs();
    const schedule = this.#schedule;
    schedule.markDone('tick');

    this.#keeper.setMembers(this.#options.members());
    this.#readLogChanges();
    this.#reviewUploaders();
    this.#restoreAges();

    const isCurrent = this.#options.isCurrent();
    this.#keeper.tick(nowMs, isCurrent);
    if (isCurrent && schedule.takeIfDue('sweep')) this.#keeper.sweep(nowMs);

    if (schedule.isDue('list')) this.#inBackground(this.#rescanFolder());
    if (schedule.takeIfDue('poll')) this.#inBackground(this.#rescanIfReplaced());
    if (isCurrent && schedule.isDue('scrub')) this.#inBackground(this.#scrub());
  }

  /** Removes the unsent uploads of deleted accounts, and counts the others against their present owners. */
  #reviewUploaders(): void {
    for (const account of this.#unsent.accounts) {
      if (!this.#uploaders.isDeleted(account)) this.#unsent.updateOwner(account);
      else this.#inBackground(this.#removeUnsent(account));
    }
  }

  /**
   * Removes the uploads of a deleted account. A node that has applied the deletion has applied all of the
   * account's messages too, so a file that none of them refers to will never be sent.
   */
  async #removeUnsent(account: number): Promise<void> {
    for (const id of this.#unsent.takeUnreviewed(account)) {
      const upload = await this.#options.folder.readMetadata(id);
      if (this.#state === 'closed') return;

      // An import's uploads have no cluster time. It may still send them, in the name of any account.
      if (upload?.clusterMs === undefined || this.#findReferenced(id) !== null) continue;
      this.#unsent.forget(id);
      this.#keeper.discard(id);
    }
  }

  /**
   * Verifies the next piece of a file. Each tick calls this until all files are verified, which starts the
   * pause until the next pass.
   */
  async #scrub(): Promise<void> {
    if (await this.#scrubber.step()) this.#schedule.markDone('scrub');
  }

  /** Passes the log's new and deleted files to the keeper. */
  #readLogChanges(): void {
    const referenced = this.#options.referencedFiles();
    const changes = referenced?.takeChanges();
    if (referenced === null || changes === undefined) return;

    // A missing file is not reported as overdue while it is "recent", because it may still be in transit.
    // Files that were sent before this node caught up never count as recent, because the node may lack them
    // after losing its disk.
    const wasCaughtUp = this.#isCaughtUp;
    this.#isCaughtUp = this.#options.isCurrent();

    if (changes.kind === 'everything') {
      // The whole set was replaced. `setReferenced` returns the IDs that dropped out, which count as deleted.
      const ids = Array.from(referenced.all(), ({ id }) => id);
      for (const id of ids) this.#unsent.forget(id);
      this.#inBackground(this.#deleted.add(this.#keeper.setReferenced(ids)));
      this.#inBackground(this.#checker.checkEach(ids));
    } else {
      this.#inBackground(this.#deleted.add(changes.removed));
      for (const id of changes.removed) this.#keeper.discard(id);
      for (const id of changes.added) {
        this.#unsent.forget(id);
        // A node that was cut off learns of a file long after it was sent.
        const isRecent = wasCaughtUp && this.clock.dateMs() - referenced.sentMs(id) < RECENT_MS;
        this.#keeper.addReferenced(id, isRecent ? this.clock.monotonicMs() + RECENT_MS : null);
      }
      // Two nodes can each have received a different upload under one ID.
      this.#inBackground(this.#checker.checkEach(changes.added));
    }
  }

  async #rescanIfReplaced(): Promise<void> {
    const identity = await this.#options.folder.identity();
    // An empty identity means that the folder is missing. If files are still recorded as held, it was created
    // and removed since the last check.
    const isGone = identity === '' && this.#keeper.held.next().done !== true;
    if (identity !== this.#folderIdentity || isGone) await this.#rescanFolder();
  }

  /** Lists the folder, updates the record of held files, and repairs files of the wrong size. */
  async #rescanFolder(onError?: OnReadError): Promise<readonly HeldFile[]> {
    this.#schedule.markDone('list');
    const { folder } = this.#options;
    this.#folderIdentity = await folder.identity();
    const files = await folder.list(onError);
    const listedIds = new Set(files.map(({ id }) => id));

    // A file that arrived during the listing is not in it, so each is checked again.
    for (const id of this.#keeper.held)
      if (!listedIds.has(id) && (await folder.statFile(id)) === null) this.#keeper.removeHeld(id);

    this.#inBackground(this.#checker.checkListing(files));
    return files;
  }

  /** Counts the unsent uploads that an earlier process left. */
  async #countUnsent(ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      if (this.#findReferenced(id) !== null) continue;
      const metadata = await this.#options.folder.readMetadata(id);
      if (metadata !== null) this.#unsent.add(id, metadata.account, metadata.bytes);
    }
  }

  /** Reads the dates that earlier processes have stored, as soon as the present one is settled. */
  #restoreAges(): void {
    if (this.#hasRestoredAges || this.#ticker === null) return;
    const settledMs = this.clock.settledMs();
    if (settledMs === null) return;

    this.#hasRestoredAges = true;
    this.#inBackground(this.#deleted.restoreAges(settledMs));
    this.#inBackground(this.#earlierFiles.restoreAges(settledMs));
    this.#schedule.makeDue('sweep');
  }

  #runTask(task: FileTask): void {
    const { id } = task;
    // No new work starts after `close`.
    if (this.#state === 'closed' && task.kind !== 'settled') return;

    switch (task.kind) {
      case 'copy':
        this.#inBackground(this.#copier.sendTo(id, task.to));
        return;
      case 'fetch':
        this.#inBackground(this.#copier.fetch(id, task.from));
        return;
      case 'remove':
        this.#unsent.forget(id);
        this.#inBackground(this.#options.folder.remove(id));
        return;
      case 'settled':
        this.#settle(id, task.outcome);
        return;
      default:
        task satisfies never;
    }
  }

  /** Completes a file that has just been written, and records it. See `IncomingFile.commit`. */
  async #commit(file: IncomingFile, upload: Upload, expectedChecksum?: string): Promise<void> {
    const { id, account, bytes } = upload;
    const modifiedAtMs = await file.commit(upload, this.clock.dateToStoreMs(), expectedChecksum);

    this.#earlierFiles.forget(id);
    if (this.#findReferenced(id) === null) this.#unsent.add(id, account, bytes);
    this.#checker.trust(id, modifiedAtMs, this.clock.monotonicMs());
    // Its message was deleted during the write.
    if (this.wasDeleted(id)) this.#keeper.discard(id);
  }

  #recordHeld(id: string, sinceMs: number): void {
    this.#keeper.addHeld(id, sinceMs, this.clock.monotonicMs());
    this.#waiters.notifyArrived(id);
  }

  /** Whether this node's copy is known to be damaged. */
  isDamaged(id: string): boolean {
    return this.#keeper.isDamaged(id);
  }

  /** Call this when reading a copy has given wrong bytes. It then counts as missing, and is repaired. */
  reportDamage(id: string): void {
    this.#inBackground(this.#checker.reportDamage(id));
  }

  /** Replaces a damaged file with another node's copy, in the background. */
  repair(id: string): void {
    const referenced = this.#findReferenced(id);
    if (referenced !== null && this.#state === 'open') this.#inBackground(this.#copier.repair(referenced));
  }

  /** Resolves with the outcome of copying the file to a majority. */
  #waitForReplication(id: string): Promise<'safe' | 'failed'> {
    if (this.#state === 'closed') return Promise.resolve('failed');
    return new Promise((resolve) =>
      this.#replicationWaiters.set(id, [...(this.#replicationWaiters.get(id) ?? []), resolve]),
    );
  }

  #settle(id: string, outcome: 'safe' | 'failed'): void {
    const waiting = this.#replicationWaiters.get(id) ?? [];
    this.#replicationWaiters.delete(id);
    for (const settle of waiting) settle(outcome);
  }

  /** Aborts an upload that was interrupted or refused. */
  #abortUpload(id: string, arrival: Arrival, reason: Error): void {
    arrival.abort(reason);
    if (this.#arrivals.get(id)?.arrival !== arrival) return;
    this.#arrivals.delete(id);
    this.#keeper.uploadFailed(id);
  }

  /** Registers an operation, so that `close` waits for it. */
  #track<Done>(work: Promise<Done>): Promise<Done> {
    const untrack = (): void => void this.#operations.delete(work);
    this.#operations.add(work);
    work.then(untrack, untrack);
    return work;
  }

  /** Tracks an operation that no caller awaits, and logs its failure. */
  #inBackground(work: Promise<unknown>): void {
    this.#track(work).catch((error: Error) => this.#options.warn(error.message));
  }
}
