/* The routes that show and change the cluster's limits, for `conclave limits`. */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MIB } from '../../../base/units.ts';
import {
  CHAT_LIMITS,
  MAX_LIMITS,
  limitChat,
  shownChatLimits,
  type ChatLimitName,
} from '../../../chat/commands/administration/limits.ts';
import { NEWEST } from '../../../chat/version-table.ts';
import type { FileLimits } from '../../../chat/state/message-metadata.ts';
import type { ChatLimitChanges, TaskDone } from '../../pipe/submissions.ts';
import { outcomeWithin } from '../../callback-timeouts.ts';
import { markSubmitted, refuseOnException } from '../route-exceptions.ts';
import { ADMIN_TIMEOUT_MS, withKeepAlive } from '../timeouts.ts';
import { badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import { NO_MAJORITY, OUTCOME_UNKNOWN, refusalOf, send, type AdminReply } from './admin-replies.ts';
import type { AdminSource } from './admin-source.ts';
import { limitsAuditEntry } from './audit-notes.ts';
import { writeAuditEntry } from './write-audit-entry.ts';

const optionalCount = (min: number, max: number, description: string) => {
  const error = `must be a whole number from ${min} to ${max}`;
  return z.number({ error }).int(error).min(min, error).max(max, error).describe(description).optional();
};

/** The limits that operators can change. docs/reference/settings.md has their ranges and descriptions. */
export const LimitsBody = z.strictObject({
  rooms: optionalCount(0, MAX_LIMITS.rooms, 'Rooms in the chat. More are refused.'),
  roomMembers: optionalCount(1, MAX_LIMITS.roomMembers, 'Members of one room. More are refused.'),
  roomsOfAccount: optionalCount(
    0,
    MAX_LIMITS.roomsOfAccount,
    'Rooms that one account joins or creates. More are refused. Others can add it to as many again.',
  ),
  blocked: optionalCount(0, MAX_LIMITS.blocked, 'Users that one account blocks. More are refused.'),
  historyLines: optionalCount(
    1,
    MAX_LIMITS.historyLines,
    'Messages in one conversation. The oldest are deleted.',
  ),
  historyDays: optionalCount(1, MAX_LIMITS.historyDays, 'Age of a message in days. Older ones are deleted.'),
  fileMB: optionalCount(0, MAX_LIMITS.fileMB, 'Size of one file in MiB. A larger upload is refused.'),
  filesMB: optionalCount(0, MAX_LIMITS.filesMB, 'Size of all files in MiB. The oldest are deleted.'),
  filesOfSenderMB: optionalCount(
    0,
    MAX_LIMITS.filesOfSenderMB,
    "Size of one account's files in MiB. Its oldest are deleted. All webhooks of one user count as one further account.",
  ),
  memoryMB: optionalCount(
    1,
    MAX_LIMITS.memoryMB,
    "The chat's memory on each node in MiB. Old history is deleted first, and then new data is refused.",
  ),
  storedMessages: optionalCount(
    1,
    MAX_LIMITS.storedMessages,
    'All stored messages. The oldest history is deleted once it exceeds half of this. At the limit, new messages are refused.',
  ),
  accounts: optionalCount(1, MAX_LIMITS.accounts, 'Accounts in the chat. More are refused.'),
  mailboxMessages: optionalCount(
    1,
    MAX_LIMITS.mailboxMessages,
    'Undelivered messages to one account. More are refused.',
  ),
});

const LimitsRequest = LimitsBody.extend({ dryRun: z.boolean().optional() });

/** Pairs each file limit's public name (in megabytes) with its field in `FileLimits` (in bytes). */
const FILE_LIMIT_NAMES: readonly (readonly [string, keyof FileLimits])[] = [
  ['fileMB', 'file'],
  ['filesMB', 'inAll'],
  ['filesOfSenderMB', 'ofSender'],
];

/** Returns the file limits under their public names, in megabytes. */
export const shownFileLimits = (limits: FileLimits | null): Readonly<Record<string, number>> =>
  limits === null
    ? {}
    : Object.fromEntries(FILE_LIMIT_NAMES.map(([name, limit]) => [name, limits[limit] / MIB]));

/*
 * The limits form three groups, each with a command of its own: those of the whole chat (such as `memoryMB`),
 * those of files, and those of conversations, which are all others.
 */
const isChatLimit = (name: string): name is ChatLimitName =>
  (CHAT_LIMITS as readonly string[]).includes(name);
const isFileLimit = (name: string): boolean => FILE_LIMIT_NAMES.some(([known]) => known === name);

/**
 * The limits that this release can change, for error messages. The chat's limits are among them only if its
 * newest rules have the command `limitChat`.
 */
const LIMIT_NAMES = Object.keys(LimitsBody.shape)
  .filter((name) => !isChatLimit(name) || limitChat.sinceVersion <= NEWEST)
  .join(', ');

/** The reply while the cluster's version of the chat rules is too old for the request. */
const RULES_TOO_OLD: AdminReply = {
  code: 'refused',
  message:
    'The cluster has no conversations yet. If it has just started, try again in a moment. After an update, run npx --no conclave upgrade once all nodes run this version.',
};

const refused = (refusal: string): AdminReply => ({
  code: 'refused',
  message: `Nothing was done: ${refusal}.`,
});

/** A requested change of one limit. */
type Change = readonly [name: string, value: number];

/**
 * Adds `GET /limits`, which returns the limits of conversations, files and the whole chat, and
 * `POST /limits`, which changes some of them.
 */
export function addLimitsRoutes(app: FastifyInstance, source: AdminSource): void {
  app.get('/limits', admits('anyone'), async (_request, reply) => {
    const limits = source.conversationLimits();
    if (limits === null) return send(reply, RULES_TOO_OLD);

    const chatLimits = source.chatLimits();
    return {
      ...limits,
      ...shownFileLimits(source.fileLimits()),
      ...(chatLimits === null ? {} : shownChatLimits(chatLimits)),
    };
  });

  app.post('/limits', admits('own-machine'), async (request, reply) => {
    refuseOnException(request);
    const body = LimitsRequest.safeParse(request.body ?? {});
    if (!body.success) return send(reply, badLimitsRequest(body.error));

    const { dryRun, ...limits } = body.data;
    const changes = Object.entries(limits).filter((pair): pair is [string, number] => pair[1] !== undefined);
    const refusal = await validateChanges(source, changes);
    if (refusal !== null) return send(reply, refusal);

    // A dry run only reports how much each new limit would delete.
    if (dryRun === true)
      return {
        code: 'done',
        message: 'Nothing was changed.',
        deletes: await countDeletions(source, changes),
      };

    source.logRequest(request.operator, `${request.method} ${request.url}`);
    const outcome = await applyChanges(request, source, changes);
    if (outcome.code === 'done' && changes.length > 0) {
      const note = limitsAuditEntry(request.operator, changes.map((change) => change.join('=')).join(' '));
      await withKeepAlive(reply, () => writeAuditEntry(source, note));
    }
    return send(reply, outcome);
  });
}

/** The reply to an invalid body. If the body names an unknown limit, the reply lists the known ones. */
function badLimitsRequest(error: z.ZodError): AdminReply {
  const { message } = badRequest(error);
  const hasUnknownLimit = error.issues.some(({ code }) => code === 'unrecognized_keys');
  return {
    code: 'bad-request',
    message: hasUnknownLimit ? `${message} The limits are ${LIMIT_NAMES}.` : message,
  };
}

/** The counting steps between two yields to the event loop. */
const COUNTED_PER_TURN = 5_000;

/** Counts what each change would delete, and lets other work run in between. */
async function countDeletions(
  source: AdminSource,
  changes: readonly Change[],
): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  let steps = 0;
  for (const [name, limit] of changes) {
    counts[name] = 0;
    for (const count of source.deletionsByLimit(name, limit)) {
      counts[name] += count;
      if (++steps % COUNTED_PER_TURN === 0) await nextTurn();
    }
  }
  return counts;
}

/** Returns a refusal if this node can already see that a change is impossible; otherwise null. */
async function validateChanges(source: AdminSource, changes: readonly Change[]): Promise<AdminReply | null> {
  // The source returns null for a group of limits that the cluster's rules do not have yet.
  if (source.conversationLimits() === null) return RULES_TOO_OLD;
  if (changes.some(([name]) => isFileLimit(name)) && source.fileLimits() === null) return RULES_TOO_OLD;

  const chatChange = changes.find(([name]) => isChatLimit(name));
  if (chatChange === undefined) return null;
  const current = source.chatLimits();
  if (current === null)
    return refused(
      `${chatChange[0]} cannot be changed until the cluster uses version ${limitChat.sinceVersion} of the chat rules. Once all nodes run this release, run npx --no conclave upgrade`,
    );

  // A higher memory limit must fit into every node. A lower one needs no such check.
  const memoryMB = changes.find(([name]) => name === 'memoryMB')?.[1] ?? 0;
  if (memoryMB * MIB <= current.stateBytes) return null;
  const refusal = await source.checkMemory(memoryMB * MIB);
  return refusal === null ? null : refused(refusal);
}

/** Submits the command that changes one group of limits. */
type LimitCommand = (done: TaskDone) => void;

/**
 * Returns a command for each group of limits that changes: those of the whole chat, of conversations, and of
 * files. The chat's limits go first because they can be refused, so a refusal changes nothing.
 */
function commandsFor(source: AdminSource, changes: readonly Change[]): readonly LimitCommand[] {
  const selectChanges = (matches: (name: string) => boolean): Readonly<Record<string, number>> | null => {
    const selected = changes.filter(([name]) => matches(name));
    return selected.length === 0 ? null : Object.fromEntries(selected);
  };
  const chatValues = selectChanges(isChatLimit);
  const fileValues = selectChanges(isFileLimit);
  const conversationValues = selectChanges((name) => !isChatLimit(name) && !isFileLimit(name));
  const before = { conversations: source.conversationLimits(), files: source.fileLimits() };

  const commands: LimitCommand[] = [];
  if (chatValues !== null) commands.push((done) => source.limitChat(chatChanges(chatValues), done));

  // The other two commands set all limits of their group, so the unchanged ones are filled in. A request
  // without any change sets the limits of conversations to what they are.
  if (before.conversations !== null && (conversationValues !== null || changes.length === 0)) {
    const limits = { ...before.conversations, ...conversationValues };
    commands.push((done) => source.limitConversations(limits, done));
  }
  if (before.files !== null && fileValues !== null) {
    const limits = { ...before.files };
    for (const [name, limit] of FILE_LIMIT_NAMES)
      if (fileValues[name] !== undefined) limits[limit] = fileValues[name] * MIB;
    commands.push((done) => source.limitFiles(limits, done));
  }
  return commands;
}

/** Applies the changes. Their commands run in sequence, and share one deadline. */
async function applyChanges(
  request: FastifyRequest,
  source: AdminSource,
  changes: readonly Change[],
): Promise<AdminReply> {
  const deadlineMs = performance.now() + ADMIN_TIMEOUT_MS;
  for (const submit of commandsFor(source, changes)) {
    const [outcome, result] = await outcomeWithin(deadlineMs - performance.now(), submit);
    markSubmitted(request);

    // The outcome says whether the cluster ran the command, and the result whether the chat accepted it.
    if (outcome === 'in-doubt') return OUTCOME_UNKNOWN;
    if (outcome === 'refused') return NO_MAJORITY;
    // `noted` is the result of an accepted change.
    if (result !== undefined && result.kind !== 'noted') return refusalOf(result);
  }

  const summary = changes.map(([name, value]) => `${name} to ${value}`).join(', ');
  return { code: 'done', message: `Set ${summary}.` };
}

/** Lists every chat limit, with null for those that stay unchanged. */
const chatChanges = (values: Readonly<Record<string, number>>): ChatLimitChanges =>
  Object.fromEntries(CHAT_LIMITS.map((name) => [name, values[name] ?? null])) as unknown as ChatLimitChanges;
