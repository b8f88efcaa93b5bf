/*
 * Property tests: the client runs random schedules of traffic and faults against a fake cluster. Every
 * command must take effect once, and every incoming message must be shown once. Command 0 logs in, and 3
 * sends a message.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ClientMachineOptions } from '../../src/client/client-types.ts';
import { DrivenClient, clientOptions } from './driven-client.ts';
import { FakeCluster, type CommandOutcome } from './fake-cluster.ts';
import { Situations } from '../support/generated-runs.ts';
import { assertCovering } from '../support/assert-covering.ts';

/**
 * One step of a schedule. `incoming` sends the account a message from another user. `to-node` and `to-client`
 * deliver part of the pending text. `cut` breaks the connection, and `abandoned` settles the text left on a
 * broken one. `next-outcome` scripts the cluster's response to the next command. `restart` restarts the
 * client from its saved state. With `read-on` the user starts or finishes reading a message, and with
 * `answer` replies to it.
 */
type Step =
  | { readonly kind: 'send' }
  | { readonly kind: 'query' }
  | { readonly kind: 'login'; readonly id: string }
  | { readonly kind: 'incoming'; readonly id: string }
  | { readonly kind: 'to-node'; readonly characters: number }
  | { readonly kind: 'to-client'; readonly characters: number }
  | { readonly kind: 'cut' }
  | { readonly kind: 'abandoned'; readonly how: 'arrives' | 'is lost' }
  | { readonly kind: 'kill'; readonly node: string }
  | { readonly kind: 'revive'; readonly node: string }
  | { readonly kind: 'wait'; readonly ms: number }
  | { readonly kind: 'next-outcome'; readonly outcome: CommandOutcome }
  | { readonly kind: 'restart' }
  | { readonly kind: 'read-on' }
  | { readonly kind: 'answer' };

const account = fc.constantFrom('ann123', 'bob123');
const node = fc.constantFrom('n1', 'n2', 'n3');
const characters = fc.oneof(fc.integer({ min: 1, max: 60 }), fc.constant(10_000));

const faults: fc.Arbitrary<Step>[] = [
  fc.constant<Step>({ kind: 'cut' }),
  fc.record({ kind: fc.constant('kill' as const), node }),
  fc.record({ kind: fc.constant('revive' as const), node }),
  fc.record({ kind: fc.constant('wait' as const), ms: fc.integer({ min: 1, max: 8_000 }) }),
  fc.record({
    kind: fc.constant('abandoned' as const),
    how: fc.constantFrom('arrives' as const, 'is lost' as const),
  }),
];

const traffic: fc.Arbitrary<Step>[] = [
  fc.constant<Step>({ kind: 'send' }),
  fc.record({ kind: fc.constant('incoming' as const), id: account }),
  fc.record({ kind: fc.constant('to-node' as const), characters }),
  fc.record({ kind: fc.constant('to-client' as const), characters }),
];

const logins = fc.record({ kind: fc.constant('login' as const), id: account });
const readings = fc.constantFrom<Step>({ kind: 'read-on' }, { kind: 'answer' });
const queries = fc.constant<Step>({ kind: 'query' });
const restarts = fc.constant<Step>({ kind: 'restart' });
const refusals = fc.record({
  kind: fc.constant('next-outcome' as const),
  outcome: fc.constantFrom<CommandOutcome>(
    'unavailable',
    'busy',
    'unknown, not done',
    'unknown, done',
    'mute',
  ),
});

/**
 * Schedules of traffic, faults, and `more` kinds of steps. Traffic has double weight, so that faults tend to
 * hit data in flight.
 */
const steps = (more: readonly fc.Arbitrary<Step>[]): fc.Arbitrary<readonly Step[]> =>
  fc.array(fc.oneof(...traffic, ...traffic, ...faults, ...more), { maxLength: 120, size: 'max' });

/** A limit on the commands in flight that no schedule reaches. */
const MANY_IN_FLIGHT = 256;

interface Run {
  readonly cluster: FakeCluster;
  readonly client: DrivenClient;
  /** The sends that should have taken effect, in order. */
  readonly sent: readonly string[];
}

/** Checks schedules with `more` kinds of steps, until connections have broken at all the risky moments. */
async function assertForSchedules(
  more: readonly fc.Arbitrary<Step>[],
  check: (schedule: readonly Step[]) => void,
): Promise<void> {
  situations = newSituations();
  await assertCovering(fc.property(steps(more), check), 300, situations.reached);
}

const newSituations = () =>
  new Situations(
    'a cut with a command on its way',
    'a cut with a reply on its way',
    'a cut with unacknowledged messages',
    'a late command on an abandoned connection',
    'all nodes down',
  );
/** The situations that the current test has reached. */
let situations = newSituations();

function noteSituations(step: Step, { wire, abandoned, down, machine }: DrivenClient): void {
  // Commands and replies begin with their number, as in `#7|`.
  if (step.kind === 'cut' && wire !== null) {
    situations.note('a cut with a command on its way', wire.toNode.includes('#'));
    situations.note('a cut with a reply on its way', /^#\d/m.test(wire.connection.output));
    situations.note('a cut with unacknowledged messages', machine.savedState().shown.length > 0);
  }
  if (step.kind === 'abandoned' && step.how === 'arrives')
    situations.note('a late command on an abandoned connection', abandoned[0]?.toNode.includes('#') === true);
  situations.note('all nodes down', down.size === 3);
}

/** Runs the schedule, then clears all faults and lets the client finish. */
function run(
  schedule: readonly Step[],
  maxInFlight: number,
  acknowledge: ClientMachineOptions['acknowledge'] = 'when-shown',
  pipelining: ClientMachineOptions['pipelining'] = 'all',
): Run {
  const cluster = new FakeCluster();
  const client = new DrivenClient(cluster, {
    ...clientOptions({ maxInFlight, helloAfterReplies: 3, ackAfterMessages: 3 }),
    acknowledge,
    pipelining,
  });
  const sent: string[] = [];
  let login = 'ann123';
  let textCount = 0;
  client.command(`0|${login}`);

  for (const step of schedule) {
    noteSituations(step, client);
    switch (step.kind) {
      case 'send':
        sent.push(`${login}: text ${textCount}`);
        client.command(`3|zoe|text ${textCount++}`);
        break;
      case 'query':
        client.command(`history|${login}|${sent.length}`);
        break;
      case 'login':
        login = step.id;
        client.command(`0|${login}`);
        break;
      case 'incoming':
        cluster.give(step.id, `gift ${cluster.given.length}`);
        break;
      case 'to-node':
        client.deliverToNode(step.characters);
        break;
      case 'to-client':
        client.deliverToClient(step.characters);
        break;
      case 'cut':
        client.cut();
        break;
      case 'abandoned':
        client.settleAbandoned(step.how);
        break;
      case 'kill':
        client.kill(step.node);
        break;
      case 'revive':
        client.down.delete(step.node);
        break;
      case 'wait':
        client.tick(step.ms);
        break;
      case 'next-outcome':
        cluster.nextOutcomes.push(step.outcome);
        break;
      case 'restart':
        client.restart();
        break;
      case 'read-on':
        client.advanceReading();
        break;
      case 'answer':
        if (client.answer(`3|zoe|text ${textCount}`)) sent.push(`${login}: text ${textCount++}`);
        break;
      default:
        step satisfies never;
    }
  }

  client.heal();
  // Logs in to each account once more, to receive the rest of its mailbox.
  for (const id of ['ann123', 'bob123']) {
    client.command(`0|${id}`);
    client.heal();
  }
  return { cluster, client, sent };
}

/** `given` has the texts of all `incoming` steps, and `shown` those that the client passed on to its user. */
function expectEachMessageShownOnce({ client, cluster }: Run): void {
  expect(client.shown.toSorted()).toEqual(cluster.given.toSorted());
}

describe('exactly-once delivery under node and network faults', () => {
  it('applies commands once and in order, and emits each reply and message once', async () => {
    await assertForSchedules([], (schedule) => {
      const outcome = run(schedule, MANY_IN_FLIGHT);
      expect(outcome.cluster.sends).toEqual(outcome.sent);
      const requestIds = outcome.client.replies.map(({ ticket }) => ticket);
      expect(new Set(requestIds).size).toBe(requestIds.length);
      expect(outcome.client.replies.every(({ code }) => code === 'ok')).toBe(true);
      expectEachMessageShownOnce(outcome);
    });
  });

  it('applies commands and shows messages once while the client switches accounts', async () => {
    await assertForSchedules([logins], (schedule) => {
      const outcome = run(schedule, MANY_IN_FLIGHT);
      expect(outcome.cluster.sends).toEqual(outcome.sent);
      expectEachMessageShownOnce(outcome);
    });
  });

  it('preserves order through temporary refusals with one command in flight', async () => {
    await assertForSchedules([refusals, logins], (schedule) => {
      const outcome = run(schedule, 1);
      expect(outcome.cluster.sends).toEqual(outcome.sent);
      expectEachMessageShownOnce(outcome);
    });
  });

  it('applies commands once, for the right account, through refusals with many in flight', async () => {
    await assertForSchedules([refusals, logins], (schedule) => {
      const outcome = run(schedule, MANY_IN_FLIGHT);
      // A later command can overtake a refused one, so the order is not checked.
      expect(outcome.cluster.sends.toSorted()).toEqual(outcome.sent.toSorted());
      expectEachMessageShownOnce(outcome);
    });
  });

  it('keeps writes in order, and runs each query after the earlier writes, if it pipelines queries', async () => {
    await assertForSchedules([queries, queries, refusals, logins, restarts], (schedule) => {
      const outcome = run(schedule, 4, 'when-shown', 'queries');
      expect(outcome.cluster.sends).toEqual(outcome.sent);
      expectEachMessageShownOnce(outcome);

      // A query names the login and the number of sends when it was issued, and its reply those when it ran.
      for (const { line, text } of outcome.client.replies.filter((it) => it.line.startsWith('history|'))) {
        const [, loginAtRequest, sendsAtRequest] = line.split('|');
        const [login, sends] = text.split(' ');
        expect(login).toBe(loginAtRequest);
        expect(Number(sends)).toBeGreaterThanOrEqual(Number(sendsAtRequest));
      }
    });
  });

  it('loses and duplicates nothing across restarts from the saved state', async () => {
    await assertForSchedules([restarts, logins], (schedule) => {
      const outcome = run(schedule, MANY_IN_FLIGHT);
      expect(outcome.cluster.sends).toEqual(outcome.sent);
      expectEachMessageShownOnce(outcome);
    });
  });

  it('delivers each message once if it is acknowledged only after being read', async () => {
    await assertForSchedules([readings, readings, readings, restarts, logins], (schedule) => {
      const { client, cluster, sent } = run(schedule, MANY_IN_FLIGHT, 'when-read');
      expect(cluster.sends).toEqual(sent);
      expect(client.read.toSorted()).toEqual(cluster.given.toSorted());
    });
  });
});
