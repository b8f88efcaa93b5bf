/* The key with which the page signs downloads, across reconnections. */

import { setImmediate as settled } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { emptyState } from '../../../../src/web/chat/model/chat-state.ts';
import { fileKey, watchFileKey } from '../../../../src/web/chat/session/file-key.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

describe("the page's file key", () => {
  it('survives a failed request, and is replaced by the key of a new client', async () => {
    const replies = [['1.a|first'], [], ['1.b|second']];
    const account = { id: 'ann123', name: 'ann' };
    const state = new Store({ ...emptyState, account });
    watchFileKey({ state, request: () => Promise.resolve({ lines: replies.shift() }) } as never);

    const keys = [];
    for (let round = 0; round < 3; round++) {
      state.change((it) => ({ ...it, connection: emptyState.connection }));
      state.change((it) => ({ ...it, connection: { node: 'n1' } }) as never);
      await settled();
      keys.push(fileKey.value);
    }

    expect(keys).toMatchObject([{ secret: 'first' }, { secret: 'first' }, { secret: 'second' }]);
  });
});
