/*
 * Nodes broadcast IRC events that are not in the log, such as the reason for a PART or a temporary account's
 * real name.
 */

import { expect, test, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { IrcContext } from '../../../src/transport/irc/irc-context.ts';
import { applyIrcEvents, type IrcEvent } from '../../../src/transport/irc/irc-events.ts';
import { OtherNodes } from '../../../src/transport/irc/other-nodes.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { ReadMarks, findReadMark } from '../../../src/transport/irc/read-marks.ts';
import { IrcRecords } from '../../../src/transport/irc/irc-records.ts';

const N2 = nodeId('n2');
const N3 = nodeId('n3');
/** The event `why` carries a reason. Its field `deed` names the action: ann leaves #tea. */
const PART_REASON: IrcEvent = { kind: 'why', deed: 'leaves ann #tea', why: 'enough', after: 0 };

/** Two fake peers. A send stays pending until the test calls its `done`. */
class FakePeers {
  readonly sent: { readonly to: string; readonly body: string; readonly done: (error?: Error) => void }[] =
    [];
  nowMs = 0;
  readonly otherNodes = new OtherNodes({
    others: () => [N2, N3],
    send: (to, body) =>
      new Promise((resolve, reject) => {
        this.sent.push({ to, body, done: (error) => (error === undefined ? resolve() : reject(error)) });
      }),
    nowMs: () => this.nowMs,
  });
}

/** Waits until pending promise callbacks have run. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('broadcast calls back only after all other nodes have acknowledged', async () => {
  const { otherNodes, sent } = new FakePeers();
  const onDone = vi.fn<() => void>();
  otherNodes.broadcast(PART_REASON, onDone);
  expect(sent.map(({ to }) => to)).toEqual([N2, N3]);
  sent[0]?.done();
  await settled();
  expect(onDone).not.toHaveBeenCalled();
  sent[1]?.done();
  await settled();
  expect(onDone).toHaveBeenCalledOnce();
});

test('broadcast keeps one request in flight per node, and batches later events', async () => {
  const { otherNodes, sent } = new FakePeers();
  for (let times = 0; times < 2_000; times += 1) otherNodes.broadcast(PART_REASON);
  expect(sent).toHaveLength(2);
  for (let index = 0; index < sent.length; index += 1) {
    sent[index]?.done();
    await settled();
  }

  const events = sent.flatMap(({ to, body }) => (to === N2 ? (JSON.parse(body) as IrcEvent[]) : []));
  // The first event went out at once, 1,691 more fitted the queue, and the rest were dropped. A request
  // carries up to 100 events, so each of the 2 nodes gets 1 + 17 requests.
  expect(events).toHaveLength(1_692);
  expect(sent).toHaveLength(2 * 18);
  expect(otherNodes.meter.dropped).toBe(2 * (2_000 - 1_692));
});

test('broadcast stops waiting for a silent node, and skips a failed node for a while', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const peers = new FakePeers();
  const { otherNodes, sent } = peers;
  const onDone = vi.fn<() => void>();
  otherNodes.broadcast(PART_REASON, onDone);
  sent[0]?.done();
  // n3 does not answer within the 300 ms that a broadcast waits.
  vi.advanceTimersByTime(300);
  expect(onDone).toHaveBeenCalledOnce();
  vi.useRealTimers();

  // The request to n3 now fails, so n3 is skipped for 10 seconds.
  sent[1]?.done(new Error('gone'));
  await settled();
  otherNodes.broadcast(PART_REASON);
  expect(sent.map(({ to }) => to)).toEqual([N2, N3, N2]);
  expect(otherNodes.meter.dropped, 'the events that n3 has missed').toBe(2);

  peers.nowMs += 10_000;
  otherNodes.broadcast(PART_REASON);
  expect(sent.map(({ to }) => to)).toEqual([N2, N3, N2, N3]);
  expect(onDone).toHaveBeenCalledOnce();
});

test('broadcast calls back at once and sends nothing after close', () => {
  const { otherNodes, sent } = new FakePeers();
  const onDone = vi.fn<() => void>();
  otherNodes.close();
  otherNodes.broadcast(PART_REASON, onDone);
  expect(onDone).toHaveBeenCalledOnce();
  expect(sent).toEqual([]);
});

test('applyIrcEvents applies valid events, and ignores malformed or unknown ones', () => {
  const records = new IrcRecords();
  const context = {
    chat: { credentialById: (id: string) => (id === 'ann123' ? { account: 1 } : null) },
    records,
    localClients: new LocalClients(),
    readMarks: new ReadMarks(),
    clock: { nowMs: () => 0, wallTimeMs: () => 1_000 },
  } as unknown as IrcContext;
  for (const body of ['', '{', 'null', '{"kind":"why"}', '[1,null,{"kind":"weather"},{"kind":"gone"}]'])
    applyIrcEvents(context, body);

  // In order: an unknown kind, an overlong reason, a valid reason, a temporary account that connects and
  // quits, and a read mark.
  applyIrcEvents(
    context,
    JSON.stringify([
      { kind: 'later', of: 'a newer release' },
      { kind: 'why', deed: 'leaves bob #tea', why: 'x'.repeat(2_000), after: 0 },
      PART_REASON,
      { kind: 'guest', name: 'Dora', account: 4, user: 'd', realName: 'Dora' },
      { kind: 'gone', name: 'Dora', account: 4, user: 'd', realName: 'Dora', why: 'Quit: bye' },
      { kind: 'read', account: 'ann', conversation: 'bob~2', timeMs: 900 },
    ]),
  );

  // The second argument is the present time, because reasons expire.
  expect(records.reasonFor('leaves ann #tea', 1_000)).toBe('enough');
  expect(records.reasonFor('leaves bob #tea', 1_000)).toBe('');
  expect(records.temporaryAccount('dora')).toBeUndefined();
  expect(records.departures('dora')).toEqual([
    { kind: 'gone', name: 'Dora', account: 4, user: 'd', realName: 'Dora', why: 'Quit: bye', atMs: 1_000 },
  ]);
  expect(findReadMark(context, 'ann', 'bob~2')).toBe(900);

  // An empty reason clears the stored one.
  applyIrcEvents(context, JSON.stringify([{ ...PART_REASON, why: '' }]));
  expect(records.reasonFor('leaves ann #tea', 1_000)).toBe('');
});
