/* Ann is a member, and Gina a guest in the open room #acme. The open room #plans has no guests. */

import { describe, expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  withCommandApplied,
  withNewLine,
  withRooms,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { forwardedTexts } from '../../../../src/web/chat/model/forward.ts';
import { guestsAmong, hasMemberRights, ownRole } from '../../../../src/web/chat/model/guests.ts';
import { mayPreview } from '../../../../src/web/chat/model/membership.ts';
import { refusedBy } from '../../../../src/web/chat/model/outgoing.ts';
import { explainRefusal } from '../../../../src/web/chat/model/roles.ts';
import { readSlashCommand } from '../../../../src/web/chat/model/slash-commands.ts';
import { filterWarnings } from '../../../../src/web/chat/navigation/search.ts';
import { guestWarning } from '../../../../src/web/chat/rooms/add-people.ts';
import { leaveWarning } from '../../../../src/web/chat/rooms/conversation-dialogs.tsx';

const PROFILES = ['ann|bot=no|Ann Lee||', 'sam|bot=no|Sam Roth||', 'gina|bot=no;guest=yes|||'].map(
  readPerson,
);
const ACME = readRoom('#acme|entry=open;shows=all;members=2;guests=1;role=owner|');
const PLANS = readRoom('#plans|entry=open;shows=joining;members=2;role=member|');

const loading: ChatState = {
  ...emptyState,
  account: { name: 'ann', id: 'ann123' },
};
const ann: ChatState = withRooms(
  {
    ...loading,
    isLoaded: true,
    people: new Map(PROFILES.map((it) => [it.name, it])),
  },
  [ACME, PLANS],
);
const gina = withRooms({ ...ann, account: { name: 'gina', id: 'gina123' } }, [
  { ...ACME, role: 'member', rank: 'member' },
]);

const line: ConversationLine = {
  id: 17,
  conversation: '#plans',
  from: 'sam',
  time: '2026-03-01T12:00:00Z',
  kind: 'text',
  about: 0,
  text: '/me agrees with @ann',
};

describe("the user's role", () => {
  it('gives no rights of members until the own profile is loaded', () => {
    expect([loading, ann, gina].map(ownRole)).toEqual(['unknown', 'member', 'guest']);
    expect([loading, ann, gina].map(hasMemberRights)).toEqual([false, true, false]);
  });

  it.each(['/invite ann', '/remove ann', '/join #plans'])('makes %s unknown to a guest', (text) => {
    expect(readSlashCommand(text, '#acme', gina)?.kind).toBe('unknown');
    expect(readSlashCommand(text, '#acme', ann)?.kind).not.toBe('unknown');
  });

  it('lets a guest neither see an open room after leaving, nor preview one when invited', () => {
    expect(withCommandApplied(gina, 'leave|#acme').rooms.size).toBe(0);

    const invited = { ...ACME, role: 'invited', rank: 'invited' } as const;
    expect([ann, gina].map((it) => mayPreview(withRooms(it, [invited]), '#acme'))).toEqual([true, false]);
  });
});

describe('the guests among the readers', () => {
  it.each([
    [['#acme'], 1],
    [['#plans'], 0],
    [['Gina'], 1],
    [['sam'], 0],
    [['unloaded'], null],
    [['sam', 'unloaded'], null],
    [['gina', 'unloaded'], 1],
  ])('of %j are %s', (recipients, count) => {
    expect(guestsAmong(ann, recipients)).toBe(count);
  });

  it('are unknown before the rooms are loaded', () => {
    expect(guestsAmong(loading, ['#plans'])).toBeNull();
  });

  it("count from the line of a guest's arrival, before the rooms are loaded again", () => {
    const arrival = { ...line, from: 'gina', kind: 'room', text: 'is here as a guest' } as const;
    expect(guestsAmong(withNewLine(ann, arrival, 'seen'), ['#plans'])).toBe(1);
  });
});

describe('a forward', () => {
  const forward = (to: string, from = line): string =>
    forwardedTexts(ann, from, { to, comment: '', origin: 'https://chat.example.com' }).join();

  it.each(['#acme', 'gina', 'unloaded'])('to %s adds no name of a room or a person', (to) => {
    expect(forward(to)).toContain('agrees with');
    expect(forward(to)).not.toMatch(/plans|sam|Roth|Lee/i);
  });

  it('names the author and the open room to members, and within the same room', () => {
    expect(forward('sam')).toContain('**Sam Roth** · #plans');
    expect(forward('#acme', { ...line, conversation: '#acme' })).toContain('**Sam Roth** · #acme');
  });
});

describe('an unknown name', () => {
  it.each<[string, (state: ChatState) => string | undefined]>([
    ['a search', (state) => filterWarnings('from:zed', state)[0]],
    ['a refusal', (state) => explainRefusal(state, 'there is no account zed')],
    [
      'a refused message',
      (state) =>
        refusedBy(
          { line: '3|zed|hi', code: 'not-found', text: '', lines: [], ticket: 1, number: 1 },
          {},
          undefined,
          state,
        )?.why,
    ],
  ])('in %s may exist outside the rooms of a guest', (_, explain) => {
    expect(explain(gina)).toBe('zed is not among your rooms or the people in them.');
    expect(explain(ann)).toMatch(/^No one is called zed|^There is no account zed|^zed does not exist/);
  });
});

describe('warnings', () => {
  it('tell only a moderator whether an added guest can read the history', () => {
    const owned = withRooms(ann, [{ ...PLANS, rank: 'operator' }]);
    expect(guestWarning(owned, '#plans', ['sam', 'gina'])).toMatch(/^gina is a guest\. .* can’t read/);
    expect(guestWarning(owned, '#plans', ['sam'])).toBe('');
    expect(guestWarning(ann, '#plans', ['gina'])).toBe('');
  });

  it('name the other guests whom an added guest will meet', () => {
    const warning = (guests: Partial<typeof PLANS>): string =>
      guestWarning(withRooms(ann, [{ ...PLANS, rank: 'operator', ...guests }]), '#plans', ['gina']);
    expect(
      warning({ guests: 1, invitedGuests: 3, guestNames: ['eve', 'gina', 'hal'], guestSignUps: 2 }),
    ).toMatch(
      /They will meet these guests: eve, hal \(invited\), 1 more guest,? and up to 2 guests who have a link\.$/,
    );
    expect(warning({ invitedGuests: 1, guestNames: ['gina'] })).not.toContain('meet');
  });

  it('say before leaving that a guest cannot rejoin, and that guests inherit no room', () => {
    expect(leaveWarning(gina.rooms.get('#acme'), gina, 0)).toContain('only if one of its moderators');
    expect(leaveWarning(ACME, ann, 0)).toContain('the room will have no owner');
  });
});
