import { internalCommand } from '../decide/command.ts';
import { logIn, loginProof } from '../decide/logins.ts';
import { messageOrNone, text } from '../declare/field.ts';
import { decideLogin } from './login.ts';

/**
 * Logs in a device for a client that keeps no client ID, such as an IRC client. A new device starts reading after the message `after`, where another
 * device of the same client stopped. 0 means the default start for new devices. A later start would lose messages if the connection broke at once.
 */
export const attach = internalCommand('attach', {
  code: 67,
  fields: { id: text, proof: loginProof, after: messageOrNone },
  by: 'anyone',
  since: 4,
  decide(state, from, { id, proof, after }) {
    const { result, changes } = decideLogin(state, from, { id, proof }, logIn);
    return {
      result,
      changes: changes.map((it) => (it.kind === 'begin-device-login' ? { ...it, after } : it)),
    };
  },
});
