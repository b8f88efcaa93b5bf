/* Separation is not transitive: a guest can share a room with each of two others who share none. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { NEXT } from '../../../support/next-rules.ts';
import { SEED } from '../../../support/seed.ts';
import { randomRuns } from '../../../support/test-depth.ts';
import { ChatWithGuests, namesOf } from './chat-with-guests.ts';

const GUESTS = ['gus', 'hal', 'rita'];
const ROOMS = ['#acme', '#rival'];

describe('three guests in a group conversation', () => {
  it('each list the guests with whom they share a room, and write only if no other is present', async () => {
    const losses = fc.shuffledSubarray(
      GUESTS.flatMap((guest) => [...ROOMS, 'group'].map((place) => ({ guest, place }))),
      { minLength: 5 },
    );

    const property = fc.property(losses, (steps) => {
      const chat = new ChatWithGuests(NEXT);
      const callers = new Map([
        ['gus', chat.gus],
        ['hal', chat.inviteGuest('hal', '#acme')],
        ['rita', chat.rita],
      ]);
      chat.ann.must('add|#acme|rita', 'add|#rival|gus', 'add|#rival|hal');
      const [group] = /#[\w-]+~\d+/.exec(chat.ben.must(`talk|${GUESTS.join(',')}`).reply)!;
      const places = new Map(GUESTS.map((guest) => [guest, new Set([...ROOMS, 'group'])]));
      const isIn = (guest: string, place: string): boolean => places.get(guest)!.has(place);

      for (const { guest: leaver, place } of steps) {
        callers.get(leaver)!.must(`leave|${place === 'group' ? group : place}`);
        places.get(leaver)!.delete(place);

        const present = GUESTS.filter((it) => isIn(it, 'group'));
        for (const [guest, caller] of callers) {
          const isKnown = (other: string): boolean =>
            other === guest || ROOMS.some((room) => isIn(guest, room) && isIn(other, room));
          const listed = (line: string) => GUESTS.filter((it) => namesOf(caller, line).includes(it));
          expect(listed('people'), `people of ${guest}`).toEqual(GUESTS.filter(isKnown));
          if (!present.includes(guest)) continue;

          expect(listed(`members|${group}`), `members for ${guest}`).toEqual(present.filter(isKnown));
          expect(caller.ask(`3|${group}|hello`), guest).toBe(
            present.every(isKnown) ? 'ok' : 'guests-separated',
          );
        }
      }
    });
    await fc.assert(property, { seed: SEED, numRuns: randomRuns(300) });
  });
});
