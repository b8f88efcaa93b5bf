import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { UsageMeter } from '../../../src/node/history/usage-meter.ts';

/** Returns a meter, and the chat that it measures. `chat.pauses` stands for the chat's size. */
function meterOf(pauses: number) {
  const chat = { pauses, percent: 1, measurements: 0 };
  const meter = new UsageMeter(function* () {
    chat.measurements += 1;
    for (let count = 0; count < chat.pauses; count += 1) yield;
    return { limits: [{ name: 'rooms', limit: 100, percent: chat.percent }], senders: [], floodingBots: {} };
  });
  return { chat, meter, percent: () => meter.read().limits[0]?.percent };
}

describe('UsageMeter', () => {
  it('measures a small chat for each request', () => {
    const { chat, percent } = meterOf(0);
    expect(percent()).toBe(1);

    chat.percent = 2;
    expect(percent()).toBe(2);
  });

  it('measures a large chat one step a turn, and returns the previous figures meanwhile', async () => {
    const { chat, meter, percent } = meterOf(0);
    meter.poll(0);
    Object.assign(chat, { pauses: 2, percent: 2 });

    expect(percent()).toBe(1);
    await nextTurn();
    expect(percent()).toBe(1);
    await nextTurn();
    expect(percent()).toBe(2);
  });

  it('measures a large chat every ten seconds, regardless of requests', async () => {
    const { chat, meter, percent } = meterOf(1);
    for (let nowMs = 0; nowMs <= 20_000; nowMs += 1_000) {
      meter.poll(nowMs);
      percent();
      await nextTurn();
    }
    expect(chat.measurements).toBe(3);
  });

  it('abandons a measurement when it is closed', async () => {
    const { meter, percent } = meterOf(1);
    meter.poll(0);
    meter.close();

    await nextTurn();
    expect(percent()).toBeUndefined();
  });
});
