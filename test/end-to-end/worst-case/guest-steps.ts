/* Worst-case steps (see walk.ts) for guests. Each actor becomes one, and stays in all its rooms. */

import { PASSWORD } from './sign-in-steps.ts';
import { MANY, OK, randomCode, request, type Attempt, type Step } from './steps.ts';
import { longText, person, times } from './worst-chat.ts';

/** The most people in one batch of an import. */
const IMPORTED_GUESTS = 500;

/** A step that sends lines from a new device of the actor. */
const asActor = (...lines: readonly string[]): Step => ({
  run: async ({ connect, name }) => (await connect().asDevice(name, PASSWORD)).send(lines),
  expects: OK,
});

function importGuests({ http, number }: Attempt): Promise<string> {
  const people = times(IMPORTED_GUESTS, (at) => `outsider${number}x${at}`).map((name) => ({
    origin: `slack ${name}`,
    account: 0,
    name,
    displayName: name,
    mail: '',
    passwordHash: 'x',
    forMs: 1,
  }));
  return http('POST', '/import/people', { from: 'slack', people, asGuests: true });
}

/** In the order in which they run. They close sign-up for good, and need `SECOND_FACTOR_STEPS`. */
export const GUEST_STEPS: Readonly<Record<string, Step>> = {
  "a guest's invitation to #big": {
    async run(attempt) {
      const { connect, http, name, number } = attempt;
      const code = randomCode().replaceAll(/[-_]/g, 'x');
      await http('POST', '/registration', { registration: 'invited' });
      // An earlier step made #big a welcome room, which admits no guests.
      await http('POST', '/welcome', { rooms: '' });

      // Only a room operator may invite a guest, so the actor is an administrator for this step.
      await http('POST', `/people/${name}/admin`, {});
      await asActor(`admin|invite-guest|${code}|#big|${'é'.repeat(200)}`).run(attempt);
      const replies = await connect().send([`register|${code}|visitor${number}|${PASSWORD}`]);
      await http('DELETE', `/people/${name}/admin`);
      return replies;
    },
    expects: OK,
  },
  'importing guests': request(importGuests),
  // Each room's line has its number of guests.
  'the lists of a member among guests': asActor('chats', 'rooms', 'members|#big', 'people'),

  'POST /people/:name/guest': request(({ http, name }) => http('POST', `/people/${name}/guest`, {})),
  'the people whom a guest knows': asActor('2', 'people', 'people|nobody', 'who', 'members|#big'),
  'the lists of a guest': asActor('chats', 'rooms', 'activity', 'activity-unread', 'threads'),
  "a guest's searches": asActor('search|nowhere', 'find|nowhere', `find|from:${person(15_999)}`),
  // The recipients share no direct conversation with the guest, so the rules search for a common room.
  "a guest's messages": asActor(...times(MANY, (at) => `3|${person(9_900 + at)}|${longText(at)}`)),
  'the presence of strangers to a guest': {
    async run({ connect, name }) {
      const guest = await connect().asDevice(name, PASSWORD);
      await guest.send(['who|on']);
      await connect().send(times(MANY, (at) => `0|${person(15_000 + at)}123`));
      return guest.send(['blocked']);
    },
    expects: OK,
  },
  'DELETE /people/:name/guest': request(({ http, name }) => http('DELETE', `/people/${name}/guest`)),
};
