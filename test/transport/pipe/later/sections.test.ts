import { describe, expect, it } from 'vitest';
import { MAX_IN_SECTIONS } from '../../../../src/chat/commands/notifications/section.ts';
import { ANN } from '../access/guarded-chat.ts';
import { LaterChat } from './later-chat.ts';

describe('section', () => {
  it("reaches the user's other devices, and nobody else", () => {
    const chat = new LaterChat();
    const phone = chat.caller().must(ANN);

    chat.ann.must('section|#ops| Büro; a=b ');

    expect(phone.connection.read()).toContain('!changed|');
    expect(chat.chatOf('#ops', phone)?.section).toBe('Büro; a=b');
    expect(chat.chatOf('#ops', chat.bob)).not.toHaveProperty('section');
  });

  it('survives stars, notification levels and a new name of the room', () => {
    const chat = new LaterChat();
    chat.ann.must(
      'section|#ops|Sales',
      'star|#ops|yes',
      'notify|#ops|none',
      'star|#ops|no',
      'notify|#ops|mentions',
    );
    chat.bob.must('room|#ops|name|#work');
    expect(chat.chatOf('#work')?.section).toBe('Sales');

    chat.ann.must('star|#work|yes', 'notify|#work|none', 'section|#work|');
    expect(chat.chatOf('#work')).toMatchObject({ isStarred: true, notify: 'none' });
    expect(chat.chatOf('#work')).not.toHaveProperty('section');
  });

  it('ends when the user leaves the room', () => {
    const chat = new LaterChat();
    chat.ann.must('section|#ops|Sales', 'leave|#ops', 'join|#ops');
    expect(chat.chatOf('#ops')).not.toHaveProperty('section');
  });

  it.each([
    ['section|#ops', 'invalid'],
    [`section|#ops|${'x'.repeat(33)}`, 'too-long'],
    ['section|#ops|a\u202eb', 'profile-invisible'],
    ['section|#secret|Sales', 'no-room'],
  ])('refuses %j as %s', (line, reason) => {
    const chat = new LaterChat();
    chat.bob.must('create|#secret|invited');
    expect(chat.ann.ask(line)).toBe(reason);
  });

  it('refuses a further conversation at the limit, and still moves the others', () => {
    const chat = new LaterChat();
    for (let at = 0; at < MAX_IN_SECTIONS; at += 1) {
      chat.operate({ kind: 'add', name: `u${at}x`, passwordHash: 'hash', forMs: 1e9 });
      chat.ann.must(`3|u${at}x|hello`, `section|u${at}x|People`);
    }

    expect(chat.ann.ask('section|#ops|Sales')).toBe('too-many-in-sections');
    chat.ann.must('section|u1x|Sales', 'section|u2x|', 'section|#ops|Sales');
  });
});
