/*
 * A comment (`comment|ID|text`) is a reply that appears only in its thread. Activity is a user's list of
 * mentions and thread replies.
 */

import { describe, expect, it } from 'vitest';
import { messageId } from '../../../src/chat/ids.ts';
import { FLAG } from '../../../src/chat/state/messages/message-codec.ts';
import { parseConversationLine } from '../../../src/client/server-line.ts';
import { Team } from './team.ts';
import { kindsIn, notificationText, withPost } from './team-post.ts';

describe('comments', () => {
  it('shows a comment as an ordinary reply to plain connections and devices without flags|on', () => {
    const { team, post } = withPost();
    const { device } = team.device('cleo');

    expect(team.ben.send(`comment|${post}|yes`)).toEqual(['[answered in #hall]']);
    expect(team.ann.read()).toEqual(['ben in #hall: yes']);
    expect(device.read().join()).toContain(`|text|${post}|yes`);
    expect(kindsIn(team.request(device, 'history|#hall|1', '2'))).toEqual(['text']);
  });

  it('counts in the summary of its thread, for programs and for people', () => {
    const { team, post } = withPost();
    const { device } = team.device('cleo');
    team.ben.send(`comment|${post}|yes`, `comment|${post + 1}|no`);

    expect(team.request(device, `replies|#hall|${post}`, '2').join()).toMatch(
      new RegExp(`${post}\\|count=2;last=${post + 2};at=[\\d:.TZ-]+;by=ben;comment=${post + 2}`),
    );
    expect(team.ben.send('replies|#hall|1|99')).toEqual([
      expect.stringMatching(new RegExp(`^\\[${post} has 2 replies, the last on [\\d: -]+: ben]$`)),
      '[1 thread]',
    ]);
    for (const line of ['replies', 'replies|#hall', 'replies|#hall|1|x', 'replies|#hall|1|2|3'])
      expect(team.ben.send(line).join()).toContain('replies takes a conversation and two messages');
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
    // ann's reply has one entry and the end line.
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
