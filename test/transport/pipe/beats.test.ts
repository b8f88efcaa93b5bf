import { describe, expect, it, vi } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

describe('beats', () => {
  it('come every second between beats|on and beats|off, on that connection only', () => {
    const harness = new PipeHarness();
    const [watcher, other] = [harness.connect(), harness.connect()];
    watcher.send(`hello|${'a'.repeat(22)}|1`);

    expect(watcher.send('beats|on')).toEqual(['!beats|ok|n1']);
    harness.advance(3_000);
    expect(watcher.read()).toEqual(['!beat|', '!beat|', '!beat|']);

    expect(watcher.send('beats|off')).toEqual(['!beats|ok|n1']);
    harness.advance(3_000);
    expect([watcher.read(), other.read()]).toEqual([[], []]);
  });

  it('add no log entries', () => {
    const entriesAfter = (...lines: string[]) => {
      const harness = new PipeHarness();
      const submit = vi.spyOn(harness.n1.log, 'submit');
      const client = harness.connect();
      client.send(...lines);
      harness.advance(3_000);
      client.drop();
      return submit.mock.calls;
    };
    expect(entriesAfter('beats|on', 'reach|n2')).toEqual(entriesAfter());
  });

  it('continue while a request waits', () => {
    const harness = new PipeHarness();
    harness.n1.passwords = 'by-hand';
    const watcher = harness.connect();
    watcher.send('beats|on', '1|ann|plum harbour 7');

    harness.advance(2_000);
    expect(watcher.read()).toEqual(['!beat|', '!beat|']);
  });

  it('do not pile up for a client that has stopped reading, and end with its connection', () => {
    const harness = new PipeHarness();
    const watcher = harness.connect();
    watcher.send('beats|on');
    watcher.stopReading();

    harness.advance(5_000);
    expect(watcher.read()).toEqual(['!beat|']);

    watcher.drop();
    expect(harness.n1.service.beats.dueInMs).toBe(Infinity);
  });
});

describe('reach', () => {
  it.each([
    [true, 'yes'],
    [false, 'no'],
  ])('replies when the check of the peer ends with %s', (isReached, text) => {
    const reachPeer = vi.fn();
    const harness = new PipeHarness({}, {}, undefined, undefined, [], { reachPeer });
    const probe = harness.connect();

    expect(probe.send('#1|reach|n1', '#2|reach|n2')).toEqual(['#1|ok|yes']);
    expect(reachPeer.mock.calls).toEqual([['n2', expect.any(Function)]]);

    reachPeer.mock.calls[0]![1](isReached);
    harness.settle();
    expect(probe.read()).toEqual([`#2|ok|${text}`]);
  });
});
