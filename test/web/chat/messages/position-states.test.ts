/* Where a conversation and a thread scroll to. The lists have messages up to 90, unread from 50. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { countsAsSeen, phaseOf, START, step } from '../../../../src/web/chat/messages/position-states.ts';
import type { Effect, List, PositionEvent } from '../../../../src/web/chat/messages/position-states.ts';
import { SEED } from '../../../support/seed.ts';

const LIST: List = {
  isThread: false,
  isLoaded: true,
  firstUnread: 50,
  lastId: 90,
  visit: {},
  linkId: null,
};

/** A list with its position. */
class View {
  position = START;
  list: List;

  constructor(list: Partial<List> = {}) {
    this.list = { ...LIST, ...list };
  }

  get phase() {
    return phaseOf(this.position, this.list);
  }
  get isSeen() {
    return countsAsSeen(this.position, this.list);
  }

  render(changes: Partial<List>): void {
    this.list = { ...this.list, ...changes };
  }

  send(event: PositionEvent, nowMs = 0, dividerTop = 100): Effect[] {
    const [next, ...effects] = step(this.position, event, this.list, nowMs, dividerTop);
    this.position = next;
    return effects;
  }
}

function atDivider(): View {
  const view = new View();
  view.send('found');
  return view;
}

describe('a conversation', () => {
  it('opens at its first unread message, and counts nothing as seen before', () => {
    const view = new View({ isLoaded: false, firstUnread: 0 });
    view.send('changed');
    expect([view.phase, view.isSeen]).toEqual(['loading', false]);

    view.render({ isLoaded: true, firstUnread: 50 });
    view.send('input');
    view.send('changed');
    expect([view.phase, view.isSeen]).toEqual(['seeking-unread', false]);

    expect(view.send('found')).toEqual(['skip', 'hold', 'render']);
    expect([view.phase, view.isSeen]).toEqual(['positioned', true]);
  });

  it('does not seek a message that becomes unread after the opening', () => {
    const view = new View({ firstUnread: 0 });
    expect(view.send('changed')).toContain('render');

    view.render({ firstUnread: 91 });
    expect([view.phase, view.isSeen]).toEqual(['positioned', true]);
  });

  it('follows a link while it is loading, and follows the same link again', () => {
    const view = new View({ isLoaded: false, linkId: 50 });
    expect(view.phase).toBe('seeking-link');
    expect(view.send('found')).toEqual(['skip', 'highlight', 'render']);
    expect([view.phase, view.isSeen]).toEqual(['loading', false]);

    view.render({ isLoaded: true });
    expect(view.phase).toBe('positioned');
    view.render({ visit: {} });
    expect(view.phase).toBe('seeking-link');
  });

  it('counts nothing as seen while a linked message loads, until the user scrolls', () => {
    const view = new View({ linkId: 7 });
    view.send('changed');
    expect(view.isSeen).toBe(false);

    view.send('input');
    expect(view.isSeen).toBe(true);
  });

  it('stays at a linked message when it opens in a background tab', () => {
    const view = new View({ linkId: 80 });
    view.send('found');
    expect(view.send('missed')).not.toContain('divider');
  });

  it('keeps the divider in view only while the user misses new messages', () => {
    expect(atDivider().send('missed')).toEqual(['divider', 'render']);
    expect(atDivider().send('changed')).toEqual(['render']);
  });

  it.each([
    ['page', 'within a second of the opening', 300, 1_000],
    ['page', 'that leaves the divider in place', 100.5, 5_000],
    ['user', 'that moves the divider later', 300, 1_001],
    ['user', 'after the divider is gone', NaN, 1_001],
  ])('attributes to the %s a scroll %s', (mover, _, dividerTop, nowMs) => {
    const view = atDivider();
    view.send('scroll', nowMs, dividerTop);
    expect(view.position.mover.kind).toBe(mover);
  });

  it('repeats the scroll to the divider until a line arrives', () => {
    const view = atDivider();
    expect(view.send('timer')).toEqual(['divider']);

    view.render({ lastId: 91 });
    expect(view.send('timer')).toEqual([]);
  });

  it('stays at the end after the user has sent a message', () => {
    const view = atDivider();
    expect(view.send('to-end')).toEqual(['skip', 'end']);
    expect(view.send('timer')).toEqual([]);
  });
});

describe('a thread', () => {
  it('does not open at its first unread reply if the user scrolled while it was loading', () => {
    const view = new View({ isThread: true, isLoaded: false });
    view.send('input');
    expect(view.isSeen).toBe(false);

    view.render({ isLoaded: true });
    expect([view.phase, view.isSeen]).toEqual(['positioned', true]);
  });

  it('stays at its end for a reply, and goes to the first unread one when it is opened for reading', () => {
    const view = new View({ isThread: true, shouldFocusComposer: true });
    expect([view.phase, view.isSeen]).toEqual(['positioned', true]);

    view.render({ visit: {}, shouldFocusComposer: undefined });
    expect([view.phase, view.isSeen]).toEqual(['seeking-unread', false]);
  });

  it('stays at a linked reply when it is opened again without a link', () => {
    const view = new View({ isThread: true, linkId: 80 });
    expect(view.send('found')).not.toContain('hold');

    view.render({ visit: {}, linkId: null });
    expect(view.phase).toBe('positioned');
  });

  it('shows the divider above a linked reply that is the first unread one', () => {
    const effects = new View({ isThread: true, linkId: 50 }).send('found');
    expect(effects).toEqual(['skip', 'highlight', 'hold', 'render']);
  });

  it('skips the replies on the way back to the first unread one', () => {
    const effects = new View({ isThread: true, shouldFocusComposer: true }).send('to-unread');
    expect(effects).toEqual(['skip', 'hold', 'render']);
  });
});

it('a list seeks once a visit, its first unread message only once, and never takes the view back', async () => {
  const action = fc.oneof(
    fc.constantFrom<PositionEvent>('changed', 'missed', 'found', 'input', 'timer', 'scroll'),
    fc.constantFrom<PositionEvent>('found', 'to-unread', 'to-end'),
    fc.record({ isLoaded: fc.constant(true), firstUnread: fc.constantFrom(0, 50, 80) }),
    fc.constantFrom(null, 50, 80).map((linkId) => ({ visit: {}, linkId })),
  );

  const property = fc.property(fc.boolean(), fc.array(action, { maxLength: 30 }), (isThread, actions) => {
    const view = new View({ isThread, isLoaded: false });
    const reachedPhases: string[] = [];
    let hasUserMoved = false;

    for (const [index, action] of actions.entries()) {
      const { phase } = view;
      if (phase === 'loading' || phase === 'seeking-unread') expect(view.isSeen).toBe(false);
      if (typeof action === 'object') {
        view.render(action);
        continue;
      }
      if (action === 'found' && !phase.startsWith('seeking')) continue;

      const effects = view.send(action, index * 400, index);
      hasUserMoved ||= action === 'input' || action === 'to-end';
      if (action === 'timer' && hasUserMoved) expect(effects).toEqual([]);
      if (action === 'found') {
        reachedPhases.push(phase);
        expect(effects[0]).toBe('skip');
        expect(view.phase).not.toMatch(/^seeking/);
      }
    }
    expect(reachedPhases.filter((phase) => phase === 'seeking-unread').length).toBeLessThan(2);
  });
  await fc.assert(property, { seed: SEED });
});
