/*
 * Tests comments (replies that appear only in their thread) and messages with several files (one line for
 * each file).
 *
 * 'elsewhere' means that the user is not looking at the conversation when a line arrives.
 */

import { describe, expect, it } from 'vitest';
import { wholeMessages } from '../../../../src/chat/text/whole-message.ts';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  withConversation,
  withNewLine,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import type { Conversation } from '../../../../src/web/chat/model/conversation.ts';
import { summarizeReplies } from '../../../../src/web/chat/model/reply-summaries.ts';
import { withExcerpt, withOlderLines } from '../../../../src/web/chat/model/history.ts';
import { groupIntoRows, loadedMessage } from '../../../../src/web/chat/model/rows.ts';
import { currentThreadLines } from '../../../../src/web/chat/model/threads.ts';
import { AnnotationLoader } from '../../../../src/web/chat/session/annotation-loader.ts';
import { HistoryLoader } from '../../../../src/web/chat/session/history-loader.ts';
import { ReadMarks } from '../../../../src/web/chat/session/read-marks.ts';
import { threadRootOf } from '../../../../src/web/chat/session/related-lines.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

const TIME = '2026-12-21T02:00:00.000Z';
const line = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => ({
  id,
  time: TIME,
  conversation: '#g',
  from: 'ben',
  kind: 'text',
  about: 0,
  text: `line ${id}`,
  ...more,
});
/** A comment with this ID, on the message with the ID `about`. */
const comment = (id: number, about: number): ConversationLine => line(id, { about, isComment: true });
/** A further file of the message before it. */
const continued = (id: number): ConversationLine => line(id, { isContinued: true });
/** The line that deletes the message with the ID `about`. */
const deletion = (id: number, about: number): ConversationLine => line(id, { kind: 'deletion', about });

/**
 * The state after Ann has read #g up to line 10, and these lines have arrived while she was in another
 * conversation.
 */
function stateAfter(...lines: readonly ConversationLine[]): ChatState {
  const account = { name: 'ann', id: 'ann123' };
  const start = withConversation({ ...emptyState, isLoaded: true, account }, '#g', (conversation) =>
    withOlderLines({ ...conversation, last: 10, readUpTo: 10 }, [line(10)], 'more'),
  );
  return lines.reduce((state, next) => withNewLine(state, next, 'elsewhere'), start);
}
const roomIn = ({ conversations }: ChatState): Conversation => conversations.get('#g') as Conversation;

/** A fake node that replies at once. `lines` returns null for a refusal. */
function fakeNode(lines: (request: string) => readonly string[] | null, text = '') {
  const requests: string[] = [];
  const ask = async (request: string): Promise<ClientReply> => {
    requests.push(request);
    const found = lines(request);
    const code = found === null ? 'not-found' : 'ok';
    return { ticket: null, number: null, line: request, code, lines: found ?? [], text };
  };
  return { requests, ask };
}

describe('comment', () => {
  it('does not count as unread in its room, even with a mention or after its deletion', () => {
    const lines = [line(11), { ...comment(12, 10), text: '@ann' }];
    expect(roomIn(stateAfter(...lines))).toMatchObject({ unread: 1, mentions: 0 });

    // Deleting the comment 12 leaves the count as it is, unlike deleting the ordinary message 11.
    expect(roomIn(stateAfter(...lines, deletion(13, 12))).unread).toBe(1);
    expect(roomIn(stateAfter(...lines, deletion(13, 11))).unread).toBe(0);
  });

  it("does not keep the room's read mark from advancing", () => {
    const { requests, ask } = fakeNode(() => []);
    const marks = new ReadMarks(new Store(stateAfter(comment(11, 10), line(12))), ask, async () => undefined);

    // Only line 12 is on the screen, because the room does not show the comment 11.
    marks.markRead('#g', { first: 12, from: 12, last: 12, isAtEnd: true });
    expect(requests).toEqual(['read|#g|12']);
  });

  it("counts in the reply summary of the thread's first message, even below a deleted comment", () => {
    /** Each summary as [ID of the thread's first message, number of replies]. */
    const counts = (...lines: readonly ConversationLine[]) =>
      [...summarizeReplies(roomIn(stateAfter(...lines)).pages, 'ann')].map(([id, { count }]) => [id, count]);

    expect(counts(comment(11, 10))).toEqual([[10, 1]]);
    // A comment with two files counts once.
    expect(counts(comment(11, 10), { ...comment(12, 10), isContinued: true })).toEqual([[10, 1]]);
    expect(counts(comment(11, 10), comment(12, 11), deletion(13, 11))).toEqual([[10, 1]]);
  });

  it('resolves to the first message of its thread that the user can see', async () => {
    const { requests, ask } = fakeNode((request) =>
      // Message 5 replies to message 3, which the user may not see.
      request === 'show|5' ? [`5|#g|ben|${TIME}|text|3|five`] : null,
    );
    const state = new Store(stateAfter(comment(11, 10)));
    const session = { state, annotations: new AnnotationLoader(state, ask) };

    // Comment 12 replies to 11, which replies to 10. Both are loaded, so no query is needed.
    expect((await threadRootOf(session, comment(12, 11))).id).toBe(10);

    // Comment 13 leads to message 5. Its parent 3 is refused, both to a member and as a preview.
    expect((await threadRootOf(session, comment(13, 5))).id).toBe(5);
    expect(requests).toEqual(['show|5', 'show|3', 'preview|show|3']);
  });

  it('shares its thread with the other replies to a hidden message', () => {
    // The messages 3 and 4 are not loaded.
    const { pages } = roomIn(stateAfter(comment(11, 3), comment(12, 4), comment(13, 3)));
    expect(currentThreadLines([comment(11, 3)], pages).map(({ id }) => id)).toEqual([11, 13]);
  });

  it('does not make the room open at an old read mark, even among thousands of comments', async () => {
    const { requests, ask } = fakeNode((request) => {
      // Each query returns 100 lines. Only the newest (9000) is an ordinary message; the rest are comments.
      const below = Number(/before\|(\d+)/.exec(request)?.[1] ?? 9_001);
      return Array.from({ length: 100 }, (_, index) => below - 100 + index).map(
        (id) => `${id}|#g|ben|${TIME}|${id === 9_000 ? 'text|0' : 'text+thread|10'}|words`,
      );
    }, 'more');
    const state = withConversation(stateAfter(), '#g', (conversation) => ({
      ...conversation,
      last: 9_000,
      unread: 1,
      pages: [],
      older: 'unknown',
    }));

    const room = await new HistoryLoader(new Store(state), ask).loadUnread('#g');
    expect(room).toMatchObject({ excerpt: null, unread: 1 });
    // The loader gives up after 1,000 lines.
    expect(requests).toHaveLength(10);
  });
});

describe('message with several files', () => {
  const files = [line(11), continued(12), continued(13)];
  /** The line IDs of each row on the screen, such as '11,12,13' for a message with three files. */
  const rows = ({ pages }: Pick<Conversation, 'pages'>) =>
    pages
      .flatMap(({ lines }) => groupIntoRows(wholeMessages(lines), 0))
      .map(([{ id, further = [] }]) => [id, ...further.map((file) => file.id)].join());

  it('is one row, and counts as one unread message', () => {
    const state = stateAfter(...files, line(14), continued(15));
    expect(rows(roomIn(state))).toEqual(['10', '11,12,13', '14,15']);
    // The two unread messages start at 11 and at 14.
    expect(roomIn(state).unread).toBe(2);
    expect(loadedMessage(state, line(11)).further?.map(({ id }) => id)).toEqual([12, 13]);
  });

  it('shows all its files in the thread that it starts', () => {
    const { pages } = roomIn(stateAfter(...files, line(14), continued(15), comment(16, 11)));
    expect(currentThreadLines([line(11)], pages).map(({ id }) => id)).toEqual([11, 12, 13, 16]);
  });

  it('does not merge into an earlier message after another client deleted its first file', () => {
    expect(rows({ pages: [{ key: 10, lines: [line(10), continued(12), continued(13)] }] })).toEqual([
      '10',
      '12,13',
    ]);
  });

  it('stays one row when its lines are loaded in two ranges of history', () => {
    const room = { ...roomIn(stateAfter()), pages: [] };

    // The third file is loaded first, and the other two come with the older lines.
    const newest = withOlderLines(room, [continued(13), line(14)], 'more');
    expect(rows(withOlderLines(newest, files.slice(0, 2), 'more'))).toEqual(['11,12,13', '14']);

    // An excerpt around an old message is loaded in two halves, which here split the files too.
    const { excerpt } = withExcerpt(
      room,
      { lines: files.slice(0, 1), beyond: 'more' },
      { lines: files.slice(1), beyond: 'more' },
    );
    expect(rows(excerpt ?? room)).toEqual(['11,12,13']);
  });
});
