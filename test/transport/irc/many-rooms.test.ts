import { afterEach, beforeAll, expect, test, vi } from 'vitest';
import { RecordTable } from '../../../src/chat/state/containers/copy-on-write.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const GROUP_CONVERSATIONS = 1_200;
const PEOPLE = 50;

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
  const people = Array.from({ length: PEOPLE }, (_, at) => harness.createUser(`p${at}`));
  for (const [at, person] of people.entries())
    person.send(
      ...Array.from(
        { length: GROUP_CONVERSATIONS / PEOPLE },
        (_, it) => `talk|ann,p${(at + it + 1) % PEOPLE}`,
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
])('%s is split into several steps for a user in 1,200 group conversations', (command, end) => {
  settle();
  expect(ann.session.rooms.all).toHaveLength(GROUP_CONVERSATIONS);
  const lookups = vi.spyOn(RecordTable.prototype, 'get');
  const before = ann.received.length;
  const counts: number[] = [];
  ann.send(command);
  while (ann.session.hasWork) {
    lookups.mockClear();
    ann.session.work(1);
    counts.push(lookups.mock.calls.length);
  }
  settle();
  expect(ann.received.slice(before)).toContain(end);
  expect(Math.max(...counts)).toBeGreaterThan(100);
  expect(Math.max(...counts)).toBeLessThan(GROUP_CONVERSATIONS);
});
