import { refuse } from '../rules/command.ts';
import { refuseAsWelcomeRoom } from '../rules/guests.ts';
import { findRoom } from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { MAX_WELCOME_ROOMS, WELCOME } from '../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../version-table.ts';
import { defineOperatorCommand, type Parameter } from './operator-command.ts';

const ROOM = /^#[A-Za-z0-9_.-]{1,32}$/;

const roomsParameter: Parameter<string> = {
  type: 'note',
  description: "up to five, such as '#general #help'; '' for none",
};

const roomsIn = (text: string): readonly string[] => text.split(/[ ,]+/).filter((it) => it !== '');

/** Sets the rooms that new accounts join. */
export const welcome = defineOperatorCommand('welcome', {
  sinceVersion: VERSION_WITH.welcomeRooms,
  fields: { rooms: text },
  decide(state, { rooms }) {
    const names = roomsIn(rooms);
    const invalidName = names.find((it) => !ROOM.test(it));
    if (invalidName !== undefined || names.length > MAX_WELCOME_ROOMS)
      return refuse('no-such-rooms', rooms, MAX_WELCOME_ROOMS);

    for (const room of names.flatMap((it) => findRoom(state, it) ?? [])) {
      const refusal = refuseAsWelcomeRoom(state, room);
      if (refusal !== null) return refusal;
    }

    const value = names.join(' ');
    const changes = [{ kind: 'setSetting' as const, setting: { name: WELCOME, value } }];
    return { subject: value, changes, count: names.length };
  },

  validate({ rooms }, views) {
    const missing = roomsIn(rooms).filter((it) => ROOM.test(it) && !views.hasRoom(it));
    return missing.length === 0 ? null : `there is no room ${missing.join(' and no ')}`;
  },

  method: 'POST',
  path: '/welcome',
  usage: 'rooms welcome <rooms>',
  help: 'set the rooms that new accounts join',
  parameters: { rooms: roomsParameter },
  toFields: ({ rooms }) => ({ rooms }),
  formatReply: ({ subject }) =>
    subject === '' ? 'New accounts join no room.' : `New accounts join ${subject.replaceAll(' ', ', ')}.`,
});
