import { changeNothing, defineInternalCommand } from '../rules/command.ts';
import { isMentionAllName } from '../rules/logins.ts';
import { text } from '../schema/field.ts';
import { OPERATOR_COMMANDS, decideOperatorCommand, operatorCommandCodec } from '../operator/index.ts';

/**
 * Returns the rule as it was in an older version of the rules, which rejects the operator commands of later
 * versions as unreadable.
 */
const ruleOfVersion =
  (version: number): typeof decideOperatorCommand =>
  (state, ref, body, source) =>
    OPERATOR_COMMANDS[body.command.kind].sinceVersion > version
      ? changeNothing({ kind: 'unreadable' })
      : decideOperatorCommand(state, ref, body, source);

/** Wraps a rule so that it refuses to add an account called `all`, because `@all` mentions everyone. */
const rejectingNameAll =
  (rule: typeof decideOperatorCommand): typeof decideOperatorCommand =>
  (state, ref, body, source) => {
    const { command } = body;
    const decision = rule(state, ref, body, source);
    // `ordered` is the result kind of a successful operator command.
    const hasSucceeded = decision.result.kind === 'ordered';
    return command.kind === 'add' && isMentionAllName(command.name) && hasSucceeded
      ? changeNothing({ kind: 'name-taken', name: command.name })
      : decision;
  };

/**
 * The log entry that carries an operator command, such as adding or banning a user (see `chat/operator`). Its
 * stored kind is `operate`. It exists from version 3 of the rules on, and `decide` is its rule from version 7
 * on.
 */
export const runOperatorCommand = defineInternalCommand('operate', {
  code: 29,
  /** `operator` is the operator's name, for the audit log. */
  fields: { operator: text, command: operatorCommandCodec },
  sender: 'node',
  sinceVersion: 7,
  decide: rejectingNameAll(decideOperatorCommand),
  // The rules that `decide` replaced in version 7, keyed by the first version that used each.
  olderRules: {
    3: ruleOfVersion(3),
    4: rejectingNameAll(ruleOfVersion(4)),
    5: rejectingNameAll(ruleOfVersion(5)),
    6: rejectingNameAll(ruleOfVersion(6)),
  },
  // Version 6 added the field `inviter` to the operator command `invite`.
  extensions: {
    sinceVersion: 6,
    isUsedBy: ({ command }) => command.kind === 'invite' && command.inviter !== undefined,
    ifUnsupported: 'an invitation cannot name a user yet',
  },
});
