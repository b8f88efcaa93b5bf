import type { SharedValues } from '../../config/shared-settings.ts';
import type { FastifyReply } from 'fastify';
import { z } from 'zod';
import type { FileLimits } from '../../chat/state/margins.ts';
import type { ConversationLimits } from '../../chat/state/conversation.ts';
import type { ChatLimits } from '../../chat/state/records.ts';
import type { ChatResult } from '../../chat/state/result.ts';
import { replyTo } from '../../chat/pipe/replies.ts';
import { withoutBrackets } from '../../chat/text/read-replies.ts';
import type { ChatLimitChanges, TaskDone, TaskOutcome } from '../pipe/submissions.ts';
import type { AdminDone, AdminWish } from '../../raft/driver/membership-policy.ts';
import type { SnapshotFile } from '../../raft/storage/stores.ts';
import type { ConversationViews } from '../../chat/views/conversation-views.ts';
import type { Order } from '../../chat/orders/index.ts';
import type { PeopleViews } from '../../chat/views/people-views.ts';
import type { ImportSource } from './import-routes.ts';
import { ADDRESS_PATTERN, addressRule, isWildcardHost, parseAddress } from '../../config/address.ts';
import { NODE_ID_PATTERN } from '../../config/cluster-schema.ts';
import { nodeId } from '../../base/ordered-log.ts';

/** Carries out operators' requests, and gives joining nodes what they must know. */
export interface AdminSource {
  /** Does it, or says why not; calls back once. */
  administer(wish: AdminWish, done: AdminDone): void;
  /** What its Raft core was told last, as JSON; null before it belongs to a cluster. */
  recording(): string | null;
  /** The page of `conclave replay`. Rejects with a message for the operator. */
  replayPage(): Promise<string>;
  /** The last lines of its log. */
  recentLog?(): readonly string[];
  /** `host:port` of a member's HTTP server; null if it is unknown. */
  httpOf(node: string): string | null;
  /** The limits of conversations; null before version 2 of the rules. */
  conversationLimits(): ConversationLimits | null;
  /** Changes that on the whole cluster; calls back once. */
  limitConversations(limits: ConversationLimits, done: (outcome: TaskOutcome) => void): void;
  /** How much space files may take on each node; null before version 4 of the rules. */
  fileLimits(): FileLimits | null;
  /** Changes that on the whole cluster; calls back once. */
  limitFiles(limits: FileLimits, done: (outcome: TaskOutcome) => void): void;
  /** The limits of the whole chat; null while the rules of the cluster cannot change them. */
  chatLimits(): ChatLimits | null;
  /** Changes some of them on the whole cluster; calls back once. */
  limitChat(changes: ChatLimitChanges, done: TaskDone): void;
  /** Why the nodes cannot hold a chat of so many bytes, as a sentence without its full stop; null if all can. */
  memoryObjection(bytes: number): Promise<string | null>;
  /** Everything as of one entry of the log, for a backup; or why there is none now, as a sentence. */
  openBackup(): Promise<SnapshotFile | string>;
  /** What is wrong with logins at a company and with mail, a sentence each. Sends a letter to this address; empty: to nobody. */
  checkOutside(mailTo: string): Promise<readonly string[]>;
  /** Recent sign-ins that failed on this node, with what the provider sent. */
  signInProblems?(): readonly string[];
  /** Accounts and registration. */
  readonly people: PeopleSource;
  readonly imports: ImportSource;
  /** Logs a request before it is carried out. `operator`: the name of a key. */
  note(operator: string, request: string): void;
  /** Timings, limits and the like of this node's own configuration: a joining node uses them unless it has its own. */
  settings(): Readonly<Record<string, unknown>>;
  /** The shared settings in the log, null while the files have them, and the IDs of the members. Missing in a release without them. */
  sharedSettings?(): { readonly stored: SharedValues | null; readonly nodes: readonly string[] };
}

/** Answers of the commands that change something. All have a sentence for people; programs go by the status and the code. */
export type AdminReply =
  /** 200 */
  | { readonly code: 'done'; readonly message: string }
  /** 409: it was not done; the sentence says why. */
  | { readonly code: 'refused'; readonly message: string }
  /** 307, with where to send it: only the leader can. */
  | { readonly code: 'not-leader'; readonly message: string; readonly leader: string; readonly http: string }
  /** 503: there is no leader. It was not done. */
  | { readonly code: 'no-leader'; readonly message: string }
  /** 504: it may have been done. */
  | { readonly code: 'unknown'; readonly message: string }
  /** 403: it came from elsewhere, or through a browser. */
  | { readonly code: 'not-allowed'; readonly message: string }
  /** 400 */
  | { readonly code: 'bad-request'; readonly message: string };

/** Gives the operators' routes what they need to know about people, and carries out their orders. */
export interface PeopleSource {
  /** Null before version 3 of the rules. */
  views(): PeopleViews | null;
  conversations(): ConversationViews | null;
  /** Where people find the chat page of this node; null if no browser reaches it. */
  page?(): string | null;
  /** The same for all nodes. */
  pages?(): readonly string[];
  /** Sends a letter. `off`: the cluster has no mail server. */
  mail?(to: string, subject: string, text: string): 'sent' | 'off';
  /** The name of the operator key that is named like this account, if there is one. */
  operatorKeyOf?(account: string): string | undefined;
  /** Carries out an order on the whole cluster; calls back once. */
  operate(by: string, order: Order, done: TaskDone): void;
}

/** Shorter than a connection may be silent. A change that a majority has not taken by then may still come about. */
export const ANSWER_WITHIN_MS = 8_000;
/** How long a route waits until its node has what the others were told before. */
export const CURRENT_WITHIN_MS = 3_000;

const STATUS: Readonly<Record<AdminReply['code'], number>> = {
  done: 200,
  refused: 409,
  'not-leader': 307,
  'no-leader': 503,
  unknown: 504,
  'not-allowed': 403,
  'bad-request': 400,
};

export const UNKNOWN: AdminReply = {
  code: 'unknown',
  message: `Timed out: no majority confirmed this within ${ANSWER_WITHIN_MS / 1_000} s. It may still take effect, so check before you retry.`,
};

export const CUT_OFF: AdminReply = {
  code: 'refused',
  message:
    'Nothing was done: the node could not reach a majority that has free disk space. To see why: npx --no conclave status',
};

/** The reply without its brackets, which only distinguish it from messages. */
export function refusalOf(result: ChatResult): AdminReply {
  const { text } = result.kind === 'collected' ? { text: result.kind } : replyTo({ kind: 'help' }, result);
  const plain = withoutBrackets(text);
  return { code: 'refused', message: `Nothing was done: ${plain}.` };
}

/** The answer of something that calls back, or `late` if it has not within this time. It may still be done then. */
export const answerWithin = <Answer>(
  ms: number,
  late: Answer,
  ask: (answered: (answer: Answer) => void) => void,
): Promise<Answer> =>
  new Promise((resolve) => {
    const patience = setTimeout(() => resolve(late), ms);
    ask((answer) => {
      clearTimeout(patience);
      resolve(answer);
    });
  });

/** Nodes, and their clients, give up a connection that is silent for longer than this. */
const SIGN_OF_LIFE_MS = 3_000;

/** Says now and then that the answer is still to come: its status is not known before. */
export async function withSignsOfLife<Done>({ raw }: FastifyReply, work: () => Promise<Done>): Promise<Done> {
  const signs = setInterval(() => raw.writeProcessing(), SIGN_OF_LIFE_MS);
  try {
    return await work();
  } finally {
    clearInterval(signs);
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

/** A node to be added. `folderId` is sent by a node that joins by itself; without it the node says so when it comes. */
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

/** Leadership goes to this node; without one, to the first that has everything. */
export const TransferBody = z.strictObject({ to: NodeName.nullable().default(null) });

export const NothingBody = z.strictObject({});

/** Where and how a body is wrong, in one line. */
export function explainBody(error: z.ZodError): string {
  return error.issues
    .map(({ path, message }) =>
      path.length === 0
        ? message
        : `${path.map(String).join('.')}${message.startsWith('must ') ? '' : ':'} ${message}`,
    )
    .join('; ');
}

export const misunderstood = (error: z.ZodError): AdminReply => ({
  code: 'bad-request',
  message: `Invalid request: ${explainBody(error)}.`,
});
