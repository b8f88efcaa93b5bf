/*
 * IRC builds long lists in short steps, and charges them to the client's rate limit. Work is measured in the
 * units of `workDone`, not in time. `budgets.turn` is the work after which a step should yield.
 *
 * IRC reply numbers: 315 end of WHO, 366 end of NAMES, 367 ban, 368 end of bans, 472 unknown mode.
 */

import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const PEOPLE = 990;
/** The number of simple commands that the rate limit allows at once. */
const BURST = 60;

const harness = new PipeHarness({}, { clientsPerAccount: 100 });
beforeAll(() => {
  // All people are online. They are members of #full, and invited to #tea.
  const ann = harness.connect();
  ann.send('1|ann|secret', 'create|#tea|open|all', 'create|#full|open|all');
  for (let index = 0; index < PEOPLE; index += 1) {
    // The names are created out of order, so that lists must be sorted.
    const name = `p${(index * 7) % PEOPLE}`;
    harness.connect().send(`1|${name}`, 'join|#full');
    ann.send(`invite|#tea|${name}`);
  }
  ann.send('rank|#tea|p1|banned');
});

function logInAnn(): SimulatedIrcClient {
  const client = new SimulatedIrcClient(harness).logIn('ann');
  for (let turns = 0; turns < 10; turns += 1) client.turn();
  // Refills the rate limit.
  harness.nowMs += 10_000;
  return client;
}

/** Runs commands while time stands still. Returns the reply, and the work of the longest step. */
function run(client: SimulatedIrcClient, ...lines: readonly string[]) {
  const from = client.received.length;
  client.send(...lines);

  let maxUnits = 0;
  while (client.session.hasWork) {
    const before = workDone();
    client.session.work(1);
    maxUnits = Math.max(maxUnits, workDone() - before);
  }

  return { reply: client.received.slice(from), maxUnits };
}

/** Each command, and a text that ends its reply. */
const LISTS = [
  ['MODE #tea +bbbb', ' 368 '],
  ['NAMES #full', ' 366 '],
  ['WHO #full', ' 315 '],
  ['WHO x*', ' 315 '],
  ['CS ACCESS #full', 'Operators of #full: ann'],
];

test.each(LISTS)('%s takes short steps', (command, end) => {
  const { reply, maxUnits } = run(logInAnn(), command);
  expect(reply).toContain(end);
  expect(maxUnits).toBeLessThan(2 * budgets.turn);
});

test.each(LISTS)('%s costs more than one command of the rate limit', (command, end) => {
  const { reply } = run(logInAnn(), ...Array<string>(BURST).fill(command));
  // Time stands still, so the limit does not refill. At a cost of one each, all would be answered.
  const answered = reply.split(end).length - 1;
  expect(answered).toBeLessThan(0.6 * BURST);
});

test('MODE lists the bans once, and all replies keep their order', () => {
  // `x` and `y` are unknown modes, and each `b` asks for the list of bans, which has only p1.
  const { reply } = run(logInAnn(), 'MODE #tea +xbby', 'CS ACCESS #full', 'PING last');
  const commands = reply
    .trimEnd()
    .split('\r\n')
    .map((line) => line.split(' ')[1]);
  expect(commands).toEqual(['472', '367', '368', '472', 'NOTICE', 'PONG']);
});

test.each(['MARKREAD bob', 'MARKREAD bob timestamp=2020-01-01T00:00:00Z', 'CHATHISTORY LATEST bob * 1'])(
  '%s does not search a direct conversation for receipts',
  (command) => {
    const client = logInAnn();
    harness.createUser('bob').send('0|bob123', '3|ann|hi');
    for (let turns = 0; turns < 3; turns += 1) client.turn();

    // `marks` finds how far others have received ann's messages, and may scan the whole conversation.
    // The node's pushes call it on the same object, so only the session's own access is recorded.
    const usedViews = new Set<string | symbol>();
    const recordingViews = new Proxy(client.session.views, {
      get(views, name) {
        usedViews.add(name);
        const value: unknown = Reflect.get(views, name);
        return typeof value === 'function' ? value.bind(views) : value;
      },
    });
    const getter = vi.spyOn(client.session, 'views', 'get').mockReturnValue(recordingViews);
    onTestFinished(() => getter.mockRestore());

    const from = client.received.length;
    client.send(command);
    for (let turns = 0; turns < 3; turns += 1) client.turn();
    expect(client.received.slice(from)).toMatch(/ (MARKREAD bob|PRIVMSG ann) /);
    expect(usedViews.size).toBeGreaterThan(0);
    expect([...usedViews]).not.toContain('marks');
  },
);
