import { changeNothing, defineInternalCommand } from '../../rules/command.ts';
import { whole } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Records that TCP has acknowledged the connection's messages up to the sequence number (`ordinal`) `upTo`.
 * For a connection that never sent `hello`, that counts as delivery. After `hello`, a client acknowledges
 * messages itself, so only the messages that it fetched before `hello` count here.
 */
export const delivered = defineInternalCommand('delivered', {
  code: 6,
  fields: { upTo: whole },
  sender: 'connection',
  sinceVersion: VERSION_WITH.mailboxes,
  decide(_state, source, { upTo }) {
    const oldest = source.connection?.inFlight.first;
    if (oldest === undefined || oldest.ordinal > upTo) return changeNothing({ kind: 'noted' });
    // Selects the messages by how they were sent: `collect` is those fetched from the mailbox, and `either`
    // includes pushed ones.
    const sentBy = source.client === undefined ? 'either' : 'collect';
    return { result: { kind: 'noted' }, changes: [{ kind: 'deliver', at: source.at, upTo, by: sentBy }] };
  },
});
