import { changeNothing, defineInternalCommand } from '../../rules/command.ts';
import { isMentionAllName } from '../../rules/logins.ts';
import { text } from '../../schema/field.ts';
import { OPERATOR_COMMANDS, decideOperatorCommand, operatorCommandCodec } from '../../operator/index.ts';
import { VERSIONS, VERSION_WITH } from '../../version-table.ts';

type OperatorRule = typeof decideOperatorCommand;

/** Wraps a rule so that it refuses to add an account called `all`, because `@all` mentions everyone. */
const rejectingNameAll =
  (rule: OperatorRule): OperatorRule =>
  (state, ref, body, source) => {
    const { command } = body;
    const decision = rule(state, ref, body, source);
    // `ordered` is the result kind of a successful operator command.
    const hasSucceeded = decision.result.kind === 'ordered';
    return command.kind === 'add' && isMentionAllName(command.name) && hasSucceeded
      ? changeNothing({ kind: 'name-taken', name: command.name })
      : decision;
  };

/** The rule of one version. It rejects the operator commands of later versions as unreadable. */
function ruleOfVersion(version: number): OperatorRule {
  const rule: OperatorRule = (state, ref, body, source) =>
    OPERATOR_COMMANDS[body.command.kind].sinceVersion > version
      ? changeNothing({ kind: 'unreadable' })
      : decideOperatorCommand(state, ref, body, source);

  return version >= VERSION_WITH.reservedNameAll ? rejectingNameAll(rule) : rule;
}

/** Any version can add operator commands, so each has a rule of its own. */
const versions = VERSIONS.map((it) => it.version).filter((it) => it >= VERSION_WITH.operatorCommands);
const lastVersion = Math.max(...versions);
const olderVersions = versions.filter((it) => it < lastVersion);

/**
 * The log entry that carries an operator command, such as adding or banning a user (see `chat/operator`). Its
 * stored kind is `operate`.
 */
export const runOperatorCommand = defineInternalCommand('operate', {
  code: 29,
  /** `operator` is the operator's name, for the audit log. */
  fields: { operator: text, command: operatorCommandCodec },
  sender: 'node',
  sinceVersion: lastVersion,
  decide: ruleOfVersion(lastVersion),
  olderRules: Object.fromEntries(olderVersions.map((it) => [it, ruleOfVersion(it)])),
  // The field `inviter` is newer than the operator command `invite`.
  extensions: {
    sinceVersion: VERSION_WITH.userInvitations,
    isUsedBy: ({ command }) => command.kind === 'invite' && command.inviter !== undefined,
    ifUnsupported: 'an invitation cannot name a user yet',
  },
});
