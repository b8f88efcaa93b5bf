/* The prefix `seen`. `test/chat/views/unread.ci.test.ts` tests rooms and threads in generated runs. */

import { describe, expect, it } from 'vitest';
import { runView } from '../../../src/base/run-view.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { LINE_KINDS } from '../../../src/chat/state/messages/message-codec.ts';
import { readChat } from '../../../src/client/rooms.ts';
import { Team } from './team.ts';

/** Ben has written to ann twice. She has seen only the first message. */
function crossing(withBen: string, withAnn: string) {
  const team = new Team();
  const [seen = 0, unseen = 0] = ['@ann please merge', '@ann do NOT merge'].map((text) => {
    team.request(team.ben, `3|${withAnn}|${text}`);
    return team.lastMessageId;
  });

  const upload = () => team.upload('ann', { clusterMs: team.machine.files().ticketClusterMs });
  const annSends = (template: string): void => {
    const line = template.replace('TO', withBen).replace('ID', `${seen}`).replaceAll('FILE', upload);
    expect(team.outcome(team.ann, line)).toMatch(/^ok/);
  };

  /** Ann's count, the count for her email, and the messages that are due for a push. */
  const due = async (machine = team.machine) => {
    const [views, ann] = [machine.conversations(), team.account('ann')];
    const count = async (counts: 'unread' | 'unseen') => {
      const chats = views.conversationsOf(ann).map((it) => runView(views.fullChat(ann, it, counts)));
      return (await Promise.all(chats)).find((it) => it?.name === withBen)?.unread;
    };

    const pushed: number[] = [];
    for (const id of [seen, unseen].map(messageId)) {
      const match = (await runView(views.activityMatch(ann, id)))!;
      if (machine.integrations().noticeFor(ann, id, match) !== null) pushed.push(id);
    }
    return { unread: await count('unread'), emailed: await count('unseen'), pushed };
  };
  return { team, seen, unseen, annSends, due };
}

describe.each([
  ['a room', '#hall', '#hall'],
  ['a direct conversation', 'ben', 'ann'],
])('a message with the prefix seen in %s', (_, withBen, withAnn) => {
  it.each(['3|TO|merging', 'files|TO|FILE,FILE|merging'])('reads only what was seen: %s', async (line) => {
    const { seen, unseen, annSends, due } = crossing(withBen, withAnn);
    annSends(`seen|${seen}|${line}`);
    expect(await due()).toEqual({ unread: 1, emailed: 1, pushed: [unseen] });
  });

  it.each(['reply|ID|yes', 'comment|ID|yes', 'files|reply=ID|FILE|', 'files|comment=ID|FILE|'])(
    'reads nothing if it is a crossed reply: %s',
    async (line) => {
      const { seen, unseen, annSends, due } = crossing(withBen, withAnn);
      annSends(`seen|${seen}|${line}`);
      expect(await due()).toEqual({ unread: 2, emailed: 2, pushed: [seen, unseen] });
    },
  );

  it('reads nothing with 0, also after an edit, a deletion and a snapshot', async () => {
    const { team, seen, unseen, annSends, due } = crossing(withBen, withAnn);
    annSends('seen|0|3|TO|merging');
    const id = team.lastMessageId;

    for (const line of [`edit|${id}|merged`, `delete|${id}`]) {
      annSends(line);
      for (const machine of [team.machine, team.restored()])
        expect(await due(machine)).toEqual({ unread: 2, emailed: 2, pushed: [seen, unseen] });
    }
  });

  it.each([0, 1e9])('stores the same as a plain message if it names the last line + %d', async (beyond) => {
    const [prefixed, plain] = [crossing(withBen, withAnn), crossing(withBen, withAnn)];
    prefixed.annSends(`seen|${prefixed.unseen + beyond}|3|TO|merging`);
    plain.annSends('3|TO|merging');

    expect(await prefixed.due()).toEqual({ unread: 0, emailed: 0, pushed: [] });
    expect(prefixed.team.machine.stateHash()).toBe(plain.team.machine.stateHash());
  });

  it('leaves a marking as unread', () => {
    const { team, seen, annSends } = crossing(withBen, withAnn);
    annSends('unread|ID');
    annSends(`seen|${seen}|3|TO|merging`);
    expect(readChat(team.summary(team.ann, withBen))).toMatchObject({ unread: 2, unreadFrom: seen });
  });

  it('takes one log entry, and looks like a plain message to everybody but its author', () => {
    const [prefixed, plain] = ['seen|ID|', ''].map((prefix) => {
      const { team, annSends } = crossing(withBen, withAnn);
      const [ann, ben] = [team.device('ann', 'flags|on').device, team.device('ben', 'flags|on').device];
      const before = team.chat.cluster.index;
      annSends(`${prefix}3|TO|@ben merging`);

      const entries = team.chat.cluster.index - before;
      const queries = [`history|${withAnn}`, 'chats', 'activity', 'search|merging', 'members|#hall'];
      const forBen = [ben.read(), ...queries.map((query, at) => ben.send(`#${at + 2}|${query}`))];
      return { entries, forAnn: ann.read().join(), forBen: forBen.join() };
    });

    expect(plain!.forBen).toContain('|text|0|@ben merging');
    expect(prefixed).toEqual({ ...plain, forAnn: expect.stringContaining('|text+crossed|0|@ben merging') });
  });
});

describe('the prefix seen', () => {
  const MALFORMED = ['seen', 'seen|1', 'seen|-1|3|ben|hi', 'seen|1|edit|1|hi', 'seen|1|seen|1|3|ben|hi'];

  it.each(MALFORMED)('explains its syntax for %s', (line) => {
    const team = new Team();
    expect(team.outcome(team.ann, line)).toMatch(/^invalid.*as in seen\|17\|3\|to\|text/);
  });

  it("keeps a device's bars, spaces and escapes, and stores a retry once", () => {
    const team = new Team();
    const { device } = team.device('ann');
    const id = team.lastMessageId + 1;
    const lines = ['3|#hall', `reply|${id}`, `comment|${id}`].map((it) => `seen|0|${it}| a|b\\nc`);
    for (const at of [0, 1, 2, 0]) team.request(device, lines[at]!, `${at + 2}`);

    const history = team.request(device, 'history|#hall', '5');
    expect(history.filter((line) => line.endsWith('| a|b\\nc'))).toHaveLength(3);
  });

  it('leaves a code in the byte of the kind to announce a longer head', () => {
    expect(LINE_KINDS.length).toBeLessThanOrEqual(15);
  });
});
