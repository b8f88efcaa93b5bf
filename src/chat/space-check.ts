/*
 * The one check of space under `whenFull=refuse`. It looks at the changes of each decided command, so a
 * new command for users is covered unless it is listed here. `rules/space.ts` has the amounts.
 */

import { MIB } from '../base/units.ts';
import type { CommandBody } from './commands/index.ts';
import type { AccountIndex } from './ids.ts';
import { payerOfSender } from './rules/charges.ts';
import { changeNothing, type CommandSource, type Decision } from './rules/command.ts';
import { bytesOfLine } from './rules/demand.ts';
import { withoutAnnouncements } from './rules/quiet-deletions.ts';
import { USUAL_BOUNDS, WIDER_BOUNDS, refusalOfChanges } from './rules/space.ts';
import type { ChatState } from './state/chat-state.ts';
import { VISITORS, takenOfRest, type Payer } from './state/space.ts';
import { refusesWhenFull } from './state/when-full.ts';

/** Logging in, reading and deleting always work. Repeating these commands does not make the state grow. */
const EXEMPT: ReadonlySet<CommandBody['kind']> = new Set([
  'hello',
  'hello-device',
  'login',
  'attach',
  'log-in-app',
  'verified',
  'make-pass',
  'enter',
  'vouch',
  'logout',
  'sign-out',
  'end-sign-in',
  'choose-password',
  'change-password',
  'renew-password',
  'collect',
  'delivered',
  'acknowledge',
  'read',
  'unread',
  'erase',
  'delete',
  'unreact',
  'unpin',
  'later-drop',
  'unhook',
  'unapp',
  'unpush',
  'unblock',
  'mail',
]);

/**
 * Users need these in a full chat too, mostly to get away from a flooder. But each stores a little, and can
 * be repeated, so they only get `WIDER_BOUNDS`.
 */
const URGENT: ReadonlySet<CommandBody['kind']> = new Set([
  'leave',
  'remove',
  'rank',
  'block',
  'activity-read',
  'thread-read',
  'alarm-message',
]);

/** The few commands of nodes, and actions of administrators, that are not exempt. */
const STORING_FOR_NODES: ReadonlySet<CommandBody['kind']> = new Set(['post', 'edit-post', 'bring']);
const STORING_FOR_ADMINISTRATORS: ReadonlySet<string> = new Set(['invite', 'invite-team', 'owner']);

const isFromNode = ({ at }: CommandSource): boolean => at.number === 0;

function isExempt(source: CommandSource, body: CommandBody): boolean {
  if (isFromNode(source)) return !STORING_FOR_NODES.has(body.kind);
  if (body.kind === 'administer') return !STORING_FOR_ADMINISTRATORS.has(body.action.kind);
  if (body.kind === 'picture') return body.file === null;
  if (body.kind === 'section') return body.name === '';
  if (body.kind === 'user-group') return !body.isMember;
  return EXEMPT.has(body.kind);
}

/** The user or webhook's bot that sent a command; null for anybody else. */
export function senderOf(state: ChatState, source: CommandSource, body: CommandBody): AccountIndex | null {
  if (body.kind !== 'post' && body.kind !== 'edit-post') return source.login;

  const [hook] = state.hooksByKey.of(body.key);
  return hook?.account ?? null;
}

/** Who pays for a command. Null for an operator command, and for a node's upkeep. */
export function payerOf(state: ChatState, source: CommandSource, body: CommandBody): Payer | null {
  if (body.kind === 'fire') return body.account;
  if (body.kind === 'post' || body.kind === 'edit-post') {
    const bot = senderOf(state, source, body);
    return bot === null ? null : payerOfSender(state, bot);
  }

  return isFromNode(source) ? null : (source.login ?? VISITORS);
}

/** Far more than a message stores besides its text, even with a new conversation and page of the index. */
const MAX_MESSAGE_OVERHEAD = MIB;

/**
 * Whether the command must be checked and charged. Nearly every command is a message far below the limits.
 * Neither step would do anything for it, so it skips both.
 */
export function needsAccounting(state: ChatState, body: CommandBody): boolean {
  if (!refusesWhenFull(state)) return false;
  if (body.kind !== 'send' || state.charges.size > 0) return true;

  const maxBytes = bytesOfLine(body) + MAX_MESSAGE_OVERHEAD;
  return takenOfRest(state, 'storedMessages', 1) > 0 || takenOfRest(state, 'memoryMB', maxBytes) > 0;
}

/** Returns the decision if there is space for its changes, and otherwise a refusal. */
export function withinSpace(
  state: ChatState,
  source: CommandSource,
  body: CommandBody,
  decision: Decision,
): Decision {
  const { changes } = decision;
  if (!needsAccounting(state, body) || changes.length === 0) return decision;

  // A first single sign-on creates an account, and so do some commands of operators. That always needs space.
  if (isExempt(source, body) && !changes.some(({ kind }) => kind === 'createAccount'))
    return withoutAnnouncements(state, decision);

  const bounds = URGENT.has(body.kind) ? WIDER_BOUNDS : USUAL_BOUNDS;
  const refusal = refusalOfChanges(state, changes, bounds, payerOf(state, source, body));
  return refusal === null ? decision : changeNothing(refusal);
}
