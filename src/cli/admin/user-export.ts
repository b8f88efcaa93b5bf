/* The output of `conclave users export`: one JSON object per line, and with `--files` a folder of files. */

import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { Writable } from 'node:stream';
import { fileUrlPath, sanitizeFileName } from '../../chat/text/file-address.ts';
import { visibleText } from '../../chat/text/visible-text.ts';
import { makeFolder, publishFile } from '../../disk/durable-files.ts';
import { checkFile } from '../../node/backups/backup-files.ts';
import type { Credentials } from '../../secrets/cluster-keys.ts';
import { filesText } from '../../status/file-copies.ts';
import type { ExportPage, FileRecord } from '../../transport/http/admin/person-export.ts';
import { RequestError, requestHttp, type HttpReply } from '../api/query-node.ts';
import { CliError, EXIT, jsonLine, printError } from '../output.ts';

/** Fetches the page after this ID. A refusal has only a message. */
type FetchPage = (after: number) => Promise<Partial<ExportPage> & { readonly message: string }>;

const FILE_TIMEOUT_MS = 60_000;
/** File systems allow 255 bytes. The rest is for the message's ID, the extension and `.part`. */
const MAX_STEM_BYTES = 180;
const MAX_EXTENSION_LENGTH = 12;

/**
 * Prints all of one user's data. It is fetched in pages, because it may not fit into memory.
 * @returns the exit code.
 */
export async function printUserData(fetchPage: FetchPage, files: UserFiles | null): Promise<number> {
  let isComplete = true;
  let cursor: number | null = 0;
  while (cursor !== null) {
    const page = await fetchPage(cursor);
    if (page.records === undefined) {
      printError(`conclave: ${page.message}`);
      return EXIT.failed;
    }
    isComplete &&= page.isComplete === true;

    let lines = '';
    for (const record of page.records) {
      const isToSave = files !== null && isFile(record);
      lines += `${jsonLine(isToSave ? { ...record, savedAs: await files.save(record) } : record)}\n`;
    }

    // Wait for the reader before fetching more. `withCheckedOutput` decides whether an error is a failure.
    const writeError = await new Promise((resolve) => process.stdout.write(lines, resolve));
    if (writeError instanceof Error && files === null) break;

    cursor = page.next ?? null;
  }

  if (!isComplete)
    printError('warning: the export is incomplete, because the account was deleted meanwhile.');
  if (files === null) return isComplete ? EXIT.ok : EXIT.failed;

  printError(files.summary);
  return isComplete && files.hasAll ? EXIT.ok : EXIT.failed;
}

const isFile = (record: object): record is FileRecord => 'kind' in record && record.kind === 'file';

export interface FileSources {
  /** The HTTP addresses of the nodes that respond. */
  readonly addresses: readonly string[];
  /** The IDs of the other nodes. They are not asked, because each file would cost a timeout. */
  readonly down: readonly string[];
}

/** Saves a user's files in a folder. A file gets its name only after it has matched its checksum. */
export class UserFiles {
  readonly #folder: string;
  readonly #credentials: readonly Credentials[];
  readonly #down: readonly string[];
  /** The nodes' addresses, beginning with the one that delivered last. */
  #nodes: readonly string[];
  #savedCount = 0;
  #missingCount = 0;

  constructor(folder: string, { addresses, down }: FileSources, credentials: readonly Credentials[]) {
    this.#folder = folder;
    this.#nodes = addresses;
    this.#down = down;
    this.#credentials = credentials;
    makeFolder(folder, 0o700);
  }

  get hasAll(): boolean {
    return this.#missingCount === 0;
  }

  get summary(): string {
    const saved = `Saved ${filesText(this.#savedCount)} in ${this.#folder}.`;
    if (this.hasAll) return saved;
    return `conclave: the export lacks ${filesText(this.#missingCount)}. ${saved} Check "npx --no conclave status", and run the command again.`;
  }

  /**
   * Returns the file's name in the folder; null if no node delivers it intact.
   * @throws {CliError} if it cannot be written.
   */
  async save(file: FileRecord): Promise<string | null> {
    const name = localName(file);
    const path = join(this.#folder, name);

    const isSaved = await this.#saveFromAnyNode(file, path).catch((error: Error) => {
      if (!('syscall' in error)) throw error;
      const problem = visibleText(`cannot write ${path} (${error.message})`);
      throw new CliError(`${problem}. Fix that, or choose another folder, and run the command again.`);
    });

    if (isSaved) this.#savedCount += 1;
    else this.#missingCount += 1;
    return isSaved ? name : null;
  }

  async #saveFromAnyNode(file: FileRecord, path: string): Promise<boolean> {
    const partialPath = `${path}.part`;
    const failures: string[] = [];
    for (const node of this.#nodes) {
      try {
        const failure = await this.#download(node, file, partialPath);
        if (failure === null) {
          publishFile(partialPath, path);
          this.#nodes = [node, ...this.#nodes.filter((other) => other !== node)];
          return true;
        }
        failures.push(`${node} ${failure}`);
      } finally {
        rmSync(partialPath, { force: true });
      }
    }

    failures.push(...this.#down.map((id) => `${id} is down, and may have it`));
    printError(`warning: no node sent the file ${visibleText(file.name)} (${failures.join('; ')}).`);
    return false;
  }

  /** Returns null on success, or else the end of a sentence about the node. Throws a disk's error. */
  async #download(node: string, file: FileRecord, path: string): Promise<string | null> {
    // A leftover of a killed run is replaced, so that the new file is private, and not a link.
    rmSync(path, { force: true });
    const descriptor = openSync(path, 'wx', 0o600);

    let diskError: Error | undefined;
    const write = (chunk: Buffer, _encoding: string, done: (error?: Error) => void): void => {
      try {
        writeFileSync(descriptor, chunk);
      } catch (error) {
        diskError = error as Error;
      }
      done(diskError);
    };

    try {
      // `wait=0` keeps a node that lacks the file from waiting for a copy. The other nodes are asked anyway.
      const reply = await requestHttp(node, `${fileUrlPath(file)}?wait=0`, {
        timeoutMs: FILE_TIMEOUT_MS,
        credentials: this.#credentials,
        openDestination: () => new Writable({ write }),
      });
      if (reply.status !== 200) return refusalOf(reply);
    } catch (error) {
      if (diskError === undefined && error instanceof RequestError) return error.message;
      throw diskError ?? error;
    } finally {
      closeSync(descriptor);
    }

    return (await checkFile(path, file)) === 'intact' ? null : 'has a damaged copy';
  }
}

function refusalOf(reply: HttpReply): string {
  const { code } = (reply.json() ?? {}) as { readonly code?: unknown };
  if (code === 'unreadable') return 'cannot read its copy';
  return code === 'unavailable' || code === 'not-found'
    ? 'has no copy'
    : `answers with status ${reply.status}`;
}

/** A name such as `17-plan.pdf`. The message's ID makes it unique, and keeps it from starting with `-`. */
function localName({ message, name }: FileRecord): string {
  const safeName = sanitizeFileName(name);
  const extension = extname(safeName).length > MAX_EXTENSION_LENGTH ? '' : extname(safeName);

  const stem = Array.from(safeName.slice(0, safeName.length - extension.length));
  while (Buffer.byteLength(stem.join('')) > MAX_STEM_BYTES) stem.pop();
  return `${message === null ? 'picture' : Number(message)}-${stem.join('')}${extension}`;
}
