/*
 * The cluster's side of `conclave import`. `ImportCluster` calls the nodes' import API, and retries through
 * failures.
 * An `Archive` is the opened export of another chat. An origin is the ID that something had there: the source
 * chat itself, one of its people, or one of its conversations.
 */

import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { DAY_MS } from '../../base/units.ts';
import type { Archive, ArchiveFile, ArchivePerson } from '../../import-export/archive.ts';
import type {
  AccountRole,
  Batch,
  BatchResult,
  ImportTarget,
  UploadedFile,
} from '../../import-export/import-run.ts';
import type { Revocation, RightsTarget } from '../../import-export/lost-rights.ts';
import { originOf, type PlannedPerson } from '../../import-export/plan.ts';
import { unlinkedOrigin } from '../../import-export/same-people.ts';
import { NOT_IN_EXPORT, isSkip, overLimit, type Skip } from '../../import-export/skipped-files.ts';
import { profileFault, safeLine } from '../../chat/text/visible-text.ts';
import type { ImportFacts, ImportedLines, KnownPerson } from '../../chat/views/export-views.ts';
import type { Credentials } from '../../secrets/cluster-keys.ts';
import type { ImportAnswer } from '../../transport/http/admin/import-routes.ts';
import { oneTimeSecret } from '../../transport/http/admin/operator-command-routes.ts';
import { hashPassword } from '../../transport/pipe/passwords/password-hasher.ts';
import type { ClusterOptions } from '../api/query-cluster.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { sendAdminRequest } from '../api/admin-request.ts';
import { ConnectionPool, RequestError, requestHttp, type HttpReply } from '../api/query-node.ts';
import { CliError } from '../output.ts';
import { reachableNodes } from '../admin/people.ts';
import { uploadFile } from './import-uploads.ts';
import { LinkedFiles } from './linked-files.ts';
import { writeWelcome, type WelcomeRow } from './welcome-file.ts';

/** How long a one-time password is valid. */
export const WELCOME_DAYS = 30;

const TIMEOUT_MS = 15_000;
/** How long requests are retried while the cluster has no leader. */
const RETRY_FOR_MS = 120_000;
const RESUME_ADVICE =
  'Nothing imported so far is lost. Once "npx --no conclave status" shows a leader, run the same command to resume.';
const RETRY_DELAY_MS = 250;
const MAX_EMAIL_LENGTH = 254;
/** The number of accounts imported per request. */
const BATCH_SIZE = 100;
/** The account number that asks the cluster to create an account. */
const NEW_ACCOUNT = 0;

/**
 * The client through which an import writes to the running cluster. Any node will do, and a failed request is
 * retried on the next one.
 */
export class ImportCluster implements ImportTarget, RightsTarget {
  /** Identifies the chat that the export came from. */
  readonly #origin: string;
  readonly #archive: Archive | null;
  readonly #linkedFiles = new LinkedFiles();
  readonly #nodes: readonly string[];
  readonly #credentials: readonly Credentials[];
  readonly #connections = new ConnectionPool();
  #nodeIndex = 0;
  #pageUrl: string | null = null;
  #maxFileBytes = Infinity;
  #maxSenderBytes = Infinity;
  #unbannedAccounts: ReadonlySet<number> = new Set();
  /** The number of accounts created. */
  accountsCreated = 0;
  /** The name of the file with the one-time passwords of those accounts. Empty until it is written. */
  welcomeFile = '';

  private constructor(from: Archive | string, nodes: readonly string[], credentials: readonly Credentials[]) {
    this.#origin = typeof from === 'string' ? from : from.origin;
    this.#archive = typeof from === 'string' ? null : from;
    this.#nodes = nodes;
    this.#credentials = credentials;
  }

  /**
   * Finds the cluster's nodes and creates the client.
   * @param from the export, or only its origin, which identifies the source chat. An undo needs no more.
   */
  static async connect(from: Archive | string, options: ClusterOptions): Promise<ImportCluster> {
    const credentials = operatorCredentials(options);
    return new ImportCluster(from, await reachableNodes(options, credentials), credentials);
  }

  close(): void {
    this.#connections.close();
  }

  /** Fetches the cluster's limits, accounts and rooms. Caches the page's URL and what uploads need. */
  async readFacts(): Promise<ImportFacts> {
    const facts = (await this.#request('/import')) as ImportFacts;
    this.#pageUrl = facts.page ?? null;
    this.#maxFileBytes = facts.limits.file;
    this.#maxSenderBytes = facts.limits.filesOfSender;
    this.#unbannedAccounts = new Set(facts.people.filter((it) => !it.isBanned).map((it) => it.account));
    return facts;
  }

  /**
   * Imports the accounts. Their one-time passwords are written to `welcome.csv` before the accounts are
   * created, so none is lost. The status `same` marks a person who already has an account here. That account
   * is only linked to the export, so it gets no password.
   */
  async createAccounts(
    people: readonly PlannedPerson[],
    from: string,
    role: AccountRole,
    onProgress: (people: number) => void,
  ): Promise<void> {
    const noPasswordHash = '';
    const facts = await this.readFacts();
    const accounts = new Map(facts.people.map(({ name, account }) => [name, account]));

    for (let start = 0; start < people.length; start += BATCH_SIZE) {
      const batch: object[] = [];
      const rows: WelcomeRow[] = [];
      for (const person of people.slice(start, start + BATCH_SIZE)) {
        const { source, name, status } = person;
        if (status === 'same') {
          batch.push(this.#recordOf(person, accounts.get(name) ?? NEW_ACCOUNT, noPasswordHash));
          continue;
        }

        // Hash one password at a time, because each takes 32 MB.
        const password = oneTimeSecret();
        batch.push(this.#recordOf(person, NEW_ACCOUNT, await hashPassword(password)));
        rows.push([source.mail, source.displayName, name, password, this.#pageUrl ?? '']);
        this.accountsCreated += 1;
        onProgress(this.accountsCreated);
      }

      if (rows.length > 0) this.welcomeFile = writeWelcome(rows, '.');
      await this.#request('/import/people', {
        from,
        people: batch,
        ...(role === 'guest' && { asGuests: true }),
      });
    }
  }

  /**
   * One person in the body of `POST /import/people`. `forMs` is how long the one-time password is valid. An
   * email address that another person has too (`hasSharedMail`) is not stored.
   */
  #recordOf({ source, name, hasSharedMail }: PlannedPerson, account: number, passwordHash: string): object {
    return {
      origin: originOf(this.#archive ?? { origin: this.#origin }, source),
      account,
      name,
      displayName: displayNameOf(source),
      mail: hasSharedMail === true ? '' : source.mail.slice(0, MAX_EMAIL_LENGTH),
      passwordHash,
      forMs: WELCOME_DAYS * DAY_MS,
    };
  }

  /**
   * Creates an account with a one-time password that is valid for an hour. The password is returned, and not
   * written to `welcome.csv`.
   */
  async addTemporaryAccount(
    name: string,
    origin: string,
  ): Promise<{ readonly account: number; readonly password: string }> {
    const password = oneTimeSecret();
    const person = {
      origin,
      account: NEW_ACCOUNT,
      name,
      displayName: '',
      mail: '',
      passwordHash: await hashPassword(password),
    };
    await this.#request('/import/people', {
      from: this.#origin,
      people: [{ ...person, forMs: DAY_MS / 24 }],
    });

    // The response has no account numbers, so the new account is found by its origin.
    const { account } = (await this.readFacts()).people.find((it) => it.origin === origin) ?? {};
    if (account === undefined)
      throw new CliError(
        'the cluster has no space for a temporary account. Raise the limit "accounts" with npx --no conclave limits.',
      );
    return { account, password };
  }

  /** Separates an account from its person in the export, by linking it to an origin that no export has. */
  async unlink(known: KnownPerson): Promise<void> {
    const { account, name } = known;
    const unused = { displayName: '', mail: '', passwordHash: '', forMs: DAY_MS };
    await this.#request('/import/people', {
      from: this.#origin,
      people: [{ origin: unlinkedOrigin(known), account, name, ...unused }],
    });
  }

  async deleteAccount(name: string): Promise<void> {
    const { code, message } = await sendAdminRequest(
      this.#node,
      { method: 'DELETE', path: `/people/${name}` },
      this.#credentials,
    );
    if (code !== 'done') throw new CliError(`the temporary account ${name} was not deleted: ${message}`);
  }

  /**
   * Fetches the times and events of the lines (messages and events) that a conversation already has, from all
   * pages of `GET /import/lines`.
   */
  async linesOf(origin: string): Promise<Omit<ImportedLines, 'next'>> {
    const pages: ImportedLines[] = [];
    for (let after: number | null = 0; after !== null; after = pages.at(-1)?.next ?? null) {
      const query = new URLSearchParams({ origin, after: `${after}` });
      pages.push((await this.#request(`/import/lines?${query.toString()}`)) as ImportedLines);
    }
    return {
      times: pages.flatMap(({ times }) => times),
      withoutFile: pages.flatMap(({ withoutFile }) => withoutFile),
      joined: pages.flatMap(({ joined }) => joined),
      events: pages.flatMap(({ events }) => events),
    };
  }

  async importBatch(batch: Batch): Promise<BatchResult> {
    const answer = (await this.#request('/import?files=required', { ...batch })) as ImportAnswer;
    if (answer.code === 'done') return { kind: 'done', lastMs: answer.lastMs };
    // The caller handles these two refusals: the conversation already exists, or history has no space left.
    if (answer.why === 'taken') return { kind: 'taken' };
    if (answer.why === 'full') return { kind: 'full', message: safeLine(answer.message) };
    throw new CliError(`the cluster rejected a part of the import: ${answer.message}`);
  }

  /** Takes away rights that members have lost in the source chat since an earlier import. */
  async revoke(revocation: Revocation): Promise<void> {
    await this.#request('/import/revoke', { ...revocation });
  }

  async ban(name: string, reason: string): Promise<void> {
    await this.#request(`/people/${encodeURIComponent(name)}/ban`, { reason });
  }

  /**
   * Removes these imported conversations, unless they have been posted to since. Returns how many were
   * removed.
   */
  async undo(chatOrigin: string, origins: readonly string[]): Promise<number> {
    const { count } = (await this.#request('/import/undo', { from: chatOrigin, origins })) as {
      readonly count: number;
    };
    return count;
  }

  /**
   * Uploads a file, or skips it. Its ID is derived from the export, so a retried upload is the same
   * file.
   * @throws {ArchiveError} or {CliError} if it cannot be stored now.
   */
  async upload(file: ArchiveFile, author: number): Promise<UploadedFile | Skip> {
    if (file.bytes > this.#maxFileBytes) return overLimit('fileMB');

    // A banned account cannot upload. Any other will do, because the file belongs to its message.
    const [substitute = author] = this.#unbannedAccounts;
    const account = this.#unbannedAccounts.has(author) ? author : substitute;

    const preferredId = createHash('sha256').update(`${this.#origin} ${file.id}`).digest('hex').slice(0, 32);
    return uploadFile(file, preferredId, {
      nodeCount: this.#nodes.length,
      credentials: this.#credentials,
      maxSenderBytes: this.#maxSenderBytes,
      retryForMs: RETRY_FOR_MS,
      retryDelayMs: RETRY_DELAY_MS,
      open: () => this.#open(file),
      requestTicket: async (id) => {
        const { ticket } = (await this.#request('/import/ticket', { id, account })) as { ticket: string };
        return { ticket, node: this.#node };
      },
      leaveNode: (node) => {
        // A concurrent upload may have moved on already.
        if (node === this.#node) this.#nodeIndex += 1;
      },
    });
  }

  /** Whether Slack says that it no longer has a linked file. */
  async isGone(file: ArchiveFile): Promise<boolean> {
    if (file.from !== 'web') return false;

    const body = await this.#open(file);
    if (isSkip(body)) return body.remedy === null;
    body.destroy();
    return false;
  }

  /** Opens a file in the export, or downloads one that the export only links to. */
  async #open(file: ArchiveFile): Promise<Readable | Skip> {
    if (file.at === '') return NOT_IN_EXPORT;
    if (file.from === 'web') return this.#linkedFiles.open(file.at, this.#maxFileBytes);
    return (await this.#archive?.openFile(file)) as Readable;
  }

  /** The address of the node in use. It changes after each failure. */
  get #node(): string {
    return this.#nodes[this.#nodeIndex % this.#nodes.length] ?? '';
  }

  /**
   * Sends a request, and retries on other nodes until one serves it. Requests are idempotent, so retries are
   * safe.
   */
  async #request(path: string, body?: Readonly<Record<string, unknown>>): Promise<unknown> {
    const deadlineMs = performance.now() + RETRY_FOR_MS;
    for (;;) {
      const outcome = await this.#requestOnce(path, body);
      const isNetworkError = typeof outcome === 'string';

      // The caller gets a success, or a refusal that has a reason code. Statuses 403 and 5xx are retried like
      // a network error, because another node may trust this machine, or be healthy.
      if (!isNetworkError) {
        if (outcome.status === 200 || hasReasonCode(outcome)) return outcome.exactJson();
        const isRetried = outcome.status >= 500 || outcome.status === 403;
        if (!isRetried) throw new CliError(messageOf(outcome));
      }

      if (performance.now() > deadlineMs)
        throw new CliError(
          `the cluster has accepted nothing for two minutes (${isNetworkError ? outcome : messageOf(outcome)}). ${RESUME_ADVICE}`,
        );
      this.#nodeIndex += 1;
      await sleep(RETRY_DELAY_MS);
    }
  }

  /** Returns the reply, or the text of a network error. */
  async #requestOnce(path: string, body?: Readonly<Record<string, unknown>>): Promise<HttpReply | string> {
    const method = body === undefined ? 'GET' : 'POST';
    const credentials = this.#credentials;
    try {
      return await requestHttp(this.#node, path, {
        method,
        timeoutMs: TIMEOUT_MS,
        credentials,
        pool: this.#connections,
        ...(body !== undefined && { body }),
      });
    } catch (error) {
      if (error instanceof RequestError) return `${error.at} ${error.message}`;
      throw error;
    }
  }
}

const messageOf = (reply: HttpReply): string => String((reply.json() as { message?: unknown }).message);

/** Whether a refusal has a code in `why`, such as `full`, on which the caller can act. */
const hasReasonCode = (reply: HttpReply): boolean =>
  (reply.exactJson() as { why?: unknown }).why !== undefined;

/** Returns a cleaned display name, or an empty one if it would be invalid. */
function displayNameOf({ displayName }: ArchivePerson): string {
  const name = safeLine(displayName.replaceAll('|', ' ').replaceAll(/\s+/g, ' ').trim()).slice(0, 64);
  return profileFault('name', name) === null ? name : '';
}
