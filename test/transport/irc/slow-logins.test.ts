/*
 * IRC logins must survive slow password checks, concurrent logins and a missing leader.
 *
 * IRC reply numbers: 001 welcome, 903 SASL succeeded, 904 SASL failed. The 900s are SASL results.
 */

import { expect, test } from 'vitest';
import { LOGIN_TIMEOUT_MS } from '../../../src/transport/irc/registration.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const USERS = 50;
/** How long each password check takes. The node runs a few at a time. */
const ROUND_MS = 1_900;

test('50 simultaneous logins all succeed when password checks are slow', () => {
  const harness = new PipeHarness();
  const nicks = Array.from({ length: USERS }, (_, index) => `p${index}`);
  for (const nick of nicks) harness.connect().send(`1|${nick}|secret`, 'bye');
  harness.n1.passwords = 'by-hand';
  const clients = nicks.map((nick) => new SimulatedIrcClient(harness).logIn(nick));

  // In each round, the password checks that the node has begun are counted and completed.
  let checked = 0;
  for (let passedMs = 0; passedMs < LOGIN_TIMEOUT_MS; passedMs += ROUND_MS) {
    harness.advance(ROUND_MS);
    checked += harness.n1.output.passwords.length;
    harness.n1.answerPasswords();
    for (const client of clients) client.turn();
  }
  for (const client of clients) client.turn();

  // No client lacks the SASL success and the welcome, and none has an error.
  const outputs = clients.map(({ received }) => received);
  expect(outputs.filter((text) => !/ 903 .* 001 /s.test(text) || /ERROR| 904 /.test(text))).toEqual([]);
  expect(checked, 'each password is checked once').toBe(USERS);
});

test('simultaneous logins to one account do not disconnect each other, on one node or two', () => {
  // The harness's last argument is the list of nodes in the cluster's configuration.
  const configured = ['n1', 'n2'].map((id) => ({ id, client: '' }));
  const harness = new PipeHarness({}, {}, undefined, undefined, configured);
  harness.connect().send('1|ann|secret', 'bye');
  const { n1, n2 } = harness;
  const clients = [n1, n1, n2, n2].map((node) => new SimulatedIrcClient(harness, node).logIn('ann'));
  for (let turns = 0; turns < 10; turns += 1) for (const client of clients) client.turn();
  const outputs = clients.map(({ received }) => received);
  expect(outputs.filter((text) => !/ 001 /.test(text) || /ERROR/.test(text))).toEqual([]);
});

test('SASL fails with "no leader" after a wait when the node has lost its majority', () => {
  const harness = new PipeHarness();
  harness.connect().send('1|ann|secret', 'bye');
  harness.n1.log.loseQuorum();
  const ann = new SimulatedIrcClient(harness).logIn('ann');
  const pass = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      harness.advance(500);
      ann.turn();
    }
  };

  // Without a leader, a login is retried for 24 seconds.
  pass(20_000);
  expect(ann.received).not.toMatch(/ 90[34] /);
  pass(20_000);
  expect(ann.received).toMatch(/ 904 ann :SASL authentication failed: .*no leader/);
});
