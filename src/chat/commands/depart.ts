import { defineInternalCommand } from '../rules/command.ts';
import { leaveSomeRooms } from '../rules/departures.ts';
import { VERSION_WITH_DEPARTURES } from '../newest-version.ts';

/**
 * Continues removing a deleted account from its rooms, oldest account first. The leader submits this until no
 * deleted account is in a room.
 */
export const depart = defineInternalCommand('depart', {
  code: 95,
  fields: {},
  sender: 'node',
  sinceVersion: VERSION_WITH_DEPARTURES,
  decide(state) {
    const [first] = state.people.departures.ascending();
    const changes =
      first === undefined ? [] : leaveSomeRooms(state, { index: first.account, name: first.name });
    return { result: { kind: 'noted' }, changes };
  },
});
