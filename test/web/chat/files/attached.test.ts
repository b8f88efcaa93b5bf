/* `currentFile` picks the attachment to scroll into view. 'on-its-way' means uploading. */

import { expect, it } from 'vitest';
import { currentFile } from '../../../../src/web/chat/files/attached.tsx';

it('currentFile prefers a failed file, then the running upload, then the newest file', () => {
  const uploaded = { state: { kind: 'uploaded', id: 'a' } } as const;
  const running = { state: { kind: 'on-its-way', part: 0 } } as const;
  const waiting = { state: { kind: 'waiting' } } as const;
  const failed = { state: { kind: 'failed', why: '', isFinal: false } } as const;
  const ready = { state: { kind: 'ready' } } as const;
  expect(currentFile([uploaded, running, failed, ready])).toBe(failed);
  expect(currentFile([uploaded, running, waiting, ready])).toBe(running);
  expect(currentFile([uploaded, ready])).toBe(ready);
});
