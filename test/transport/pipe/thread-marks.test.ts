/* The read marks of threads, and the bounds of all marks in Activity. */

import { describe, expect, it } from 'vitest';
import { runView } from '../../../src/base/run-view.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { MAX_READ_ENTRIES, markLimit, readEntriesIn } from '../../../src/chat/text/entry-marks.ts';
import { NOTHING_READ, isUnread } from '../../../src/chat/text/unread.ts';
import { readChange, type Change } from '../../../src/client/notices.ts';
import { storedUnder } from './older-state.ts';
import { Team } from './team.ts';

/** A team in which ben asks ann questions in threads. */
class Threads extends Team {
  /** Runs a line of ben's or ann's at a pace that no rate limit refuses. */
  run(name: 'ann' | 'ben', line: string): string {
    this.chat.advance(100);
    return this.outcome(this[name], line);
  }

  /** Begins a thread, and returns the IDs of its first message and of its replies. */
  begin(replyCount: number): [root: number, ...replies: number[]] {
    const write = (line: string): number => {
      expect(this.run('ben', line)).toMatch(/^ok/);
      return this.lastMessageId;
    };
    const root = write('3|#hall|plans');
    return [root, ...Array.from({ length: replyCount }, () => write(`comment|${root}|@ann?`))];
  }

  /** The IDs of ann's unread entries, oldest first. */
  async unread(): Promise<number[]> {
    const ids: number[] = [];
    for (let below = Infinity; below > 0;) {
      const page = await runView(this.#views.activity(this.account('ann'), { of: 'unread', below }));
      ids.push(...page.lines.map(({ id }) => id));
      below = page.below;
    }
    return ids.toReversed();
  }

  async isPushed(id: number): Promise<boolean> {
    const match = await runView(this.#views.activityMatch(this.account('ann'), messageId(id)));
    return this.machine.integrations().noticeFor(this.account('ann'), messageId(id), match!) !== null;
  }

  async mentionsInEmail(): Promise<number> {
    const [room] = this.#views.conversationsOf(this.account('ann'));
    return (await runView(this.#views.fullChat(this.account('ann'), room!, 'unseen')))!.notifications
      .mentions;
  }

  get #views() {
    return this.machine.conversations();
  }
}

describe('thread-read', () => {
  it("reads 300 replies, and changes no other thread's entry, push or email", async () => {
    const team = new Threads();
    const [, question = 0] = team.begin(1);
    const [root, ...replies] = team.begin(300);

    expect(team.run('ann', `thread-read|${root}|${replies.at(-1)}`)).toMatch(/^ok/);

    expect(await team.unread()).toEqual([question]);
    expect([await team.isPushed(question), await team.isPushed(replies[0]!)]).toEqual([true, false]);
    expect(await team.mentionsInEmail()).toBe(1);
  });

  it('never lowers a mark, and reads no reply that is written later', async () => {
    const team = new Threads();
    const [root, first] = team.begin(2);
    team.run('ann', `thread-read|${root}|999999`);
    team.run('ann', `thread-read|${root}|${first}`);
    team.run('ben', `comment|${root}|@ann again`);

    expect(await team.unread()).toEqual([team.lastMessageId]);
  });

  it('lowers the count of mentions in the room for a reply that was sent there', () => {
    const team = new Threads();
    const [root] = team.begin(0);
    team.run('ben', `reply|${root}|@ann look`);
    expect(team.summary(team.ann)).toContain('mentions=1');

    team.run('ann', `thread-read|${root}|${team.lastMessageId}`);
    expect(team.summary(team.ann)).toContain('mentions=0');
  });

  it('is reported after the released fields of !activity-marks, and survives a snapshot', () => {
    const team = new Threads();
    const [root, first, second] = team.begin(2);
    const { device, atLogin } = team.device('ann');
    expect(atLogin).toContain('!activity-marks|0|||||0|');

    for (const line of [`activity-read|${second}|only`, `activity-read|${root}|only`]) team.run('ann', line);
    team.run('ann', `thread-read|${root}|${first}`);

    const fields = `0|${root},${second}|||${root}:${first}|0|`;
    expect(device.read().at(-1)).toBe(`!activity-marks|${fields}`);
    expect(readChange('activity-marks', fields)).toMatchObject({
      threads: [{ message: root, upTo: first }],
      floor: 0,
    });
    expect(team.restored().stateHash()).toBe(team.machine.stateHash());
  });

  it.each(['thread-read', 'thread-read|17', 'thread-read|17|x', 'thread-read|0|5'])('refuses %j', (line) => {
    expect(new Threads().run('ann', line)).toMatch(/^invalid\|.*as in thread-read\|17\|20/);
  });
});

describe('an overflow of the marks in Activity', () => {
  it.each([
    ['threads', (root: number, reply: number) => `thread-read|${root}|${reply}`],
    ['single entries', (_: number, reply: number) => `activity-read|${reply}|only`],
  ])('of %s hides no unread mention, and keeps the mark that was just set', async (_, lineFor) => {
    const team = new Threads();
    const threads = Array.from({ length: markLimit.perList + 2 }, () => team.begin(1));
    const replyOf = (index: number): number => threads[index]![1]!;

    for (const [root, reply = 0] of threads.slice(1)) team.run('ann', lineFor(root, reply));
    expect(await team.unread()).toEqual([replyOf(0), replyOf(1)]);
    expect(await team.isPushed(replyOf(0))).toBe(true);

    // The oldest entry can be read although all other marks are newer.
    team.run('ann', lineFor(threads[0]![0], replyOf(0)));
    expect(await team.unread()).toEqual([replyOf(1), replyOf(2)]);
  });
});

it('!activity-marks hides no unread mention from a client that knows only its released fields', () => {
  const team = new Threads();
  const [, skipped = 0, ...read] = team.begin(MAX_READ_ENTRIES + 10);
  for (const id of read) team.run('ann', `activity-read|${id}|only`);

  const notice = team.device('ann').atLogin.find((line) => line.startsWith('!activity-marks'))!;
  const marks = readChange('activity-marks', notice.replace(/^.*?\|/, '')) as Change & {
    kind: 'activity-marks';
  };
  const released = { upTo: marks.readUpTo, also: marks.opened };
  expect(isUnread({ id: skipped, isComment: true }, NOTHING_READ, released)).toBe(true);
  expect(readEntriesIn(marks).also).toEqual(read);
});

describe('the upgrade to version 12', () => {
  it('keeps what the full list of version 11 had read, and reads nothing more', async () => {
    const readMost = () => {
      const team = new Threads();
      const [, ...replies] = team.begin(MAX_READ_ENTRIES + 100);
      const skipped = replies[50]!;
      for (const id of replies.slice(0, -80)) if (id !== skipped) team.run('ann', `activity-read|${id}|only`);
      return { team, replies, skipped };
    };
    const { team, replies, skipped } = storedUnder(11, readMost, (it) => it.team.chat);

    expect(await team.unread()).toEqual([skipped, ...replies.slice(-80)]);
    expect(team.device('ann').atLogin).toContainEqual(
      expect.stringMatching(`^!activity-marks.*\\|${replies[19]}\\|$`),
    );

    // Under version 11, these would push the cut-off past the skipped reply.
    for (const id of replies.slice(-80)) team.run('ann', `activity-read|${id}|only`);
    expect(await team.unread()).toEqual([skipped]);
  });
});

describe('activity-unread', () => {
  it('lists the unread entries with their threads, without those that a room or a reply has read', () => {
    const team = new Threads();
    const [root, unread] = team.begin(1);
    team.run('ben', '3|#hall|@ann in the room');
    team.run('ann', `read|#hall|${team.lastMessageId}`);
    const [answered] = team.begin(1);
    team.run('ann', `comment|${answered}|yes`);

    const lines = team.request(team.ann, 'activity-unread');
    expect(lines.map((line) => line.split('|', 2).join('|'))).toEqual([`${root}|${unread}`, 'ok|end']);
  });
});
