import { Writable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { PipeSocket } from '../../../src/transport/pipe/pipe-server.ts';

/** A socket that completes a write only when the test calls `take`. */
class SlowSocket extends Writable {
  text = '';
  #done: (() => void) | null = null;

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString('latin1');
    this.#done = done;
  }

  /** Completes the pending write. Returns whether there was one. */
  async take(): Promise<boolean> {
    const done = this.#done;
    this.#done = null;
    done?.();
    await new Promise(setImmediate);
    return done !== null;
  }
}

describe('PipeSocket', () => {
  it('writes a large backlog in 64 KiB chunks, and reports progress after each', async () => {
    const slow = new SlowSocket();
    const taken: number[] = [];
    const socket = new PipeSocket(slow, (bytes) => taken.push(bytes));
    socket.write('x'.repeat(300_000), 300_000);
    await slow.take();
    expect(taken).toEqual([65_536]);
    while (await slow.take());
    expect(taken.reduce((sum, bytes) => sum + bytes)).toBe(300_000);
  });

  it('writes all bytes in order before it ends the socket', async () => {
    const slow = new SlowSocket();
    let taken = 0;
    const socket = new PipeSocket(slow, (bytes) => (taken += bytes));
    const lines = Array.from(
      { length: 3_000 },
      (_, i) => `${i} ${i % 7 === 0 ? 'grüße ✓' : 'hello'.repeat(i % 50)}\n`,
    );
    for (const line of lines) socket.write(line, Buffer.byteLength(line));
    socket.end();
    expect(slow.writableEnded).toBe(false);
    while (await slow.take());
    expect(slow.writableFinished).toBe(true);
    const whole = Buffer.from(lines.join(''));
    expect(Buffer.from(slow.text, 'latin1').equals(whole)).toBe(true);
    expect(taken).toBe(whole.length);
  });
});
