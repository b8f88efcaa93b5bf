import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { formatAsNotice, nothingDone } from '../../src/chat/protocol/replies.ts';
import { refusalText } from '../../src/chat/text/refusals.ts';
import { ClientShell, type ConnectionListener } from '../../src/client/client-shell.ts';
import type { ClientEvent } from '../../src/client/client-types.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const wait = (ms: number) => vi.advanceTimersByTime(ms);

/** One connection, whose node the test plays. */
class Wire {
  written = '';
  isOpen = true;
  readonly to: string;
  readonly listener: ConnectionListener;

  constructor(to: string, listener: ConnectionListener) {
    this.to = to;
    this.listener = listener;
  }

  write(text: string) {
    this.written += text;
  }

  abandon() {
    this.isOpen = false;
  }

  send(line: string) {
    if (this.isOpen) this.listener.received(Buffer.from(`${line}\n`));
  }

  openAndSend(line: string, afterMs = 0) {
    wait(afterMs);
    this.listener.opened();
    wait(afterMs);
    this.send(line);
  }
}

/** A client that is connected to the first of its nodes. */
function connect({ ids = ['n1', 'n2', 'n3'], reply = '!beats|ok|n1', roundTripMs = 0, beats = true } = {}) {
  const [wires, probes, events] = [[] as Wire[], [] as Wire[], [] as ClientEvent[]];
  const [save, onSilentNode] = [vi.fn(), vi.fn()];
  const shell = new ClientShell(
    {
      nodes: ids.map((id) => ({ id, host: id, port: 1 })),
      begin: 'with-the-first',
      acknowledge: 'when-shown',
      limits: { maxRoundTripMs: 3_000, connectTimeoutMs: 4_000 },
      ...(beats && { beats }),
    },
    {
      connect: ({ id }, listener, purpose) => {
        const wire = new Wire(id, listener);
        (purpose === 'probe' ? probes : wires).push(wire);
        return wire;
      },
      saved: null,
      save,
      onSilentNode,
    },
    (event) => events.push(event),
  );
  shell.start();

  const own = wires[0]!;
  own.openAndSend('!hello|ok|', roundTripMs);
  own.send(reply);
  return { shell, own, wires, probes, events, save, onSilentNode, visited: () => wires.map(({ to }) => to) };
}

describe('a client with beats', () => {
  it('moves to the node that cannot reach its silent one', () => {
    const { own, probes, visited } = connect();

    wait(1_500);
    probes[0]!.openAndSend('#1|ok|no');

    expect(probes[0]!.written).toBe('#1|reach|n1\n');
    expect(visited()).toEqual(['n1', 'n2']);
    expect([own.isOpen, probes[0]!.isOpen]).toEqual([false, false]);
  });

  it('watches a connection whose hello has no reply yet', () => {
    const { own, wires, probes, visited } = connect();
    own.listener.ended('reset');
    const next = wires[1]!;
    next.openAndSend('!beats|ok|n2');
    expect(next.written).toMatch(/^beats\|on\n.*hello\|/s);

    next.written = '';
    wait(1_500);
    expect(next.written).toBe('beats|on\n');

    probes[0]!.openAndSend('#1|ok|no');
    expect(visited()).toEqual(['n1', 'n2', 'n3']);
  });

  it('skips a second silent node, even if that was the leader', () => {
    const { own, probes, visited } = connect();
    own.send('!leader|n2');

    wait(2_500);
    probes[1]!.openAndSend('#1|ok|no');

    expect(visited()).toEqual(['n1', 'n3']);
    expect(probes.filter(({ isOpen }) => isOpen)).toEqual([]);
  });

  it.each([
    [['proxy'], 'proxy'],
    [['localhost', 'n1', 'n2'], 'n2'],
  ])('with the addresses %j, probes %s first', (ids, first) => {
    const { probes } = connect({ ids });
    wait(1_500);
    expect(probes.map(({ to }) => to)).toEqual([first]);
  });

  it('writes on its silent connection, which the new holder of an address then resets', () => {
    const { own } = connect();
    own.written = '';
    wait(5_000);
    expect(own.written).toBe('beats|on\n');
  });

  it.each([
    ['a probe that gets no', 1_500, '#1|ok|no', 1],
    ['a reset that ends a silence', 1_500, null, 1],
    ['an overdue probe that gets yes', 6_500, '#1|ok|yes', 0],
    ['a reset between two beats', 900, null, 0],
  ])('decides from %s whether the whole machine is gone', (_, silenceMs, reply, reports) => {
    const { own, probes, onSilentNode, visited } = connect();

    wait(silenceMs);
    if (reply === null) own.listener.ended('reset');
    else probes.at(-1)!.openAndSend(reply);

    expect(visited()).toHaveLength(2);
    expect(onSilentNode).toHaveBeenCalledTimes(reports);
  });

  it('neither probes, saves nor reports anything while beats arrive and a reply is slow', () => {
    const { shell, own, probes, events, save } = connect();
    void shell.request('2');
    save.mockClear();
    events.length = 0;

    for (let second = 0; second < 5; second++) {
      wait(1_000);
      own.send('!beat|');
    }
    expect([probes, events, save.mock.calls]).toEqual([[], [], []]);
  });

  it('still leaves a node that beats, but gives no reply for silenceMs', () => {
    const { shell, own, visited } = connect();
    void shell.request('2');

    for (let second = 0; second < 6; second++) {
      own.send('!beat|');
      wait(1_000);
    }
    expect(visited()).toEqual(['n1', 'n2']);
  });

  it.each(['ok|yes', 'invalid|no such command'])('stays for silenceMs if probes get %s', (reply) => {
    const { probes, visited } = connect();

    wait(5_500);
    probes.at(-1)!.openAndSend(`#1|${reply}`);
    expect(visited()).toEqual(['n1']);

    wait(2_000);
    probes.at(-1)!.openAndSend(`#1|${reply}`);
    expect(visited()).toEqual(['n1', 'n2']);
  });

  it('stays while its own link is down, with few probes, and closes them at the next beat', () => {
    const { own, probes, visited } = connect();

    wait(14_000);
    expect(probes.map(({ isOpen }) => isOpen)).toEqual([false, false, false, true, true]);

    own.send('!beat|');
    expect(probes.filter(({ isOpen }) => isOpen)).toEqual([]);
    expect(visited()).toEqual(['n1']);
  });

  it('allows a beat to be one round trip late', () => {
    const { probes } = connect({ roundTripMs: 3_000 });
    wait(4_499);
    expect(probes).toEqual([]);
    wait(1);
    expect(probes).toHaveLength(1);
  });

  it('expects no beats while they are off, and checks at once when they resume', () => {
    const { shell, own, probes } = connect();

    shell.setBeats('off');
    own.send('!beats|ok|n1');
    wait(10_000);
    expect(probes).toEqual([]);

    shell.setBeats('on');
    expect(own.written).toMatch(/beats\|off\nbeats\|on\n$/);
    wait(500);
    expect(probes).toHaveLength(1);
  });

  it('expects no beats from a node that does not know them', () => {
    const { probes } = connect({ reply: 'Error: there is no command beats' });
    wait(14_000);
    expect(probes).toEqual([]);
  });

  it('leaves no probe or timer behind when it closes', async () => {
    const { shell, probes } = connect();
    wait(1_500);

    await shell.close(0);
    expect([probes[0]!.isOpen, vi.getTimerCount()]).toEqual([false, 0]);
  });
});

describe('a client whose node is cut off', () => {
  const refusal = (why: string) => formatAsNotice('hello', nothingDone(why)).trim();
  const REFUSAL = refusal(refusalText('no-leader', { limit: 3 }));

  /** Refuses every new connection for this long. Returns the times of the attempts. */
  function refuseFor(ms: number, wires: readonly Wire[]): number[] {
    const times = [];
    for (let atMs = 0; atMs < ms; atMs += 10) {
      while (wires.at(-1)!.isOpen) {
        times.push(atMs);
        wires.at(-1)!.openAndSend(REFUSAL);
      }
      wait(10);
    }
    return times;
  }

  it('reports that, and resends its command at the next node', () => {
    const { shell, own, wires, events, visited } = connect();
    void shell.request('3|ben|hello');

    own.send('!beat|no-leader');
    wires[1]!.openAndSend('!hello|ok|');

    expect(visited()).toEqual(['n1', 'n2']);
    expect(events).toContainEqual({
      kind: 'status',
      status: expect.objectContaining({ kind: 'lost', isUp: true }),
    });
    expect(wires[1]!.written).toContain('#1|3|ben|hello\n');
  });

  it('reports its other connections to that node as stuck', () => {
    const { own, onSilentNode } = connect();
    own.send('!beat|no-leader');
    expect(onSilentNode).toHaveBeenCalledOnce();
  });

  it('stays after a beat with an unknown text', () => {
    const { own, visited } = connect();
    own.send('!beat|later');
    expect(visited()).toEqual(['n1']);
  });

  it.each([[['proxy']], [['n1', 'n2', 'n3']]])('retries %j every one to two seconds while refused', (ids) => {
    const { own, wires } = connect({ ids });
    own.send('!beat|no-leader');

    const times = refuseFor(60_000, wires);
    const pauses = times.slice(1).map((atMs, index) => atMs - times[index]!);

    expect(Math.max(...pauses)).toBeLessThanOrEqual(2_010);
    expect(Math.min(...pauses.slice(15))).toBeGreaterThanOrEqual(1_000);
  });

  it.each([
    ['reconnects if its node has no leader', REFUSAL, 2],
    ['stays if the disks are full', refusal(refusalText('disks-full')), 1],
  ])('after a refused ping at its only address, %s', (_, reply, count) => {
    const { own, wires } = connect({ ids: ['proxy'], beats: false, reply: '' });
    wait(15_000);
    own.send(reply);
    wait(200);
    expect(wires).toHaveLength(count);
  });
});

describe('a client without the option beats', () => {
  it('requests none', () => {
    expect(connect({ beats: false, reply: '' }).own.written).not.toContain('beats');
  });
});
