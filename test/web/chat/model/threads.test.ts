/*
 * `summarizeReplies` computes the "3 replies" link below a message. `currentThreadLines` brings a loaded
 * thread up to date with the conversation's lines.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import type { Page } from '../../../../src/web/chat/model/history.ts';
import { summarizeReplies } from '../../../../src/web/chat/model/reply-summaries.ts';
import { currentThreadLines, rootlessThreads } from '../../../../src/web/chat/model/threads.ts';

/** A message from mia with this ID. It replies to the message with the ID `about`, unless that is 0. */
const line = (id: number, about = 0, kind = 'text'): ConversationLine => ({
  id,
  time: `2026-12-21T02:00:${id}.000Z`,
  conversation: '#g',
  from: 'mia',
  kind,
  about,
  text: `line ${id}`,
});
/** A conversation's loaded history, with one page for each line. */
const pages = (...lines: readonly ConversationLine[]): readonly Page[] =>
  lines.map((entry) => ({ key: entry.id, lines: [entry] }));
const summarize = (loaded: readonly Page[]) => summarizeReplies(loaded, 'ann');

it('summarizeReplies counts nested replies for the first message of the thread', () => {
  const all = pages(line(11), line(12, 11), line(13), line(14, 12), line(15, 14, 'edited'), line(16, 13));

  // The replies 12, 14 and 15 form a chain below 11, and 16 replies to 13.
  expect([...summarize(all)]).toMatchObject([
    [11, { count: 3, lastTime: '2026-12-21T02:00:15.000Z' }],
    [13, { count: 1, lastTime: '2026-12-21T02:00:16.000Z' }],
  ]);
});

it('summarizeReplies skips a single reply directly below its message, and deleted replies', () => {
  expect([...summarize(pages(line(11), line(12, 11), line(13)))]).toEqual([]);
  expect([...summarize(pages(line(11), line(12, 0, 'joined'), line(13, 11)))]).toEqual([]);
  expect([...summarize(pages(line(11), line(12), line(13, 11, 'deleted')))]).toEqual([]);

  // Two replies get a summary.
  expect([...summarize(pages(line(11), line(12, 11), line(13, 11))).keys()]).toEqual([11]);

  // Two pictures in one row count as a single reply, but not if another message separates them.
  const file = { id: 'f', name: 'a.jpg', type: 'image/jpeg', bytes: 1, width: 4, height: 3, isGone: false };
  const picture = (id: number, caption = '') => ({ ...line(id, 11), file: { ...file, caption } });
  expect([...summarize(pages(line(11), picture(12, 'look'), picture(13)))]).toEqual([]);
  expect([...summarize(pages(line(11), picture(12), line(13), picture(14))).keys()]).toEqual([11]);
});

it('currentThreadLines applies later edits and replies to a loaded thread', () => {
  const loadedThread = [line(3), line(12, 3)];
  const edited = { ...line(12, 3, 'edited'), text: 'better' };
  const now = currentThreadLines(loadedThread, pages(edited, line(13), line(14, 12), line(15, 14)));
  expect(now.map(({ id, text }) => [id, text])).toEqual([
    [3, 'line 3'],
    [12, 'better'],
    [14, 'line 14'],
    [15, 'line 15'],
  ]);
});

it("currentThreadLines drops a purged message's empty line, and keeps a text that the purge spared", () => {
  const spared = { ...line(11, 3), from: 'eve' };
  const purged = { ...line(12, 3, 'deleted'), from: 'eve' };
  const purge = { ...line(14, 0, 'clearing'), text: 'removed what eve wrote from 1 to 13' };

  const lines = currentThreadLines([line(3), spared, purged], pages(line(13, 3), purge));
  expect(lines.map(({ id }) => id)).toEqual([3, 11, 13]);
});

it('every comment can be reached from the room, whichever messages are missing', async () => {
  // Each step describes one line, with IDs from 1. It replies to `parent` if that is an earlier line.
  const step = fc.record({
    parent: fc.nat(12),
    isComment: fc.boolean(),
    state: fc.constantFrom('text', 'text', 'deleted', 'missing'),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const lines = steps.flatMap(({ parent, isComment, state }, at) => {
        const about = parent <= at ? parent : 0;
        const one = line(at + 1, about, state);
        if (state === 'missing') return [];
        return about > 0 && isComment ? { ...one, isComment } : one;
      });

      // The room opens a thread from the summary below its first message, or from a link if that message is
      // missing. `buttons` has the ID of the line that each of them starts from.
      const all = pages(...lines);
      const links = [...rootlessThreads({ pages: all, older: 'nothing' }, new Map()).values()];
      const summaries = summarize(all);
      const buttons = [
        ...lines.filter(({ id, isComment }) => !isComment && summaries.has(id)).map(({ id }) => id),
        ...links.filter(({ rootId }) => summaries.has(rootId)).map(({ replyId }) => replyId),
      ];
      const reached = buttons.flatMap((id) =>
        currentThreadLines(
          lines.filter((one) => one.id === id),
          all,
        ),
      );

      const comments = lines.filter(({ kind, isComment }) => isComment && kind === 'text');
      // Each is in exactly one thread.
      expect(reached.filter((one) => comments.includes(one)).sort((a, b) => a.id - b.id)).toEqual(comments);
    }),
  );
});

it('a thread gets no link while its first message may be among the older lines', () => {
  // Comment 21 replies to message 5, which is older than the loaded lines.
  const loaded = { pages: pages(line(20), { ...line(21, 5), isComment: true }), older: 'more' } as const;

  // The map has the node's reply for message 5. Only null, which means that it is gone, causes a link.
  expect([...rootlessThreads(loaded, new Map([[5, line(5)]]))]).toEqual([]);
  expect([...rootlessThreads(loaded, new Map([[5, null]]))]).toEqual([[21, { rootId: 5, replyId: 21 }]]);
});
