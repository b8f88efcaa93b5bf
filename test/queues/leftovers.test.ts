/*
 * What a request leaves behind counts with its connection, or is forgotten. `TEST_SEED` selects other runs.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SimulatedIrcClient } from '../transport/irc/simulated-irc-client.ts';
import { PipeHarness } from '../transport/pipe/pipe-harness.ts';

describe('the reads of a node without connections', () => {
  it.each(['fail', 'get no answer'])(
    'are forgotten when their callers give up, if they %s',
    async (trouble) => {
      const patiences = fc.array(fc.integer({ min: 1, max: 100 }), { minLength: 1 });

      const property = fc.property(patiences, (pattern) => {
        const { log, service } = new PipeHarness().n1;
        if (trouble === 'fail') log.loseQuorum();

        // Each caller gives up after some later ones have asked. Only the first one keeps waiting.
        let asked = 0;
        let isAnswered = false;
        service.whenCurrent(
          () => false,
          () => (isAnswered = true),
        );
        for (; asked < 1_000; asked += 1) {
          const givesUpAt = asked + pattern[asked % pattern.length]!;
          service.whenCurrent(
            () => asked > givesUpAt,
            () => undefined,
          );
          if (trouble === 'fail') log.run();
        }
        expect(service.reads.size).toBeLessThanOrEqual(256);

        log.findQuorum(log.node);
        service.tick();
        log.run();
        expect([isAnswered, service.reads.size]).toEqual([true, 0]);
      });

      await fc.assert(property, { numRuns: 12 });
    },
  );
});

describe('the meter of a connection', () => {
  it('grows with each message that the kernel has accepted, until it has arrived', () => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.createUser('ann', chat.n2), chat.createUser('bob')];
    chat.unreachable.add(bob.socket);

    for (let count = 0; count < 5; count += 1) {
      const before = chat.n1.service.meter.bytes;
      ann.send('3|bob|hello');
      expect(chat.n1.service.meter.bytes).toBeGreaterThan(before);
    }

    chat.unreachable.clear();
    chat.settle();
    expect(chat.n1.service.meter.bytes).toBe(0);
  });

  it.each([
    ['refused', 'PRIVMSG #tea :'],
    ['welcome', 'MONITOR + '],
  ] as const)(
    'covers what an IRC session keeps where temporary accounts are %s, of %s',
    (temporaryAccounts, command) => {
      const chat = new PipeHarness();
      const client = new SimulatedIrcClient(chat);
      client.temporaryAccounts = temporaryAccounts;

      const texts = ['a', 'b', 'c'].map((letter) => letter.repeat(400));
      client.send('NICK ann', 'USER ann 0 * :ann', ...texts.map((text) => command + text));
      for (let turn = 0; turn < 20; turn += 1) {
        client.turn();
        chat.advance(10);
      }

      expect(client.received).toContain(' 001 ');
      expect(client.session.heldBytes).toSatisfy((bytes: number) => bytes >= 1_200 && bytes < 2_400);
    },
  );
});
