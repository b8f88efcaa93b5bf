import { changeNothing, internalCommand } from '../decide/command.ts';
import { whole } from '../declare/field.ts';

/**
 * The client's system has acknowledged all bytes of what was in flight to the connection up to this ordinal. To a plain connection that is delivery. A client says itself
 * what it has received; only what was collected on the connection before its `hello` counts as delivered here.
 */
export const delivered = internalCommand('delivered', {
  code: 6,
  fields: { upTo: whole },
  by: 'connection',
  since: 1,
  decide(_state, from, { upTo }) {
    const first = from.connection?.inFlight.first;
    if (first === undefined || first.ordinal > upTo) return changeNothing({ kind: 'noted' });
    const by = from.client === undefined ? 'either' : 'collect';
    return { result: { kind: 'noted' }, changes: [{ kind: 'deliver', at: from.at, upTo, by }] };
  },
});
