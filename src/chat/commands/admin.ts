import { changeNothing, internalCommand } from '../rules/command.ts';
import { isMentionAllName } from '../rules/logins.ts';
import { text } from '../schema/field.ts';
import { ORDERS, decideOrder, order } from '../operator/index.ts';

/** Returns the rule of an earlier version, which rejects orders of later versions as unreadable. */
const ruleOfVersion =
  (version: number): typeof decideOrder =>
  (state, ref, body, from) =>
    ORDERS[body.order.kind].since > version
      ? changeNothing({ kind: 'unreadable' })
      : decideOrder(state, ref, body, from);

/** No account can be called `all` from version 4 on. */
const rejectingNameAll =
  (rule: typeof decideOrder): typeof decideOrder =>
  (state, ref, body, from) => {
    const { order: submitted } = body;
    const decision = rule(state, ref, body, from);
    return submitted.kind === 'add' && isMentionAllName(submitted.name) && decision.result.kind === 'ordered'
      ? changeNothing({ kind: 'name-taken', name: submitted.name })
      : decision;
  };

/** Runs an order, which is an administrative command from a cluster operator, such as adding or banning a user. */
export const admin = internalCommand('operate', {
  code: 29,
  /** `by` is the operator's name, for the audit log. */
  fields: { by: text, order },
  by: 'node',
  since: 6,
  decide: rejectingNameAll(decideOrder),
  earlier: {
    3: ruleOfVersion(3),
    4: rejectingNameAll(ruleOfVersion(4)),
    5: rejectingNameAll(ruleOfVersion(5)),
  },
  newer: {
    since: 6,
    isIn: ({ order: submitted }) => submitted.kind === 'invite' && submitted.inviter !== undefined,
    until: 'an invitation cannot name a user yet',
  },
});
