/* Which queries `ListLoader` sends. A query that a busy node refuses gets its reply after the later ones. */

import { setImmediate as nextTask } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import { emptyState, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { HistoryLoader } from '../../../../src/web/chat/session/history-loader.ts';
import { ListLoader } from '../../../../src/web/chat/session/list-loader.ts';
import { ProfileLoader } from '../../../../src/web/chat/session/profile-loader.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

function startLoading() {
  const store = new Store<ChatState>({ ...emptyState, account: { name: 'ann', id: 'ann123' } });
  const pending = new Map<string, (reply: ClientReply) => void>();
  const request = (line: string): Promise<ClientReply> =>
    new Promise((resolve) => {
      pending.set(line, resolve);
    });
  const history = new HistoryLoader(store, request);
  const lists = new ListLoader(store, request, history, new ProfileLoader(store, request));
  void lists.load();

  /** Answers the pending queries except a refused one, and returns them. */
  const roundTrip = async (refused = '', code = 'ok'): Promise<readonly string[]> => {
    await nextTask();
    const answered = [...pending].filter(([line]) => line !== refused);
    for (const [line, resolve] of answered) {
      pending.delete(line);
      const lines = line.startsWith('people|') ? ['ann|bot=no|||'] : [];
      resolve({ ticket: null, number: null, line, code, lines, text: 'end' });
      await nextTask();
    }
    return answered.map(([line]) => line);
  };
  return { store, history, lists, roundTrip };
}

describe('ListLoader', () => {
  it('requests the lists together, and those of people only once for each connection', async () => {
    const { lists, roundTrip } = startLoading();
    expect(await roundTrip()).toEqual([
      'who|on',
      'who',
      'people|',
      'blocked',
      'rooms',
      'people|@ann',
      'chats|nowait',
    ]);
    expect(await roundTrip()).toEqual(['administration']);

    void lists.load();
    expect((await roundTrip()).toSorted()).toEqual(['blocked', 'chats|nowait', 'people|@ann', 'rooms']);

    lists.expirePeople();
    void lists.load();
    expect(await roundTrip()).toEqual(expect.arrayContaining(['who|on', 'who', 'people|', 'administration']));
  });

  it('loads the people again if the subscription to their changes was refused at first', async () => {
    const { roundTrip } = startLoading();
    await roundTrip('who|on');
    await roundTrip();
    expect([await roundTrip(), await roundTrip()]).toEqual([['who|on', 'who', 'people|'], []]);
  });

  it('subscribes to people with the next load, if the outbox was full', async () => {
    const { lists, roundTrip } = startLoading();
    await roundTrip('', 'not-taken');
    expect([await roundTrip(), await roundTrip()]).toEqual([['people|@ann'], ['administration']]);

    void lists.load();
    expect(await roundTrip()).toContain('who|on');
  });

  it('shows no conversations before the rooms, if those were refused at first', async () => {
    const { store, roundTrip } = startLoading();
    await roundTrip('rooms');
    expect(store.value.isLoaded).toBe(false);

    expect([await roundTrip(), await roundTrip()]).toEqual([['rooms'], ['chats|nowait']]);
    expect(store.value.isLoaded).toBe(true);
  });

  it('does not list a room that the user has left, whose lines were requested with the lists', async () => {
    const { store, history, roundTrip } = startLoading();
    await nextTask();
    void history.loadOlder('#gone');

    expect((await roundTrip()).at(-1)).toBe('history|#gone|100');
    expect(store.value.conversations.size).toBe(0);
  });
});
