/* Requests of the guest, and of members about the guest. `world/guest-operator.ts` invites the guest. */

import type { Stream } from '../world/dice.ts';
import { certainAccount, deviceAccount, wildAccount, type Texts } from './workload.ts';

export const GUEST_ACCOUNT = 'guest';
/** The rooms to which the guest is admitted. The devices use them most. */
export const GUEST_ROOMS = ['#hall', '#den'] as const;

/** The guest's first requests after signing up, which even a short run thus checks. */
export const firstGuestLines = (texts: Texts): readonly string[] => [
  'who|on',
  ...GUEST_ROOMS.map((room) => `3|${room}|${texts.next()}`),
  'create|#own',
  '2',
  'rooms',
];

/** Asks for people and rooms that may be hidden from the guest. Its other requests are a device's. */
export function guestLine(stream: Stream, texts: Texts): string {
  const room = stream.pick(GUEST_ROOMS);
  const person = stream.pick([deviceAccount(stream.below(2)), wildAccount(stream), certainAccount(0)]);
  const roll = stream.next();
  if (roll < 0.15) return `join|${room}`;
  if (roll < 0.35) return `3|${stream.pick([room, person])}|${texts.next()}`;
  if (roll < 0.45) return `${stream.pick(['block', 'unblock', 'unblock'])}|${person}`;
  if (roll < 0.55)
    return stream.pick([`create|${room}`, `invite|${room}|${person}`, `add|${room}|${person}`]);
  return stream.pick(['2', '2', 'rooms', 'rooms', 'who', 'who|on', 'who|on', 'people', `members|${room}`]);
}

/** A member admits the guest, writes to them, removes them, or tries to give them a right. */
export function lineAboutGuest(stream: Stream, texts: Texts): string {
  const room = stream.pick(GUEST_ROOMS);
  const roll = stream.next();
  if (roll < 0.5) return `${stream.pick(['invite', 'add'])}|${room}|${GUEST_ACCOUNT}`;
  if (roll < 0.6) return `3|${GUEST_ACCOUNT}|${texts.next()}`;
  if (roll < 0.7) return `talk|d0,d1,${GUEST_ACCOUNT}`;
  if (roll < 0.85) return `${stream.pick(['remove', 'owner'])}|${room}|${GUEST_ACCOUNT}`;
  return `rank|${room}|${GUEST_ACCOUNT}|${stream.pick(['operator', 'speaker', 'banned', 'none', 'none'])}`;
}
