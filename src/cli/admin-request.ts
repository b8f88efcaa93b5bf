import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberStatus } from '../transport/http/node-status.ts';
import { CliError, EXIT, complain, say } from './output.ts';
import { RequestError, askHttp, reasonOf, type HttpReply, type NodeAnswer } from './ask-node.ts';
import { PLAIN, type Way } from '../keys/cluster-keys.ts';
import type { AdminReply } from '../transport/http/admin-answers.ts';
import { type ClusterOptions, askCluster } from './ask-cluster.ts';
import { operatorWays } from './credentials.ts';

/** Something that only a node can do, as HTTP puts it. */
export interface AdminRequest {
  readonly method: 'POST' | 'DELETE';
  /** `/members` */
  readonly path: string;
  readonly body?: Readonly<Record<string, unknown>>;
}

/** The leader may change while it is looked for; a circle ends here. */
const MAX_HOPS = 4;
/** Longer than a node takes to say that it does not know. */
const TIMEOUT_MS = 10_000;

/** Where to begin: the leader if it is known, else any node that answers. `host:port`, or null if none does. */
export function whomToAsk(answers: readonly NodeAnswer[], members: readonly MemberStatus[]): string | null {
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const node = up.find(({ role }) => role === 'leader') ?? up[0];
  return members.find(({ id }) => id === node?.node)?.http ?? null;
}

/** Longer than an election, if enough nodes are there for one. */
const ELECTION_WITHIN_MS = 3_000;
const RETRY_AFTER_MS = 100;

/**
 * Brings a wish to the node at this address, and from there to the leader. Waits for the end of an election.
 * @param ways how to connect: see `operatorWays`.
 * @throws {CliError} if a node cannot be reached; whether anything was done is said in its sentence.
 */
export async function administer(
  http: string,
  request: AdminRequest,
  ways: readonly Way[] = PLAIN,
): Promise<AdminReply> {
  const begunAtMs = performance.now();
  for (;;) {
    const isLast = performance.now() - begunAtMs > ELECTION_WITHIN_MS;
    const reply = await askLeader(http, request, ways, isLast);
    if (reply.code !== 'no-leader' || isLast) return reply;
    await sleep(RETRY_AFTER_MS);
  }
}

async function askLeader(
  http: string,
  request: AdminRequest,
  ways: readonly Way[],
  isLast: boolean,
): Promise<AdminReply> {
  let reply = await send(http, request, ways);
  for (let hop = 1; reply.code === 'not-leader' && hop < MAX_HOPS; hop += 1) {
    try {
      reply = await send(reply.http, request, ways);
    } catch (error) {
      if (isLast || !(error instanceof CliError && isUnsent(error.cause))) throw error;
      // The leader has just died, and the others do not know yet.
      return { code: 'no-leader', message: error.message };
    }
  }
  return reply;
}

/** Only a request that never left is certainly not carried out. */
const isUnsent = (error: unknown): boolean => error instanceof RequestError && !error.wasSent;

async function send(
  at: string,
  { method, path, body = {} }: AdminRequest,
  ways: readonly Way[],
): Promise<AdminReply> {
  let reply: HttpReply;
  try {
    reply = await askHttp(at, path, { method, body, timeoutMs: TIMEOUT_MS, ways });
  } catch (error) {
    const done = isUnsent(error) ? 'nothing was done' : 'it may still take effect';
    throw new CliError(`${at} ${reasonOf(error)}; ${done}.`, { cause: error });
  }
  try {
    // An export has what people wrote, to the letter; what is printed is the message.
    const { code, message } = reply.json() as AdminReply;
    if (typeof code === 'string' && typeof message === 'string')
      return { ...(reply.exactJson() as AdminReply), message };
  } catch {
    // Said below: it is no answer of ours.
  }
  throw new CliError(
    `unexpected response from ${at} (status ${reply.status}). Check that it is a Conclave node of this version.`,
  );
}

/**
 * Finds the cluster, asks it for something, and prints what came of it.
 * @param advice what to type after a refusal, a line each.
 * @returns the exit code: 0 if it was done, else 1.
 */
export async function runRequest(
  options: ClusterOptions,
  request: AdminRequest,
  advice: (answers: readonly NodeAnswer[]) => readonly string[] = () => [],
): Promise<number> {
  const ways = operatorWays(options);
  const { answers, members } = await askCluster(options, ways);
  const http = whomToAsk(answers, members);
  if (http === null) throw new CliError(`nothing was done: ${whyNone(answers)}.`);
  const { code, message } = await administer(http, request, ways);
  if (code === 'done') {
    say(message);
    return EXIT.ok;
  }
  complain(`conclave: ${message}`, ...advice(answers));
  return EXIT.failed;
}

/** Why there is no node to ask, as a part of a sentence. */
export function whyNone(answers: readonly NodeAnswer[]): string {
  const why = answers.flatMap((answer) => (answer.kind === 'down' ? [`${answer.node}: ${answer.why}`] : []));
  return why.length === answers.length
    ? `no node responds (${why.join('; ')})`
    : 'the running nodes do not belong to a cluster yet';
}
