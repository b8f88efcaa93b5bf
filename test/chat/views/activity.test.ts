/*
 * Activity is a user's list of mentions, and of replies in their threads. Queries are generators that yield
 * to the event loop, and a "turn" is the work between two yields. The tests count turns to show that work is
 * split up, or cached. A query pages with the cursor `below`, a message ID, which is 0 after the last page.
 * `isLate` simulates a passed deadline, at which the cursor is rounded to a multiple of 1,024.
 *
 * `hall.do(name, command)` applies a command as that user: `found` creates a room, and `erase` deletes a
 * message. Unread counts stop at 100.
 */

import { describe, expect, it, vi } from 'vitest';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { messageId } from '../../../src/chat/ids.ts';
import type { ActivityQuery } from '../../../src/chat/views/activity.ts';
import { ActivityIndexer } from '../../../src/chat/views/activity-index.ts';
import { MessageReader } from '../../../src/chat/views/message-reader.ts';
import { runView } from '../../../src/base/run-view.ts';
import { send } from '../harness.ts';
import { NamedUsers } from '../conversations/named-users.ts';

/** Ann, ben and cleo in the open room #hall. */
class Hall extends NamedUsers {
  constructor() {
    super(['ann', 'ben', 'cleo'], { limits: { storedMessages: 20_000 } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    for (const name of ['ben', 'cleo']) this.do(name, { kind: 'join', room: '#hall' });
  }

  /** Sends a message to #hall, or a reply if `parent` is given. Returns its ID. */
  says(name: string, text: string, parent = 0): number {
    return idOf(
      parent === 0
        ? this.do(name, send('#hall', text))
        : this.do(name, { kind: 'reply', message: messageId(parent), text }),
    );
  }

  /** The counts that `chats` reports for the room, and how many turns they took. */
  counts(name: string): { readonly unread: number; readonly mentions: number; readonly turns: number } {
    const [room] = this.views.conversationsOf(this.account(name));
    const found = this.views.fullChat(this.account(name), room!);
    for (let turns = 1; ; turns += 1) {
      const { done, value } = found.next();
      if (done === true) return { unread: value!.unread, mentions: value!.notifications.mentions, turns };
    }
  }

  /** The texts in the user's Activity, newest first, and how many turns the query took. */
  activity(
    name: string,
    query: Partial<ActivityQuery> = {},
  ): { readonly texts: readonly string[]; readonly turns: number } {
    const found = this.views.activity(this.account(name), { of: 'entries', below: Infinity, ...query });
    for (let turns = 1; ; turns += 1) {
      const { done, value } = found.next();
      if (done === true) return { texts: value.lines.map(({ text }) => text), turns };
    }
  }
}

const idOf = (result: ChatResult): number => ('id' in result ? Number(result.id) : 0);

describe("a user's Activity", () => {
  it("lists mentions, and others' replies in threads that the user wrote in", () => {
    const hall = new Hall();
    const root = hall.says('ann', 'who has the stove?');
    const answer = hall.says('ben', 'not me', root);
    hall.says('cleo', 'me neither', answer);
    hall.says('cleo', 'hello @ben. and `@ann`');
    hall.says('ben', 'nobody is meant');
    hall.says('ann', 'then I buy one, @all', answer);

    expect(hall.activity('ann').texts).toEqual(['me neither', 'not me']);
    expect(hall.activity('ben').texts).toEqual([
      'then I buy one, @all',
      'hello @ben. and `@ann`',
      'me neither',
    ]);
    // Ben's reply came before Cleo joined the thread.
    expect(hall.activity('cleo').texts).toEqual(['then I buy one, @all']);
  });

  it('reflects edits, deletions, blocks and leaving the room', () => {
    const hall = new Hall();
    const [first, second] = [hall.says('ben', 'hello'), hall.says('ben', 'hello @ann')];
    expect(hall.activity('ann').texts).toEqual(['hello @ann']);

    hall.do('ben', { kind: 'edit', message: messageId(first), text: 'good morning @ann' });
    hall.do('ben', { kind: 'edit', message: messageId(second), text: 'hello' });
    expect(hall.activity('ann').texts).toEqual(['good morning @ann']);

    hall.do('ben', { kind: 'erase', message: messageId(first) });
    expect(hall.activity('ann').texts).toEqual([]);

    // A block hides only what cleo writes from then on.
    hall.says('cleo', 'tea, @ben?');
    hall.do('ben', { kind: 'block', name: 'cleo' });
    hall.says('cleo', 'coffee, @ben?');
    expect(hall.activity('ben').texts).toEqual(['tea, @ben?']);

    hall.do('ben', { kind: 'leave', room: '#hall' });
    expect(hall.activity('ben').texts).toEqual([]);
  });

  it('pages without losing entries, and its cursors reveal no hidden message IDs', async () => {
    const hall = new Hall();
    hall.do('ben', { kind: 'found', room: '#secret', entry: 'invited', shows: 'joining' });

    // Among 3,000 lines, 30 mention ann where she can read them. The others are code, or in a private room.
    const visible: number[] = [];
    for (let at = 0; at < 3_000; at += 1)
      if (at % 100 === 0) visible.unshift(hall.says('ben', '@ann'));
      else if (at % 10 === 0) hall.says('ben', '`@ann` is code');
      else hall.do('ben', send('#secret', '@ann'));

    // The first query builds the index. Every later page is late, and so ends at the next multiple of 1,024.
    hall.activity('ann');
    const [found, cursors]: [number[], number[]] = [[], []];
    for (let below = Infinity; below > 0; cursors.push(below)) {
      const page = await runView(
        hall.views.activity(hall.account('ann'), { of: 'entries', below, isLate: () => true }),
      );
      found.push(...page.lines.map(({ id }) => id));
      ({ below } = page);
    }
    expect([found, cursors]).toEqual([visible, [2_048, 1_024, 0]]);
  });

  it('is indexed in short turns, and later queries reuse the index', () => {
    const hall = new Hall();
    for (let at = 0; at < 4_500; at += 1) hall.says('ben', at % 1_000 === 0 ? `${at} @ann` : 'hello');

    // Indexing 4,500 lines in batches of 256 takes at least 18 turns. Later queries, by any user, take one.
    expect(hall.activity('ann').turns).toBeGreaterThanOrEqual(18);
    expect(hall.activity('cleo').turns).toBe(1);
    expect(hall.activity('ann')).toEqual({
      texts: ['4000 @ann', '3000 @ann', '2000 @ann', '1000 @ann', '0 @ann'],
      turns: 1,
    });
  });
});

describe("an account's threads", () => {
  it('are listed by their last reply, each with its first message and its last three replies', () => {
    const hall = new Hall();
    const [stove, tent, other] = [
      hall.says('ann', 'stove'),
      hall.says('ben', 'tent'),
      hall.says('ben', 'other'),
    ];
    hall.says('ann', 'no replies');
    hall.says('cleo', 'not hers', other);
    hall.says('ann', 'mine', tent);
    const replies = [1, 2, 3, 4, 5].map((at) => hall.says('ben', `reply ${at}`, stove));
    hall.do('ben', { kind: 'erase', message: messageId(replies[4]!) });

    expect(hall.activity('ann', { of: 'threads' }).texts).toEqual([
      'stove',
      'reply 2',
      'reply 3',
      'reply 4',
      'tent',
      'mine',
    ]);

    // Below the ID of the stove's last reply, only the other thread is left.
    expect(hall.activity('ann', { of: 'threads', below: replies[4]! }).texts).toEqual(['tent', 'mine']);

    hall.do('ann', { kind: 'leave', room: '#hall' });
    expect(hall.activity('ann', { of: 'threads' }).texts).toEqual([]);
  });

  it('are each listed once across pages', async () => {
    const hall = new Hall();
    const threadRoots = Array.from({ length: 600 }, (_, at) =>
      hall.says(at % 10 === 0 ? 'cleo' : 'ann', `${at}`),
    );
    for (const first of [...threadRoots, ...threadRoots]) hall.says('ben', 'reply', first);

    const found: number[] = [];
    for (let below = Infinity; below > 0;) {
      const page = await runView(hall.views.activity(hall.account('ann'), { of: 'threads', below }));
      found.push(...page.lines.flatMap(({ id, thread }) => (id === thread ? id : [])));
      ({ below } = page);
    }
    expect(found).toEqual(threadRoots.filter((_, at) => at % 10 !== 0).toReversed());
  });
});

describe('ActivityIndexer', () => {
  it('covers only the newest lines, also across a gap in the IDs', async () => {
    const hall = new Hall();
    // Capture the machine's private state by spying on a view, which receives it.
    const spy = vi.spyOn(ActivityIndexer.prototype, 'current');
    hall.activity('ann');
    const [state] = spy.mock.calls[0]!;
    spy.mockRestore();

    const ids = Array.from({ length: 30 }, (_, at) => {
      if (at === 25) hall.chat.machine.skipMessageNumbers(400_000_000);
      return messageId(hall.says('ben', '@ann'));
    });
    /** An index of only the newest 10 lines. */
    const indexer = new ActivityIndexer(10);
    const coveredIds = async (): Promise<readonly number[]> => {
      const index = await runView(indexer.current(state));
      return ids.filter(
        (id) => index?.relevanceTo(new MessageReader(state, hall.account('ann')), id) !== 'no',
      );
    };
    expect(await coveredIds()).toEqual(ids.slice(-10));

    // After about 10,000 more lines, the index is rebuilt, and drops the mentions.
    for (let at = 0; at < 10_100; at += 1) {
      hall.says('ben', 'hello');
      if (at % 100 === 0) await coveredIds();
    }
    await coveredIds();
    expect(await coveredIds()).toEqual([]);
  });
});

describe('unread mentions', () => {
  it('are counted behind any number of unread texts, until read, edited away or deleted', () => {
    const hall = new Hall();
    hall.says('ben', 'before she wrote, @ann');
    const root = hall.says('ann', 'who has the stove?');
    const [first, second] = [hall.says('ben', 'hello @ann'), hall.says('ben', 'hello @all, hello @ann')];
    const reply = hall.says('ben', 'I do', root);
    hall.says('ben', '`@ann` is code');
    for (let at = 0; at < 2_000; at += 1) hall.says('ben', 'hello');

    // cleo's query builds the index, in many turns. ann's three mentions are `first`, `second` and `reply`.
    // The earliest one was read when she wrote.
    expect(hall.counts('cleo').turns).toBeGreaterThanOrEqual(8);
    expect(hall.counts('ann')).toEqual({ unread: 100, mentions: 3, turns: 2 });

    // Reading up to `first` leaves two of them.
    hall.do('ann', { kind: 'read', conversation: '#hall', message: messageId(first), seen: false });
    expect(hall.counts('ann').mentions).toBe(2);
    hall.do('ben', { kind: 'edit', message: messageId(second), text: 'hello' });
    hall.do('ben', { kind: 'erase', message: messageId(reply) });
    expect(hall.counts('ann').mentions).toBe(0);
  });

  it('are counted in short turns among long texts', () => {
    const hall = new Hall();
    for (let at = 0; at < 300; at += 1) hall.says('ben', `\`@ann\` ${'x'.repeat(2_000)}`);

    // cleo's query builds the index. For ann, each text must still be read, because the name may be in code,
    // and a turn reads at most five of them.
    hall.counts('cleo');
    expect(hall.counts('ann').turns).toBeGreaterThanOrEqual(60);
  });

  it('stay unread when the user replies in a thread, and are read when the user writes in the room', () => {
    const hall = new Hall();
    const root = hall.says('ben', 'who has the stove?');
    hall.says('ben', 'hello @ann');
    hall.says('ann', 'I do', root);
    expect(hall.counts('ann')).toMatchObject({ unread: 2, mentions: 1 });
    hall.says('ann', 'hello');
    expect(hall.counts('ann')).toMatchObject({ unread: 0, mentions: 0 });
  });
});

describe('Activity in a restored chat', () => {
  it('crosses the gap in message IDs in a few turns', () => {
    const hall = new Hall();
    hall.says('ben', '@ann before');
    hall.chat.machine.skipMessageNumbers(400_000_000);
    hall.says('ben', '@ann after');

    const { texts, turns } = hall.activity('ann');
    expect(texts).toEqual(['@ann after', '@ann before']);
    expect(turns).toBeLessThan(5);
  });
});
