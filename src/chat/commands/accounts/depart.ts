import { defineInternalCommand } from '../../rules/command.ts';
import { leaveSomeRooms } from '../../rules/departures.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * A deleted account leaves its rooms a few at a time, so that no command takes long. This command does the
 * next few for the oldest such account. The leader submits it until no deleted account is in a room.
 */
export const depart = defineInternalCommand('depart', {
  code: 95,
  fields: {},
  sender: 'node',
  sinceVersion: VERSION_WITH.departures,
  decide(state) {
    const [next] = state.people.departures.ascending();
    const changes = next === undefined ? [] : leaveSomeRooms(state, { index: next.account, name: next.name });
    return { result: { kind: 'noted' }, changes };
  },
});
