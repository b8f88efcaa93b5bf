/*
 * A node also submits commands of its own: `trim` deletes expired data, and `clock` reports its wall clock to
 * the cluster.
 */

import { describe, expect, it, vi } from 'vitest';
import { PipeHarness, type HarnessNode } from './pipe-harness.ts';

/** Lets time pass, polls the node, and returns the commands that it submits. The wall clock stands still. */
function submittedAfter(chat: PipeHarness, { service }: HarnessNode, ms: number): readonly string[] {
  const submit = vi.spyOn(service.submissions, 'submit');
  chat.nowMs += ms;
  service.nodeCommands.poll();
  const kinds = submit.mock.calls.map(([{ body }]) => body.kind);
  submit.mockRestore();
  chat.settle();
  return kinds;
}

describe('a node without connections', () => {
  it('submits trim every ten minutes if it is the leader, and nothing else', () => {
    const chat = new PipeHarness();
    const { n1: leader, n2: follower } = chat;
    follower.log.elect(leader.log.node);
    expect([0, 599_000, 1_000].map((ms) => submittedAfter(chat, leader, ms))).toEqual([[], [], ['trim']]);
    expect([0, 600_000].map((ms) => submittedAfter(chat, follower, ms))).toEqual([[], []]);
  });

  it('reports its clock again after a jump, because webhooks and other nodes use it', () => {
    const chat = new PipeHarness();
    chat.n1.service.nodeCommands.reportClock();
    // Only the monotonic clock advances, which looks like a backward jump of the wall clock. A small one is
    // ignored.
    expect(submittedAfter(chat, chat.n1, 500)).toEqual([]);
    expect(submittedAfter(chat, chat.n1, 5_000)).toEqual(['clock']);
  });
});
