import { internalCommand } from '../decide/command.ts';
import { leaveSomeRooms } from '../decide/departures.ts';
import { VERSION_WITH_DEPARTURES } from '../newest-rules.ts';

/** Continues removing a deleted account from its rooms, oldest account first. The leader submits this until no deleted account is in a room. */
export const depart = internalCommand('depart', {
  code: 95,
  fields: {},
  by: 'node',
  since: VERSION_WITH_DEPARTURES,
  decide(state) {
    const [first] = state.people.departures.ascending();
    const changes =
      first === undefined ? [] : leaveSomeRooms(state, { index: first.account, name: first.name });
    return { result: { kind: 'noted' }, changes };
  },
});
