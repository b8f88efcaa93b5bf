/*
 * `runClosedLoop` is the benchmark's load generator. It keeps a fixed number of messages in flight, and sends
 * the next one when a reply arrives. The fake server's callback returns the reply to each line: OK
 * acknowledges, NO refuses, and null sends nothing. `acknowledgedInAll` also counts messages outside the
 * measured period.
 */

import { afterEach, describe, expect, it } from 'vitest';
import { runClosedLoop } from '../../../src/cli/local/bench.ts';
import { startFakeLineServer, type FakeLineServer } from './fake-line-server.ts';
import { until } from '../../support/until.ts';

let server: FakeLineServer | undefined;
afterEach(() => server?.close());

const [WARM_MS, RUN_MS] = [20, 50];

/**
 * Options for a run that ignores the clock. It skips the warm-up, and ends once the server has received
 * `count` lines.
 */
const runOptions = (
  { lines, open }: FakeLineServer,
  { inFlight, connections, count }: { inFlight: number; connections: number; count: number },
) => ({
  inFlight,
  connections,
  warmMs: WARM_MS,
  runMs: RUN_MS,
  open,
  wait: async (ms: number) => {
    if (ms === RUN_MS) await until(`the server has ${count} lines`, () => lines.length >= count);
  },
});

describe('runClosedLoop', () => {
  it("counts each of the server's acknowledgements exactly once", async () => {
    server = await startFakeLineServer(() => 'OK');
    const result = await runClosedLoop(runOptions(server, { inFlight: 10, connections: 3, count: 100 }));
    expect(result.acknowledgedInAll).toBe(server.lines.length);
    expect(result.unanswered).toBe(0);
    expect(result.acknowledged.count).toBeLessThanOrEqual(result.acknowledgedInAll);
    expect(result.rate).toBeCloseTo(result.acknowledged.count / result.seconds);
  });

  it('sends no message twice', async () => {
    server = await startFakeLineServer(() => 'OK');
    await runClosedLoop(runOptions(server, { inFlight: 8, connections: 2, count: 100 }));
    expect(new Set(server.lines).size).toBe(server.lines.length);
  });

  it('keeps exactly `inFlight` messages outstanding when the server stops replying', async () => {
    server = await startFakeLineServer((_line, count) => (count <= 40 ? 'OK' : null));
    const sent = server.lines;
    const options = runOptions(server, { inFlight: 12, connections: 4, count: 40 + 12 });
    const result = await runClosedLoop({ ...options, settleMs: 50 });
    expect(sent.length).toBe(40 + 12);
    expect(result.acknowledgedInAll).toBe(40);
    expect(result.unanswered).toBe(12);
  });

  it('does not count a refusal as an acknowledgement', async () => {
    server = await startFakeLineServer((_line, count) => (count % 2 === 0 ? 'NO' : 'OK'));
    const result = await runClosedLoop(runOptions(server, { inFlight: 4, connections: 2, count: 20 }));
    expect(result.acknowledgedInAll).toBe(Math.ceil(server.lines.length / 2));
    expect(result.refused).toBeGreaterThan(0);
  });

  it('ignores lines that are not replies', async () => {
    server = await startFakeLineServer(() => 'somebody: hello\nOK');
    const result = await runClosedLoop(runOptions(server, { inFlight: 4, connections: 1, count: 100 }));
    expect(result.acknowledgedInAll).toBe(server.lines.length);
  });

  it('counts messages in flight on a broken connection as unanswered', async () => {
    const broken = await startFakeLineServer((_line, count) => (count <= 5 ? 'OK' : null));
    const result = await runClosedLoop({
      ...runOptions(broken, { inFlight: 3, connections: 1, count: 5 + 3 }),
      onEnd: () => void broken.close(),
    });
    expect(result.acknowledgedInAll).toBe(5);
    expect(result.unanswered).toBe(3);
    expect(result.refused).toBe(0);
  });
});
