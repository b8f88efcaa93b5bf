/*
 * `follow|ID|yes` gives a user a thread's later replies in Activity, their list of mentions and replies. A
 * comment is a reply that appears only in its thread.
 */

import { describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { MAX_FOLLOWED } from '../../../src/chat/text/unread.ts';
import { readChange } from '../../../src/client/notices.ts';
import { exportPage } from '../../../src/transport/http/admin/person-export.ts';
import { Team } from './team.ts';

/** ann has posted the message `post` in #hall. */
function withPost(): { readonly team: Team; readonly post: number } {
  const team = new Team();
  team.ann.send('3|#hall|lunch?');
  return { team, post: team.lastMessageId };
}

/** The texts in cleo's reply to `activity` or `threads`. */
const listedForCleo = (team: Team, query = 'activity') =>
  team
    .request(team.cleo, query)
    .slice(0, -1)
    .map((line) => line.split('|').at(-1));

const marksOfCleo = (team: Team) => team.machine.conversations().activityMarks(team.account('cleo'));
const followedByCleo = (team: Team) => marksOfCleo(team).followed?.map(({ message }) => message) ?? [];

describe('following a thread', () => {
  it('lists the replies after it in Activity, also indirect ones, until the user unfollows', () => {
    const { team, post } = withPost();
    team.ben.send(`comment|${post}|before`);
    expect(team.cleo.send(`follow|${post}|yes`)).toContain(`[you follow the thread of message ${post}]`);
    team.ben.send(`comment|${post}|direct`, `reply|${post + 1}|indirect`, '3|#hall|elsewhere');

    expect(listedForCleo(team)).toEqual(['indirect', 'direct']);
    expect(listedForCleo(team, 'threads')).toEqual(['lunch?', 'before', 'direct', 'indirect']);

    team.cleo.send(`follow|${post}|no`);
    expect([listedForCleo(team), listedForCleo(team, 'threads')]).toEqual([[], []]);
  });

  it('works before the first reply, and following again loses no entry', () => {
    const { team, post } = withPost();
    team.cleo.send(`follow|${post}|yes`);
    team.ben.send(`comment|${post}|first`);
    team.cleo.send(`follow|${post}|yes`);
    expect(listedForCleo(team)).toEqual(['first']);
  });

  it('gives the entries, counts, notifications and reminders of a user who has written there', () => {
    const receivedAfter = (join: (post: number) => string) => {
      const { team, post } = withPost();
      team.cleo.send(join(post));
      const first = team.lastMessageId + 1;
      const texts = ['plain', '@all (here) now', '@cleo you'];
      team.ben.send(...texts.flatMap((text) => [`comment|${post}|${text}`, `reply|${post}|${text}`]));

      const [views, cleo] = [team.machine.conversations(), team.account('cleo')];
      const pushed = Array.from({ length: 2 * texts.length }, (_, at) => {
        const id = messageId(first + at);
        const match = withoutYielding(views.activityMatch(cleo, id))!;
        return team.machine.integrations().noticeFor(cleo, id, match)?.text;
      });

      // Reminder emails count what is `unseen`.
      const counts = (['unread', 'unseen'] as const).map((kind) => {
        const chat = withoutYielding(views.fullChat(cleo, views.roomIndex(cleo, '#hall')!, kind))!;
        return [chat.unread, chat.notifications?.mentions];
      });
      return { entries: listedForCleo(team), pushed, counts };
    };

    const follower = receivedAfter((post) => `follow|${post}|yes`);
    expect(follower).toEqual(receivedAfter((post) => `comment|${post}|me too`));
    expect(follower.pushed).not.toContain(undefined);
  });

  it('is pushed to the devices of the account only, and so are the replies', () => {
    const { team, post } = withPost();
    const [own, other] = [team.device('cleo').device, team.device('ben').device];
    own.send('#2|activity|watch');

    team.cleo.send(`follow|${post}|yes`);
    expect([own.read(), other.read()]).toEqual([[`!activity-marks|0|||${post}:${post}||0|`], []]);
    expect(readChange('activity-marks', '0|||5:7')).toMatchObject({ followed: [{ message: 5, after: 7 }] });

    team.ben.send(`comment|${post}|yes`);
    expect(own.read()).toContainEqual(expect.stringMatching(new RegExp(`^!activity\\|${post}\\|.*yes$`)));
  });

  it('excludes muting, in both directions', () => {
    const { team, post } = withPost();
    team.cleo.send(`mute|${post}|yes`, `follow|${post}|yes`, `mute|${post}|no`);
    expect([followedByCleo(team), marksOfCleo(team).muted]).toEqual([[post], []]);

    team.cleo.send(`mute|${post}|yes`);
    expect([followedByCleo(team), marksOfCleo(team).muted]).toEqual([[], [post]]);

    team.cleo.send(`follow|${post}|yes`);
    expect([followedByCleo(team), marksOfCleo(team).muted]).toEqual([[post], []]);
  });

  it('replaces the oldest other thread at the limit, and says so', () => {
    const { team, post } = withPost();
    const later = Array.from({ length: MAX_FOLLOWED }, (_, at) => post + 1 + at);
    team.ben.send(...later.map((id) => `3|#hall|${id}`));
    team.cleo.send(...later.toReversed().map((id) => `follow|${id}|yes`));

    expect(team.cleo.send(`follow|${post}|yes`).join()).toContain('instead of your oldest one');
    expect(followedByCleo(team)).toEqual([post, ...later.slice(1)]);
    expect(team.restored().conversations().activityMarks(team.account('cleo'))).toEqual(marksOfCleo(team));
  });

  it.each([
    ['cleo', 'leave|#hall'],
    ['ann', 'remove|#hall|cleo'],
  ] as const)('ends in the room that the user is no longer in, after %s sends %s', (sender, command) => {
    const { team, post } = withPost();
    team.cleo.send('create|#den', '3|#den|tea?');
    const elsewhere = team.lastMessageId;
    team.cleo.send(`follow|${post}|yes`, `follow|${elsewhere}|yes`);

    team[sender].send(command);
    team.ben.send(`comment|${post}|secret`);
    expect([followedByCleo(team), listedForCleo(team)]).toEqual([[elsewhere], []]);
  });

  it('continues after the first message is deleted', () => {
    const { team, post } = withPost();
    team.cleo.send(`follow|${post}|yes`);
    team.ben.send(`comment|${post}|one`);
    team.ann.send(`delete|${post}`);
    team.ben.send(`comment|${post + 1}|two`);
    expect(listedForCleo(team)).toEqual(['two', 'one']);
  });

  it('hides the replies of a blocked user', () => {
    const { team, post } = withPost();
    team.cleo.send(`follow|${post}|yes`, 'block|ben');
    team.ben.send(`comment|${post}|hidden`);
    expect([listedForCleo(team), listedForCleo(team, 'threads')]).toEqual([[], []]);
  });

  it("is in the user's export", () => {
    const { team, post } = withPost();
    team.cleo.send(`follow|${post}|yes`);
    const person = team.machine.people().byName('cleo')!;
    const page = withoutYielding(exportPage(person, team.machine.conversations(), [], 0));
    expect(JSON.stringify(page)).toContain(`"followed":[${post}]`);
  });

  it('is refused for a hidden message as for a missing one, and for a reply or a direct message', () => {
    const { team, post } = withPost();
    const eve = team.chat.createUser('eve');
    for (const id of [post, 999])
      expect(team.outcome(eve, `follow|${id}|yes`)).toBe(`not-found|[you have no message ${id}]`);

    team.ben.send(`comment|${post}|one`, '3|cleo|hi');
    for (const id of [post + 1, post + 2])
      expect(team.outcome(team.cleo, `follow|${id}|yes`)).toMatch(/^denied.*starts no thread/);
  });
});
