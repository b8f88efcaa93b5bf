/*
 * Message features of rules version 6. A comment is a reply that appears only in its thread. Activity is a
 * user's list of mentions and thread replies.
 *
 * Activity has its own marks, pushed as `!activity-marks|readUpTo|openedIds|mutedThreads`. `activity-read|ID`
 * moves its read mark, and with `|only` marks a single entry as opened.
 *
 * `Team(version)` is a simulated chat in which ann (the owner), ben and cleo are in #hall. `request` returns
 * the lines of a reply, and `outcome` only the last, as `code|text`. `summary` is a room's line in a user's
 * list of conversations. `restored()` is the state after a round trip through a snapshot. `device` logs in a
 * client that is pushed all of its account's conversations.
 *
 * In the chat's line protocol (the "pipe protocol"), `3|to|text` sends a message and `4|id` reads the mailbox
 * (undelivered messages). An account's ID is its name followed by `123`.
 */

import { describe, expect, it } from 'vitest';
import { runView } from '../../../src/base/run-view.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { FLAG } from '../../../src/chat/state/messages/message-codec.ts';
import { parseConversationLine } from '../../../src/client/server-line.ts';
import { Team } from './team.ts';

/** ann has posted in #hall, and everyone has read it. */
function withPost() {
  const team = new Team();
  team.ann.send('3|#hall|lunch?');
  /** The ID of ann's message. */
  const post = team.lastMessageId;
  for (const member of [team.ben, team.cleo]) member.send(`read|#hall|${post}`);
  return { team, post };
}

/**
 * The kind of each conversation line (`id|conversation|sender|time|kind|…`), with its flags, as in
 * `text+thread`.
 */
const kindsIn = (lines: readonly string[]) =>
  lines.flatMap((line) => (/^@?\d+\|/.test(line) ? [line.split('|')[4]] : []));

/**
 * The text of the push notification that this user would get for a message, or undefined if there is none.
 */
const notificationText = (team: Team, name: string, id = team.lastMessageId) =>
  team.machine.integrations()?.noticeFor(team.account(name), messageId(id))?.text;

describe('comments', () => {
  it('shows a comment as an ordinary reply to plain connections and devices without flags|on', () => {
    const { team, post } = withPost();
    const { device } = team.device('cleo');
    expect(team.ben.send(`comment|${post}|yes`)).toEqual(['[answered in #hall]']);
    expect(team.ann.read()).toEqual(['ben in #hall: yes']);
    expect(device.read().join()).toContain(`|text|${post}|yes`);
    expect(kindsIn(team.request(device, 'history|#hall|1', '2'))).toEqual(['text']);
  });

  it('adds the thread flag after flags|on, also to edited and deleted comments', () => {
    const { team, post } = withPost();
    const { device } = team.device('cleo', 'flags|on');
    team.ben.send(`comment|${post}|yes`, `reply|${post}|to all`);
    const pushed = device.read().filter((line) => line.startsWith('@'));
    expect(pushed.map((line) => parseConversationLine(line.slice(1)))).toMatchObject([
      { kind: 'text', about: post, isComment: true },
      { kind: 'text', about: post },
    ]);
    expect(kindsIn(pushed)).toEqual(['text+thread', 'text']);
    team.ben.send(`edit|${post + 1}|no`);
    expect(kindsIn(team.request(device, `thread|${post}`, '2'))).toEqual(['text', 'edited+thread', 'text']);
    team.ben.send(`delete|${post + 1}`);
    expect(kindsIn(team.request(device, `show|${post + 1}`, '3'))).toEqual(['deleted+thread']);
    const restored = team.restored().conversations();
    expect(restored?.line(team.account('ann'), messageId(post + 1))?.flags).toBe(FLAG.thread);
  });

  it('leaves the room read, and adds an Activity entry only for thread participants', () => {
    const { team, post } = withPost();
    team.ben.send(`comment|${post}|yes`);
    expect(team.summary(team.ann)).toMatch(/unread=0;.*mentions=0/);
    expect(team.summary(team.cleo)).toContain('unread=0');
    expect(team.request(team.ann, 'activity')).toHaveLength(2);
    expect(team.request(team.cleo, 'activity')).toEqual(['ok|end']);
    team.ben.send(`reply|${post}|to all`);
    expect(team.summary(team.cleo)).toContain('unread=1');
  });

  it('notifies only thread participants, even if others chose to be notified of all messages', () => {
    const { team, post } = withPost();
    team.cleo.send('notify|#hall|all');
    team.ben.send(`comment|${post}|yes`);
    expect([notificationText(team, 'ann'), notificationText(team, 'cleo')]).toEqual(['yes', undefined]);
  });

  it('treats a comment in a direct conversation as an ordinary reply', () => {
    const team = new Team();
    team.ann.send('3|ben|hi');
    const { device } = team.device('ann', 'flags|on');
    expect(team.outcome(team.ben, `comment|${team.lastMessageId}|hello`)).toBe(
      'ok|Sender ben sends a new message hello to ann',
    );
    expect(kindsIn(device.read())).toEqual(['text']);
  });

  it('rejects a comment where a reply would be rejected', () => {
    const { team, post } = withPost();
    team.ann.send('room|#hall|writes|operators');
    expect(team.outcome(team.ben, `comment|${post}|yes`)).toMatch(/^denied/);
    expect(team.outcome(team.chat.createUser('eve'), `comment|${post}|yes`)).toMatch(/^not-found/);
  });
});

describe('several files in one message', () => {
  /** Uploads `count` files as ben, and returns their IDs separated by commas. */
  const uploads = (team: Team, count: number) =>
    Array.from({ length: count }, () => team.upload('ben')).join();

  it('stores one line per file, but counts and notifies once', () => {
    const { team, post } = withPost();
    const { device } = team.device('cleo', 'flags|on');
    team.cleo.send('notify|#hall|all');
    expect(team.request(team.ben, `files|#hall|${uploads(team, 3)}|the views`)[0]).toContain(
      `id=${post + 1};`,
    );
    const lines = device
      .read()
      .flatMap((line) => (line.startsWith('@') ? [parseConversationLine(line.slice(1))] : []));
    expect(lines.map((line) => [line?.id, line?.file?.caption, line?.file?.name, line?.isContinued])).toEqual(
      [
        [post + 1, 'the views', '1.png', undefined],
        [post + 2, '', '2.png', true],
        [post + 3, '', '3.png', true],
      ],
    );
    expect(team.ann.read()).toHaveLength(3);
    expect(team.summary(team.cleo)).toContain('unread=1');
    expect([1, 2, 3].map((at) => notificationText(team, 'cleo', post + at) !== undefined)).toEqual([
      true,
      false,
      false,
    ]);
    expect(team.restored().files()?.count).toBe(3);
  });

  it('sends files as a reply or comment, with one Activity entry for all of them', () => {
    const { team, post } = withPost();
    const { device } = team.device('cleo', 'flags|on');
    team.request(team.ben, `files|comment=${post}|${uploads(team, 2)}|`);
    team.request(team.ben, `files|reply=${post}|${uploads(team, 2)}|`);
    expect(kindsIn(device.read())).toEqual([
      'text+thread',
      'text+thread+continued',
      'text',
      'text+continued',
    ]);
    expect(kindsIn(team.request(team.ann, 'activity'))).toHaveLength(2);
  });

  it('sends no file if any of them is rejected', () => {
    const team = new Team(undefined, { mailboxMessages: 3 });
    team.chat.createUser('dan').send('bye');
    const sent = team.upload('ben');
    team.request(team.ben, `file|#hall|${sent}|`);
    const [fresh, before] = [team.upload('ben'), team.lastMessageId];
    // In order: a file that was already sent, a duplicate, another user's upload, an oversized file, too many
    // files, an invalid target, and more files than dan's mailbox holds.
    const outcomes = [
      `files|#hall|${fresh},${sent}|`,
      `files|#hall|${fresh},${fresh}|`,
      `files|#hall|${fresh},${team.upload('ann')}|`,
      `files|#hall|${fresh},${team.upload('ben', { bytes: 2 ** 30 })}|`,
      `files|#hall|${uploads(team, 11)}|`,
      `files|thread=1|${fresh}|`,
      `files|dan|${uploads(team, 4)}|`,
    ].map((line) => team.outcome(team.ben, line).split('|')[0]);
    expect(outcomes).toEqual(['conflict', 'conflict', 'not-found', 'invalid', 'invalid', 'invalid', 'full']);
    expect(team.lastMessageId).toBe(before);
    expect(team.outcome(team.ben, `files|dan|${uploads(team, 3)}|`)).toMatch(/^ok/);
    expect(team.chat.connect().send('4|dan123')).toHaveLength(4);
  });

  it('does not reveal that a private room exists', () => {
    const team = new Team();
    team.ann.send('create|#den|invited');
    expect(team.outcome(team.ben, `files|#DEN|${uploads(team, 1)}|`)).toBe(
      'not-found|[there is no room #DEN]',
    );
  });
});

describe('Activity read marks and muted threads', () => {
  it('pushes the marks to all devices of the account, and to no others', () => {
    const { team, post } = withPost();
    team.ben.send('3|#hall|a', '3|#hall|b', '3|#hall|c');
    const [own, other] = [team.device('ann').device, team.device('ben').device];
    team.ann.send(`activity-read|${post + 3}|only`, `activity-read|${post + 1}|only`, `mute|${post}|yes`);
    expect(own.read().at(-1)).toBe(`!activity-marks|0|${post + 1},${post + 3}|${post}`);
    expect(other.read()).toEqual([]);
    team.ann.send(`activity-read|${post + 2}`);
    expect(team.device('ann').atLogin).toEqual(
      expect.arrayContaining(['!rules|6', `!activity-marks|${post + 2}|${post + 3}|${post}`]),
    );
  });

  it('never lowers the read mark, or moves it past the last message', () => {
    const { team, post } = withPost();
    const read = `[Activity is read up to message ${post}]`;
    expect(team.ann.send('activity-read|999', 'activity-read|1')).toEqual([read, read]);
    team.ann.send('activity-read|999|only');
    expect(team.machine.conversations()?.activityMarks(team.account('ann')).opened).toEqual([]);
  });

  it('keeps the latest 200 opened entries and muted threads', () => {
    const { team, post } = withPost();
    const ids = Array.from({ length: 201 }, (_, at) => post + 1 + at);
    team.ben.send(...ids.map((id) => `3|#hall|${id}`));
    team.ann.send(...ids.flatMap((id) => [`activity-read|${id}|only`, `mute|${id}|yes`]));
    const marks = team.restored().conversations()?.activityMarks(team.account('ann'));
    expect(marks).toMatchObject({ opened: ids.slice(1), muted: ids.slice(1) });
  });

  it('hides the replies of a muted thread, except mentions, until it is unmuted', () => {
    const { team, post } = withPost();
    team.ann.send(`mute|${post}|yes`, 'notify|#hall|all');
    team.ben.send(`comment|${post}|one`, `reply|${post + 1}|two`, `comment|${post + 2}|@ann three`);
    const texts = () => team.request(team.ann, 'activity').map((line) => line.split('|').at(-1));
    expect(texts()).toEqual(['@ann three', 'end']);
    expect([1, 2, 3].map((at) => notificationText(team, 'ann', post + at))).toEqual([
      undefined,
      undefined,
      '@ann three',
    ]);
    team.ann.send(`mute|${post}|no`);
    expect(texts()).toEqual(['@ann three', 'two', 'one', 'end']);
  });

  it("leaves a muted thread out of the room's mention count", () => {
    const { team, post } = withPost();
    team.ben.send(`reply|${post}|one`);
    expect(team.request(team.ann, 'chats')[0]).toContain('mentions=1');
    team.ann.send(`mute|${post}|yes`);
    expect(team.request(team.ann, 'chats')[0]).toContain('mentions=0');
  });

  it('notifies a user who is mentioned in a comment, but no other member', () => {
    const { team, post } = withPost();
    team.ann.send(`comment|${post}|@cleo you too?`);
    expect([notificationText(team, 'cleo'), notificationText(team, 'ben')]).toEqual([
      '@cleo you too?',
      undefined,
    ]);
  });

  it("notifies of a comment until it is read in Activity, regardless of the room's read mark", async () => {
    const { team, post } = withPost();
    team.ben.send(`comment|${post}|me`);
    team.ann.send(`comment|${post}|thanks`);
    const [ben, id] = [team.account('ben'), messageId(post + 2)];
    const match = (await runView(team.machine.conversations()!.activityMatch(ben, id)))!;
    const pushed = () => team.machine.integrations()?.noticeFor(ben, id, match)?.text;
    team.ben.send(`read|#hall|${id}`);
    expect(pushed()).toBe('thanks');
    team.ben.send(`activity-read|${id}|only`);
    expect(pushed()).toBeUndefined();
  });

  it('refuses to mute a message that the user cannot see', () => {
    const { team, post } = withPost();
    expect(team.outcome(team.chat.createUser('eve'), `mute|${post}|yes`)).toMatch(/^not-found/);
  });

  it('sends neither !activity-marks nor !rules under version 5', () => {
    expect(new Team(5).device('ann').atLogin.join()).not.toMatch(/!rules|!activity-marks/);
  });
});

it('@here counts as a mention, but notifies only users with another reason to be notified', async () => {
  const { team, post } = withPost();
  const isPushed = async (name: string): Promise<boolean> => {
    const [account, id] = [team.account(name), messageId(team.lastMessageId)];
    const match = (await runView(team.machine.conversations()!.activityMatch(account, id)))!;
    return team.machine.integrations()!.noticeFor(account, id, match) !== null;
  };
  // Sends the line as ben, and returns whether ann and cleo are notified.
  const pushed = async (line: string): Promise<readonly boolean[]> => {
    team.ben.send(line);
    return [await isPushed('ann'), await isPushed('cleo')];
  };
  expect(await pushed('3|#hall|@all (here) tea')).toEqual([false, false]);
  expect(team.summary(team.cleo)).toContain('mentions=1');
  expect(await pushed('3|#hall|@all (here) and @cleo')).toEqual([false, true]);
  expect(await pushed('3|#hall|@all tea')).toEqual([true, true]);
  team.ben.send(`comment|${post}|first`);
  expect(await pushed(`comment|${team.lastMessageId}|@all (here) second`)).toEqual([true, false]);
  team.cleo.send('notify|#hall|all');
  expect(await pushed('3|#hall|@all (here) cake')).toEqual([false, true]);
});
