/*
 * A node's copy of the certificate's record (`record.ts`): in memory, in its file, and exchanged with its
 * peers. An exchange sends this copy and gets the peer's back, so it is both a push and a pull. The copy in
 * memory is used and passed on whether or not it could be saved.
 */

import type { Logger } from 'pino';
import { z } from 'zod';
import type { NodeId } from '../../base/ordered-log.ts';
import { withCallbackTimeout } from '../../transport/callback-timeouts.ts';
import { readRecordFile, writeRecordFile } from './record-file.ts';
import { decodeRecord, encodeRecord, mergeRecords, type CertificateRecord } from './record.ts';

const SAVE_TIMEOUT_MS = 2_000;
/** Longer than `SAVE_TIMEOUT_MS`, so that a peer whose disk hangs still answers in time. */
const EXCHANGE_TIMEOUT_MS = 3_000;

const Answer = z.object({ record: z.string(), isSaved: z.boolean() });

export interface SharedRecordParts {
  readonly self: NodeId;
  /** The site's name. */
  readonly name: string;
  readonly path: string;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly members: () => readonly { readonly id: NodeId; readonly role: 'voter' | 'learner' }[];
  /** Calls `answer` on another node, over an encrypted connection. */
  readonly send: (to: NodeId, body: string) => Promise<string>;
}

/** How far a member, or a majority, got in an exchange. `stored` means that it also saved the record. */
type Reaction = 'silent' | 'answered' | 'stored';

export class SharedRecord {
  readonly #parts: SharedRecordParts;
  readonly #onChange: () => void;
  #record: CertificateRecord | null = null;
  /** `#record` as JSON. The file is up to date if `#savedText` equals it. */
  #text = encodeRecord(null);
  #savedText = this.#text;
  /** Set while a write runs. It resolves after `SAVE_TIMEOUT_MS` even if the write hangs. */
  #saving: Promise<void> | null = null;
  #saveProblem: string | null = null;
  #isClosed = false;

  constructor(parts: SharedRecordParts, onChange: () => void) {
    this.#parts = parts;
    this.#onChange = onChange;

    try {
      this.#record = decodeRecord(readRecordFile(parts.path) ?? this.#text, parts.name);
      this.#text = this.#savedText = encodeRecord(this.#record);
    } catch {
      parts.logger.warn(
        `${parts.path} is damaged or unreadable. Fetching the certificate from the other nodes`,
      );
    }
  }

  /** Null until an operator has chosen a source. */
  get record(): CertificateRecord | null {
    return this.#record;
  }

  /** Why the file is out of date; null if the last save has succeeded. */
  get saveProblem(): string | null {
    return this.#saveProblem;
  }

  /** Merges a record into this copy. The next exchange saves it. */
  merge(other: CertificateRecord | null): void {
    if (other === null) return;

    const merged = mergeRecords(this.#record, other);
    const text = encodeRecord(merged);
    if (text === this.#text) return;

    this.#record = merged;
    this.#text = text;
    this.#onChange();
  }

  /** Handles a peer's exchange. Rejects if its record is malformed. */
  async answer(body: string): Promise<string> {
    this.#receive(body);
    const isSaved = await this.#save();
    return JSON.stringify({ record: this.#text, isSaved } satisfies z.input<typeof Answer>);
  }

  /** Saves this copy, and exchanges it with all members. Returns what a majority of the voters did. */
  async exchange(): Promise<Reaction> {
    const results = await Promise.all(
      this.#parts.members().map(async ({ id, role }) => ({ role, reaction: await this.#exchangeWith(id) })),
    );
    // The answers may have changed this copy.
    void this.#save();

    const voters = results.filter(({ role }) => role === 'voter');
    const isMajority = (part: readonly unknown[]): boolean => part.length > voters.length / 2;
    if (isMajority(voters.filter(({ reaction }) => reaction === 'stored'))) return 'stored';
    return isMajority(voters.filter(({ reaction }) => reaction !== 'silent')) ? 'answered' : 'silent';
  }

  async close(): Promise<void> {
    await this.#save();
    this.#isClosed = true;
  }

  #receive(text: string): void {
    if (text !== this.#text) this.merge(decodeRecord(text, this.#parts.name));
  }

  async #exchangeWith(member: NodeId): Promise<Reaction> {
    if (member === this.#parts.self) return (await this.#save()) ? 'stored' : 'answered';

    const exchange = async (): Promise<Reaction> => {
      const { record, isSaved } = Answer.parse(JSON.parse(await this.#parts.send(member, this.#text)));
      this.#receive(record);
      return isSaved ? 'stored' : 'answered';
    };
    return withCallbackTimeout<Reaction>(EXCHANGE_TIMEOUT_MS, 'silent', (done) => {
      exchange().then(done, () => done('silent'));
    });
  }

  /** Resolves with whether the file is up to date. Concurrent calls share one write. */
  async #save(): Promise<boolean> {
    const isSaved = (): boolean => this.#savedText === this.#text;
    if (this.#isClosed || isSaved()) return isSaved();

    if (this.#saving === null) {
      const written = this.#write().finally(() => (this.#saving = null));
      this.#saving = withCallbackTimeout<void>(SAVE_TIMEOUT_MS, undefined, (done) => void written.then(done));
    }
    await this.#saving;
    return isSaved();
  }

  async #write(): Promise<void> {
    try {
      // The record may change during a write.
      while (this.#savedText !== this.#text && !this.#isClosed) {
        const text = this.#text;
        await writeRecordFile(this.#parts.path, text);
        this.#savedText = text;
      }
      this.#saveProblem = null;
    } catch (error) {
      this.#saveProblem = (error as Error).message;
    }
  }
}
