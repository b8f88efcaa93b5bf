import { describe, expect, it } from 'vitest';
import { emptyState, withCommandApplied } from '../../../../src/web/chat/model/chat-state.ts';
import { listedConversations } from '../../../../src/web/chat/model/conversation.ts';
import { sectionNamed, sectionsOf } from '../../../../src/web/chat/navigation/sidebar-order.ts';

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
