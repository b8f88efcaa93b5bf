/*
 * The chat stores no reason for a PART, KICK, RENAME, REDACT or QUIT, so reasons travel outside the log. Each
 * must come from the account that did the action.
 *
 * zoe owns the private room #board, with the members ann, bob and kim. kim is a room operator, and eve is an
 * outsider. bob has written the message `id`. ann watches over IRC on node 0, and `ann.received` is all that
 * she got.
 *
 * `nodes.logIn` opens an IRC connection, and `nodes.ask` sends lines on one and returns the reply. A client
 * in `nodes.paused` does no work until it is taken out. `zoe`, `bob` and `kim` are connections on the pipe
 * protocol, whose commands have no reason.
 */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcNodes } from './simulated-irc-nodes.ts';

/** Only under these rules can a user take a deleted name at once. */
const VERSION_12 = RULES.slice(0, 12);

async function openBoard(rules = RULES) {
  const nodes = new SimulatedIrcNodes(new PipeHarness({}, {}, rules));
  const zoe = nodes.signUp('zoe', 'create|#board|invited|all');
  const addMember = (name: string) => {
    const member = nodes.signUp(name);
    zoe.send(`invite|#board|${name}`);
    member.send('join|#board');
    return member;
  };

  addMember('ann');
  const [bob, kim] = [addMember('bob'), addMember('kim')];
  nodes.signUp('eve');
  zoe.send('rank|#board|kim|operator');

  bob.send('3|#board|hello');
  const id = nodes.last;
  const ann = await nodes.logIn('ann');
  return { nodes, zoe, bob, kim, ann, id, addMember };
}

describe.each([
  ['the same node', 0],
  ['another node', 1],
])('a reason from %s', (_, node) => {
  it.each([
    ['bob', 'REDACT #board ID :my words'],
    ['zoe', 'REDACT #board ID :my words'],
    ['bob', 'PART #board :my words'],
    ['zoe', 'KICK #board bob :my words'],
    ['zoe', 'RENAME #board #council :my words'],
  ])('is shown when %s sends %s', async (name, template) => {
    const { nodes, ann, id } = await openBoard();
    const line = template.replace('ID', `${id}`);

    const ownReply = await nodes.ask(await nodes.logIn(name, node), line);

    for (const received of [ann.received, ownReply])
      expect(received).toContain(`:${name}!${name}@conclave ${line}\r\n`);
  });

  it('is shown to the kicked user', async () => {
    const { nodes, ann } = await openBoard();
    await nodes.ask(await nodes.logIn('zoe', node), 'KICK #board ann :my words');
    expect(ann.received).toContain(' KICK #board ann :my words\r\n');
  });

  it.each(['bob', 'zoe'] as const)("is not shown if an outsider's REDACT precedes %s's", async (name) => {
    const board = await openBoard();
    const { nodes, ann, id } = board;

    // eve's REDACT is refused. The real deletion has no reason, so ann's line must end after the ID.
    await nodes.ask(await nodes.logIn('eve', node), `REDACT #x ${id} :forged`);
    board[name].send(`delete|${id}`);
    await nodes.settle();

    expect(ann.received).toMatch(new RegExp(`:${name}!\\S+ REDACT #board :?${id}\r\n`));
  });

  it.each([':forged', ''])('survives the REDACT of an outsider with the reason "%s"', async (reason) => {
    const { nodes, ann, id } = await openBoard();

    // ann is shown bob's deletion only after eve has tried to replace or clear its reason.
    nodes.paused.add(ann);
    await nodes.ask(await nodes.logIn('bob', node), `REDACT #board ${id} :my words`);
    await nodes.ask(await nodes.logIn('eve', node), `REDACT #x ${id} ${reason}`);
    nodes.paused.clear();
    await nodes.settle();

    expect(ann.received).toContain(` REDACT #board ${id} :my words\r\n`);
  });

  it('is not shown for a PART after a refused KICK', async () => {
    const { nodes, ann, zoe } = await openBoard();
    // 482 is the refusal.
    expect(await nodes.ask(await nodes.logIn('kim', node), 'KICK #board zoe :forged')).toContain(' 482 ');

    zoe.send('leave|#board');
    await nodes.settle();
    expect(ann.received).toMatch(/:zoe!\S+ PART :?#board\r\n/);
  });

  it('is not shown for a PART after the user has failed to kick themselves', async () => {
    const { nodes, ann, zoe } = await openBoard();
    await nodes.ask(await nodes.logIn('zoe', node), 'KICK #board zoe :refused');

    zoe.send('leave|#board');
    await nodes.settle();
    expect(ann.received).toMatch(/:zoe!\S+ PART :?#board\r\n/);
  });

  it("is not shown for a KICK after the member's earlier PART", async () => {
    const { nodes, ann, zoe, bob } = await openBoard();
    await nodes.ask(await nodes.logIn('bob', node), 'PART #board :forged');

    zoe.send('invite|#board|bob');
    bob.send('join|#board');
    zoe.send('remove|#board|bob');
    await nodes.settle();
    expect(ann.received).toContain(' KICK #board bob :zoe\r\n');
  });

  it("is not shown for a RENAME after another operator's refused one", async () => {
    const { nodes, ann, zoe } = await openBoard();
    zoe.send('create|#taken');
    expect(await nodes.ask(await nodes.logIn('kim', node), 'RENAME #board #taken :forged')).toContain('FAIL');

    zoe.send('room|#board|name|#council');
    await nodes.settle();
    expect(ann.received).toContain(' RENAME #board #council :\r\n');
  });

  it('is not shown in a later room of the same name, under version 12', async () => {
    const { nodes, ann, bob } = await openBoard(VERSION_12);
    // The private #plans ends when bob, its only member, leaves. ann's JOIN creates a new one.
    bob.send('create|#plans|invited|all');
    await nodes.ask(await nodes.logIn('bob', node), 'PART #plans :hidden');
    await nodes.ask(ann, 'JOIN #plans');

    bob.send('join|#plans', 'leave|#plans');
    await nodes.settle();
    expect(ann.received).toMatch(/:bob!\S+ PART :?#plans\r\n/);
  });

  it('is not shown for the action of an earlier account of the same name, under version 12', async () => {
    const { nodes, ann, kim, id } = await openBoard(VERSION_12);

    // kim deletes the message and her account. A new kim sends a reason before ann is shown the deletion.
    nodes.paused.add(ann);
    kim.send(`delete|${id}`, '4|kim123', '5|kim123');
    nodes.signUp('kim');
    await nodes.ask(await nodes.logIn('kim', node), `REDACT #x ${id} :forged`);
    nodes.paused.clear();
    await nodes.settle();

    expect(ann.received).toMatch(new RegExp(` REDACT #board :?${id}\r\n`));
  });

  it("is shown for a temporary account's QUIT, but not for a later account of the same name", async () => {
    const { nodes, ann, addMember } = await openBoard();
    await nodes.ask(ann, 'JOIN #hall');
    const temporary = await nodes.connectTemporary('max', node);
    await nodes.ask(temporary, 'JOIN #hall');
    await nodes.ask(temporary, 'QUIT :my words');
    expect(ann.received).toContain(' QUIT :Quit: my words\r\n');

    const max = addMember('max');
    await nodes.settle();
    max.send('4|max123', '5|max123');
    expect(await nodes.ask(ann)).toContain(' QUIT :the account was deleted\r\n');
  });
});
