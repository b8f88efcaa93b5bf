/* A fuzz test: random IRC commands, each followed by a PING that must still be answered. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/raft/core/random.ts';
import { COMMANDS } from '../../../src/transport/irc/commands/index.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';

const LINES_PER_RUN = 400;

/** Parameters with a special meaning to the IRC server or to JavaScript. */
const WORDS =
  `constructor __proto__ toString hasOwnProperty ann ann123 nobody #tea #nowhere # * 0 -1 1e400 NaN %constructor,1
  %tcuihsnfdlaor,42 >1 !* +o -b +b + - LATEST BETWEEN AROUND TARGETS msgid=1 msgid=99999999999999999999 timestamp=x
  timestamp=+275760-09-13T00:00:00Z LS LIST REQ END sasl PLAIN AAAA | a|b \\ ä , a,b,,c 1 2 3 :`.split(/\s+/);
const TAGS = [
  '',
  '@label=1 ',
  '@label ',
  '@+draft/reply=1;+draft/react=x ',
  '@+reply=constructor ',
  '@;;= ',
  '@a=\\ ',
];

/** An exception in one client's command would crash the node for all users. */
test('an IRC session stays responsive after any command with random parameters', async () => {
  const names = [...COMMANDS.keys()].filter((name) => name !== 'QUIT');
  const situations = new Situations(...names.flatMap((name) => [name, `${name} #tea`]));

  const property = fc.property(fc.noBias(fc.nat()), (seed) => {
    const random = seededRandom(seed);
    const pick = (from: readonly string[]): string => from[random.below(from.length)] ?? '';
    const harness = new PipeHarness();
    harness.connect().send('1|ann|secret', 'bye');
    const ann = new SimulatedIrcClient(harness);
    ann.send('CAP REQ :labeled-response batch message-tags echo-message draft/chathistory');
    ann.logIn('ann').send('JOIN #tea', 'PRIVMSG #tea :one');
    for (let line = 0; line < LINES_PER_RUN; line += 1) {
      const words = Array.from({ length: random.below(5) }, () => pick(WORDS));
      // Most commands stop at an unknown target, so a third of the lines name a real one.
      if (random.below(3) === 0) words.unshift(pick(['#tea', 'ann']));
      const name = pick(names);
      situations.note([name, ...words.slice(0, 1)].join(' '));

      const randomLine = `${pick(TAGS)}${name} ${words.join(' ')}`;
      ann.send(randomLine, `PING ${line}`);
      // Let the rate limit recover, because it is not under test.
      harness.advance(300);
      for (let turns = 0; turns < 12; turns += 1) ann.turn();
      expect(ann.received, `run ${seed}, after ${randomLine}`).toMatch(new RegExp(` PONG \\S+ ${line}\r\n`));
    }
    expect(ann.session.state).toBe('open');
    // No refusal has shown an example of the line protocol, or referred to its documentation.
    expect(ann.received, `run ${seed}`).not.toMatch(/ as in \w+\||in the documentation/);
  });
  await assertCovering(property, randomRuns(120), situations.reached);
});
