/*
 * The "rules" are the code that decides commands. Every replica must decide an old log in the same way, so
 * the rules have numbered versions (`version-table.ts`), and a released one never changes. This file builds
 * each version from the commands' declarations and the older rules in `past`. It wraps each command's own
 * rule in the shared checks: who may send it, and that a client's numbered request takes effect only once.
 */

import { LOGGED_COMMANDS, type ChatCommand, type CommandBody } from './commands/index.ts';
import { OLDER_RULES } from './past/index.ts';
import {
  changeNothing,
  refuse,
  sourceOf,
  type Command,
  type AnyRule,
  type ClientRequest,
  type Decision,
  type CommandSource,
} from './rules/command.ts';
import {
  refuseIfNoSpaceForLine,
  withTrim,
  freesSpace,
  isFullOfBytes,
  refuseIfReserveFull,
} from './rules/limits.ts';
import { isUnstoredFailure, maxOutstanding } from './rules/client-space.ts';
import { checkSignIn } from './sign-in-check.ts';
import { withinSpace } from './space-check.ts';
import { hideRoomInRefusal } from './rules/rooms.ts';
import type { ChatState } from './state/chat-state.ts';
import { isGuest } from './state/guests.ts';
import type { ConnectionRef, Client, StoredResult } from './state/records.ts';
import { NEWEST, VERSION_WITH } from './version-table.ts';
import { NO_MAIL, type ChatResult } from './state/result.ts';
import { heldMail } from './state/messages/message-codec.ts';

/**
 * Decides commands under one version of the rules. It only reads the state, and must behave the same on every
 * replica for ever.
 */
export type Rules = (state: ChatState, from: ConnectionRef, command: ChatCommand) => Decision;

type Decide = (
  state: ChatState,
  ref: ConnectionRef,
  request: ClientRequest | null,
  body: CommandBody,
) => Decision;

/** The decision for a command that a release with only these rules could not read. */
const UNREADABLE = changeNothing({ kind: 'unreadable' });

/**
 * Builds the rules of one version from the declarations of all commands. Exported for tests, which also build
 * the version after `NEWEST`.
 */
export function rulesOfVersion(version: number): Rules {
  const deciders = new Map<string, Decide>();
  for (const command of LOGGED_COMMANDS as readonly unknown[] as readonly Command[]) {
    if (command.sinceVersion > version) continue;
    const rule = ruleOf(command, version);

    // Only a command that needs no login can begin one.
    const maySignIn = version >= VERSION_WITH.secondFactors && command.sender === 'anyone';
    const guardedRule = maySignIn ? checkSignIns(rule) : rule;
    const checkedRule = version >= VERSION_WITH.whenFull ? checkSpace(guardedRule) : guardedRule;
    const hidesRooms = version >= VERSION_WITH.hiddenRooms;
    const decide = withSenderChecks(command, hidesRooms ? hidePrivateRooms(checkedRule) : checkedRule);
    deciders.set(command.kind, rejectNewerFields(command, version, decide));
  }

  return (state, ref, { request, body }) =>
    deciders.get(body.kind)?.(state, ref, request, body) ?? UNREADABLE;
}

/** The command's rule in this version: the first that a later version replaced, or else the newest. */
function ruleOf({ kind, decide }: Command, version: number): AnyRule {
  const older = OLDER_RULES.find((it) => it.kind === kind && version < it.beforeVersion);
  return older?.decide ?? decide;
}

/**
 * Treats commands that use newer fields as unreadable, and stores no result for them, exactly as a release
 * with only this version would.
 */
function rejectNewerFields({ extensions }: Command, version: number, decide: Decide): Decide {
  const newerFields = extensions.filter(({ sinceVersion }) => sinceVersion > version);
  if (newerFields.length === 0) return decide;

  return (state, ref, request, body) =>
    newerFields.some(({ isUsedBy }) => isUsedBy(body)) ? UNREADABLE : decide(state, ref, request, body);
}

/** Wraps a rule so that it logs nobody in without a second factor that is due. */
const checkSignIns =
  (rule: AnyRule): AnyRule =>
  (state, caller, body, source) =>
    checkSignIn(state, source, body as CommandBody, rule(state, caller, body, source));

/** Wraps a rule so that it stores only what there is space for, under `whenFull=refuse`. */
const checkSpace =
  (rule: AnyRule): AnyRule =>
  (state, caller, body, source) =>
    withinSpace(state, source, body as CommandBody, rule(state, caller, body, source));

/** Wraps a rule so that its refusals do not reveal hidden rooms. */
const hidePrivateRooms =
  (rule: AnyRule): AnyRule =>
  (state, caller, body, source) => {
    const decision = rule(state, caller, body, source);
    return decision.result.kind === 'refused' ? hideRoomInRefusal(state, source, body, decision) : decision;
  };

/**
 * Wraps a rule in the checks that all commands with its kind of sender share, and passes it the caller that
 * this kind expects:
 * - `node`: a node's own command. It must have the connection number 0.
 * - `connection`: a connection that opens or closes. Nothing is checked.
 * - `anyone`: any connection. A client's numbered request is decided only once (`decideRequest`).
 * - `account`: like `anyone`, but the connection must be logged in, and the rule receives its account. A
 *   guest is refused before the rule runs, so that the refusal depends on no name in the command.
 *
 * For the last two, `withTrim` adds a step of removing old history, if one is due.
 */
function withSenderChecks({ sender, forGuests, needsSpaceFor }: Command, rule: AnyRule): Decide {
  switch (sender) {
    case 'node':
      return (state, ref, _, body) =>
        ref.number === 0 ? rule(state, ref as never, body, sourceOf(state, ref, null)) : UNREADABLE;

    case 'connection':
      return (state, ref, request, body) => {
        const source = sourceOf(state, ref, request);
        return rule(state, source as never, body, source);
      };

    case 'anyone':
      return (state, ref, request, body) => {
        const source = sourceOf(state, ref, request);
        const decision = decideRequest(state, source, () => rule(state, source as never, body, source));
        return withTrim(state, decision);
      };

    case 'account':
      return (state, ref, request, body) => {
        const source = sourceOf(state, ref, request);
        const decision = decideRequest(state, source, () => {
          const account = source.login === null ? undefined : state.accounts.get(source.login);
          if (account === undefined) return changeNothing({ kind: 'not-logged-in' });
          if (forGuests === 'refused' && isGuest(state, account.index)) return refuse('not-for-guests', '');

          const full = needsSpaceFor === 'line' ? refuseIfNoSpaceForLine(state) : null;
          return full ?? rule(state, account as never, body, source);
        });
        return withTrim(state, decision);
      };

    default:
      return sender satisfies never;
  }
}

/**
 * Every version of the rules, oldest first. A replica applies an old entry by the version that was in force
 * at that entry. Any change to the outcome of a command needs a new version at the end. Earlier versions
 * never change.
 */
export const RULES: readonly Rules[] = Array.from({ length: NEWEST }, (_, i) => rulesOfVersion(i + 1));

/**
 * The cluster uses a version of the rules that this release lacks. The node must stop, or its state would
 * diverge from the other replicas.
 */
export class UnknownRulesError extends Error {
  override readonly name = 'UnknownRulesError';
  readonly code = 'CHAT_UNKNOWN_RULES';

  constructor(version: number, newest: number) {
    super(
      `the cluster applies commands by version ${version} of the chat's rules, and this program knows versions 1 to ${newest}: ` +
        'start this node with a newer program',
    );
  }
}

/**
 * Decides a command, if its connection may send one. That depends on the status of the connection's client:
 * - `none`: the connection has not sent `hello`, so its commands must have no number.
 * - `replaced`: the client has moved to another connection.
 * - `forgotten` or `expired`: the cluster has evicted the client, after or before its `hello`.
 * - `current`: the client numbers its commands, and each is decided once.
 */
export function decideRequest(state: ChatState, source: CommandSource, decide: () => Decision): Decision {
  const status = source.connection?.clientStatus.kind ?? 'none';
  switch (status) {
    case 'none':
      return source.request === null ? decide() : changeNothing({ kind: 'not-a-client' });

    case 'replaced':
      return changeNothing({ kind: 'replaced' });

    case 'forgotten':
    case 'expired':
      return changeNothing({ kind: 'expired' });

    case 'current':
      // Without a number it could be executed twice, and clients are promised that this never happens.
      if (source.client === undefined || source.request === null)
        return changeNothing({ kind: 'unreadable' });
      return decideOnce(state, source.client, source.request, decide);

    default:
      return status satisfies never;
  }
}

/**
 * Deduplicates a client's numbered command. A new number is decided, and a repeated one returns the stored
 * result. The result is stored until the client's floor, the lowest number whose reply it may still lack,
 * passes that number.
 */
function decideOnce(
  state: ChatState,
  client: Readonly<Client>,
  request: ClientRequest,
  decide: () => Decision,
): Decision {
  const { number, fingerprint } = request;
  if (number < client.floor) return changeNothing({ kind: 'below-floor', floor: client.floor });

  // A repeat must have the same fingerprint. Otherwise the client has reused the number.
  const stored = client.results.get(number);
  if (stored !== undefined) {
    return changeNothing(
      stored.fingerprint === fingerprint ? replayResult(state, client, number, stored) : { kind: 'conflict' },
    );
  }

  // A client may use only `limit` numbers from its floor on, which bounds the results that are stored for it.
  const limit = maxOutstanding(state, client);
  if (number >= client.floor + limit) return changeNothing({ kind: 'too-many-outstanding', limit });

  const decision = decide();
  const { result, changes } = decision;
  // These two results are not stored, so that the client can retry with the same number. `check-again` makes
  // the node check the password again, and a full state may have space later.
  if (result.kind === 'check-again' || isFullOfBytes(result)) return changeNothing(result);
  if (isUnstoredFailure(state, client, decision)) return decision;

  // Storing the result takes memory, for which a reserve above the byte limit exists. If that is used up too,
  // only a command that frees space is accepted.
  const full = freesSpace(changes) ? null : refuseIfReserveFull(state);
  if (full !== null) return full;

  return {
    result,
    changes: [
      ...changes,
      {
        kind: 'storeResult',
        client: client.key,
        number,
        result: { fingerprint, result: withoutMessages(result) },
      },
    ],
  };
}

/**
 * Strips the messages from the result of reading a mailbox (`collected`), before that result is stored. The
 * client's record holds them in `held`, under the request number, where `replayResult` finds them.
 */
const withoutMessages = (result: ChatResult): ChatResult =>
  result.kind === 'collected' ? { ...result, messages: NO_MAIL } : result;

/** Rebuilds a stored result as it was first returned. */
export function replayResult(
  state: ChatState,
  client: Readonly<Client>,
  number: number,
  { result }: StoredResult,
): ChatResult {
  if (result.kind !== 'collected') return result;
  return { ...result, messages: heldMail(state.messages, client.held.get(number)) };
}
