import { expect, it } from 'vitest';
import type { ClientReply } from '../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../src/client/server-line.ts';
import { readPerson } from '../../../src/client/people.ts';
import { readRoom } from '../../../src/client/rooms.ts';
import { bestFirst } from '../../../src/web/chat/navigation/directory.tsx';
import { nextAccount, deriveAccountName } from '../../../src/web/chat/model/names.ts';
import {
  emptyState,
  unreadTotals,
  withCommandApplied,
  withNewLine,
  withConversation,
  type ChatState,
} from '../../../src/web/chat/model/chat-state.ts';
import { HistoryLoader, ProfileLoader, ListLoader } from '../../../src/web/chat/session/loaders.ts';
import { Store } from '../../../src/web/chat/session/store.ts';

const state: ChatState = { ...emptyState, account: { name: 'ann', id: 'ann123' } };
const line = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => ({
  id,
  time: '2026-12-21T02:00:00.000Z',
  conversation: '#den',
  from: 'mia',
  kind: 'text',
  about: 0,
  text: `line ${id}`,
  ...more,
});

it.each([
  ['anna', 'anna', ''],
  ['Anna Müller', 'anna.muller', 'Anna Müller'],
  [' José   Núñez ', 'jose.nunez', 'José Núñez'],
  ['Łukasz Groß', 'lukasz.gross', 'Łukasz Groß'],
  ["Zoë O'Neill", 'zoe.o.neill', "Zoë O'Neill"],
  ['王芳', '', '王芳'],
  ['Anna Иванова', '', 'Anna Иванова'],
])('whoever is called %j gets the account %j', (typed, account, displayName) => {
  expect(deriveAccountName(typed)).toEqual({ account, displayName });
});

it('proposes another account where one is taken', () => {
  expect(['ann', 'ann2', 'ann9', 'a'.repeat(32)].map(nextAccount)).toEqual([
    'ann2',
    'ann3',
    'ann10',
    `${'a'.repeat(28)}2`,
  ]);
});

it('a room that is renamed keeps what is known of it, whoever renames it', () => {
  const known = withNewLine(withCommandApplied(state, 'create|#den|all'), line(1), 'seen');
  const byOthers = withNewLine(
    known,
    line(2, { conversation: '#hall', kind: 'room', text: 'renamed #den to #hall' }),
    'seen',
  );
  for (const renamed of [byOthers, withCommandApplied(known, 'room|#den|name|#hall')]) {
    expect(renamed.conversations.has('#den')).toBe(false);
    expect(renamed.conversations.get('#hall')?.pages[0]?.lines[0]?.id).toBe(1);
    expect(renamed.rooms.get('#hall')).toMatchObject({ name: '#hall', past: 'shown' });
    expect(renamed.renamed.get('#den')).toBe('#hall');
  }
});

it('only what one wants to be notified of counts in the title', () => {
  const said = [line(1), line(2, { text: '@ann!' }), line(3, { conversation: 'ben', from: 'ben' })].reduce(
    (now, one) => withNewLine(now, one, 'elsewhere'),
    state,
  );
  expect(unreadTotals(said)).toEqual({ alerts: 2, others: 1 });
  expect(unreadTotals(withCommandApplied(said, 'notify|#den|none'))).toEqual({ alerts: 1, others: 0 });
  expect(unreadTotals(withCommandApplied(said, 'notify|#den|all'))).toEqual({ alerts: 3, others: 0 });
});

it('people are known from the start, and those who speak are asked for', async () => {
  const store = new Store<ChatState>(withConversation(state, '#den', (talk) => talk));
  const reply = (code: string, text: string, lines: readonly string[] = []): ClientReply => ({
    ticket: null,
    number: null,
    line: '',
    code,
    lines,
    text,
  });
  const answers: Readonly<Record<string, ClientReply>> = {
    'people|': reply('ok', 'more|100', ['mia|online=yes;bot=no|Mia Q.||lunch']),
    'people||100': reply('ok', 'end', ['ben|online=no;bot=no|||']),
    'people|@zoe': reply('ok', 'end', ['zoe|online=no;bot=yes|Zoë||']),
  };
  const asked: string[] = [];
  const book = new ProfileLoader(store, (question) => {
    asked.push(question);
    return Promise.resolve(answers[question] ?? reply('invalid', ''));
  });
  await book.load();
  await book.ensure(['mia', 'Zoe', 'zoe']);
  expect([...store.value.people.values()].map((one) => one.displayName)).toEqual(['Mia Q.', '', 'Zoë']);
  expect(asked).toEqual(Object.keys(answers));
  expect(store.value.features).toBe('all');
});

it('a cluster that knows no such things offers the basics', async () => {
  const store = new Store<ChatState>(state);
  const invalid: ClientReply = { ticket: null, number: null, line: '', code: 'invalid', lines: [], text: '' };
  await new ProfileLoader(store, () => Promise.resolve(invalid)).load();
  expect(store.value.features).toBe('basics');
});

it('a profile that changes before the page is told of changes is known', async () => {
  const store = new Store(state);
  let status = 'asleep';
  const answer = (lines: readonly string[]): Promise<ClientReply> =>
    Promise.resolve({ ticket: null, number: null, line: '', code: 'ok', lines, text: '' });
  const book = new ProfileLoader(store, () => answer([`mia|online=yes;bot=no||${status}|`]));
  const ask = (question: string): Promise<ClientReply> => {
    if (question === 'who|on') status = 'awake';
    return answer([]);
  };
  await new ListLoader(store, ask, new HistoryLoader(store, ask), book).load();
  expect(store.value.people.get('mia')?.status).toBe('awake');
});

it('names that were asked for before another connection are asked for again', async () => {
  const store = new Store(state);
  const waiting: ((status: string) => void)[] = [];
  const ask = (): Promise<ClientReply> =>
    new Promise((resolve) => {
      waiting.push((status) =>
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
  const book = new ProfileLoader(store, ask);
  const early = book.load();
  book.expire();
  waiting[0]?.('asleep');
  await early;
  const late = book.load();
  waiting[1]?.('awake');
  await late;
  expect(store.value.people.get('mia')?.status).toBe('awake');
});

it('an exact match comes first, then prefixes, and a person before their group conversations', () => {
  const rooms = new Map([['#~x1', readRoom('#~x1|entry=invited;members=2;role=member;talk=ben,zoe|')]]);
  const people = new Map([['tom', readPerson('tom|online=yes;bot=no|Tom Bennett||')]]);
  const names = ['#clubbing', '#ruben', '#~x1', '#our.benches', 'ben', 'tom'];
  expect(bestFirst({ rooms, people }, names, 'ben')).toEqual([
    'ben',
    '#our.benches',
    'tom',
    '#~x1',
    '#clubbing',
    '#ruben',
  ]);
});
