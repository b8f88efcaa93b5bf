/*
 * What an observer may not know of has no effect on what it receives. Each generated plan is played twice.
 * The second twin omits the steps in hidden conversations, and all that are refused. So the twins differ in
 * the names, members, number and activity of hidden rooms. `TEST_SEED` and `PRIVACY_ROUNDS` select other
 * runs.
 *
 * 1. A plan has a few "moves" from `moves.ts`. A move is a short series of steps, such as a removal, or a
 *    deleted room whose name is reused. After each, the observer sends requests.
 * 2. `disclosure.ts` states what docs/reference/security.md lets the observer know of a conversation. The
 *    second twin gets a conversation's steps only as far as that knowledge, or a later step, requires.
 * 3. IDs come from shared counters, so a gap in them shows that something happened, which is no secret. In
 *    place of an omitted step, the second twin therefore uses up the same message IDs and conversation
 *    indexes. Steps that it keeps still differ in secrets, and in the texts and spellings that the observer
 *    may not read.
 * 4. Other users' refused steps are always omitted. So are an outsider's steps in a conversation, unless they
 *    change something public, such as an account. If a refused attempt to join changed what a room's members
 *    receive, the twins would differ.
 * 5. Everything that the observer receives must be equal.
 *
 * `guests.ci.test.ts` has a guest as the observer. This file has three other kinds:
 * - A user or an administrator sends every query, and IRC's commands with reasons. It also sends the commands
 *   of a logged-in user, except `change-password` and `mail`.
 * - A user who has lost access sends its numbered commands again, after each way in `lockouts.ts`.
 * - The holder of a webhook's code calls every route under `/hooks` and `/api`, also after the code was
 *   replaced or turned off.
 *
 * Requests come from the tables of commands, queries, and routes, so a new one is included. The test fails
 * unless each of these commands and queries, except `found`, was aimed at a conversation in which the twins
 * differ. A failure shrinks the plan by whole moves, and prints both twins' steps.
 *
 * A webhook can also name a room by the ID or name that it had in Slack, which is another way to probe for
 * hidden rooms. So about half of the rooms in these runs are imported, and some share an old ID or name.
 * Three further plans send each name and ID of one room to each route. The room is private in the first, open
 * in the second, and the holder's own in the third. The posts in these plans refer to rooms and users by
 * Slack's IDs.
 *
 * To test queries about users, a stranger to the observer joins a hidden room. To test the administrators'
 * lists, ordinary users request them too, while the twins differ in the notes of invitations.
 */

import { describe, expect, it } from 'vitest';
import { QUERIES } from '../../../../src/chat/commands/index.ts';
import { VERSION_WITH } from '../../../../src/chat/version-table.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { Twin } from '../twin.ts';
import { LOCKOUTS } from './lockouts.ts';
import { MOVES } from './moves.ts';
import { EXITS, HOLDER_TARGETS, type Scenario, type User } from './plan.ts';
import { EMPTY, USER, expectTwinsToAgree, movesInParts } from './passes.ts';
import { SLACK_METHODS } from './probes.ts';
import { TYPED_KINDS } from './protocol-lines.ts';

const ADMINISTRATOR: User = { ...USER, isAdministrator: true };
/** The last version whose private rooms the nodes must hide, because its rules do not. */
const OLD_RULES = VERSION_WITH.hiddenRooms - 1;
const EVERY_MOVE = Object.keys(MOVES);
/**
 * The moves that put hidden rooms on an administrator's lists. They get plans without the operator's other
 * commands, because both twins need all rooms of a user who is deleted.
 */
const LISTING_MOVES = ['a webhook in several rooms', 'an owner is deactivated'];

/** The scenarios of each lockout, one for each credential that it ends. */
const LOCKOUT_SCENARIOS = Object.entries(LOCKOUTS).flatMap(([lockout, { against }]) =>
  against.map((credential): Scenario => ({
    ...EMPTY,
    observer: credential === 'code' ? { kind: 'holder' } : { ...USER, credential },
    lockout,
  })),
);

describe('privacy of what is hidden entirely', () => {
  it('a user receives the same without hidden rooms, refused commands and those of outsiders', async () => {
    await expectTwinsToAgree(
      (pass) => [
        ...movesInParts(EVERY_MOVE, pass).map((moves, at) => ({
          ...EMPTY,
          observer: USER,
          moves,
          hasPredecessor: at === 0,
        })),
        { ...EMPTY, observer: USER, sweep: 'never in it' },
        {
          ...EMPTY,
          observer: { ...USER, client: pass % 2 === 0 ? 'device' : 'program' },
          sweep: EXITS[pass % EXITS.length]!,
        },
      ],
      [
        // Each kind of request must aim at a room that differs. `found` rightly makes the twins share it.
        ...[...TYPED_KINDS.filter((it) => it !== 'found'), ...QUERIES.map(({ kind }) => kind), 'on IRC'].map(
          (kind) => `request ${kind}`,
        ),
        ...['found', 'join', 'leave', 'topic', 'send', 'IRC'].map((kind) => `hidden ${kind}`),
        'refused IRC',
        'other text',
        'other note',
        'unfinished deletion',
        'setter of a topic',
        'device !reload',
        'device !deleted',
        'hidden room',
        'hidden talk',
        'other spelling',
        'name that is taken',
        'reason of a deletion',
        'reason of a departure',
        'push notification',
        'email',
        'export',
      ],
    );
  });

  it('a user receives the same without hidden rooms under the rules that do not hide them', async () => {
    const scenario = { ...EMPTY, observer: USER, rules: OLD_RULES, lockout: 'a logout by an operator' };
    await expectTwinsToAgree(
      (pass) => [{ ...scenario, sweep: pass % 2 === 0 ? 'never in it' : EXITS[pass % EXITS.length]! }],
      ['request join', 'request send', 'request history'],
    );
  });

  it('an administrator learns nothing of hidden rooms and credentials beyond what its lists show', async () => {
    const withApp = { ...ADMINISTRATOR, credential: 'app password' } as const;
    await expectTwinsToAgree(
      (pass) => [
        {
          ...EMPTY,
          observer: ADMINISTRATOR,
          moves: pass % 2 === 0 ? ['operator commands'] : movesInParts(EVERY_MOVE, pass)[0]!,
          sweep: 'never in it',
        },
        ...[ADMINISTRATOR, withApp, USER].map((observer) => ({ ...EMPTY, observer, moves: LISTING_MOVES })),
      ],
      [
        'list of invitations',
        'list of webhooks',
        'list of rooms',
        'list of audit',
        'request administer',
        'other secret',
      ],
    );
  });

  it('a user who has lost access receives no later text, even by repeating numbered commands', async () => {
    const scenarios = LOCKOUT_SCENARIOS.filter(({ observer }) => observer.kind === 'user');
    await expectTwinsToAgree(
      // The passes take turns at the two halves.
      (pass) => scenarios.filter((_, at) => at % 2 !== pass % 2),
      ['mail in a repeat after a lockout', 'other text', 'hidden send'],
    );
  });

  it("the holder of a webhook's code reads no text, and learns nothing of other rooms", async () => {
    const scenarios = LOCKOUT_SCENARIOS.filter(({ observer }) => observer.kind === 'holder');
    await expectTwinsToAgree(
      // In each pass, another one of them has moves before its lockout.
      (pass) =>
        scenarios.map((it, at) => (at === pass % scenarios.length ? { ...it, moves: EVERY_MOVE } : it)),
      [
        'post',
        'reply in a thread',
        'unknown room',
        'unknown message',
        'hidden send',
        'other text',
        'other spelling',
        'post with a file',
        'archived room',
        ...SLACK_METHODS.map((it) => `POST /api/${it}`),
      ],
    );
  });

  it("the holder of a webhook's code learns nothing of imported rooms from old IDs and names", async () => {
    await expectTwinsToAgree(
      () => HOLDER_TARGETS.map((target) => ({ ...EMPTY, observer: { kind: 'holder' }, target })),
      [
        'hidden bring',
        'other spelling',
        'other text',
        'unknown room',
        'reference to an own room',
        'edit',
        'list of own rooms',
        'lookup of an own room',
        ...SLACK_METHODS.map((it) => `POST /api/${it}`),
      ],
    );
  });

  it("the holder of a webhook's code tries every method of Slack's API that a node supports", async () => {
    const twin = new Twin({ storage: 'memory', slabBytes: 400, firstRules: NEXT, variation: 'blank' });
    const [, refusal] = await twin.holder.send({ method: 'GET', url: '/api/unknown', code: '', body: null });
    await twin.close();
    expect(refusal).toContain(`Use ${SLACK_METHODS.join(', ')}.`);
  });
});
