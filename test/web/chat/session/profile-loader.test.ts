/*
 * ProfileLoader loads users' profiles with the `people` query. A profile line starts with
 * `name|attributes|display name|status`, and a reply ends with 'end' or `more|CURSOR`.
 */

import { expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { emptyState, withConversation, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { administratorNames } from '../../../../src/web/chat/model/roles.ts';
import { HistoryLoader } from '../../../../src/web/chat/session/history-loader.ts';
import { ProfileLoader } from '../../../../src/web/chat/session/profile-loader.ts';
import { ListLoader } from '../../../../src/web/chat/session/list-loader.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

const state: ChatState = { ...emptyState, account: { name: 'ann', id: 'ann123' } };

it.each([
  ['a member', '', ['people|@ann', 'administration']],
  ['a guest', ';guest=yes', ['people|@ann']],
])('ProfileLoader loads the role before it requests the administrators (%s)', async (_, field, expected) => {
  const queries: string[] = [];
  const profiles = new ProfileLoader(new Store(state), async (line) => {
    queries.push(line);
    const lines = line === 'people|@ann' ? [`ann|bot=no${field}|||`] : [];
    return { ticket: null, number: null, line, code: 'ok', lines, text: 'end' };
  });

  await profiles.loadAdministrators();
  expect(queries).toEqual(expected);
});

it('ProfileLoader loads all pages of users, and queries an unknown name only once', async () => {
  const store = new Store<ChatState>(withConversation(state, '#den', (conversation) => conversation));
  const reply = (code: string, text: string, lines: readonly string[] = []): ClientReply => ({
    ticket: null,
    number: null,
    line: '',
    code,
    lines,
    text,
  });
  const replies: Readonly<Record<string, ClientReply>> = {
    'people|': reply('ok', 'more|100', ['mia|online=yes;bot=no|Mia Q.||lunch']),
    'people||100': reply('ok', 'end', ['ben|online=no;bot=no|||']),
    'people|@zoe': reply('ok', 'end', ['zoe|online=no;bot=yes|Zoë||']),
  };
  const queries: string[] = [];
  const profiles = new ProfileLoader(store, (query) => {
    queries.push(query);
    return Promise.resolve(replies[query] ?? reply('invalid', ''));
  });

  await profiles.load();
  await profiles.ensure(['mia', 'Zoe', 'zoe']);

  expect([...store.value.people.values()].map((person) => person.displayName)).toEqual(['Mia Q.', '', 'Zoë']);
  expect(queries).toEqual(Object.keys(replies));
});

it('a profile that changes just before the page subscribes to changes is up to date', async () => {
  const store = new Store(state);
  let status = 'asleep';
  const answer = (lines: readonly string[]): Promise<ClientReply> =>
    Promise.resolve({ ticket: null, number: null, line: '', code: 'ok', lines, text: '' });
  const profiles = new ProfileLoader(store, () => answer([`mia|online=yes;bot=no||${status}|`]));

  // Mia's status changes at the last moment at which no notice would report it.
  const ask = (query: string): Promise<ClientReply> => {
    // `who|on` subscribes to changes.
    if (query === 'who|on') status = 'awake';
    return answer([]);
  };

  // ListLoader does the page's first load, which includes both the subscription and the profiles.
  await new ListLoader(store, ask, new HistoryLoader(store, ask), profiles).load();
  expect(store.value.people.get('mia')?.status).toBe('awake');
});

it('ProfileLoader loads profiles again if a reconnect happened during the first load', async () => {
  const store = new Store(state);
  const pendingReplies: ((status: string) => void)[] = [];
  const ask = (): Promise<ClientReply> =>
    new Promise((resolve) => {
      pendingReplies.push((status) =>
        resolve({
          ticket: null,
          number: null,
          line: '',
          code: 'ok',
          lines: [`mia|online=yes;bot=no||${status}|`],
          text: '',
        }),
      );
    });
  const profiles = new ProfileLoader(store, ask);

  // A reconnect calls `expire` while the first query is open.
  const early = profiles.load();
  profiles.expire();
  pendingReplies[0]?.('asleep');
  await early;

  const late = profiles.load();
  pendingReplies[1]?.('awake');
  await late;
  expect(store.value.people.get('mia')?.status).toBe('awake');
});

it('ProfileLoader finds administrators beyond the loaded pages, and those who lost the role', async () => {
  const known = ['ann|', 'mia|admin=yes', 'ben|admin=yes', 'gone|admin=yes'].map(readPerson);
  const store = new Store<ChatState>({
    ...state,
    people: new Map(known.map((it) => [it.name, it])),
  });

  // The cluster now lists mia and zoe as administrators. Only those who differ from `known` are queried.
  const replies: Readonly<Record<string, readonly string[]>> = {
    administration: ['mia', 'zoe'],
    'people|@zoe': ['zoe|admin=yes'],
    'people|@ben': ['ben|deactivated=yes'],
    'people|@gone': [],
  };
  const queries: string[] = [];
  const profiles = new ProfileLoader(store, (line) => {
    queries.push(line);
    return Promise.resolve({
      ticket: null,
      number: null,
      line,
      code: 'ok',
      lines: replies[line] ?? [],
      text: '',
    });
  });

  await profiles.loadAdministrators();
  expect(administratorNames(store.value.people)).toBe('mia and zoe');
  expect(store.value.people.get('ben')?.isDeactivated).toBe(true);
  expect(queries).toEqual(Object.keys(replies));
});
