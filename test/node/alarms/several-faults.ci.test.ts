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

  for (const [node, report] of reports) {
    const about = (fault: keyof typeof HEADLINES) => HEADLINES[fault].map((it) => it.replace('n3', node));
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
    /** The raised alarms that the user knows of. */
    knows: new Set<string>(),
    messages: [] as string[],
    emails: [] as string[],
    lateEmails: [] as string[],
  }));

  for (let step = 0; step < 8; step += 1) {
    for (const user of users) {
      if (dice.oneIn(3)) user.isAdministrator = !user.isAdministrator;
      world.operate({ kind: user.isAdministrator ? 'grant-admin' : 'revoke-admin', name: user.name });
      if (dice.oneIn(3)) world.postponed.add(user.address);
      else world.postponed.delete(user.address);
    }
    for (const node of NODES.filter(() => dice.oneIn(2))) {
      const draw = () => dice.pick('well', 'well', 'well', 'unknown', FAULT);
      world.reports.set(
        node,
        dice.pick(null, HEALTHY, { ...HEALTHY, disk: draw(), backup: draw(), renewal: draw() }),
      );
    }
    if (dice.oneIn(2)) world.elect();

    // That is long enough for every alarm to begin or end.
    await world.pass(12);

    const administrators = users.filter((it) => it.isAdministrator);
    const verdicts = [...verdictsOf(world)];
    reached.add(amountOf('alarms at once', verdicts.filter(([verdict]) => verdict === 'faulty').length));
    for (const [verdict, [raised = '', over = '']] of verdicts) {
      const informed = administrators.filter((it) => it.knows.has(raised));
      const tell = (user: (typeof users)[number], headline: string): void => {
        user.messages.push(headline);
        user.lateEmails.push(headline);
      };

      if (verdict === 'well' && users.some((it) => it.knows.has(raised))) {
        reached.add(amountOf('informed at an end', informed.length));
        for (const user of informed) tell(user, over);
        for (const user of users) user.knows.delete(raised);
      }
      if (verdict !== 'faulty') continue;

      // The alarm forgets former administrators when it tells somebody, and so tells them again on return.
      reached.add(amountOf('administrators at an alarm', administrators.length));
      if (informed.length === administrators.length) continue;
      for (const user of users) {
        if (!user.isAdministrator) user.knows.delete(raised);
        else if (!user.knows.has(raised)) tell(user, raised);
      }
      for (const user of administrators) user.knows.add(raised);
    }

    for (const { name, address, connection, isAdministrator, messages, emails, lateEmails } of users) {
      if (!isAdministrator) lateEmails.length = 0;
      reached.add(amountOf('late emails', lateEmails.length));
      if (!world.postponed.has(address)) emails.push(...lateEmails.splice(0));

      const [gotMessages, gotEmails] = [world.headlines(connection), world.subjects(name)];
      expect(gotMessages.toSorted(), `${name}, step ${step}`).toEqual(messages.toSorted());
      expect(gotEmails.toSorted(), `${name}, step ${step}`).toEqual(emails.toSorted());

      // Both arrive in the order in which the leader has noticed the faults.
      const remaining = gotMessages.values();
      expect(gotEmails.filter((subject) => remaining.find((it) => it === subject))).toEqual(gotEmails);
    }
  }
}

it('each administrator gets each alarm once, and its end if they know of it, whatever the others get', async () => {
  const property = fc.asyncProperty(fc.noBias(fc.nat()), (seed) => check(new Dice(seed)));
  await assertCoveringAsync(property, randomRuns(180), () =>
    Object.fromEntries(REQUIRED.map((it) => [it, reached.has(it)])),
  );
});
