/*
 * Finds the webhook that sends a request, whichever API it uses. The code is the only credential. The cluster
 * stores its hash, the `key`. A webhook posts as an account of its own, its `bot`, to one or more rooms.
 * Failures are thrown as `HookError`.
 *
 * This node's state may lag behind the cluster's. So before it refuses a request for something that it cannot
 * find, such as a code or a room, it "catches up": it waits until it has applied everything acknowledged so
 * far, and looks again.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { FastifyRequest } from 'fastify';
import { refused } from '../../chat/state/result.ts';
import { MAX_BURST } from '../../chat/state/settings-and-hooks.ts';
import type { HookView } from '../../chat/views/hook-view.ts';
import type { IntegrationViews } from '../../chat/views/integration-views.ts';
import { rateLimitKey } from '../../config/ip-address.ts';
import type { FileService } from '../pipe/files.ts';
import { hookKeyOf } from '../pipe/secret-hashes.ts';
import type { NodeCommands } from '../pipe/submissions.ts';
import { isThroughProxy } from '../http/admin/admin-guard.ts';
import type { UploadSource } from '../http/file-routes.ts';
import type { ClientAddresses } from '../http/http-gate.ts';
import { CATCH_UP_TIMEOUT_MS } from '../http/timeouts.ts';
import { KeyedRateLimiter } from '../rate-limits.ts';
import { HookError, refusalError, unreachable } from './webhook-errors.ts';

/** What the routes need of the node. */
export interface HookSource {
  /** Read access to webhooks and accounts. */
  readonly views: () => Pick<IntegrationViews, 'hook' | 'hookKeys' | 'hasAccount'>;
  /**
   * Waits until this node has applied everything acknowledged before the call. Resolves with false after
   * `ms`.
   */
  readonly isCurrentWithin: (ms: number) => Promise<boolean>;
  readonly nodeCommands: Pick<NodeCommands, 'submit'>;
  /** The date on which the nodes agree, in milliseconds since 1970. */
  readonly wallTimeMs: () => number;
  /** Writes a warning to the node's log. */
  readonly warn?: (event: string, sentence: string) => void;
  readonly files?: UploadSource & {
    readonly service: Pick<FileService, 'makeKey' | 'issueUploadTicket'>;
    /** This node's `publicUrl`, if it has one. */
    readonly publicUrl: () => string | undefined;
  };
}

/** A request's webhook, as it was when the code was checked. Catching up may have changed it since. */
export interface Sender extends HookView {
  readonly key: string;
  readonly request: FastifyRequest;
}

/** Addresses that have sent too many unknown codes share one catch-up, which starts after this delay. */
const SHARED_CATCH_UP_MS = 100;

export class HookSenders {
  readonly #source: HookSource;
  readonly #addresses: ClientAddresses;
  readonly #nowMs: () => number;
  /** Per address, the unknown codes that get a catch-up of their own: 20 at once, and then one per second. */
  readonly #wrongCodes = new KeyedRateLimiter(20, 1);
  /** Per webhook, twice the chat's own limit. The chat refuses excess posts, but parsing them takes time. */
  readonly #requests = new KeyedRateLimiter(2 * MAX_BURST, 2);
  /** Each request's one catch-up. */
  readonly #catchUps = new WeakMap<FastifyRequest, Promise<boolean>>();
  /** The next shared catch-up, until it starts. */
  #nextSharedCatchUp: Promise<boolean> | null = null;

  constructor(source: HookSource, addresses: ClientAddresses, nowMs: () => number = () => performance.now()) {
    this.#source = source;
    this.#addresses = addresses;
    this.#nowMs = nowMs;
  }

  readonly isAccount = (name: string): boolean => this.#source.views().hasAccount(name);

  /**
   * Checks the code, its rate limit, and that the webhook is on. Call it before the body is read, unless the
   * code is in the body.
   */
  async authorize(request: FastifyRequest, code: string): Promise<Sender> {
    if (code === '') throw new HookError('no-token', 'Send the code of a webhook as the bearer token.');
    const key = hookKeyOf(code);
    const hook = await this.#findHook(request, key);
    if (hook === undefined) throw new HookError('unknown-code', 'No webhook has this code.');

    const nowMs = this.#nowMs();
    if (this.#requests.isLimited(key, nowMs)) throw refusalError(refused('hook-busy', '', MAX_BURST));
    this.#requests.consume(key, nowMs);

    // The ban is checked before any room or message is looked up. Otherwise the error would tell a banned bot
    // which of them exist.
    const sender = { ...hook, key, request };
    await this.checkActive(sender);
    return sender;
  }

  /** Counts more requests against the webhook's limit, for one that has caused as much work as several. */
  countRequests({ key }: Sender, count: number): void {
    this.#requests.consume(key, this.#nowMs(), count);
  }

  /**
   * Finds the webhook of a code. Only an unknown code is limited by its address, because one address may
   * carry many senders, and a forgotten script must not block the others.
   */
  async #findHook(request: FastifyRequest, key: string): Promise<HookView | undefined> {
    const find = (): HookView | undefined => this.#source.views().hook(key) ?? undefined;
    const known = find();
    if (known !== undefined) return known;

    // The code may be new, so the node catches up before it refuses. That takes work, so an address over its
    // limit gets the shared catch-up, which `lookUp` then waits for instead of starting one.
    const address = rateLimitKey(this.#addresses.of(request.raw));
    const nowMs = this.#nowMs();
    if (this.#wrongCodes.isLimited(address, nowMs)) this.#catchUps.set(request, this.#sharedCatchUp());
    else this.#wrongCodes.consume(address, nowMs);
    return this.lookUp(request, find);
  }

  /** A catch-up that starts after this call, and serves all requests that have arrived by then. */
  #sharedCatchUp(): Promise<boolean> {
    this.#nextSharedCatchUp ??= sleep(SHARED_CATCH_UP_MS).then(() => {
      this.#nextSharedCatchUp = null;
      return this.#source.isCurrentWithin(CATCH_UP_TIMEOUT_MS);
    });
    return this.#nextSharedCatchUp;
  }

  /** Refuses a request of a banned bot. */
  async checkActive(sender: Sender): Promise<void> {
    const ban = (): string | null => this.current(sender).ban;
    const isActive = await this.lookUp(sender.request, () => (ban() === null ? true : undefined));
    if (!isActive) throw refusalError(refused('banned', ban() ?? ''));
  }

  /**
   * Returns what `find` finds. If that is undefined, looks again after catching up, because another node may
   * have made the change a moment ago.
   */
  async lookUp<Found>(request: FastifyRequest, find: () => Found | undefined): Promise<Found | undefined> {
    const found = find();
    if (found !== undefined) return found;
    if (!(await this.catchUp(request))) throw unreachable();
    return find();
  }

  /** Waits at most once for each request. Resolves with false if no majority was reached. */
  catchUp(request: FastifyRequest): Promise<boolean> {
    const isCurrent = this.#catchUps.get(request) ?? this.#source.isCurrentWithin(CATCH_UP_TIMEOUT_MS);
    this.#catchUps.set(request, isCurrent);
    return isCurrent;
  }

  /** The sender's webhook as it is now, or as it was if its code is no longer valid. */
  current(sender: Sender): HookView {
    return this.#source.views().hook(sender.key) ?? sender;
  }

  /** The URL at which the sender reaches this node. A proxy may have replaced the `Host` header. */
  siteFor({ request }: Sender): string {
    const publicUrl = isThroughProxy(request.raw) ? this.#source.files?.publicUrl() : undefined;
    const protocol = request.headers['x-forwarded-proto'] === 'https' ? 'https' : request.protocol;
    return publicUrl ?? `${protocol}://${request.host}`;
  }
}

/** The token in the `Authorization` header. Mattermost's clients also send `BEARER` and `Token`. */
export const bearerToken = ({ headers }: FastifyRequest): string =>
  /^(?:bearer|token) +(\S+)$/i.exec(headers.authorization ?? '')?.[1] ?? '';
