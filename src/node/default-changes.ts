/*
 * Decides which of a chat's settings must change before a node serves it. `safe-defaults.ts` submits them.
 *
 * The state machine begins with `OLD_DEFAULTS`: open sign-up, and limits that delete history. Each such value
 * is "switched" to `SAFE_VALUES`, unless the audit log or a configuration shows that an operator chose it. A
 * new chat also gets its file's limits and its first invitation.
 *
 * This happens once for sign-up, and once for the limits. Each time, a shared setting is stored as a "marker"
 * that it is done. The markers survive a restored backup, and a downgrade to release 1.2.0.
 */

import { isDeepStrictEqual } from 'node:util';
import { conclaveCommand } from '../base/shell-command.ts';
import { DAY_MS } from '../base/units.ts';
import type { ChatMachine } from '../chat/chat-machine.ts';
import type { CommandBody } from '../chat/commands/index.ts';
import type { OperatorCommand } from '../chat/operator/index.ts';
import { DEFAULT_CONVERSATION_LIMITS, type ConversationLimits } from '../chat/state/conversation.ts';
import { FIRST_INVITATION, FIRST_START } from '../chat/state/first-invitation.ts';
import { SAFE_DEFAULTS, shownAuditEntry } from '../chat/views/audit-entries.ts';
import { isStrict, type ClusterConfig } from '../config/cluster-config.ts';
import { KEEP_HISTORY } from '../config/limits-schema.ts';
import { limitsAuditEntry } from '../transport/http/admin/audit-notes.ts';
import { OLD_RETENTION, conversationLimits } from './settings/settings.ts';

type Chat = Pick<ChatMachine, 'people' | 'conversations' | 'limits' | 'whenFull' | 'time'>;

interface Values {
  readonly registration: 'open' | 'invited' | 'closed';
  readonly whenFull: 'delete-oldest' | 'refuse';
  readonly historyDays: number;
  readonly historyLines: number;
  readonly storedMessages: number;
}
type Setting = keyof Values;

const OLD_DEFAULTS: Values = { registration: 'open', whenFull: 'delete-oldest', ...OLD_RETENTION };
const SAFE_VALUES: Values = { registration: 'invited', whenFull: 'refuse', ...KEEP_HISTORY };
const SETTING_NAMES = Object.keys(OLD_DEFAULTS) as readonly Setting[];
const LIMIT_NAMES = SETTING_NAMES.filter((name) => name !== 'registration');

/** A marker's value is the cluster time at which it was stored. `UNDO_WITHIN_MS` counts from then. */
const SIGN_UP_MARKER = 'decided.signUp';
const LIMITS_MARKER = 'decided.limits';

/** The sender that the audit log shows for a change that a configuration file has asked for. */
const CONFIGURATION = 'configuration';

/** For this long after a switch, `status` shows how to undo it, and `dueChanges` may undo it. */
const UNDO_WITHIN_MS = 30 * DAY_MS;

interface Changes {
  readonly commands: readonly CommandBody[];
  /** The shared settings to store after the commands. */
  readonly markers: readonly string[];
}

/** Whether the chat has never had an account. */
const isNew = (chat: Chat): boolean => chat.people().lastAccountIndex === 0;

/** What a node with this configuration must submit; null if there is nothing. */
export function dueChanges(chat: Chat, config: ClusterConfig): Changes | null {
  const { sharedSettings } = chat.people();
  const commands: CommandBody[] = [];
  const markers: string[] = [];

  // A trial, which has no secret, is open by default. It gets no marker, so a later secret switches it.
  const isOpenTrial = !isStrict(config) && config.signUp !== 'invited';
  if (!isOpenTrial && !sharedSettings.has(SIGN_UP_MARKER)) {
    commands.push(...signUpCommands(chat, config));
    markers.push(SIGN_UP_MARKER);
  }
  if (!sharedSettings.has(LIMITS_MARKER)) {
    commands.push(...limitCommands(chat, config));
    markers.push(LIMITS_MARKER);
  }

  // Another node may have switched a value without knowing that this node's file asks for the old one.
  const toUndo = recentSwitches(chat).filter((name) => isChosenInFile(config, name));
  commands.push(...undoCommands(chat, toUndo));
  return commands.length + markers.length === 0 ? null : { commands, markers };
}

function signUpCommands(chat: Chat, config: ClusterConfig): readonly CommandBody[] {
  if (!mustSwitch(chat, config, 'registration', chat.people().registration)) return [];

  const requireInvitations = { kind: 'registration', registration: 'invited' } as const;
  const sender = config.signUp === undefined ? SAFE_DEFAULTS : CONFIGURATION;
  if (!isNew(chat)) return [operate(sender, requireInvitations)];

  // A node that died halfway may have created the invitation already.
  const key = config.firstInvitationHash;
  const wasCreated = chat.people().auditLog.some(({ by, what }) => by === FIRST_START && what === 'invite');
  if (key === undefined || wasCreated) return [operate(FIRST_START, requireInvitations)];

  const { days, note } = FIRST_INVITATION;
  return [
    operate(FIRST_START, { kind: 'invite', key, uses: 1, forMs: days * DAY_MS, note }),
    operate(FIRST_START, requireInvitations),
  ];
}

function limitCommands(chat: Chat, config: ClusterConfig): readonly CommandBody[] {
  // A new chat whose limits nobody has set starts with those of the configuration.
  const current = chat.conversations().limits;
  const isUntouched =
    isNew(chat) &&
    isDeepStrictEqual(current, DEFAULT_CONVERSATION_LIMITS) &&
    !chat.people().auditLog.some((entry) => shownAuditEntry(entry).what === 'limits');
  const initial = isUntouched ? conversationLimits(config) : current;

  const values = { ...valuesIn(chat), ...initial };
  const names = LIMIT_NAMES.filter((name) => mustSwitch(chat, config, name, values[name]));
  const commands = setLimits(chat, initial, pick(SAFE_VALUES, names));
  if (names.length === 0 || isNew(chat)) return commands;

  // The audit entry goes first, so that no change lacks it if this node dies.
  return [auditLimits(SAFE_DEFAULTS, SAFE_VALUES, names), ...commands];
}

function undoCommands(chat: Chat, names: readonly Setting[]): readonly CommandBody[] {
  const commands: CommandBody[] = [];
  if (names.includes('registration'))
    commands.push(operate(CONFIGURATION, { kind: 'registration', registration: 'open' }));

  const limits = names.filter((name) => name !== 'registration');
  if (limits.length > 0)
    commands.push(
      ...setLimits(chat, chat.conversations().limits, pick(OLD_DEFAULTS, limits)),
      auditLimits(CONFIGURATION, OLD_DEFAULTS, limits),
    );
  return commands;
}

/** The commands that give a chat these limits of conversations, with the changes on top. */
function setLimits(chat: Chat, base: ConversationLimits, changes: Partial<Values>): readonly CommandBody[] {
  const { whenFull, storedMessages } = changes;
  const { historyDays = base.historyDays, historyLines = base.historyLines } = changes;
  const limits = { ...base, historyDays, historyLines };
  const unchanged = { memoryMB: null, accounts: null, mailboxMessages: null };

  const commands: CommandBody[] = [];
  if (whenFull !== undefined) commands.push({ kind: 'when-full', mode: whenFull });
  if (storedMessages !== undefined) commands.push({ kind: 'limit-chat', storedMessages, ...unchanged });
  if (!isDeepStrictEqual(limits, chat.conversations().limits)) commands.push({ kind: 'configure', limits });
  return commands;
}

/** What `status` prints about a chat that nobody can enter yet, and about the recent switches. */
export function defaultsNotices(chat: Chat): readonly string[] {
  const switched = recentSwitches(chat);
  const limits = switched.filter((name) => name !== 'registration');
  const { registration, invitations } = chat.people();

  const notices: string[] = [];
  if (isNew(chat) && registration === 'invited' && invitations.length === 0)
    notices.push(
      'The chat has no accounts yet, and no open invitation. To get a link: npx --no conclave invitations create',
      'Then make its user an administrator: npx --no conclave users grant-admin NAME',
    );
  if (switched.includes('registration'))
    notices.push(
      'Sign-up was switched from open to invited, which is the default with a secret. To undo that: npx --no conclave users registration open',
    );
  if (limits.length > 0) {
    const oldValues = limits.map((name) => assignments(OLD_DEFAULTS, [name]));
    notices.push(
      `Old defaults that delete messages were replaced (${assignments(SAFE_VALUES, limits)}). To undo that: ${conclaveCommand('limits', oldValues)}`,
    );
  }

  const { historyLines } = chat.conversations().limits;
  if (switched.includes('whenFull') && historyLines < SAFE_VALUES.historyLines)
    notices.push(`historyLines=${historyLines} deletes nothing, because it needs whenFull=delete-oldest.`);
  return notices;
}

function valuesIn(chat: Chat): Values {
  const { historyDays, historyLines } = chat.conversations().limits;
  const { whenFull, limits } = chat;
  const { registration } = chat.people();
  return { registration, whenFull, historyDays, historyLines, storedMessages: limits.storedMessages };
}

/** Whether a value is the old default, and nobody has chosen it. */
const mustSwitch = (chat: Chat, config: ClusterConfig, name: Setting, value: Values[Setting]): boolean =>
  value === OLD_DEFAULTS[name] &&
  !isChosenInFile(config, name) &&
  lastChanges(chat).get(name)?.value !== `${value}`;

function isChosenInFile({ signUp, limits, origin }: ClusterConfig, name: Setting): boolean {
  if (name === 'registration') return signUp === OLD_DEFAULTS.registration;

  // Nobody chose the numbers in a generated `joined.json`. They were the defaults when its node joined.
  return limits[name] === OLD_DEFAULTS[name] && (origin === 'file' || name === 'whenFull');
}

/** The settings that were switched recently, and that no operator has set since. */
function recentSwitches(chat: Chat): readonly Setting[] {
  const { sharedSettings } = chat.people();
  const values = valuesIn(chat);
  const changes = lastChanges(chat);

  return SETTING_NAMES.filter((name) => {
    if (values[name] !== SAFE_VALUES[name] || changes.get(name)?.by !== SAFE_DEFAULTS) return false;

    // A marker is stored after its switch, so a switch without one counts as recent.
    const decidedAtMs = sharedSettings.get(name === 'registration' ? SIGN_UP_MARKER : LIMITS_MARKER);
    return decidedAtMs === undefined || chat.time.clusterMs - Number(decidedAtMs) < UNDO_WITHIN_MS;
  });
}

/** The audit log's newest entry about each setting, with the value that it set. */
function lastChanges(chat: Chat): ReadonlyMap<string, { by: string; value: string }> {
  const changes = new Map<string, { by: string; value: string }>();
  for (const entry of chat.people().auditLog) {
    const { what, subject, note, by } = shownAuditEntry(entry);
    if (what === 'registration') changes.set(what, { by, value: subject });
    if (what !== 'limits') continue;

    // The note is like `historyDays=30 whenFull=refuse`.
    for (const [, name = '', value = ''] of note.matchAll(/\b(\w+)=(\S+)/g)) changes.set(name, { by, value });
  }
  return changes;
}

const pick = (values: Values, names: readonly Setting[]): Partial<Values> =>
  Object.fromEntries(names.map((name) => [name, values[name]]));

const assignments = (values: Values, names: readonly Setting[]): string =>
  names.map((name) => `${name}=${values[name]}`).join(' ');

export const operate = (operator: string, command: OperatorCommand): CommandBody => ({
  kind: 'operate',
  operator,
  command,
});

function auditLimits(sender: string, values: Values, names: readonly Setting[]): CommandBody {
  const { operator, command } = limitsAuditEntry(sender, assignments(values, names));
  return operate(operator, command);
}
