/*
 * Tests the error that an IRC client gets when an operator has banned its account.
 *
 * IRC reply numbers: 464 wrong password.
 */

import { expect, test } from 'vitest';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

test('IRC login to a banned account fails with the reason for the ban, not a password hint', () => {
  const harness = new PipeHarness();
  harness.connect().send('1|bob|secret', 'bye');
  const ban = { kind: 'ban', name: 'bob', note: 'spam' } as const;
  harness.n1.service.nodeCommands.operate('operator', ban, () => undefined);
  harness.settle();
  const bob = new SimulatedIrcClient(harness);
  bob.send('PASS secret', 'NICK bob', 'USER bob 0 * :bob');
  for (let turns = 0; turns < 12; turns += 1) bob.turn();
  expect(bob.received).toMatch(/ 464 bob :an operator has closed this account: spam\r\n/);
});
