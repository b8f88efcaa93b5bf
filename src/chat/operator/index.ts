/*
 * The commands of the cluster's operators. Each is declared in one file, with its log fields, rule, route,
 * reply and command line. To add one:
 * 1. Copy the most similar file, such as `remove-picture.ts`. Name its feature in the unreleased row of
 *    `chat/version-table.ts`, and use that as its `sinceVersion`. The default would change released
 *    rules.
 * 2. Append its kind to `AUDIT_KINDS` (`state/people.ts`), and list it here.
 * 3. Give its audit entry a sentence, under the key `audit:KIND` in each language of `web/chat/i18n`.
 * 4. Test its rule in `test/chat` with `chatWithNextRules()`, and add values to `test/chat/all-commands.ts`.
 * 5. Run `npm run reference`.
 * 6. At its release, add it to CHANGELOG.md, its bytes to `test/chat/commands/released-commands.ts`, and a
 *    step for its route to `test/end-to-end/worst-case`.
 */
import type { AccountIndex } from '../ids.ts';
import type { CommandSource, Decision } from '../rules/command.ts';
import type { Codec } from '../schema/field.ts';
import { oneOf, type ValuesOf } from '../schema/group.ts';
import type { ChatState } from '../state/chat-state.ts';
import { AUDIT_KINDS, type AuditKind } from '../state/people.ts';
import { add } from './add.ts';
import { addBot } from './add-bot.ts';
import { grantAdmin, revokeAdmin } from './administrators.ts';
import { ban } from './ban.ts';
import { clear } from './clear.ts';
import { deletePerson } from './delete.ts';
import { deleteMessages } from './delete-messages.ts';
import { exportPerson } from './export.ts';
import { makeGuest, makeMember } from './guests.ts';
import { hook } from './hook.ts';
import { invite } from './invite.ts';
import { inviteTeam } from './invite-team.ts';
import { address, login, mail, requireSso } from './login.ts';
import { logOut } from './log-out.ts';
import type { OperatorOutcome, DeclaredOperatorCommand } from './operator-command.ts';
import { owner } from './owner.ts';
import { ssoFactor, ssoSignature } from './provider-checks.ts';
import { pushServices } from './push-services.ts';
import { push } from './push.ts';
import { registration } from './registration.ts';
import { removePicture } from './remove-picture.ts';
import { renewSecret } from './renew-secret.ts';
import { reset } from './reset.ts';
import { revoke } from './revoke.ts';
import { settings } from './settings.ts';
import { unban } from './unban.ts';
import { unhook } from './unhook.ts';
import { purgeMessages, purgeAll } from './purge-messages.ts';
import { unlinkSso } from './unlink-sso.ts';
import { welcome } from './welcome.ts';
import { operatorResult, type ChatResult } from '../state/result.ts';
import { auditChange } from '../rules/audit.ts';
import { deleteRoom, restoreRoom } from './abandoned-rooms.ts';

/**
 * All operator commands, in the order in which the command line lists them. The keys are their names in the
 * log.
 */
export const OPERATOR_COMMANDS = {
  add,
  'add-bot': addBot,
  reset,
  'log-out': logOut,
  ban,
  unban,
  delete: deletePerson,
  clear,
  unsay: purgeMessages,
  purge: purgeAll,
  'remove-picture': removePicture,
  export: exportPerson,
  registration,
  invite,
  revoke,
  welcome,
  hook,
  unhook,
  push,
  'push-services': pushServices,
  login,
  mail,
  address,
  settings,
  'grant-admin': grantAdmin,
  'revoke-admin': revokeAdmin,
  'make-guest': makeGuest,
  'make-member': makeMember,
  owner,
  'require-sso': requireSso,
  'unlink-sso': unlinkSso,
  'renew-secret': renewSecret,
  'sso-signature': ssoSignature,
  'sso-factor': ssoFactor,
  'delete-messages': deleteMessages,
  'invite-team': inviteTeam,
  'restore-room': restoreRoom,
  'delete-room': deleteRoom,
} as const satisfies { readonly [Kind in AuditKind]: DeclaredOperatorCommand<Kind> };

type Declarations = typeof OPERATOR_COMMANDS;

/** An operator command with its fields. Accounts are identified by name or ID. */
export type OperatorCommand = {
  [Kind in keyof Declarations]: { readonly kind: Kind } & ValuesOf<Declarations[Kind]['fields']>;
}[keyof Declarations];

/** The codec of operator commands. Each begins with the index of its kind in `AUDIT_KINDS`. */
export const operatorCommandCodec = oneOf(
  'operatorCommand',
  Object.fromEntries(AUDIT_KINDS.map((kind) => [kind, OPERATOR_COMMANDS[kind].fields])),
) as unknown as Codec<OperatorCommand>;

export interface OperatorRequest {
  /** The operator's name, for the audit log. */
  readonly operator: string;
  readonly command: OperatorCommand;
}

/**
 * Decides an operator command. A successful one gets an audit entry that names the operator.
 * @param administrator set if an administrator sent the command. `operator` is then their name.
 */
export function decideOperatorCommand(
  state: ChatState,
  { operator, command }: OperatorRequest,
  source: CommandSource,
  administrator?: AccountIndex,
): Decision<never> {
  const decide = OPERATOR_COMMANDS[command.kind].decide as (
    state: ChatState,
    command: OperatorCommand,
    source: CommandSource,
    operator: string,
  ) => OperatorOutcome | Decision<never>;

  const outcome = decide(state, command, source, operator);
  // An outcome with a `result` is already a decision: a refusal, or a command that had nothing to do. Neither
  // is audited.
  if ('result' in outcome) return outcome;

  const { subject, changes, note = '', count = 0, guestRoom } = outcome;
  const entry = { by: operator, what: command.kind, subject, note, administrator };
  const audit = auditChange(state, { ...entry, ...(guestRoom !== undefined && { guestRoom }) });
  return { result: operatorResult(subject, count), changes: [...changes, audit] };
}

/** Whether an operator command was carried out. `ordered` is the stored word for that. */
export const isOperatorSuccess = (
  result: ChatResult,
): result is Extract<ChatResult, { readonly kind: 'ordered' }> => result.kind === 'ordered';
