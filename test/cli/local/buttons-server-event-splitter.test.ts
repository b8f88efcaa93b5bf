/* `EventSplitter` splits a stream of server-sent events into whole events. */

import { expect, it } from 'vitest';
import { EventSplitter } from '../../../src/cli/local/buttons-server.ts';

it('returns whole data events wherever the stream is cut, and skips comments and retry fields', () => {
  const stream = 'retry: 500\n\ndata: {"a":1}\n\n: a comment\n\ndata: {"b":2}\n\ndata: {"c"';
  for (let cut = 0; cut <= stream.length; cut += 1) {
    const splitter = new EventSplitter();
    const events = [...splitter.push(stream.slice(0, cut)), ...splitter.push(stream.slice(cut))];
    expect(events).toEqual(['data: {"a":1}', 'data: {"b":2}']);
    expect(splitter.push(':3}\n\n')).toEqual(['data: {"c":3}']);
  }
});

it('recovers after an oversized event', () => {
  const splitter = new EventSplitter();
  for (let n = 0; n < 5; n += 1) splitter.push('x'.repeat(1 << 20));
  splitter.push('\n\n');
  expect(splitter.push('data: 1\n\n')).toEqual(['data: 1']);
});
