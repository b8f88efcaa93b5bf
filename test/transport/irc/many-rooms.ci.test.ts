/*
 * A command that visits all of a user's conversations must not block the node. Lookups in the state's tables
 * stand for work, and are counted for each step of the session.
 *
 * `session.work(1)` does a single step.
 *
 * IRC reply numbers: 318 end of WHOIS, 323 end of LIST, 337 end of invitations.
 */

import { afterEach, beforeAll, expect, test, vi } from 'vitest';
import { RecordTable } from '../../../src/chat/state/containers/copy-on-write.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const GROUP_CONVERSATIONS = 1_200;
const USERS = 50;

let harness: PipeHarness;
let ann: SimulatedIrcClient;

/** Lets the rate limit recover, and the client finish its work. */
function settle(): void {
  for (let turns = 0; turns < 100; turns += 1) {
    harness.advance(1_000);
    ann.turn();
  }
}

beforeAll(() => {
  harness = new PipeHarness({ commandBurst: 100_000 });
  harness.connect().send('1|ann|secret', 'bye');
  const users = Array.from({ length: USERS }, (_, at) => harness.createUser(`p${at}`));
  // Each user starts 24 group conversations (`talk`), each with ann and a different third user.
  for (const [at, user] of users.entries())
    user.send(
      ...Array.from(
        { length: GROUP_CONVERSATIONS / USERS },
        (_, offset) => `talk|ann,p${(at + offset + 1) % USERS}`,
      ),
    );
  ann = new SimulatedIrcClient(harness, harness.n1);
  ann.logIn('ann');
  settle();
});

afterEach(() => vi.restoreAllMocks());

test.each([
  ['WHOIS p0', ' 318 '],
  ['INVITE', ' 337 '],
  ['LIST', ' 323 '],
])('%s is split into several steps for a user in 1,200 group conversations', (command, lastNumeric) => {
  settle();
  expect(ann.session.rooms.all).toHaveLength(GROUP_CONVERSATIONS);
  const lookups = vi.spyOn(RecordTable.prototype, 'get');
  const before = ann.received.length;
  const lookupsPerStep: number[] = [];
  ann.send(command);
  while (ann.session.hasWork) {
    lookups.mockClear();
    ann.session.work(1);
    lookupsPerStep.push(lookups.mock.calls.length);
  }
  settle();
  expect(ann.received.slice(before)).toContain(lastNumeric);
  // The lower bound shows that the spy sees the work. The upper bound shows that no step visits every
  // conversation.
  expect(Math.max(...lookupsPerStep)).toBeGreaterThan(100);
  expect(Math.max(...lookupsPerStep)).toBeLessThan(GROUP_CONVERSATIONS);
});
