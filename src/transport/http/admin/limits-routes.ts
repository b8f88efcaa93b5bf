/* The routes that show and change the cluster's limits, for `conclave limits`. */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { conclaveCommand } from '../../../base/shell-command.ts';
import { MIB } from '../../../base/units.ts';
import {
  CHAT_LIMITS,
  MAX_LIMITS,
  shownChatLimits,
  type ChatLimitName,
} from '../../../chat/commands/administration/limits.ts';
import { refused as refusedResult } from '../../../chat/state/result.ts';
import type { WhenFull } from '../../../chat/state/when-full.ts';
import { whenFullSchema } from '../../../config/limits-schema.ts';
import type { FileLimits } from '../../../chat/state/message-metadata.ts';
import type { ChatLimitChanges, TaskDone } from '../../pipe/submissions.ts';
import { outcomeWithin } from '../../callback-timeouts.ts';
import { markSubmitted, refuseOnException } from '../route-exceptions.ts';
import { ADMIN_TIMEOUT_MS, withKeepAlive } from '../timeouts.ts';
import { badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import { NO_MAJORITY, OUTCOME_UNKNOWN, refusalOf, send, type AdminReply } from './admin-replies.ts';
import type { AdminSource, MemoryProblem } from './admin-source.ts';
import { limitsAuditEntry } from './audit-notes.ts';
import { omitAuditEntry, writeAuditEntry } from './write-audit-entry.ts';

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
    'Messages in one conversation. With whenFull=delete-oldest, the oldest are deleted. With refuse, it has no effect.',
  ),
  historyDays: optionalCount(1, MAX_LIMITS.historyDays, 'Age of a message in days. Older ones are deleted.'),
  fileMB: optionalCount(0, MAX_LIMITS.fileMB, 'Size of one file in MiB. A larger upload is refused.'),
  filesMB: optionalCount(0, MAX_LIMITS.filesMB, 'Size of all files in MiB. See whenFull.'),
  filesOfSenderMB: optionalCount(
    0,
    MAX_LIMITS.filesOfSenderMB,
    "Size of one account's files in MiB. All webhooks of one user count as one further account. See whenFull.",
  ),
  memoryMB: optionalCount(1, MAX_LIMITS.memoryMB, "The chat's memory on each node in MiB. See whenFull."),
  storedMessages: optionalCount(
    1,
    MAX_LIMITS.storedMessages,
    'All stored messages. With whenFull=delete-oldest, history can use half of this.',
  ),
  accounts: optionalCount(1, MAX_LIMITS.accounts, 'Accounts in the chat. More are refused.'),
  mailboxMessages: optionalCount(
    1,
    MAX_LIMITS.mailboxMessages,
    'Undelivered messages to one account. More are refused.',
  ),
  whenFull: whenFullSchema(
    'Whether new data is refused or the oldest is deleted at filesMB, filesOfSenderMB, memoryMB and storedMessages.',
  ).optional(),
});

const LimitsRequest = LimitsBody.extend({ dryRun: z.boolean().optional() });

/** Pairs each file limit's public name (in megabytes) with its field in `FileLimits` (in bytes). */
const FILE_LIMIT_NAMES: readonly (readonly [string, keyof FileLimits])[] = [
  ['fileMB', 'file'],
  ['filesMB', 'inAll'],
  ['filesOfSenderMB', 'ofSender'],
];

/** Returns the file limits under their public names, in megabytes. */
export const shownFileLimits = (limits: FileLimits): Readonly<Record<string, number>> =>
  Object.fromEntries(FILE_LIMIT_NAMES.map(([name, limit]) => [name, limits[limit] / MIB]));

/*
 * The numeric limits form three groups, each with one command: those of the whole chat (such as `memoryMB`),
 * those of files, and those of conversations, which are all others.
 */
const isChatLimit = (name: string): name is ChatLimitName =>
  (CHAT_LIMITS as readonly string[]).includes(name);
const isFileLimit = (name: string): boolean => FILE_LIMIT_NAMES.some(([known]) => known === name);

const refused = (refusal: string): AdminReply => ({
  code: 'refused',
  message: `Nothing was done: ${refusal}.`,
});

/** A requested change of one numeric limit. */
type Change = readonly [name: string, value: number];

/**
 * Adds `GET /limits`, which returns the limits of conversations, files and the whole chat, and
 * `POST /limits`, which changes some of them.
 */
export function addLimitsRoutes(app: FastifyInstance, source: AdminSource): void {
  app.get('/limits', admits('anyone'), () => ({ ...numericLimits(source), whenFull: source.whenFull() }));

  app.post('/limits', admits('operators'), async (request, reply) => {
    refuseOnException(request);
    const body = LimitsRequest.safeParse(request.body ?? {});
    if (!body.success) return send(reply, badLimitsRequest(body.error));

    const { dryRun, ...requested } = body.data;
    const { whenFull, ...limits } = requested;
    const changes = Object.entries(limits).filter((pair): pair is [string, number] => pair[1] !== undefined);

    // The rules check this too, but not in a dry run, and only after `whenFull` has changed.
    const inUse = dryRun === true || whenFull !== undefined ? refuseIfInUse(source, changes) : null;
    if (inUse !== null) return send(reply, inUse);

    const memoryProblem = await checkMemory(source, limits.memoryMB);
    if (memoryProblem?.kind === 'refusal') return send(reply, refused(memoryProblem.text));
    const warning = memoryProblem === null ? '' : ` Warning: ${memoryProblem.text}.`;

    // A dry run only reports how much each new limit would delete.
    if (dryRun === true) {
      const deletes = await countDeletions(source, changes, whenFull);
      return { code: 'done', message: `Nothing was changed.${warning}`, deletes };
    }

    source.logRequest(request.operator, `${request.method} ${request.url}`);
    const applied = Object.entries(requested);
    const note = limitsAuditEntry(request.operator, applied.map((change) => change.join('=')).join(' '));
    const failure = await submitAll(request, commandsInOrder(source, changes, whenFull));
    if (failure !== null)
      return send(
        reply,
        withWarning(failure.reply, failure.mayHaveEffect ? omitAuditEntry(source, note) : null),
      );

    const lostEntry =
      applied.length > 0 ? await withKeepAlive(reply, () => writeAuditEntry(source, note)) : null;

    const summary = applied.map(([name, value]) => `${name} to ${value}`).join(', ');
    const retention = whenFull === undefined ? '' : ` ${retentionText(source)}`;
    return send(
      reply,
      withWarning({ code: 'done', message: `Set ${summary}.${warning}${retention}` }, lostEntry),
    );
  });
}

const withWarning = (reply: AdminReply, warning: string | null): AdminReply =>
  warning === null ? reply : { ...reply, message: `${reply.message}\nWarning: ${warning}` };

/** The limits in force, except `whenFull`, with the names and units that operators use. */
function numericLimits(source: AdminSource): Readonly<Record<string, number>> {
  return {
    ...source.conversationLimits(),
    ...shownFileLimits(source.fileLimits()),
    ...shownChatLimits(source.chatLimits()),
  };
}

/** Reminds an operator who sets `whenFull` of the limit that deletes in both modes. */
function retentionText(source: AdminSource): string {
  const days = source.conversationLimits().historyDays;
  return days === MAX_LIMITS.historyDays
    ? `Messages expire only after 100 years (historyDays=${days}).`
    : `Messages are still deleted by age (historyDays=${days}). To keep them: ${conclaveCommand('limits', [`historyDays=${MAX_LIMITS.historyDays}`])}`;
}

/** The reply to an invalid body. If the body names an unknown limit, the reply lists the known ones. */
function badLimitsRequest(error: z.ZodError): AdminReply {
  const { message } = badRequest(error);
  const hasUnknownLimit = error.issues.some(({ code }) => code === 'unrecognized_keys');
  return {
    code: 'bad-request',
    message: hasUnknownLimit
      ? `${message} The limits are ${Object.keys(LimitsBody.shape).join(', ')}.`
      : message,
  };
}

/** The counting steps between two yields to the event loop. */
const COUNTED_PER_TURN = 5_000;

/** Counts what each change would delete, and lets other work run in between. */
async function countDeletions(
  source: AdminSource,
  changes: readonly Change[],
  whenFull: WhenFull | undefined,
): Promise<Record<string, number>> {
  // After a switch to deleting, the limits that stay as they are delete too.
  const mode = whenFull ?? source.whenFull();
  const beginsDeleting = mode === 'delete-oldest' && source.whenFull() === 'refuse';
  const limits = { ...(beginsDeleting && numericLimits(source)), ...Object.fromEntries(changes) };

  const counts: Record<string, number> = {};
  let steps = 0;
  for (const [name, limit] of Object.entries(limits)) {
    counts[name] = 0;
    for (const count of source.deletionsByLimit(name, limit, mode)) {
      counts[name] += count;
      if (++steps % COUNTED_PER_TURN === 0) await nextTurn();
    }
  }
  return counts;
}

/** Checks a new memory limit against the nodes' heaps. */
async function checkMemory(source: AdminSource, memoryMB: number | undefined): Promise<MemoryProblem | null> {
  if (memoryMB === undefined) return null;
  const problem = await source.checkMemory(memoryMB * MIB);

  // A lower limit may still be risky, but it is an improvement, and must work while a node is down.
  const isRaised = memoryMB * MIB > source.chatLimits().stateBytes;
  return isRaised || problem?.kind === 'warning' ? problem : null;
}

/** Predicts the rules' refusal of a limit below what is in use. */
function refuseIfInUse(source: AdminSource, changes: readonly Change[]): AdminReply | null {
  for (const [name, limit] of changes) {
    const lowest = isChatLimit(name) ? source.lowestLimit(name) : 0;
    if (limit < lowest) return refusalOf(refusedResult('limit-in-use', name, lowest));
  }
  return null;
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

  const commands: LimitCommand[] = [];
  if (chatValues !== null) commands.push((done) => source.limitChat(chatChanges(chatValues), done));

  // The other two commands set all limits of their group, so the unchanged ones are filled in. A request
  // without any change sets the limits of conversations to what they are.
  if (conversationValues !== null || changes.length === 0) {
    const limits = { ...source.conversationLimits(), ...conversationValues };
    commands.push((done) => source.limitConversations(limits, done));
  }
  if (fileValues !== null) {
    const limits = { ...source.fileLimits() };
    for (const [name, limit] of FILE_LIMIT_NAMES)
      if (fileValues[name] !== undefined) limits[limit] = fileValues[name] * MIB;
    commands.push((done) => source.limitFiles(limits, done));
  }
  return commands;
}

/**
 * Orders the commands so that no step deletes more than the whole request would. Deleting stops before a
 * limit is lowered, and begins after a limit is raised.
 */
function commandsInOrder(
  source: AdminSource,
  changes: readonly Change[],
  whenFull: WhenFull | undefined,
): readonly LimitCommand[] {
  if (whenFull === undefined) return commandsFor(source, changes);

  const setMode: LimitCommand = (done) => source.setWhenFull(whenFull, done);
  const others = changes.length === 0 ? [] : commandsFor(source, changes);
  return whenFull === 'refuse' ? [setMode, ...others] : [...others, setMode];
}

/** Runs the commands in sequence, with one deadline. Returns the reply to the first failure, or null. */
async function submitAll(
  request: FastifyRequest,
  commands: readonly LimitCommand[],
): Promise<{ readonly reply: AdminReply; readonly mayHaveEffect: boolean } | null> {
  const deadlineMs = performance.now() + ADMIN_TIMEOUT_MS;
  for (const [index, submit] of commands.entries()) {
    const [outcome, result] = await outcomeWithin(deadlineMs - performance.now(), submit);
    markSubmitted(request);

    // The outcome says whether the cluster ran the command, and the result whether the chat accepted it.
    if (outcome === 'in-doubt') return { reply: OUTCOME_UNKNOWN, mayHaveEffect: true };
    if (outcome === 'refused') return { reply: NO_MAJORITY, mayHaveEffect: index > 0 };
    // `noted` is the result of an accepted change.
    if (result !== undefined && result.kind !== 'noted')
      return { reply: refusalOf(result), mayHaveEffect: index > 0 };
  }
  return null;
}

/** Lists every chat limit, with null for those that stay unchanged. */
const chatChanges = (values: Readonly<Record<string, number>>): ChatLimitChanges =>
  Object.fromEntries(CHAT_LIMITS.map((name) => [name, values[name] ?? null])) as unknown as ChatLimitChanges;
