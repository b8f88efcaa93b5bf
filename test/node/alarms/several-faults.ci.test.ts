/*
 * The alarms with any number of faults, reporting nodes and administrators. The steps alone decide who must
 * read what. `flapping-faults.ci.test.ts` has the timing of one fault.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Dice } from '../../chat/privacy/dice.ts';
import { amountOf, everyAmountOf, Situations } from '../../chat/situations.ts';
import { assertCoveringAsync } from '../../support/assert-covering.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { FAULT, HEADLINES, HEALTHY, WatchedChat } from './watched-chat.ts';

const NODES = ['n1', 'n2', 'n3'];
const USERS = ['ann', 'bob', 'eve'];
type Verdict = 'faulty' | 'well' | 'unknown';

const reached = new Situations();
const REQUIRED = [
  'administrators at an alarm',
  'alarms at once',
  'informed at an end',
  'late emails',
].flatMap(everyAmountOf);

/** What the members' reports say about each fault, with its two headlines. */
function* verdictsOf({ reports }: WatchedChat): Generator<[Verdict, readonly string[]]> {
  const verdictOf = (check: string | object = 'unknown') =>
    (typeof check === 'string' ? check : 'faulty') as Verdict;

  for (const node of NODES) {
    const about = (fault: keyof typeof HEADLINES) => HEADLINES[fault].map((it) => it.replace('n3', node));
    const report = reports.get(node);
    if (report === undefined) {
      for (const fault of ['down', 'disk', 'backup'] as const)
        yield ['well', [about(fault)[0]!, `Alarm over: ${node} is no longer a member`]];
      continue;
    }

    yield [verdictOf(report?.down ?? FAULT), about('down')];
    yield [verdictOf(report?.disk), about('disk')];
    yield [verdictOf(report?.backup), about('backup')];
  }

  const renewals = new Set(Array.from(reports.values(), (it) => verdictOf(it?.renewal)));
  yield [(['faulty', 'unknown', 'well'] as const).find((it) => renewals.has(it))!, HEADLINES.renewal];
}

async function check(dice: Dice): Promise<void> {
  const world = new WatchedChat();
  const users = USERS.map((name) => ({
    name,
    address: `${name}@example.com`,
    connection: world.addAdministrator(name),
    isAdministrator: true,
    hasMissedAny: false,
    /** The raised alarms that the user knows of. */
    knows: new Set<string>(),
    messages: [] as string[],
    emails: [] as string[],
    lateMessages: [] as string[],
    lateEmails: [] as string[],
  }));

  for (let step = 0; step < 8; step += 1) {
    // A node is removed with any alarms, or after a silence that is too short to raise one.
    const removed = dice.oneIn(4) ? dice.pick('n2', 'n3') : '';
    if (world.reports.get(removed) === HEALTHY) {
      world.reports.set(removed, null);
      await world.pass(1);
    }

    for (const user of users) {
      // Nobody returns to the role during an alarm that they know of, which could then be repeated.
      const mayChange = user.isAdministrator || user.knows.size === 0;
      if (mayChange && dice.oneIn(3)) user.isAdministrator = !user.isAdministrator;
      world.operate({ kind: user.isAdministrator ? 'grant-admin' : 'revoke-admin', name: user.name });
    }
    for (const node of NODES.filter(() => dice.oneIn(2))) {
      const draw = () => dice.pick('well', 'well', 'well', 'unknown', FAULT);
      world.reports.set(
        node,
        dice.pick(null, HEALTHY, { ...HEALTHY, disk: draw(), backup: draw(), renewal: draw() }),
      );
    }
    world.reports.delete(removed);
    if (dice.oneIn(2)) world.elect();

    const messagesWait = dice.oneIn(4);
    world.losesCommand = (kind) =>
      kind === 'alarm-message' ? messagesWait : dice.oneIn(kind === 'alarm-emailed' ? 3 : 20);

    // Every alarm begins or ends within eleven minutes. Until then, any email can be postponed.
    const outcomes = new Map(
      users.map(({ address }) => [address, dice.weighted({ taken: 5, 'not-now': 3, refused: 1 })]),
    );
    world.outcomeFor = (address) => (dice.oneIn(4) ? 'not-now' : outcomes.get(address)!);
    await world.pass(11);
    world.outcomeFor = (address) => outcomes.get(address)!;
    await world.pass(2);

    const administrators = users.filter((it) => it.isAdministrator);
    const verdicts = [...verdictsOf(world)];
    reached.add(amountOf('alarms at once', verdicts.filter(([verdict]) => verdict === 'faulty').length));
    for (const [verdict, [raised = '', over = '']] of verdicts) {
      const informed = administrators.filter((it) => it.knows.has(raised));
      const tell = (user: (typeof users)[number], headline: string): void => {
        user.lateMessages.push(headline);
        user.lateEmails.push(headline);
      };

      if (verdict === 'well' && users.some((it) => it.knows.has(raised))) {
        reached.add(amountOf('informed at an end', informed.length));
        for (const user of informed) tell(user, over);
        for (const user of users) user.knows.delete(raised);
      }
      if (verdict !== 'faulty') continue;

      reached.add(amountOf('administrators at an alarm', administrators.length));
      for (const user of administrators) if (!user.knows.has(raised)) tell(user, raised);
      for (const user of administrators) user.knows.add(raised);
    }

    const { all } = world.chat.machine.people().alarms;
    expect(all.filter(({ node }) => node !== '' && !world.reports.has(node))).toEqual([]);
    expect(new Set(world.emails.map(({ id }) => id)).size).toBe(world.emails.length);

    for (const user of users) {
      const { name, address, connection, isAdministrator, messages, emails, lateMessages, lateEmails } = user;

      // What waits for a former administrator is dropped when its turn comes.
      user.hasMissedAny ||= !isAdministrator && lateMessages.length + lateEmails.length > 0;
      const dueMessages = messagesWait ? [] : lateMessages.splice(0);
      if (isAdministrator) messages.push(...dueMessages);
      else lateEmails.length = 0;
      reached.add(amountOf('late emails', lateEmails.length));
      const outcome = outcomes.get(address);
      const dueEmails = outcome === 'not-now' ? [] : lateEmails.splice(0);
      if (outcome === 'taken') emails.push(...dueEmails);
      else user.hasMissedAny ||= dueEmails.length > 0;

      const [gotMessages, gotEmails] = [world.headlines(connection), world.subjects(name)];
      expect(gotMessages.toSorted(), `${name}, step ${step}`).toEqual(messages.toSorted());
      expect(gotEmails.toSorted(), `${name}, step ${step}`).toEqual(emails.toSorted());

      // Both arrive in the order in which the leader has noticed the faults.
      if (!user.hasMissedAny && lateMessages.length + lateEmails.length === 0)
        expect(gotMessages).toEqual(gotEmails);
    }
  }
}

it('each administrator gets each alarm once, and its end if they know of it, whatever the others get', async () => {
  const property = fc.asyncProperty(fc.noBias(fc.nat()), (seed) => check(new Dice(seed)));
  await assertCoveringAsync(property, randomRuns(240), () =>
    Object.fromEntries(REQUIRED.map((it) => [it, reached.has(it)])),
  );
});
