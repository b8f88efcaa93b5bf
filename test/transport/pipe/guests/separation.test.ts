import { describe, expect, it } from 'vitest';
import { NEXT } from '../../../support/next-rules.ts';
import { ChatWithGuests, namesOf } from './chat-with-guests.ts';

describe('a guest who was separated from another after a direct message', () => {
  function separated(): ChatWithGuests {
    const chat = new ChatWithGuests(NEXT);
    chat.ann.must('add|#acme|rita');
    chat.rita.must('3|gus|hello');
    chat.ann.must('remove|#acme|rita');
    return chat;
  }

  it('can block the other, which holds when they share a room again', () => {
    const { ann, gus, rita } = separated();
    gus.must('block|rita');
    expect(namesOf(gus, 'blocked')).toEqual(['rita']);
    expect(rita.ask('3|gus|again')).toBe('guests-separated');

    ann.must('add|#rival|gus');
    expect(rita.ask('3|gus|again')).toBe('blocked-by');
  });

  it('is told why a post cannot be scheduled', () => {
    expect(separated().gus.ask('schedule|rita|mon 09:00 Europe/Berlin|hello')).toBe('guests-separated');
  });
});
