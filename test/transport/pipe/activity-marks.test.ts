/*
 * Activity is a user's list of mentions and thread replies. It has its own marks, pushed as
 * `!activity-marks|readUpTo|openedIds|mutedThreads`. `activity-read|ID` moves its read mark, and with `|only`
 * marks a single entry as opened. A comment is a reply that appears only in its thread.
 */

import { describe, expect, it } from 'vitest';
import { runView } from '../../../src/base/run-view.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { notificationText, withPost } from './team-post.ts';

describe('Activity read marks and muted threads', () => {
  it('pushes the marks to all devices of the account, and to no others', () => {
    const { team, post } = withPost();
    team.ben.send('3|#hall|a', '3|#hall|b', '3|#hall|c');
    const [own, other] = [team.device('ann').device, team.device('ben').device];

    team.ann.send(`activity-read|${post + 3}|only`, `activity-read|${post + 1}|only`, `mute|${post}|yes`);
    expect(own.read().at(-1)).toBe(`!activity-marks|0|${post + 1},${post + 3}|${post}|||0|`);
    expect(other.read()).toEqual([]);

    // The read mark passes `post + 1`, which therefore leaves the list of opened entries.
    team.ann.send(`activity-read|${post + 2}`);
    expect(team.device('ann').atLogin).toEqual(
      expect.arrayContaining([`!rules|${NEWEST}`, `!activity-marks|${post + 2}|${post + 3}|${post}|||0|`]),
    );
  });

  it('never lowers the read mark, or moves it past the last message', () => {
    const { team, post } = withPost();
    const read = `[Activity is read up to message ${post}]`;
    expect(team.ann.send('activity-read|999', 'activity-read|1')).toEqual([read, read]);

    team.ann.send('activity-read|999|only');
    expect(team.machine.conversations().activityMarks(team.account('ann')).opened).toEqual([]);
  });

  it('keeps the latest 200 muted threads', () => {
    const { team, post } = withPost();
    const ids = Array.from({ length: 201 }, (_, at) => post + 1 + at);
    team.ben.send(...ids.map((id) => `3|#hall|${id}`));

    team.ann.send(...ids.map((id) => `mute|${id}|yes`));

    const marks = team.restored().conversations().activityMarks(team.account('ann'));
    expect(marks).toMatchObject({ muted: ids.slice(1) });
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
    const match = (await runView(team.machine.conversations().activityMatch(ben, id)))!;
    const pushed = () => team.machine.integrations().noticeFor(ben, id, match)?.text;

    team.ben.send(`read|#hall|${id}`);
    expect(pushed()).toBe('thanks');

    team.ben.send(`activity-read|${id}|only`);
    expect(pushed()).toBeUndefined();
  });

  it('refuses to mute a message that the user cannot see', () => {
    const { team, post } = withPost();
    expect(team.outcome(team.chat.createUser('eve'), `mute|${post}|yes`)).toMatch(/^not-found/);
  });
});

// Clients send a typed `@here` as `@all (here)`.
it('@here counts as a mention, but notifies only users with another reason to be notified', async () => {
  const { team, post } = withPost();
  const isPushed = async (name: string): Promise<boolean> => {
    const [account, id] = [team.account(name), messageId(team.lastMessageId)];
    const match = (await runView(team.machine.conversations().activityMatch(account, id)))!;
    return team.machine.integrations().noticeFor(account, id, match) !== null;
  };

  // Sends the line as ben, and returns which of the other two members are notified.
  const notifiedBy = async (line: string) => {
    team.ben.send(line);
    return { ann: await isPushed('ann'), cleo: await isPushed('cleo') };
  };

  expect(await notifiedBy('3|#hall|@all (here) tea')).toEqual({ ann: false, cleo: false });
  expect(team.summary(team.cleo)).toContain('mentions=1');

  // A mention by name is a reason, and so is a plain `@all`.
  expect(await notifiedBy('3|#hall|@all (here) and @cleo')).toEqual({ ann: false, cleo: true });
  expect(await notifiedBy('3|#hall|@all tea')).toEqual({ ann: true, cleo: true });

  // ann wrote the thread's first message, so she is notified of its comments.
  team.ben.send(`comment|${post}|first`);
  const comment = `comment|${team.lastMessageId}|@all (here) second`;
  expect(await notifiedBy(comment)).toEqual({ ann: true, cleo: false });

  // cleo chooses to be notified of every message in the room.
  team.cleo.send('notify|#hall|all');
  expect(await notifiedBy('3|#hall|@all (here) cake')).toEqual({ ann: false, cleo: true });
});
