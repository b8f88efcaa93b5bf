/*
 * `StreamReader` writes server-sent events to one client. It may drop `replaceable` messages (samples), but
 * not `needed` ones.
 *
 * A sample is a periodic measurement, which the next one makes obsolete. `take` hands the reader a message to
 * send.
 */

import { expect, it } from 'vitest';
import { StreamReader } from '../../../src/transport/http/event-routes.ts';

/** A fake socket that buffers every write until the test clears `waiting`. */
class Output {
  waiting: string[] = [];
  state: 'open' | 'destroyed' = 'open';

  get writableLength(): number {
    return this.waiting.reduce((sum, { length }) => sum + length, 0);
  }

  write(bytes: Buffer): boolean {
    this.waiting.push(bytes.toString());
    return false;
  }

  destroy(): void {
    this.state = 'destroyed';
  }
}

const JSON_TEXT = JSON.stringify('x'.repeat(1_000));

it('StreamReader writes each message as one server-sent event', () => {
  const output = new Output();
  const reader = new StreamReader(output);
  reader.take('{"a":1}', 'needed');
  reader.take('{"b":2}', 'replaceable');
  expect(output.waiting).toEqual(['data: {"a":1}\n\n', 'data: {"b":2}\n\n']);
});

it('StreamReader drops samples for a stalled client, then disconnects it to bound memory', () => {
  const output = new Output();
  const reader = new StreamReader(output);
  for (let n = 0; n < 10_000; n += 1) reader.take(JSON_TEXT, 'replaceable');
  expect(output.writableLength).toBeLessThan(20_000);
  expect(output.state).toBe('open');
  for (let n = 0; n < 10_000 && output.state === 'open'; n += 1) reader.take(JSON_TEXT, 'needed');
  expect(output.state).toBe('destroyed');
  expect(output.writableLength).toBeLessThan(300_000);
});

it('StreamReader sends samples again once a stalled client catches up', () => {
  const output = new Output();
  const reader = new StreamReader(output);
  for (let n = 0; n < 100; n += 1) reader.take(JSON_TEXT, 'replaceable');
  output.waiting = [];
  reader.take(JSON_TEXT, 'replaceable');
  expect(output.waiting).toHaveLength(1);
});
