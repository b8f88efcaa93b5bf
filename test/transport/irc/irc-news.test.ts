import { expect, test, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { IrcContext } from '../../../src/transport/irc/irc-context.ts';
import { applyIrcEvents, type IrcEvent } from '../../../src/transport/irc/irc-events.ts';
import { OtherNodes } from '../../../src/transport/irc/other-nodes.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { GuestList } from '../../../src/transport/irc/guest-list.ts';

const N2 = nodeId('n2');
const N3 = nodeId('n3');
const WHY: IrcEvent = { kind: 'why', deed: 'leaves ann #tea', why: 'enough' };

/** Nodes that take nothing until the test lets them. */
class Others {
  readonly sent: { readonly to: string; readonly body: string; readonly done: (error?: Error) => void }[] =
    [];
  nowMs = 0;
  readonly round = new OtherNodes({
    others: () => [N2, N3],
    send: (to, body) =>
      new Promise((resolve, reject) => {
        this.sent.push({ to, body, done: (error) => (error === undefined ? resolve() : reject(error)) });
      }),
    nowMs: () => this.nowMs,
  });
}

/** What was asked of promises has happened. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a client waits until all other nodes know', async () => {
  const { round, sent } = new Others();
  const then = vi.fn<() => void>();
  round.broadcast(WHY, then);
  expect(sent.map(({ to }) => to)).toEqual([N2, N3]);
  sent[0]?.done();
  await settled();
  expect(then).not.toHaveBeenCalled();
  sent[1]?.done();
  await settled();
  expect(then).toHaveBeenCalledOnce();
});

test('one message at a time is under way to a node, and takes along all that came up meanwhile', async () => {
  const { round, sent } = new Others();
  for (let times = 0; times < 2_000; times += 1) round.broadcast(WHY);
  expect(sent).toHaveLength(2);
  for (let place = 0; place < sent.length; place += 1) {
    sent[place]?.done();
    await settled();
  }
  // The rest was too much, and left out.
  const told = sent.flatMap(({ to, body }) => (to === N2 ? (JSON.parse(body) as IrcEvent[]) : []));
  expect(told).toHaveLength(501);
  expect(sent).toHaveLength(2 * 6);
});

test('a node that does not answer holds nobody up, and is not asked again for a while', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const others = new Others();
  const { round, sent } = others;
  const then = vi.fn<() => void>();
  round.broadcast(WHY, then);
  sent[0]?.done();
  vi.advanceTimersByTime(300);
  expect(then).toHaveBeenCalledOnce();
  vi.useRealTimers();
  sent[1]?.done(new Error('gone'));
  await settled();
  round.broadcast(WHY);
  expect(sent.map(({ to }) => to)).toEqual([N2, N3, N2]);
  others.nowMs += 10_000;
  round.broadcast(WHY);
  expect(sent.map(({ to }) => to)).toEqual([N2, N3, N2, N3]);
  expect(then).toHaveBeenCalledOnce();
});

test('a node that stops waits for nobody', () => {
  const { round, sent } = new Others();
  const then = vi.fn<() => void>();
  round.close();
  round.broadcast(WHY, then);
  expect(then).toHaveBeenCalledOnce();
  expect(sent).toEqual([]);
});

test('what another node tells is taken, and what nobody understands is passed over', () => {
  const guestList = new GuestList();
  const context = {
    guestList,
    localClients: new LocalClients(),
    marks: new ReadMarks(),
    clock: { nowMs: () => 0, wallTimeMs: () => 1_000 },
  } as unknown as IrcContext;
  for (const body of ['', '{', 'null', '{"kind":"why"}', '[1,null,{"kind":"weather"},{"kind":"gone"}]'])
    applyIrcEvents(context, body);
  applyIrcEvents(
    context,
    JSON.stringify([
      { kind: 'later', of: 'a newer release' },
      { kind: 'why', deed: 'leaves bob #tea', why: 'x'.repeat(2_000) },
      WHY,
      { kind: 'guest', name: 'Dora', user: 'd', realName: 'Dora' },
      { kind: 'gone', name: 'Dora', user: 'd', realName: 'Dora', why: 'Quit: bye' },
    ]),
  );
  expect(guestList.reasonFor('leaves ann #tea', 1_000)).toBe('enough');
  expect(guestList.reasonFor('leaves bob #tea', 1_000)).toBe('');
  expect(guestList.guest('dora')).toBeUndefined();
  expect(guestList.pastGuests('dora')).toEqual([
    { kind: 'gone', name: 'Dora', user: 'd', realName: 'Dora', why: 'Quit: bye', atMs: 1_000 },
  ]);
  applyIrcEvents(context, JSON.stringify([{ ...WHY, why: '' }]));
  expect(guestList.reasonFor('leaves ann #tea', 1_000)).toBe('');
});
