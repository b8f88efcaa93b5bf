/*
 * Merges the recorded steps of several nodes into one timeline. It pairs each received message with its send,
 * and estimates the nodes' clock offsets from those pairs. A step is one input to a node's Raft core, with
 * its effects. A stretch is a run of one node's consecutive steps.
 */

import type { Message } from '../../raft/core/messages.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { Step, Stretch } from './replay-recording.ts';

/** A message whose arrival was recorded. `sent` is null if its sending was not. */
export interface Delivery {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
  readonly sent: Step | null;
  readonly arrived: Step;
}

/** How far a node's clock is ahead of the first node's. The error bound is half of the fastest round trip. */
export interface Offset {
  readonly ms: number;
  readonly errorMs: number;
}

export interface TimeLine {
  /** All steps in causal order, with their times on the first node's clock. */
  readonly steps: ReadonlyMap<Step, number>;
  readonly deliveries: readonly Delivery[];
  readonly offsets: ReadonlyMap<NodeId, Offset>;
}

/** Merges the steps of several nodes into one order, correcting for their clock offsets. */
export function buildTimeLine(stretches: readonly Stretch[]): TimeLine {
  const messages = groupEqualMessages(stretches);
  const offsets = estimateOffsets([...new Set(stretches.map(({ node }) => node))], messages);
  const deliveries = messages.flatMap((message) => pairDeliveries(message, offsets));
  return { steps: causalOrder(stretches, deliveries, offsets), deliveries, offsets };
}

/**
 * All sends and arrivals of identical messages from one node to another, such as the heartbeats of an idle
 * cluster.
 */
interface EqualMessages {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly sent: Step[];
  readonly arrived: { readonly step: Step; readonly message: Message }[];
}

function groupEqualMessages(stretches: readonly Stretch[]): readonly EqualMessages[] {
  const groups = new Map<string, EqualMessages>();
  const groupOf = (from: NodeId, to: NodeId, message: Message): EqualMessages => {
    // Log entries are compared only by their count.
    const serialized = JSON.stringify(message, (key, value: unknown) =>
      key === 'entries' ? (value as readonly unknown[]).length : value,
    );
    const key = `${from} ${to} ${serialized}`;
    return groups.getOrInsert(key, { from, to, sent: [], arrived: [] });
  };

  for (const { node, steps } of stretches)
    for (const step of steps) {
      const { input, effects } = step;
      for (const effect of effects)
        if (effect.kind === 'send') groupOf(node, nodeOf(effect.to), effect.message).sent.push(step);
      if (input.kind === 'receive')
        groupOf(nodeOf(input.from), node, input.message).arrived.push({ step, message: input.message });
    }
  return [...groups.values()];
}

/**
 * Pairs the arrivals of identical messages with their sends in order, because connections preserve order. An
 * arrival before the next recorded send stays unpaired. Its message came from an earlier process, or predates
 * the recording.
 */
function pairDeliveries(
  { from, to, sent, arrived }: EqualMessages,
  offsets: ReadonlyMap<NodeId, Offset>,
): readonly Delivery[] {
  const senderOffset = offsets.get(from);
  const receiverOffset = offsets.get(to);
  const errorMs = (senderOffset?.errorMs ?? 0) + (receiverOffset?.errorMs ?? 0);
  const aheadMs = (receiverOffset?.ms ?? 0) - (senderOffset?.ms ?? 0);

  let nextSendIndex = 0;
  return arrived.map(({ step, message }) => {
    const nextSend = sent[nextSendIndex];
    // Adding `aheadMs` converts the time of the send to the receiver's clock.
    const wasSentBefore = nextSend !== undefined && nextSend.atMs + aheadMs <= step.atMs + errorMs;
    if (wasSentBefore) nextSendIndex += 1;
    return { from, to, message, sent: wasSentBefore ? nextSend : null, arrived: step };
  });
}

/**
 * A send and an arrival are ignored if their delay is this far below the median. They are a false pair,
 * caused by an identical message from an earlier process.
 */
const OUTLIER_MS = 1_000;

/**
 * Estimates each node's clock offset. A message arrives after it is sent, so the two directions give an upper
 * and a lower bound for the offset. Only unique messages count, because equal ones cannot be paired.
 * For example, messages from n1 to n2 seem to take at least 12 ms, and those back -8 ms. The round trip is
 * then 4 ms, and n2's clock is ahead by 10 ms, give or take 2.
 */
function estimateOffsets(
  nodes: readonly NodeId[],
  messages: readonly EqualMessages[],
): ReadonlyMap<NodeId, Offset> {
  // The apparent delays, which include the clock offset, by sender and receiver.
  const delays = new Map<string, number[]>();
  for (const { from, to, sent, arrived } of messages) {
    const [send] = sent;
    const [arrival] = arrived;
    // Use only messages that were sent once and arrived once.
    if (send === undefined || arrival === undefined || sent.length + arrived.length > 2) continue;
    const direction = `${from} ${to}`;
    delays.getOrInsert(direction, []).push(arrival.step.atMs - send.atMs);
  }

  const minDelay = (from: NodeId, to: NodeId): number => {
    const sorted = (delays.get(`${from} ${to}`) ?? []).toSorted((a, b) => a - b);
    const median = sorted[sorted.length >> 1] ?? Infinity;
    return sorted.find((ms) => ms > median - OUTLIER_MS) ?? Infinity;
  };

  const [first] = nodes;
  const offsets = new Map<NodeId, Offset>(first === undefined ? [] : [[first, { ms: 0, errorMs: 0 }]]);

  // Not all pairs of nodes exchange messages. So align one node at a time, choosing the one with the smallest
  // error against an aligned node.
  const estimatesFor = (node: NodeId) =>
    [...offsets].map(([alignedNode, { ms, errorMs }]) => {
      const outboundMs = minDelay(alignedNode, node);
      const returnMs = minDelay(node, alignedNode);
      return { node, ms: ms + (outboundMs - returnMs) / 2, errorMs: errorMs + (outboundMs + returnMs) / 2 };
    });
  while (offsets.size < nodes.length) {
    const candidates = nodes.filter((node) => !offsets.has(node)).flatMap(estimatesFor);

    const best = candidates.toSorted((a, b) => a.errorMs - b.errorMs)[0];
    if (best === undefined) break;
    const { node, ms, errorMs } = best;
    // Without messages in both directions, the error is infinite, and the node's own clock is used.
    offsets.set(node, Number.isFinite(errorMs) ? { ms, errorMs } : { ms: 0, errorMs: Infinity });
  }
  return offsets;
}

/**
 * Sorts the steps by time, but never puts an arrival before its send. It merges one queue per node, and each
 * time takes the earliest head that does not wait for a send. The returned times never decrease.
 */
function causalOrder(
  stretches: readonly Stretch[],
  deliveries: readonly Delivery[],
  offsets: ReadonlyMap<NodeId, Offset>,
): ReadonlyMap<Step, number> {
  const sendOf = new Map(deliveries.map(({ sent, arrived }) => [arrived, sent]));
  const queues = [...offsets].map(([id, { ms }]) => ({
    steps: stretches.flatMap(({ node, steps }) => (node === id ? steps : [])),
    offsetMs: ms,
    next: 0,
  }));

  const ordered = new Map<Step, number>();
  let lastMs = -Infinity;
  for (;;) {
    const heads = queues.flatMap((queue) => {
      const step = queue.steps[queue.next];
      if (step === undefined) return [];
      const cause = sendOf.get(step) ?? null;
      return [
        { queue, step, atMs: step.atMs - queue.offsetMs, waits: cause !== null && !ordered.has(cause) },
      ];
    });

    // Heads that wait are sorted last instead of being left out. If equal messages were paired wrongly, all
    // may be waiting, and the earliest then goes first.
    const earliest = heads.toSorted((a, b) => Number(a.waits) - Number(b.waits) || a.atMs - b.atMs)[0];
    if (earliest === undefined) return ordered;
    earliest.queue.next += 1;
    lastMs = Math.max(lastMs, earliest.atMs);
    ordered.set(earliest.step, lastMs);
  }
}
