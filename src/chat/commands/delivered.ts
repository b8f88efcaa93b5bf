import { changeNothing, defineInternalCommand } from '../rules/command.ts';
import { whole } from '../schema/field.ts';

/**
 * Records that the client's operating system has acknowledged the connection's messages up to the sequence
 * number (ordinal) `upTo`. For a plain connection, which never sent `hello`, that counts as delivery. After
 * `hello`, a client acknowledges messages itself, so only what it collected before `hello` counts here.
 */
export const delivered = defineInternalCommand('delivered', {
  code: 6,
  fields: { upTo: whole },
  sender: 'connection',
  sinceVersion: 1,
  decide(_state, source, { upTo }) {
    const first = source.connection?.inFlight.first;
    if (first === undefined || first.ordinal > upTo) return changeNothing({ kind: 'noted' });
    // Selects the messages by how they were sent: `collect` is those fetched from the mailbox, and `either`
    // includes pushed ones.
    const sentBy = source.client === undefined ? 'either' : 'collect';
    return { result: { kind: 'noted' }, changes: [{ kind: 'deliver', at: source.at, upTo, by: sentBy }] };
  },
});
