import { defineInternalCommand } from '../../rules/command.ts';
import { loginProof } from '../../rules/logins.ts';
import { messageOrNone, text } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { decideLogin } from '../logins/login.ts';

/**
 * Logs in a client that keeps no client ID, such as an IRC client, as a new device. `proof` is the result of
 * the node's password check.
 *
 * The device starts reading after the message `after`, where the client's previous device stopped; 0 selects
 * the default. The position is part of the login, because setting it later would lose messages if the
 * connection broke in between.
 */
export const attach = defineInternalCommand('attach', {
  code: 67,
  fields: { id: text, proof: loginProof, after: messageOrNone },
  sender: 'anyone',
  sinceVersion: VERSION_WITH.loginWithPosition,
  decide(state, source, { id, proof, after }) {
    const { result, changes } = decideLogin(state, source, { id, proof });
    return {
      result,
      changes: changes.map((it) => (it.kind === 'beginDeviceLogin' ? { ...it, after } : it)),
    };
  },
});
