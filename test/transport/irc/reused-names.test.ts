/*
 * The name of a deleted room or account can be taken again. What IRC has cached about the earlier one must
 * not show in the later one. These tests use rules that reserve no names, so that they need not wait.
 *
 * `nodes.logIn(name, node)` opens an IRC connection on node 0 or 1, and `nodes.ask` sends lines on one and
 * returns the reply. `nodes.signUp` creates an account, and returns its connection on the pipe protocol. A
 * room is deleted when its last member leaves.
 *
 * IRC reply numbers: 311 user, 312 time of the last quit, 333 topic setter, 341 invitation sent.
 *
 * A client in `nodes.paused` does no work. `nodes.connectTemporary` connects a client without a password with
 * the user name "visitor" and the real name "A Visitor". `nodes.receive(node, event)` delivers an event as if
 * another node had sent it.
 */

import { describe, expect, it } from 'vitest';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { AbandonedAccounts } from '../../../src/transport/irc/abandoned-accounts.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcNodes } from './simulated-irc-nodes.ts';

const WITHOUT_RESERVATIONS = VERSION_WITH.reservedNames - 1;
const nodesWith = (version: number): SimulatedIrcNodes =>
  new SimulatedIrcNodes(new PipeHarness({}, {}, NEXT_RULES.slice(0, version)));

/** A read mark, as `MARKREAD` sets and shows it. Without one, `MARKREAD` shows `*`. */
const MARK = 'timestamp=2025-01-01T00:00:00.000Z';

// IRC caches who set a topic. eve must be named for her own topic, or she would learn that she has guessed
// zoe's.
describe.each(['the secret', 'a wrong guess'])('the setter of the topic "%s"', (guess) => {
  it('is named in a room that has taken the name of a hidden one', async () => {
    const nodes = nodesWith(WITHOUT_RESERVATIONS);
    nodes.signUp('zoe', 'create|#board|invited|all');
    await nodes.ask(await nodes.logIn('zoe'), 'TOPIC #board :the secret', 'PART #board');

    nodes.signUp('eve', 'create|#board', `topic|#board|${guess}`);
    expect((await nodes.logIn('eve')).received).toContain(' 333 eve #board eve ');
  });

  // The search for a topic's setter covers 500 lines, so it finds zoe's line only in the first case.
  it.each([0, 600])('is named if a hidden topic of the same room was %i lines old', async (lines) => {
    const nodes = nodesWith(WITHOUT_RESERVATIONS);
    const zoe = nodes.signUp('zoe', 'create|#board|open', 'topic|#board|the secret');
    zoe.send(...Array<string>(lines).fill('3|#board|hello'));
    await nodes.ask(await nodes.logIn('zoe'), 'QUIT');

    zoe.send('topic|#board|public');
    const eve = nodes.signUp('eve', 'join|#board');
    zoe.send('rank|#board|eve|operator');
    eve.send(`topic|#board|${guess}`);
    expect((await nodes.logIn('eve')).received).toContain(' 333 eve #board eve ');
  });
});

describe.each([
  ['the same node', 0],
  ['another node', 1],
])('after an event on %s', (_, node) => {
  it('a read mark does not pass to a later account', async () => {
    const nodes = nodesWith(WITHOUT_RESERVATIONS);
    nodes.signUp('bob');
    const ann = nodes.signUp('ann');

    await nodes.ask(await nodes.logIn('ann', node), `MARKREAD bob ${MARK}`);
    expect(await nodes.ask(await nodes.logIn('ann'), 'MARKREAD Bob')).toContain(MARK);

    ann.send('5|ann123');
    nodes.signUp('ann');
    expect(await nodes.ask(await nodes.logIn('ann'), 'MARKREAD bob')).toMatch(/MARKREAD bob :?\*/);
  });

  it('a read mark does not pass to a later room', async () => {
    const nodes = nodesWith(WITHOUT_RESERVATIONS);
    const ann = nodes.signUp('ann', 'create|#tea');

    await nodes.ask(await nodes.logIn('ann', node), `MARKREAD #tea ${MARK}`);
    expect((await nodes.logIn('ann')).received).toContain(MARK);

    ann.send('leave|#tea', 'create|#tea');
    expect((await nodes.logIn('ann')).received).not.toContain(MARK);
  });

  it('the names of an abandoned temporary account do not pass to a later account', async () => {
    const nodes = nodesWith(WITHOUT_RESERVATIONS);
    nodes.signUp('ann');
    const ann = await nodes.logIn('ann');
    const temporary = await nodes.connectTemporary('max', node);
    expect(await nodes.ask(ann, 'WHOIS max')).toContain(' 311 ann max visitor conclave * :A Visitor');

    nodes.paused.add(temporary);
    temporary.crashNode();
    nodes.harness.connect().send('5|max123');
    nodes.signUp('max');
    expect(await nodes.ask(ann, 'WHOIS max')).toMatch(/ 311 ann max max conclave \* :?max\r/);
  });

  it('the time of the last quit does not pass to a later account', async () => {
    const nodes = nodesWith(WITHOUT_RESERVATIONS);
    nodes.signUp('ann');
    const ann = await nodes.logIn('ann');
    const bob = nodes.signUp('bob');
    await nodes.ask(await nodes.logIn('bob', node), 'QUIT');
    // The simulated clock is in 2026. Without a time, the reply has the server's description, "Conclave".
    expect(await nodes.ask(ann, 'WHOWAS bob')).toMatch(/ 312 ann bob \S+ :?2026-/);

    bob.send('5|bob123');
    nodes.signUp('bob');
    expect(await nodes.ask(ann, 'WHOWAS bob')).toMatch(/ 312 ann bob \S+ :?Conclave/);
  });

  it('an invitation is not announced to the members of an earlier room', async () => {
    const nodes = nodesWith(WITHOUT_RESERVATIONS);
    for (const name of ['bob', 'kim']) nodes.signUp(name);
    const zoe = nodes.signUp('zoe', 'create|#tea');
    const annOnPipe = nodes.signUp('ann', 'join|#tea');
    const ann = await nodes.logIn('ann');
    const inviter = await nodes.logIn('zoe', node);
    await nodes.ask(inviter, 'INVITE bob #tea');
    expect(ann.received).toContain(' INVITE bob ');

    // ann's session does not notice that the room ends, and that zoe creates a private one of its name.
    nodes.paused.add(ann);
    annOnPipe.send('leave|#tea');
    zoe.send('leave|#tea', 'create|#tea|invited|all');
    await nodes.settle();
    expect(await nodes.ask(inviter, 'INVITE kim #tea')).toContain(' 341 ');
    expect(ann.received).not.toContain(' INVITE kim ');
  });
});

it("a temporary account's real name from another node is shown until an account takes the nick", async () => {
  const nodes = nodesWith(WITHOUT_RESERVATIONS);
  nodes.signUp('ann');
  const ann = await nodes.logIn('ann');
  const temporary = nodes.harness.createUser('max');

  const { account } = nodes.harness.cluster.machine.credentialById('max123')!;
  nodes.receive(0, { kind: 'guest', name: 'max', account, user: 'visitor', realName: 'A Visitor' });
  expect(await nodes.ask(ann, 'WHOIS max')).toContain('A Visitor');

  temporary.send('5|max123');
  nodes.signUp('max');
  expect(await nodes.ask(ann, 'WHOIS max')).not.toContain('A Visitor');
});

it('a client that is in a room gets a JOIN for a later room of the same name, and its reasons', async () => {
  const nodes = nodesWith(WITHOUT_RESERVATIONS);
  const annOnPipe = nodes.signUp('ann', 'create|#tea');
  const ann = await nodes.logIn('ann');

  annOnPipe.send('leave|#tea', 'create|#tea');
  expect(await nodes.ask(ann)).toMatch(/ PART :?#tea\r\n\S+ JOIN :?#tea\r\n/);

  nodes.signUp('bob', 'join|#tea');
  await nodes.ask(await nodes.logIn('bob'), 'PART #tea :my words');
  expect(ann.received).toContain(' PART #tea :my words');
});

it('AbandonedAccounts spares a later account with the name of a temporary account', async () => {
  const nodes = nodesWith(WITHOUT_RESERVATIONS);
  const { harness } = nodes;
  // A temporary account is recognized by its client ID, which is derived from this secret of the cluster.
  harness.n1.service.nodeCommands.submit(
    { kind: 'sign-uploads', key: 'a-secret-of-the-cluster-for-tests' },
    () => undefined,
  );
  await nodes.settle();

  (await nodes.connectTemporary('max')).crashNode();
  const abandoned = new AbandonedAccounts(harness.cluster.machine);
  // A temporary account counts as abandoned when a later scan still finds it without a connection.
  abandoned.scan(0);
  expect(abandoned.scan(10_000)).toEqual(['max']);

  harness.connect().send('5|max123');
  harness.createUser('max').drop();
  expect(abandoned.scan(20_000)).toEqual([]);
});

it('a reserved name is refused with the reason, as a channel and as a nick', async () => {
  const nodes = nodesWith(VERSION_WITH.reservedNames);
  nodes.signUp('zoe', 'create|#board');
  await nodes.ask(await nodes.logIn('zoe'), 'QUIT');
  nodes.harness.connect().send('0|zoe123|secret', '5|zoe123');
  nodes.signUp('eve');

  expect(await nodes.ask(await nodes.logIn('eve'), 'JOIN #board')).toMatch(/ 403 eve #board .*used recently/);
  expect((await nodes.connectTemporary('zoe')).received).toMatch(/ 433 .* zoe .*used recently/);
});
