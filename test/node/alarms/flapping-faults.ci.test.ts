/* The promise of the alarms: one message and one email for each fault, and one of each when it is over. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Dice } from '../../chat/privacy/dice.ts';
import { FAULT, HEADLINES, HEALTHY, WatchedChat } from './watched-chat.ts';

it('alarms report a flapping fault once, and its end once, while leaders change and the mail server fails', async () => {
  const faults = fc.constantFrom(...(Object.keys(HEADLINES) as (keyof typeof HEADLINES)[]));
  await fc.assert(
    fc.asyncProperty(fc.nat(), faults, fc.constantFrom(10, 100), async (seed, fault, pollsPerTerm) => {
      const world = new WatchedChat();
      const ann = world.addAdministrator('ann');
      const dice = new Dice(seed);
      const faulty = fault === 'down' ? null : { ...HEALTHY, [fault]: FAULT };
      const pass = (minutes: number) =>
        world.pass(minutes, () => {
          if (dice.oneIn(pollsPerTerm)) world.elect();
          if (dice.oneIn(100)) world.isMailServerUp = !world.isMailServerUp;
        });

      world.reports.set('n3', faulty);
      await pass(13);
      for (let flap = 0; flap < 3; flap += 1) {
        world.reports.set('n3', HEALTHY);
        await pass(dice.pick(0.1, 2, 9));

        // A silence shows nothing about the other faults, and so begins their ten minutes anew.
        if (fault !== 'down' && dice.oneIn(2)) {
          world.reports.set('n3', null);
          await pass(0.3);
          world.reports.set('n3', HEALTHY);
          await pass(9);
        }
        world.reports.set('n3', faulty);
        await pass(dice.pick(0.3, 11));
      }
      expect(world.headlines(ann)).toEqual(HEADLINES[fault].slice(0, 1));

      world.reports.set('n3', HEALTHY);
      await pass(13);
      world.isMailServerUp = true;
      await world.pass(2);
      expect(world.headlines(ann)).toEqual(HEADLINES[fault]);
      expect(world.subjects('ann')).toEqual(HEADLINES[fault]);
      expect(world.chat.machine.people().alarms).toMatchObject({ all: [], emails: [] });
    }),
    { numRuns: 12 },
  );
});
