/*
 * A guest learns nothing of a room until a moderator admits it, and of a person only if the two share a
 * conversation. These runs are those of `omissions.ci.test.ts`, with a guest as the observer. The second twin
 * also omits open rooms (`disclosure.ts`), and renames or omits strangers (`acquaintances.ts`).
 *
 * The guest sends every request of a logged-in user about a hidden room and about a stranger. The test calls
 * every view for it, and compares every notice. It leaves out the requests that can confirm a guess, as
 * docs/reference/security.md lists them: `1`, `register`, `0`, `4`, `5`, `mail` and `profile|name`.
 *
 * The second twin renames each account that the guest never meets, and omits the profiles, logins and user
 * groups of strangers. The guest's requests keep the first twin's names, so a stranger must look like a
 * missing account.
 */

import { describe, it } from 'vitest';
import { QUERIES } from '../../../../src/chat/commands/index.ts';
import { GUEST_MOVES } from './guest-moves.ts';
import { MOVES } from './moves.ts';
import { EMPTY, USER, expectTwinsToAgree, movesInParts } from './passes.ts';
import { EXITS, type User } from './plan.ts';
import { TYPED_KINDS } from './protocol-lines.ts';
import { OUTSIDER, RIVAL, STRANGER } from './stage.ts';

/** Consecutive numbers alternate between the two ways of becoming a guest. */
const guestNumber = (number: number): User => ({
  ...USER,
  guest: number % 2 === 0 ? 'invited' : 'converted',
});

/** The requests that can name a user. */
const NAMING_KINDS = `list people history search find pins reactions send notice file files schedule block
  unblock read star notify section close talk invite add remove rank hand-on user-group enter`.split(/\s+/);

describe('privacy of strangers and rooms from guests', () => {
  it('a guest receives the same for every request about a stranger or an open room as for a missing one', async () => {
    await expectTwinsToAgree(
      (pass) => [
        { ...EMPTY, observer: guestNumber(pass), sweep: 'never in it' },
        {
          ...EMPTY,
          observer: { ...guestNumber(pass + 1), client: pass % 4 < 2 ? 'device' : 'program' },
          sweep: EXITS[pass % EXITS.length]!,
        },
      ],
      [
        ...[...TYPED_KINDS, ...QUERIES.map(({ kind }) => kind), 'on IRC'].map((kind) => `request ${kind}`),
        ...NAMING_KINDS.map((kind) => `request ${kind} about a stranger`),
        'hidden found',
        'hidden room',
        'export',
        'view rooms',
        'refused login on IRC',
      ],
    );
  });

  it('a guest receives the same whatever strangers do, and whatever happens in other rooms', async () => {
    const every = [...Object.keys(MOVES), ...Object.keys(GUEST_MOVES)];
    await expectTwinsToAgree(
      (pass) =>
        movesInParts(every, pass).map((moves, at) => ({ ...EMPTY, observer: guestNumber(pass + at), moves })),
      [
        ...[STRANGER, RIVAL, OUTSIDER, 'pager'].map((name) => `stranger ${name}`),
        ...['profile', 'picture', 'device', 'user-group'].map((what) => `stranger's ${what}`),
        // The guest gets these about the people whom it knows.
        ...['online', 'offline', 'profile', 'paused', 'changed', 'reload'].map((it) => `device !${it}`),
        'request about a former or future acquaintance',
        'list without a login',
        'snapshot',
        'line of a guest',
        'group conversation',
        'separated guest',
        'hidden send',
        'push notification',
        'reminder',
      ],
    );
  });

  it('a member learns nothing of hidden rooms from the guests in them', async () => {
    const moves = ['another guest is in another room', 'activity in a hidden room'];
    await expectTwinsToAgree(
      () => [{ ...EMPTY, observer: USER, moves }],
      ['room with a guest', 'hidden join'],
    );
  });
});
