/*
 * `PipeSocket` queues a connection's output, and reports to its callback how many bytes the socket has
 * accepted.
 */

import { Writable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { PipeSocket } from '../../../src/transport/pipe/pipe-server.ts';

/** A socket that completes a write only when the test calls `completeWrite`. */
class SlowSocket extends Writable {
  text = '';
  #done: (() => void) | null = null;

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString('latin1');
    this.#done = done;
  }

  /** Completes the pending write. Returns whether there was one. */
  async completeWrite(): Promise<boolean> {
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
    const accepted: number[] = [];
    const socket = new PipeSocket(slow, (bytes) => accepted.push(bytes));
    socket.write('x'.repeat(300_000), 300_000);
    await slow.completeWrite();
    expect(accepted).toEqual([65_536]);
    while (await slow.completeWrite());
    expect(accepted.reduce((sum, bytes) => sum + bytes)).toBe(300_000);
  });

  it('writes all bytes in order before it ends the socket', async () => {
    const slow = new SlowSocket();
    let accepted = 0;
    const socket = new PipeSocket(slow, (bytes) => (accepted += bytes));
    // Lines of varying length, some with multi-byte characters.
    const lines = Array.from(
      { length: 3_000 },
      (_, i) => `${i} ${i % 7 === 0 ? 'grüße ✓' : 'hello'.repeat(i % 50)}\n`,
    );
    for (const line of lines) socket.write(line, Buffer.byteLength(line));
    socket.end();
    expect(slow.writableEnded).toBe(false);
    while (await slow.completeWrite());
    expect(slow.writableFinished).toBe(true);
    const whole = Buffer.from(lines.join(''));
    expect(Buffer.from(slow.text, 'latin1').equals(whole)).toBe(true);
    expect(accepted).toBe(whole.length);
  });
});
