/*
 * The cluster page builds its view from one event stream for each node. `FAILOVER` is a recording of these
 * streams from a real three-node cluster whose leader was killed, and `viewOf` replays messages into a view.
 * A stream starts with an 'about' message, which describes the node and lists the members.
 */

import { expect, it } from 'vitest';
import { applyMessage, type PageMessage } from '../../../../src/web/cluster/model/cluster-view.ts';
import { FAILOVER, RECORDING_END_MS, sampleWith, viewOf } from '../recorded-failover.ts';

it('ignores events that a reopened stream repeats', () => {
  const once = viewOf(FAILOVER);
  expect(viewOf([...FAILOVER, ...FAILOVER]).events).toEqual(once.events);
});

it('sorts the events of all nodes by time, whichever stream is read first', () => {
  const times = viewOf(FAILOVER.toReversed().sort((a) => (a.kind === 'about' ? -1 : 1))).events.map(
    ({ atMs }) => atMs,
  );
  expect(times.length).toBeGreaterThan(40);
  expect(times).toEqual([...times].sort((a, b) => a - b));
});

it('corrects the order of events for a node whose clock is an hour ahead', () => {
  const HOUR_MS = 3_600_000;
  const skewed = FAILOVER.map((message) =>
    message.node === 'n2' ? { ...message, atMs: message.atMs + HOUR_MS } : message,
  );
  // The messages still arrive at their true times, from which the page estimates the clock's offset.
  const arrival = new Map(skewed.map((message, index) => [message, FAILOVER[index]?.atMs ?? 0]));
  const { events } = viewOf(skewed, (message) => arrival.get(message as (typeof skewed)[number]) ?? 0);
  const expectedKeys = viewOf(FAILOVER).events.map(({ key }) => key);
  expect(events.map(({ key }) => key)).toEqual(expectedKeys);
});

it('drops a removed node, and adds one that joined', () => {
  const view = viewOf(FAILOVER);
  const aboutMessage = FAILOVER.find(({ kind }) => kind === 'about') as Extract<
    PageMessage,
    { kind: 'about' }
  >;
  const members = [
    ...aboutMessage.members.filter(({ id }) => id !== 'n3'),
    { id: 'n10', role: 'learner', http: '192.0.2.14:8001' } as const,
  ];
  const changed = applyMessage(view, { ...aboutMessage, members }, RECORDING_END_MS);
  expect(changed.nodes.map(({ id }) => id)).toEqual(['n1', 'n2', 'n10']);
  expect(applyMessage(changed, sampleWith({ node: 'n3' }), RECORDING_END_MS)).toEqual(changed);
  // The page keeps retrying the removed node's stream.
  expect(applyMessage(changed, { kind: 'link', node: 'n3', state: 'closed' }, RECORDING_END_MS)).toEqual(
    changed,
  );
});
