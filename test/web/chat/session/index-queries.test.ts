/* The page's queries while the node builds its index of Activity. Each test plays the node. */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import { emptyState, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { ActivityLoader } from '../../../../src/web/chat/session/activity-loader.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { HistoryLoader } from '../../../../src/web/chat/session/history-loader.ts';
import { ListLoader } from '../../../../src/web/chat/session/list-loader.ts';
import { ProfileLoader } from '../../../../src/web/chat/session/profile-loader.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

const ENTRY = '0|10|#g|ben|2026-12-21T02:00:00.000Z|text|0|hello @ann';
const chatLine = (mentions: number): string =>
  `#g|last=500;at=2026-12-21T02:00:00.000Z;unread=100;read=1;received=500;mentions=${mentions}`;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

function setUp(answer: (line: string) => Partial<ClientReply>) {
  const store = new Store<ChatState>({ ...emptyState, account: { name: 'ann', id: 'ann123' } });
  const requests: string[] = [];
  const ask = (line: string): Promise<ClientReply> => {
    requests.push(line);
    return Promise.resolve({
      ticket: null,
      number: null,
      line,
      code: 'ok',
      lines: [],
      text: 'end',
      ...answer(line),
    });
  };
  const onRecounted = vi.fn<() => void>();
  const lists = new ListLoader(
    store,
    ask,
    new HistoryLoader(store, ask),
    new ProfileLoader(store, ask),
    onRecounted,
  );
  return { store, requests, ask, lists, onRecounted };
}

describe('a page whose node is indexing Activity', () => {
  it('asks for Activity again after a pause, and shows no empty list meanwhile', async () => {
    let isIndexed = false;
    const { store, requests, ask } = setUp(() => (isIndexed ? { lines: [ENTRY] } : { text: 'indexing' }));
    const loading = new ActivityLoader(store, ask, new MemoryStorage()).load();
    await vi.advanceTimersByTimeAsync(0);
    expect([requests, store.value.activity]).toEqual([['activity|watch|nowait'], null]);

    isIndexed = true;
    await vi.advanceTimersToNextTimerAsync();
    await loading;
    expect(store.value.activity?.lines).toMatchObject([{ id: 10 }]);
  });

  it('shows its conversations at once, and replaces their rough counts of mentions later', async () => {
    let reply = { lines: [chatLine(0)], text: 'indexing' };
    const { store, lists, onRecounted } = setUp(() => reply);
    await lists.loadChats();
    await vi.advanceTimersToNextTimerAsync();
    expect([store.value.isLoaded, onRecounted.mock.calls.length]).toEqual([true, 0]);

    reply = { lines: [chatLine(2)], text: '1 conversation, kept for 365 days' };
    await vi.advanceTimersToNextTimerAsync();
    expect(store.value.conversations.get('#g')?.mentions).toBe(2);
    expect([onRecounted.mock.calls.length, vi.getTimerCount()]).toEqual([1, 0]);
  });

  it('stops asking for counts after a sign-out', async () => {
    const { store, lists } = setUp(() => ({ text: 'indexing' }));
    await lists.loadChats();
    store.change(() => emptyState);
    await vi.advanceTimersToNextTimerAsync();
    expect(vi.getTimerCount()).toBe(0);
  });
});
