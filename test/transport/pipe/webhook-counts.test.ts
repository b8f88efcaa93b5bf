/* The field `hooks` in the list of rooms. */

import { expect, it } from 'vitest';
import { readRoom } from '../../../src/client/rooms.ts';
import { Team } from './team.ts';

const CREATE_HOOK = 'hook|#hall|sensor|abcdefghij0123456789';

/** The line for #hall in cleo's list of rooms. */
function hallLine(team: Team): string {
  const line = team.request(team.cleo, 'rooms').find((it) => it.includes('#hall|')) ?? '';
  return line.slice(line.indexOf('#hall|'));
}

it("the list of rooms says how many of a room's members are webhooks, also to others", () => {
  const team = new Team();
  expect(hallLine(team)).not.toContain('hooks=');

  team.ann.send(CREATE_HOOK);
  expect(readRoom(hallLine(team))).toMatchObject({ members: 4, hooks: 1 });
  team.cleo.send('leave|#hall');
  expect(readRoom(hallLine(team))).toMatchObject({ role: 'none', members: 3, hooks: 1 });
});
