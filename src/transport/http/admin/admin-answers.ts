import type { SharedValues } from '../../../config/shared-settings.ts';
import type { FastifyReply } from 'fastify';
import { z } from 'zod';
import type { FileLimits } from '../../../chat/state/message-metadata.ts';
import type { ConversationLimits } from '../../../chat/state/conversation.ts';
import type { ChatLimits } from '../../../chat/state/records.ts';
import type { ChatResult } from '../../../chat/state/result.ts';
import { replyTo } from '../../../chat/protocol/replies.ts';
import { withoutBrackets } from '../../../chat/text/read-replies.ts';
import type { ChatLimitChanges, TaskDone, TaskOutcome } from '../../pipe/submissions.ts';
import type { AdminDone, AdminWish } from '../../../raft/driver/membership-policy.ts';
import type { SnapshotFile } from '../../../raft/storage/stores.ts';
import type { ConversationViews } from '../../../chat/views/conversation-views.ts';
import type { Order } from '../../../chat/operator/index.ts';
import type { PeopleViews } from '../../../chat/views/people-views.ts';
import type { ImportSource } from './import-routes.ts';
import { ADDRESS_PATTERN, addressRule, isWildcardHost, parseAddress } from '../../../config/address.ts';
import { NODE_ID_PATTERN } from '../../../config/cluster-schema.ts';
import { nodeId } from '../../../base/ordered-log.ts';

/** What the admin routes need from the node. `node/start-node.ts` implements it. */
export interface AdminSource {
  /** Runs or refuses an admin request. Calls back once. */
  administer(request: AdminWish, done: AdminDone): void;
  /** The recent inputs of the Raft core, as JSON; null before the node belongs to a cluster. */
  recording(): string | null;
  /** Renders the HTML page of `conclave replay`. Rejects with a message for the operator. */
  replayPage(): Promise<string>;
  /** The last lines that the node logged. */
  recentLog?(): readonly string[];
  /** `host:port` of a member's HTTP server; null if it is unknown. */
  httpAddressOf(node: string): string | null;
  /** The limits of conversations; null before version 2 of the rules (the versioned code that decides commands). */
  conversationLimits(): ConversationLimits | null;
  /** Sets the conversation limits for the whole cluster. Calls back once. */
  limitConversations(limits: ConversationLimits, done: (outcome: TaskOutcome) => void): void;
  /** How much space files may take on each node; null before version 4 of the rules. */
  fileLimits(): FileLimits | null;
  /** Sets the file limits for the whole cluster. Calls back once. */
  limitFiles(limits: FileLimits, done: (outcome: TaskOutcome) => void): void;
  /** The limits of the whole chat; null while the rules of the cluster cannot change them. */
  chatLimits(): ChatLimits | null;
  /** Changes some chat limits for the whole cluster. Calls back once. */
  limitChat(changes: ChatLimitChanges, done: TaskDone): void;
  /** Estimates what a limit would delete at this value. The count is the sum of the numbers. */
  deletionsByLimit(name: string, limit: number): Iterable<number>;
  /** Checks that every node has memory for a chat of this size. Returns the problem as a sentence without a full stop, or null. */
  checkMemory(bytes: number): Promise<string | null>;
  /** Opens a snapshot of the whole state for a backup. Returns an error message if none is available now. */
  openBackup(): Promise<SnapshotFile | string>;
  /** Tests single sign-on and email, and returns one sentence per problem. Sends a test email to `mailTo` unless it is empty. */
  checkExternalServices(mailTo: string): Promise<readonly string[]>;
  /** Recent sign-ins that failed on this node, with what the provider sent. */
  signInProblems?(): readonly string[];
  /** Accounts and registration. */
  readonly people: PeopleSource;
  readonly imports: ImportSource;
  /** Logs a request before it runs. `operator` is the name of the caller's operator key. */
  note(operator: string, request: string): void;
  /** This node's configured timings and limits. A joining node uses them unless it has its own. */
  settings(): Readonly<Record<string, unknown>>;
  /** The shared settings in the log (null while they come from files), and the member IDs. Absent in a release without shared settings. */
  sharedSettings?(): { readonly stored: SharedValues | null; readonly nodes: readonly string[] };
}

/** The response to an admin request that changes something. `message` is for people. Programs use the status and `code`. */
export type AdminReply =
  /** 200 */
  | { readonly code: 'done'; readonly message: string }
  /** 409: nothing was changed, and the message gives the reason. */
  | { readonly code: 'refused'; readonly message: string }
  /** 307: a redirect to the leader. */
  | { readonly code: 'not-leader'; readonly message: string; readonly leader: string; readonly http: string }
  /** 503: there is no leader, and nothing was changed. */
  | { readonly code: 'no-leader'; readonly message: string }
  /** 504: timed out, but the change may still take effect. */
  | { readonly code: 'unknown'; readonly message: string }
  /** 403: the caller is not an operator, or is a web page. */
  | { readonly code: 'not-allowed'; readonly message: string }
  /** 400 */
  | { readonly code: 'bad-request'; readonly message: string };

/** What the routes for managing users need from the node. */
export interface PeopleSource {
  /** Null before version 3 of the rules. */
  views(): PeopleViews | null;
  conversations(): ConversationViews | null;
  /** The URL of this node's chat page; null if browsers cannot reach it. */
  page?(): string | null;
  /** The chat page URLs of all nodes. */
  pages?(): readonly string[];
  /** Sends an email. Returns `off` if the cluster has no mail server. */
  mail?(to: string, subject: string, text: string): 'sent' | 'off';
  /** The name of the operator key that is named like this account, if there is one. */
  operatorKeyOf?(account: string): string | undefined;
  /** Submits an order (an operator's command) to the cluster. `by` names the operator. Calls back once. */
  operate(by: string, order: Order, done: TaskDone): void;
}

/** The timeout for admin requests, shorter than a connection's idle timeout. A change that is not committed by then may still take effect. */
export const ADMIN_TIMEOUT_MS = 8_000;
/** How long a route waits for its node to catch up before a linearizable read. */
export const CATCH_UP_TIMEOUT_MS = 3_000;

const STATUS: Readonly<Record<AdminReply['code'], number>> = {
  done: 200,
  refused: 409,
  'not-leader': 307,
  'no-leader': 503,
  unknown: 504,
  'not-allowed': 403,
  'bad-request': 400,
};

/** The reply to a request that timed out, and may still take effect. */
export const OUTCOME_UNKNOWN: AdminReply = {
  code: 'unknown',
  message: `Timed out: no majority confirmed this within ${ADMIN_TIMEOUT_MS / 1_000} s. It may still take effect, so check before you retry.`,
};

export const NO_MAJORITY: AdminReply = {
  code: 'refused',
  message:
    'Nothing was done: the node could not reach a majority that has free disk space. To see why: npx --no conclave status',
};

/** Converts a chat refusal to an admin reply. Removes the brackets that set replies apart from messages in the pipe protocol. */
export function refusalOf(result: ChatResult): AdminReply {
  const { text } = result.kind === 'collected' ? { text: result.kind } : replyTo({ kind: 'help' }, result);
  const plain = withoutBrackets(text);
  return { code: 'refused', message: `Nothing was done: ${plain}.` };
}

/** Resolves with the value that `start` calls back with, or with `timeoutValue` after `ms`. The operation is not canceled. */
export const withCallbackTimeout = <Answer>(
  ms: number,
  timeoutValue: Answer,
  start: (callback: (answer: Answer) => void) => void,
): Promise<Answer> =>
  new Promise((resolve) => {
    const timer = setTimeout(() => resolve(timeoutValue), ms);
    start((answer) => {
      clearTimeout(timer);
      resolve(answer);
    });
  });

/** Shorter than the idle timeouts of nodes and their clients. */
const KEEP_ALIVE_MS = 3_000;

/** Sends `102 Processing` periodically while `work` runs, to keep the connection open until the final status is known. */
export async function withKeepAlive<Done>({ raw }: FastifyReply, work: () => Promise<Done>): Promise<Done> {
  const timer = setInterval(() => raw.writeProcessing(), KEEP_ALIVE_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}

export function send(reply: FastifyReply, answer: AdminReply): void {
  if (answer.code === 'not-leader') reply.header('location', `http://${answer.http}${reply.request.url}`);
  void reply.code(STATUS[answer.code]).send(answer);
}

/** The name of a node in a body or a path. */
export const NodeName = z
  .string({ error: 'must be the id of a node' })
  .regex(NODE_ID_PATTERN, { error: 'must be the id of a node: 1 to 16 of a-z, 0-9 and -' })
  .transform(nodeId);

const addressError = ({ input }: { readonly input?: unknown }): string =>
  addressRule(input, 'such as "192.0.2.14:7001"');
const address = z
  .string({ error: addressError })
  .regex(ADDRESS_PATTERN, { error: addressError })
  .refine((text) => (parseAddress(text)?.port ?? 0) > 0, {
    error: 'must be host:port with a nonzero port',
  });

/** An address at which other machines reach the node. */
const peerAddress = address.refine((text) => !isWildcardHost(parseAddress(text)?.host ?? ''), {
  error: 'must be a host that the other nodes can reach, not a wildcard address',
});

/** A node to add. A node that joins by itself sends `folderId`. Otherwise the node reports it when it first connects. */
export const NewMemberBody = z.strictObject({
  id: NodeName,
  peer: peerAddress,
  client: address,
  http: address,
  folderId: z
    .string()
    .regex(/^[0-9a-f]{32}$/, { error: 'must be 32 hex digits' })
    .nullable()
    .default(null),
});

/** The target of a leadership transfer. Null selects the first node that is up to date. */
export const TransferBody = z.strictObject({ to: NodeName.nullable().default(null) });

export const EmptyBody = z.strictObject({});

/** Formats a validation error as one line. */
export function explainBody(error: z.ZodError): string {
  return error.issues
    .map(({ path, message }) =>
      path.length === 0
        ? message
        : `${path.map(String).join('.')}${message.startsWith('must ') ? '' : ':'} ${message}`,
    )
    .join('; ');
}

export const badRequest = (error: z.ZodError): AdminReply => ({
  code: 'bad-request',
  message: `Invalid request: ${explainBody(error)}.`,
});
