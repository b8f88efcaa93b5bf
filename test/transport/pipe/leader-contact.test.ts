import { describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { cutOffAfterMs } from '../../../src/transport/pipe/leader-contact.ts';
import { TimingsSchema } from '../../../src/config/limits-schema.ts';
import { PipeHarness } from './pipe-harness.ts';

const HELLO = `hello|${'a'.repeat(22)}|1`;
const REFUSAL = expect.stringMatching(/^!hello\|unavailable\|.*no leader could be reached within 3 s/);

/** A node with one connection that gets beats. `run` advances the time, and polls as a real node does. */
function watchedNode() {
  const harness = new PipeHarness();
  const { log, service } = harness.n1;
  const watcher = harness.connect();
  watcher.send('beats|on');

  const run = (ms: number): readonly string[] => {
    for (let left = ms; left > 0; left -= 100) {
      service.contact.poll();
      harness.advance(100);
    }
    return [...new Set(watcher.read())];
  };
  run(1_000);
  return { harness, log, contact: service.contact, run };
}

describe('a node without a leader', () => {
  it('reports that in its beats after three seconds, and until a leader responds', () => {
    const { log, run } = watchedNode();

    log.loseQuorum();
    expect(run(2_900)).toEqual(['!beat|']);
    run(700);
    expect(run(2_000)).toEqual(['!beat|no-leader']);

    log.findQuorum(nodeId('n2'));
    run(100);
    expect(run(2_000)).toEqual(['!beat|']);
  });

  it('reports it also if it still hears a leader that does not hear it', () => {
    const { log, run } = watchedNode();
    vi.spyOn(log, 'leader').mockReturnValue(nodeId('n2'));

    log.loseQuorum();
    expect(run(4_600)).toContain('!beat|no-leader');
  });

  it('doubts its contact after half of that time', () => {
    const { log, contact, run } = watchedNode();
    expect(contact.isInDoubt).toBe(false);

    log.loseQuorum();
    run(2_100);
    expect([contact.isInDoubt, contact.isLost]).toEqual([true, false]);
  });

  it('does not count the time in which its process was paused', () => {
    const { harness, log, run } = watchedNode();

    log.loseQuorum();
    harness.nowMs += 60_000;
    expect(run(2_000)).toEqual(['!beat|']);
  });

  it('answers a hello that waits through an election', () => {
    const { harness, log, run } = watchedNode();
    const client = harness.connect();

    log.loseQuorum();
    client.send(HELLO);
    run(2_500);
    log.findQuorum(nodeId('n2'));
    run(100);

    expect(client.read()).toContain('!hello|ok|Hello');
  });

  it('refuses a waiting hello once it is cut off, and a later one at once, without submitting it', () => {
    const { harness, log, run } = watchedNode();
    const early = harness.connect();

    log.loseQuorum();
    early.send(HELLO);
    run(3_600);
    expect(early.read()).toEqual([REFUSAL]);

    const submit = vi.spyOn(log, 'submit');
    expect(harness.connect().send(HELLO)).toEqual([REFUSAL]);
    expect(submit).not.toHaveBeenCalled();
  });
});

describe('cutOffAfterMs', () => {
  it.each([
    [{}, 3_000],
    [{ electionTimeoutMs: 2_000 }, 10_000],
    [{ commandTimeoutMs: 20_000 }, 12_000],
  ])('with the timings %j is %d', (timings, ms) => {
    expect(cutOffAfterMs(TimingsSchema.parse(timings))).toBe(ms);
  });
});
