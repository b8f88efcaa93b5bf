/*
 * The rules of webhooks with several rooms, and of posts with a room, a thread or files.
 *
 * `hook|room|name|code` creates a webhook, which posts as the bot `NAME-bot`. The code is its secret, and the
 * chat stores only a hash of it, the key. A post that names no room goes to the webhook's first room.
 */

import { describe, expect, it } from 'vitest';
import { accountIndex, type MessageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { MAX_HOOK_ROOMS } from '../../../src/chat/rules/hooks.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import { blocking } from '../../chat/views/blocking-views.ts';
import { Team } from './team.ts';

const CODE = 'a-code-that-nobody-guesses';
const NEW_CODE = 'another-code-of-its-own';
const key = hookKeyOf(CODE);
const DENIED = /^denied\|.*only the creator of the webhook ci/;

type Post = Partial<Extract<ExternalCommand, { readonly kind: 'post' }>>;

/** Ann has created the webhook `ci` in #hall. She owns #dev, and Ben owns #den. */
class HookTeam extends Team {
  constructor() {
    super();
    this.ann.send('create|#dev', `hook|#hall|ci|${CODE}`);
    this.ben.send('create|#den', 'join|#dev');
  }

  /** The webhook `ci`, or null if it is deleted. */
  get hook() {
    return this.machine.integrations().hook(key);
  }

  /** The names of the rooms that have a webhook, in alphabetical order. */
  get rooms(): readonly string[] {
    return this.machine.people().webhooks.map(({ room }) => room);
  }

  /** The index by which a post names a room. Ben is in every room. */
  indexOf(room: string) {
    const conversations = this.machine.conversations();
    const ben = this.account('ben');
    return conversations
      .conversationsOf(ben)
      .find((it) => blocking(conversations).chat(ben, it)?.name === room)!;
  }

  /** Returns the room that got the post, or the reason for the refusal. */
  post(fields: Post = {}): string {
    let result: ChatResult | undefined;
    const body = { kind: 'post', key, text: 'built', ...fields } as const;
    this.chat.n1.service.nodeCommands.submit(body, (_outcome, it) => (result = it));
    this.chat.settle();

    if (result?.kind === 'done') return result.subject;
    return result?.kind === 'refused' ? result.why : `${result?.kind}`;
  }

  operate(command: OperatorCommand): void {
    this.chat.n1.service.nodeCommands.operate('root', command, () => undefined);
    this.chat.settle();
  }

  /** The fields of a post with `count` files, and with the upload ticket that names their uploader. */
  files(count: number, uploader = this.hook!.bot.index): Post {
    const parts = Array.from({ length: count }, (_, i) => ({
      text: `file ${i}`,
      file: { id: `${i}`.padStart(32, 'a'), name: `${i}.txt`, type: 'text/plain', bytes: 5, checksum: '' },
    }));
    return { parts, ticket: { account: uploader, clusterMs: this.machine.files().ticketClusterMs } };
  }

  /** The stored line with this message ID. */
  lineAt(id: number) {
    return this.machine.conversations().line(this.account('ben'), id as MessageId);
  }
}

/** The webhook `ci` serves #hall, which is its first room, and #dev. */
function withTwoRooms(): HookTeam {
  const team = new HookTeam();
  team.ann.send(`hook|#dev|ci|${CODE}`);
  return team;
}

describe('a webhook with several rooms', () => {
  it('gains a room when its creator repeats its name and code there', () => {
    const team = withTwoRooms();
    expect(team.rooms).toEqual(['#dev', '#hall']);
    expect([team.post(), team.post({ roomIndex: team.indexOf('#dev') })]).toEqual(['#hall', '#dev']);

    team.ann.send(`hook|#dev|ci|${CODE}`);
    expect(team.rooms).toEqual(['#dev', '#hall']);
  });

  it('gains no room from another user who knows its code', () => {
    const team = new HookTeam();
    expect(team.outcome(team.ben, `hook|#den|ci|${CODE}`)).toMatch(DENIED);
    expect(team.rooms).toEqual(['#hall']);
  });

  it('gains no room in which its creator may not create a webhook', () => {
    const team = new HookTeam();
    team.ann.send('join|#den');
    expect(team.outcome(team.ann, `hook|#den|ci|${CODE}`)).toMatch(/^denied/);

    team.operate({ kind: 'registration', registration: 'closed' });
    expect(team.outcome(team.ann, `hook|#dev|ci|${CODE}`)).toMatch(/^denied/);
    expect(team.rooms).toEqual(['#hall']);
  });

  it('gains any room from an operator, up to the limit', () => {
    const team = new HookTeam();
    for (let i = 0; i < MAX_HOOK_ROOMS; i++) {
      [team.ann, team.ben, team.cleo][i % 3]!.send(`create|#r${i}`);
      team.operate({ kind: 'hook', room: `#r${i}`, name: 'ci', key });
    }

    // With #hall, the webhook was at its limit before the last of these rooms.
    expect(team.rooms).toHaveLength(MAX_HOOK_ROOMS);
    expect(team.outcome(team.ann, `hook|#dev|ci|${CODE}`)).toContain('100 rooms at most');
  });

  it('counts towards the ten webhooks of each room', () => {
    const team = withTwoRooms();
    for (let i = 0; i < 9; i++) team.ann.send(`hook|#dev|h${i}|${NEW_CODE}${i}`);
    expect(team.outcome(team.ann, `hook|#dev|more|${NEW_CODE}`)).toContain('10 webhooks already');
  });

  it("gets a new code from its creator, and not from another room's operator", () => {
    const team = new HookTeam();
    team.operate({ kind: 'hook', room: '#den', name: 'ci', key });

    expect(team.outcome(team.ben, `hook|#den|ci|${NEW_CODE}`)).toMatch(DENIED);

    team.ann.send(`hook|#hall|ci|${NEW_CODE}`);
    expect(team.post()).toBe('no-hook');
    expect(team.post({ key: hookKeyOf(NEW_CODE), roomIndex: team.indexOf('#den') })).toBe('#den');
  });

  it.each([
    ['unhook', (team: HookTeam) => team.ann.send('unhook|#hall|ci')],
    ['the removal of its bot', (team: HookTeam) => team.ann.send('remove|#hall|ci-bot')],
    [
      'the departure of the last user',
      (team: HookTeam) => [team.ann, team.ben, team.cleo].map((it) => it.send('leave|#hall')),
    ],
  ])('loses only its first room by %s, and then uses the room that was added next', (_, lose) => {
    const team = new HookTeam();
    team.operate({ kind: 'hook', room: '#den', name: 'ci', key });
    team.ann.send(`hook|#dev|ci|${CODE}`);
    const hall = team.indexOf('#hall');

    lose(team);

    expect(team.rooms).toEqual(['#den', '#dev']);
    expect([team.post(), team.post({ roomIndex: hall })]).toEqual(['#den', 'no-room']);
    expect(team.restored().people().webhooks).toEqual(team.machine.people().webhooks);
  });

  it('is deleted with its last room', () => {
    const team = withTwoRooms();
    team.ann.send('unhook|#dev|ci');
    expect(team.rooms).toEqual(['#hall']);

    team.ann.send('unhook|#hall|ci');
    expect([team.hook, team.machine.integrations().hasAccount('ci-bot')]).toEqual([null, false]);
  });

  it('is deleted in all rooms with its bot', () => {
    const team = withTwoRooms();
    team.operate({ kind: 'delete', name: 'ci-bot' });
    expect(team.restored().people().webhooks).toEqual([]);
    expect(team.ann.send('hooks|#dev').at(-1)).toBe('[0 webhooks]');
  });

  it('shows each room only its own last use', () => {
    const team = withTwoRooms();

    team.post({ roomIndex: team.indexOf('#dev') });

    expect(team.request(team.ben, 'hooks|#hall')).not.toEqual(team.request(team.ben, 'hooks|#dev'));
    const used = team.machine.people().webhooks.map(({ room, usedMs }) => [room, usedMs > 0]);
    expect(used).toEqual([
      ['#dev', true],
      ['#hall', false],
    ]);
  });

  it('has one rate limit for all rooms', () => {
    const team = withTwoRooms();
    const roomIndex = team.indexOf('#dev');
    // 70 posts exceed the limit of 60, although each room gets only half of them.
    const outcomes = Array.from({ length: 70 }, (_, i) => team.post(i % 2 === 0 ? {} : { roomIndex }));
    expect(outcomes).toContain('hook-busy');
  });
});

describe("a webhook's post", () => {
  it('is refused in a room that the webhook does not serve', () => {
    const team = new HookTeam();
    expect(team.post({ roomIndex: team.indexOf('#dev') })).toBe('no-room');
  });

  it.each([
    [false, 'stays in the thread'],
    [true, 'also appears in the room'],
  ])('with isBroadcast %s %s', (isBroadcast) => {
    const team = new HookTeam();
    team.post();
    const message = team.lastMessageId as MessageId;

    expect(team.post({ thread: { message, isBroadcast } })).toBe('#hall');

    // A reply that stays in its thread has a flag, and any other has none.
    const { kind, about, flags = 0 } = team.lineAt(message + 1)!;
    expect([kind, about, flags !== 0]).toEqual(['notice', message, !isBroadcast]);
  });

  it('is refused in a thread of another room, even one of its own', () => {
    const team = withTwoRooms();
    team.ben.send('3|#dev|a question');
    const thread = { message: team.lastMessageId as MessageId, isBroadcast: false };

    expect(team.post({ thread })).toBe('no-message');
    expect(team.post({ thread, roomIndex: team.indexOf('#dev') })).toBe('#dev');
  });

  it('has up to ten uploads, which are sent only once', () => {
    const team = new HookTeam();
    expect(team.post(team.files(11))).toBe('too-many-files');
    expect(team.post(team.files(10))).toBe('#hall');
    expect(team.lineAt(team.lastMessageId)).toMatchObject({ kind: 'notice', text: 'file 9' });
    expect(team.restored().files().count).toBe(10);

    // The file of this post has the same ID as the first of those ten.
    expect(team.post(team.files(1))).toBe('file-sent');
  });

  it("is refused with another account's upload", () => {
    const team = new HookTeam();
    expect(team.post(team.files(1, accountIndex(team.account('ann'))))).toBe('no-upload');
  });
});
