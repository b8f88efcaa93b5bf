/*
 * Sends a request that changes the cluster to a node's admin API, and follows redirects to the leader.
 * `runRequest` does all of it for a command: it finds a node, sends the request, and prints the result.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberStatus } from '../../status/node-status.ts';
import { CliError, EXIT, printError, printLines } from '../output.ts';
import {
  RequestError,
  requestHttp,
  failureReason,
  sanitizedText,
  type HttpReply,
  type NodeAnswer,
} from './query-node.ts';
import { PLAIN, type Credentials } from '../../secrets/cluster-keys.ts';
import type { AdminReply } from '../../transport/http/admin/admin-replies.ts';
import { type ClusterAnswers, type ClusterOptions, queryCluster } from './query-cluster.ts';
import { operatorCredentials } from './credentials.ts';

/** An HTTP request to a node's admin API. */
export interface AdminRequest {
  readonly method: 'POST' | 'DELETE';
  /** The route, such as `/members`. */
  readonly path: string;
  readonly body?: Readonly<Record<string, unknown>>;
}

/** Limits redirects, which can loop while the leader changes. */
const MAX_HOPS = 4;
/** Longer than a node takes to report an unknown outcome. */
const TIMEOUT_MS = 10_000;

/** Returns the `host:port` of the leader, or else of any node that responded; null if none did. */
export function pickNodeAddress(
  answers: readonly NodeAnswer[],
  members: readonly MemberStatus[],
): string | null {
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const node = up.find(({ role }) => role === 'leader') ?? up[0];
  return members.find(({ id }) => id === node?.node)?.http ?? null;
}

/** Longer than an election takes when a majority is up. */
const ELECTION_WAIT_MS = 3_000;
const RETRY_AFTER_MS = 100;

/**
 * Sends an admin request to the node at this address, and follows redirects to the leader. Retries during an
 * election.
 * @param credentials the credentials to connect with; see `operatorCredentials`.
 * @throws {CliError} if a node cannot be reached. The message states whether the request may have taken
 *   effect.
 */
export async function sendAdminRequest(
  http: string,
  request: AdminRequest,
  credentials: readonly Credentials[] = PLAIN,
): Promise<AdminReply> {
  const startMs = performance.now();
  for (;;) {
    const isLastAttempt = performance.now() - startMs > ELECTION_WAIT_MS;
    const reply = await sendToLeader(http, request, credentials, isLastAttempt);
    if (reply.code !== 'no-leader' || isLastAttempt) return reply;
    await sleep(RETRY_AFTER_MS);
  }
}

/**
 * Sends the request and follows redirects. If the named leader is unreachable, returns `no-leader` so that
 * the caller retries, unless `isLastAttempt` is set.
 */
async function sendToLeader(
  http: string,
  request: AdminRequest,
  credentials: readonly Credentials[],
  isLastAttempt: boolean,
): Promise<AdminReply> {
  let reply = await send(http, request, credentials);
  for (let hop = 1; reply.code === 'not-leader' && hop < MAX_HOPS; hop += 1) {
    try {
      reply = await send(reply.http, request, credentials);
    } catch (error) {
      const isSafeToRetry = error instanceof CliError && isUnsent(error.cause);
      if (isLastAttempt || !isSafeToRetry) throw error;
      // The leader has just died, and the other nodes have not noticed yet.
      return { code: 'no-leader', message: error.message };
    }
  }
  return reply;
}

/** Only a request that was never sent is certain to have had no effect. */
const isUnsent = (error: unknown): boolean => error instanceof RequestError && !error.wasSent;

async function send(
  address: string,
  { method, path, body = {} }: AdminRequest,
  credentials: readonly Credentials[],
): Promise<AdminReply> {
  let reply: HttpReply;
  try {
    reply = await requestHttp(address, path, { method, body, timeoutMs: TIMEOUT_MS, credentials });
  } catch (error) {
    const outcome = isUnsent(error) ? 'nothing was done' : 'it may still take effect';
    throw new CliError(`${address} ${failureReason(error)}; ${outcome}.`, { cause: error });
  }

  try {
    // Only the message is sanitized for printing, because exported data must keep users' text exactly.
    const answer = reply.exactJson() as AdminReply;
    if (typeof answer.code === 'string' && typeof answer.message === 'string')
      return { ...answer, message: sanitizedText(answer.message) };
  } catch {
    // Not a Conclave response. It is reported below.
  }
  throw new CliError(
    `unexpected response from ${address} (status ${reply.status}). Check that it is a Conclave node of this version.`,
  );
}

/**
 * Finds the cluster, sends it an admin request, and prints the result.
 * @param advice returns lines that suggest what to do after a refusal.
 * @returns the exit code: 0 on success, else 1.
 */
export async function runRequest(
  options: ClusterOptions,
  request: AdminRequest,
  advice: (answers: readonly NodeAnswer[]) => readonly string[] = () => [],
): Promise<number> {
  const credentials = operatorCredentials(options);
  const cluster = await queryCluster(options, credentials);
  return printReply(await sendToCluster(cluster, request, credentials), () => advice(cluster.answers));
}

/** Sends an admin request to the leader of these nodes. @throws {CliError} if no node can take it. */
export function sendToCluster(
  { answers, members }: ClusterAnswers,
  request: AdminRequest,
  credentials: readonly Credentials[],
): Promise<AdminReply> {
  const http = pickNodeAddress(answers, members);
  if (http === null) throw new CliError(`nothing was done: ${noNodeReason(answers)}.`);
  return sendAdminRequest(http, request, credentials);
}

/** Prints a reply, and the advice after a refusal. @returns the exit code. */
export function printReply(
  { code, message }: AdminReply,
  advice: () => readonly string[] = () => [],
): number {
  if (code === 'done') {
    printLines(message);
    return EXIT.ok;
  }
  printError(`conclave: ${message}`, ...advice());
  return EXIT.failed;
}

/** Returns a clause that explains why no node can take a request. */
export function noNodeReason(answers: readonly NodeAnswer[]): string {
  const reasons = answers.flatMap((answer) =>
    answer.kind === 'down' ? [`${answer.node}: ${answer.why}`] : [],
  );
  if (reasons.length === answers.length) return `no node responds (${reasons.join('; ')})`;

  const others = reasons.length === 0 ? '' : `, and the others do not respond (${reasons.join('; ')})`;
  return `the running nodes do not belong to a cluster yet${others}`;
}
