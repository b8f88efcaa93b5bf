/*
 * The interfaces through which the admin routes reach the node. "The rules" are the versioned code that
 * decides chat commands. A "view" is read-only access to the replicated state.
 */

import type { SharedValues } from '../../../config/shared-settings.ts';
import type { FileLimits } from '../../../chat/state/message-metadata.ts';
import type { ConversationLimits } from '../../../chat/state/conversation.ts';
import type { ChatLimitName } from '../../../chat/commands/administration/limits.ts';
import type { WhenFull } from '../../../chat/state/when-full.ts';
import type { ChatLimits } from '../../../chat/state/records.ts';
import type { ChatLimitChanges, TaskDone, TaskOutcome } from '../../pipe/submissions.ts';
import type { AdminDone, AdminRequest } from '../../../raft/driver/membership-policy.ts';
import type { SnapshotFile } from '../../../raft/storage/stores.ts';
import type { ConversationViews } from '../../../chat/views/conversation-views.ts';
import type { OperatorCommand } from '../../../chat/operator/index.ts';
import type { Usage } from '../../../chat/views/limit-usage.ts';
import type { AdminReply } from './admin-replies.ts';
import type { SourceRequest } from './certificate-route.ts';
import type { PeopleViews, PersonSummary } from '../../../chat/views/people-views.ts';
import type { ImportSource } from './import-routes.ts';
import type { ImportLinkOutcome } from '../../mail/mail.ts';
import type { InvitationServices } from '../../mail/team-invitations.ts';
import type { ChatResult } from '../../../chat/state/result.ts';

/** What the admin routes need from the node. `node/route-sources.ts` implements it. */
export interface AdminSource {
  /** Runs or refuses an admin request. Calls back once. */
  administer(request: AdminRequest, done: AdminDone): void;
  /** The recent inputs of the Raft core, as JSON; null before the node belongs to a cluster. */
  recording(): string | null;
  /** Renders the HTML page of `conclave replay`. Rejects with a message for the operator. */
  replayPage(): Promise<string>;
  /** Whether the node has just started, and its version of the rules may be about to rise by itself. */
  isStarting?(): boolean;
  /** Whether the state's rules are older than those that this release serves. */
  isBelowFloor?(): boolean;
  /** Whether the node runs without a secret. */
  readonly isTrial?: boolean;
  /** Tests whether this node could start again. Resolves with the reason why not, or null. */
  checkRestart(): Promise<string | null>;
  /** The last lines that the node logged. */
  recentLog?(): readonly string[];
  /** `host:port` of a member's HTTP server; null if it is unknown. */
  httpAddressOf(node: string): string | null;
  /** The limits of conversations. */
  conversationLimits(): ConversationLimits;
  /** Sets the conversation limits for the whole cluster. Calls back once. */
  limitConversations(limits: ConversationLimits, done: (outcome: TaskOutcome) => void): void;
  /** How much space files may take on each node. */
  fileLimits(): FileLimits;
  /** Sets the file limits for the whole cluster. Calls back once. */
  limitFiles(limits: FileLimits, done: (outcome: TaskOutcome) => void): void;
  /** The limits of the whole chat. */
  chatLimits(): ChatLimits;
  /** Changes some chat limits for the whole cluster. Calls back once. */
  limitChat(changes: ChatLimitChanges, done: TaskDone): void;
  /** The lowest value that a chat limit can get, which is what is in use. */
  lowestLimit(name: ChatLimitName): number;
  /** The senders whose files are nearest to `filesOfSenderMB`. */
  usage(): Usage;
  /** What a full chat does. */
  whenFull(): WhenFull;
  /** Chooses that for the whole cluster. Calls back once. */
  setWhenFull(mode: WhenFull, done: TaskDone): void;
  /**
   * Estimates how many items the named limit would delete at this value. It yields partial counts for the
   * caller to add up, so that the caller can pause in between.
   */
  deletionsByLimit(name: string, limit: number, mode: WhenFull): Iterable<number>;
  /** Checks that every node has memory for a chat of this size. Returns null if all have plenty. */
  checkMemory(bytes: number): Promise<MemoryProblem | null>;
  /**
   * Opens a snapshot of the whole state for a backup. Returns an error message if none is available now.
   * `onRead` is called once the snapshot has been read to its end.
   */
  openBackup(onRead: () => void): Promise<SnapshotFile | string>;
  /** Records that a backup was completed now, for `conclave doctor` and the alert. */
  recordBackup(): void;
  /**
   * Tests single sign-on and email, and returns one sentence per problem. Sends a test email to `mailTo`
   * unless it is empty.
   */
  checkExternalServices(mailTo: string): Promise<readonly string[]>;
  /** Recent sign-ins that failed on this node, with what the provider sent. */
  signInProblems?(): readonly string[];
  /** Suggestions about single sign-on, which are the same on all nodes. */
  signInAdvice?(): readonly string[];
  /** Whether a linearizable read succeeds within the timeout, for which a majority must respond. */
  isCurrentWithin(ms: number): Promise<boolean>;
  /** The certificate that the cluster holds. Undefined without a `site`. */
  readonly certificate?: { chooseSource(request: SourceRequest): Promise<AdminReply> } | undefined;
  /** Accounts and registration. */
  readonly people: PeopleSource;
  readonly imports: ImportSource;
  /** Logs a request before it runs. `operator` is the name of the caller's operator key. */
  logRequest(operator: string, request: string): void;
  /** Logs a warning about an operator's request. */
  logWarning(operator: string, warning: string): void;
  /** This node's configured timings and limits. A joining node uses them unless it has its own. */
  settings(): Readonly<Record<string, unknown>>;
  /**
   * The settings that are stored in the log for all nodes (null until the leader has copied them from its
   * file), and the member IDs.
   */
  sharedSettings(): { readonly stored: SharedValues | null; readonly nodes: readonly string[] };
}

/** What the routes for managing users need from the node. */
export interface PeopleSource {
  /** The newest version of the rules that this node supports. Defaults to `NEWEST`. */
  readonly newestRules?: number;
  /** The view of accounts. */
  views(): PeopleViews;
  conversations(): ConversationViews;
  /** The date on which the nodes agree, in milliseconds since 1970. */
  wallTimeMs(): number;
  /** The URL of this node's chat page; null if browsers cannot reach it. */
  page?(): string | null;
  /** The chat page URLs of all nodes. */
  pages?(): readonly string[];
  /** Sends an email. Returns `off` if the cluster has no mail server, and `too-many` if its queue is full. */
  mail?(to: string, subject: string, text: string): 'sent' | 'off' | 'too-many';
  /** Emails an imported person a link to set their password. */
  readonly emailImported?: (person: PersonSummary) => Promise<ImportLinkOutcome>;
  /** For the emails of invitations that each have one address. */
  readonly invitationServices?: InvitationServices;
  /** Returns the name of the operator key that has the same name as this account, if there is one. */
  operatorKeyOf?(account: string): string | undefined;
  /** Submits an operator command to the cluster, in the name of `operator`. Calls back once. */
  operate(operator: string, command: OperatorCommand, done: OperatorDone): void;
}

/** Gets an operator command's outcome. `threw`: its preparation has failed, and nothing was submitted. */
export type OperatorDone = (outcome: TaskOutcome | 'threw', result?: ChatResult) => void;

/** Why a memory limit is impossible (`refusal`) or risky (`warning`), without a full stop. */
export interface MemoryProblem {
  readonly kind: 'refusal' | 'warning';
  readonly text: string;
}
