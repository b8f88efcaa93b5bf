/*
 * `files|target|IDs|caption` sends several uploads as one message, and `file|target|ID|caption` sends one.
 * Activity is a user's list of mentions and thread replies.
 */

import { describe, expect, it } from 'vitest';
import { parseConversationLine } from '../../../src/client/server-line.ts';
import { Team } from './team.ts';
import { kindsIn, notificationText, withPost } from './team-post.ts';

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

    // ann's plain connection gets a line for each file, but cleo has one unread message and one notification.
    expect(team.ann.read()).toHaveLength(3);
    expect(team.summary(team.cleo)).toContain('unread=1');
    expect([1, 2, 3].map((at) => notificationText(team, 'cleo', post + at) !== undefined)).toEqual([
      true,
      false,
      false,
    ]);
    expect(team.restored().files().count).toBe(3);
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

    // Three files fit. `4|dan123` reads dan's mailbox.
    expect(team.outcome(team.ben, `files|dan|${uploads(team, 3)}|`)).toMatch(/^ok/);
    // The reply is a heading and a line for each file.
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

describe.each([
  ['ofSender', 'filesOfSenderMB'],
  ['inAll', 'filesMB'],
])('the files of one message, with a limit %s of 4 MiB', (limit, setting) => {
  const MIB = 2 ** 20;

  function setLimit(team: Team, bytes: number): void {
    const limits = { file: 25 * MIB, inAll: 100 * MIB, ofSender: 100 * MIB, [limit]: bytes };
    team.chat.n1.service.nodeCommands.limitFiles(limits, () => {});
    team.ben.send();
  }
  const uploadsOf = (team: Team, ...sizes: readonly number[]): string =>
    sizes.map((bytes) => team.upload('ben', { bytes })).join();

  it('are refused above it by every command, which deletes nothing', () => {
    const { team, post } = withPost();
    setLimit(team, 4 * MIB);
    team.request(team.ben, `files|#hall|${uploadsOf(team, 1, 1)}|`);
    const [one, two] = [uploadsOf(team, 4 * MIB + 1), uploadsOf(team, 2 * MIB, 2 * MIB + 1)];

    for (const line of [
      `file|#hall|${one}`,
      `file|ann|${one}`,
      `answer|${post}|${one}`,
      `files|#hall|${two}`,
      `files|comment=${post}|${two}`,
    ])
      expect(team.outcome(team.ben, line)).toMatch(new RegExp(`^invalid.* 4 MB at most.* ${setting}$`));
    expect(team.outcome(team.ben, `upload|${4 * MIB + 1}`)).toMatch(/^invalid.*larger than 4 MB/);
    expect(team.machine.files().bytes).toBe(2);
  });

  it('are kept if they fill it exactly', () => {
    const team = new Team();
    setLimit(team, 4 * MIB);

    expect(team.outcome(team.ben, `files|#hall|${uploadsOf(team, MIB, 3 * MIB)}|`)).toMatch(/^ok/);
    expect(team.machine.files().bytes).toBe(4 * MIB);
  });

  it('get the first reply if they were sent before the limit was lowered, and are resent', () => {
    const team = new Team();
    const { device } = team.device('ben');
    const line = `file|#hall|${uploadsOf(team, 5 * MIB)}|`;
    const first = team.outcome(device, line, '2');
    team.request(device, `delete|${team.lastMessageId}`, '3');
    setLimit(team, 4 * MIB);

    expect(first).toMatch(/^ok/);
    expect(team.outcome(device, line, '2')).toBe(first);
  });
});

it('takes a profile picture although filesOfSenderMB is 0', () => {
  const team = new Team();
  team.chat.n1.service.nodeCommands.limitFiles({ file: 2 ** 20, inAll: 2 ** 20, ofSender: 0 }, () => {});
  team.ben.send();

  expect(team.outcome(team.ben, 'upload|100')).toMatch(/^ok/);
  expect(team.outcome(team.ben, `picture|${team.upload('ben')}`)).toMatch(/^ok/);
  expect(team.outcome(team.ben, `file|#hall|${team.upload('ben')}|`)).toMatch(/^invalid/);
});
