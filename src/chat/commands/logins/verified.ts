import { changeNothing, defineInternalCommand } from '../../rules/command.ts';
import { checkProof, loginProof } from '../../rules/logins.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Records that a connection has given its account's password with `verify`, which can stand in for a recent
 * sign-in (`rules/recent-sign-in.ts`). It is no new sign-in, so the login keeps its deadline and its place in
 * the list of sign-ins. Only the connection gains, because somebody else may have a copy of its client's ID.
 */
export const verified = defineInternalCommand('verified', {
  code: 118,
  fields: { proof: loginProof },
  // Repeating it does no harm, so a client's request needs no number.
  sender: 'connection',
  sinceVersion: VERSION_WITH.recentSignIns,
  decide(state, { at, login }, { proof }) {
    const account = login === null ? undefined : state.accounts.get(login);
    if (account === undefined) return changeNothing({ kind: 'not-logged-in' });
    if (checkProof(account, proof) !== 'proven') return changeNothing({ kind: 'check-again' });

    return { result: { kind: 'noted' }, changes: [{ kind: 'setVerified', at, account: account.index }] };
  },
});
