import { describe, expect, it } from 'vitest';
import { emptyState, withCommandApplied } from '../../../../src/web/chat/model/chat-state.ts';
import {
  listedConversations,
  newConversation,
  type Conversation,
} from '../../../../src/web/chat/model/conversation.ts';
import {
  offeredConversations,
  sectionNamed,
  sectionsOf,
} from '../../../../src/web/chat/navigation/sidebar-order.ts';

function sectionsAfter(...commands: string[]) {
  const state = commands.reduce(withCommandApplied, emptyState);
  const { own, ...others } = sectionsOf(state, listedConversations(state));
  return { ...others, own: Array.from(own, ([name, all]) => [name, ...all.map((it) => it.name)]) };
}

describe("the user's own sections", () => {
  it('are sorted by name, and may have any name', () => {
    expect(
      sectionsAfter('section|#b|rooms', 'section|#a|rooms', 'section|ben|__proto__', 'create|#c'),
    ).toMatchObject({
      own: [
        ['__proto__', 'ben'],
        ['rooms', '#a', '#b'],
      ],
      rooms: [{ name: '#c' }],
      people: [],
    });
  });

  it('leave a favourite among the favourites, and still exist', () => {
    expect(sectionsAfter('section|#a|Sales', 'star|#a|yes')).toMatchObject({
      own: [['Sales']],
      starred: [{ name: '#a' }],
    });
  });

  it('keep their spelling if a name is typed in another case', () => {
    expect(sectionNamed(' big  DEALS', ['Big deals'])).toBe('Big deals');
  });
});

describe('the conversations that Ctrl+K offers', () => {
  /** Returns a state with these conversations, of which the first has the newest message. */
  const stateWith = (all: Readonly<Record<string, Partial<Conversation>>>) => ({
    ...emptyState,
    conversations: new Map(
      Object.entries(all).map(([name, more], index) => [
        name,
        { ...newConversation(name), time: `${2030 - index}-01-01T00:00:00.000Z`, ...more },
      ]),
    ),
  });

  it('begin with the previous one, and continue with those that notify, and other unread ones', () => {
    const state = stateWith({
      '#muted': { unread: 3, notify: 'none' },
      '#open': { unread: 1 },
      '#busy': { unread: 9 },
      '#earlier': {},
      '#previous': {},
      ben: { unread: 1 },
    });
    const offered = offeredConversations(state, ['#open', '#left', '#previous', '#earlier'], '#open');
    expect(offered).toEqual(['#previous', 'ben', '#busy', '#earlier', '#muted']);
  });

  it('include visited ones among the first eight, however many are unread', () => {
    const unread = Object.fromEntries(Array.from({ length: 20 }, (_, n) => [`#r${n}`, { unread: 1 }]));
    const offered = offeredConversations(
      stateWith({ ...unread, a: {}, b: {}, c: {} }),
      ['a', 'b', 'c'],
      null,
    );
    expect(offered.slice(0, 8)).toEqual(['a', '#r0', '#r1', '#r2', '#r3', '#r4', 'b', 'c']);
  });
});
