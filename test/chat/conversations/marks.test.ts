import { describe, expect, it } from 'vitest';
import { chatLine } from '../../../src/chat/views/lines.ts';
import { Typed } from './typed.ts';

/** ann and bob in #den, where bob has said one, two and three, and ann has answered. Gives the number of "two". */
function answered(): readonly [Typed, number] {
  const talk = new Typed('ann', 'bob', 'cleo');
  talk.type('ann', 'create|#den');
  talk.type('bob', 'join|#den');
  for (const text of ['one', 'two', 'three']) talk.type('bob', `3|#den|${text}`);
  talk.type('ann', '3|#den|thanks');
  const two = talk.history('ann', '#den').find(({ text }) => text === 'two');
  return [talk, two!.id];
}

const chatOf = (talk: Typed, name: string, conversation: string) =>
  talk.views.chatByName(talk.account(name), conversation)!;
const lastOf = (talk: Typed, name: string, conversation: string): number =>
  talk.history(name, conversation).at(-1)!.id;

describe('a mark that goes back', () => {
  it('makes all texts of others from there on unread, also before what the person wrote', () => {
    const [talk, two] = answered();
    expect(chatOf(talk, 'ann', '#den')).toMatchObject({ unread: 0, unreadFrom: 0 });
    expect(talk.type('ann', `unread|${two}`)).toBe(`[#den is unread from message ${two} on]`);
    expect(chatOf(talk, 'ann', '#den')).toMatchObject({ unread: 2, unreadFrom: two });
    expect(chatLine(chatOf(talk, 'ann', '#den'), 'program')).toContain(`;marked=${two}`);
    talk.all('bob', '3|#den|four', '3|#den|@ann five');
    talk.type('ann', '3|#den|later');
    expect(chatOf(talk, 'ann', '#den')).toMatchObject({ unread: 4, notifications: { mentions: 1 } });
    expect(chatOf(talk, 'bob', '#den')).toMatchObject({ unread: 1, unreadFrom: 0 });
  });

  it('stays when another device repeats what was read before, and ends when somebody reads on', () => {
    const [talk, two] = answered();
    const last = lastOf(talk, 'ann', '#den');
    talk.all('ann', `read|#den|${last}`, `unread|${two}`);
    for (const id of [two, last, 1_000_000]) talk.type('ann', `read|#den|${id}`);
    expect(chatOf(talk, 'ann', '#den').unread).toBe(2);
    talk.type('bob', '3|#den|four');
    expect(chatOf(talk, 'ann', '#den').unread).toBe(3);
    talk.type('ann', `read|#den|${lastOf(talk, 'ann', '#den')}`);
    expect(chatOf(talk, 'ann', '#den')).toMatchObject({ unread: 0, unreadFrom: 0 });
  });

  it('ends when the person opens the conversation again', () => {
    const [talk, two] = answered();
    talk.all('ann', `read|#den|${lastOf(talk, 'ann', '#den')}`, `unread|${two}`, `read|#den|${two}|seen`);
    expect(chatOf(talk, 'ann', '#den')).toMatchObject({ unread: 0, unreadFrom: 0 });
  });

  it('is one for each of two people, and nothing in notes to oneself', () => {
    const talk = new Typed('ann', 'bob');
    talk.all('ann', '3|bob|hi', '3|ann|note');
    talk.all('bob', '3|ann|hello', '3|ann|again');
    const [hi, hello] = talk.history('bob', 'ann');
    talk.all('bob', `read|ann|${lastOf(talk, 'bob', 'ann')}`, `unread|${hi!.id}`);
    talk.type('ann', `unread|${hello!.id}`);
    expect(chatOf(talk, 'bob', 'ann').unread).toBe(1);
    expect(chatOf(talk, 'ann', 'bob').unread).toBe(2);
    const [note] = talk.history('ann', 'ann');
    expect(talk.type('ann', `unread|${note!.id}`)).toMatch('ann is unread');
    expect(chatOf(talk, 'ann', 'ann').unread).toBe(0);
  });

  it('is refused for a message that the person does not see', () => {
    const [talk, two] = answered();
    expect(talk.type('cleo', `unread|${two}`)).toBe(`[you have no message ${two}]`);
    expect(talk.type('ann', 'unread|999')).toBe('[you have no message 999]');
  });

  it('is gone after leaving and joining again', () => {
    const [talk, two] = answered();
    talk.type('bob', 'room|#den|shows|all');
    talk.all('ann', 'room|#den|shows|all', `unread|${two}`, 'leave|#den', 'join|#den');
    expect(chatOf(talk, 'ann', '#den')).toMatchObject({ unread: 0, unreadFrom: 0 });
  });
});

describe('a starred conversation', () => {
  it('comes first for people, and stays so whatever it notifies of', () => {
    const talk = new Typed('ann', 'bob', 'cleo');
    talk.all('ann', '3|bob|hi', '3|cleo|hi');
    expect(talk.type('ann', 'star|bob|yes')).toBe('[you see bob before others now]');
    talk.all('ann', 'notify|bob|none', 'notify|bob|all');
    expect(chatLine(chatOf(talk, 'ann', 'bob'), 'program')).toMatch(/;star=yes$/);
    expect(chatLine(chatOf(talk, 'ann', 'bob'), 'person')).toContain(', starred, ');
    expect(chatOf(talk, 'bob', 'ann').isStarred).toBe(false);
    expect(talk.type('ann', 'star|bob|no')).toBe('[you see bob among the others now]');
    expect(chatOf(talk, 'ann', 'bob')).toMatchObject({ isStarred: false, notifications: { notify: 'all' } });
  });

  it('keeps what it notifies of', () => {
    const talk = new Typed('ann', 'bob');
    talk.all('ann', '3|bob|hi', 'notify|bob|none', 'star|bob|yes', 'star|bob|no');
    expect(chatOf(talk, 'ann', 'bob')).toMatchObject({ isStarred: false, notifications: { notify: 'none' } });
  });

  it('is one that there is', () => {
    const talk = new Typed('ann', 'bob');
    expect(talk.type('ann', 'star|bob|yes')).toBe('[you have not talked to bob yet]');
    expect(talk.type('ann', 'star|#den|yes')).toBe('[there is no room #den]');
    expect(talk.type('ann', 'star|bob|maybe')).toBe('star takes yes or no, as in star|#room|yes');
  });
});
