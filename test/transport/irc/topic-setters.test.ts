/*
 * The chat stores no author with a topic. The IRC server finds it by searching the room's last 500 lines, and
 * caches the result.
 *
 * IRC reply numbers: 332 topic, 333 topic setter and time.
 */

import { expect, test, vi } from 'vitest';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

/** Sends TOPIC and returns the reply. */
function requestTopic(client: SimulatedIrcClient): string {
  const from = client.received.length;
  client.send('TOPIC #tea');
  for (let turns = 0; turns < 3; turns += 1) client.turn();
  return client.received.slice(from);
}

test('TOPIC names the setter and time of a recent change, and searches only once for an old one', () => {
  const harness = new PipeHarness();
  const zoe = harness.connect();
  zoe.send('1|ann|secret', '1|zoe|secret', 'create|#tea|open|all', 'topic|#tea|green');
  const logInAnn = (): SimulatedIrcClient => {
    const ann = new SimulatedIrcClient(harness).logIn('ann');
    ann.send('JOIN #tea');
    for (let turns = 0; turns < 8; turns += 1) ann.turn();
    return ann;
  };
  expect(requestTopic(logInAnn())).toMatch(/ 332 ann #tea :green\r\n\S+ 333 ann #tea zoe \d+\r\n$/);

  // Push the topic change out of the lines that are searched.
  zoe.send(...Array.from({ length: 600 }, (_, n) => `3|#tea|line ${n}`));
  const pageReads = vi.spyOn(harness.cluster.machine.conversations(), 'page');
  const ann = logInAnn();
  expect(requestTopic(ann)).toMatch(/ 332 ann #tea :green\r\n$/);
  expect(pageReads.mock.calls.length, 'the first search').toBeGreaterThanOrEqual(5);

  pageReads.mockClear();
  expect(requestTopic(ann)).toMatch(/ 332 ann #tea :green\r\n$/);
  expect(pageReads).not.toHaveBeenCalled();

  // Only the new lines are searched.
  zoe.send('3|#tea|one more');
  expect(requestTopic(ann)).toMatch(/ 332 ann #tea :green\r\n$/);
  expect(pageReads).toHaveBeenCalledOnce();

  zoe.send('topic|#tea|black');
  expect(requestTopic(ann)).toMatch(/ 333 ann #tea zoe \d+\r\n/);
});
