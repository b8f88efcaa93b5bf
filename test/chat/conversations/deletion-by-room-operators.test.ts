/*
 * Moderation in rooms. `delete|ID` deletes a message: its line becomes `deleted`, and a new `deletion` line
 * refers to it in `about`.
 *
 * The last test uses commands directly: `found` creates a room, and `erase` deletes a message.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { historyLine } from '../../../src/chat/views/format-lines.ts';
import { send } from '../harness.ts';
import { NamedUsers } from './named-users.ts';
import { TypingUsers } from './typing-users.ts';
import { withoutYielding } from '../../../src/base/work.ts';

/** Ann owns #den, bob and cleo are room operators, and dan is a member. Each has written one message. */
function usersInDen(): TypingUsers {
  const users = new TypingUsers('ann', 'bob', 'cleo', 'dan');
  users.type('ann', 'create|#den');
  for (const name of ['bob', 'cleo', 'dan']) users.type(name, 'join|#den');
  for (const name of ['bob', 'cleo']) users.type('ann', `rank|#den|${name}|operator`);
  for (const name of ['ann', 'bob', 'cleo', 'dan']) users.type(name, `3|#den|by ${name}`);
  return users;
}

const messageIdOf = (users: TypingUsers, name: string): number =>
  users.history('ann', '#den').find(({ text }) => text === `by ${name}`)!.id;

describe('message deletion by room operators', () => {
  it("deletes a member's message, and records who deleted it", () => {
    const users = usersInDen();
    const id = messageIdOf(users, 'dan');
    expect(users.type('bob', `delete|${id}`)).toBe(`[you deleted message ${id}]`);
    const lines = users.history('dan', '#den');
    expect(lines.find((line) => line.id === id)).toMatchObject({ kind: 'deleted', from: 'dan', text: '' });
    expect(lines.at(-1)).toMatchObject({ kind: 'deletion', from: 'dan', about: id, text: 'bob' });
    expect(historyLine(lines.at(-1)!, false)).toMatch(`bob deleted message ${id} of dan]`);
  });

  it('lets only the owner delete messages of the owner or another room operator', () => {
    const users = usersInDen();
    for (const name of ['ann', 'cleo'])
      expect(users.type('bob', `delete|${messageIdOf(users, name)}`)).toBe(
        '[only the owner of #den can do that]',
      );
    const id = messageIdOf(users, 'cleo');
    expect(users.type('ann', `delete|${id}`)).toBe(`[you deleted message ${id}]`);
  });

  it('works on a message that is hidden because the operator blocks its author', () => {
    const users = usersInDen();
    users.typeAll('bob', 'block|dan');
    users.type('dan', '3|#den|worse');
    const id = users.history('ann', '#den').at(-1)!.id;
    expect(users.history('bob', '#den').some((line) => line.id === id)).toBe(false);
    expect(users.type('bob', `delete|${id}`)).toBe(`[you deleted message ${id}]`);
    expect(users.history('ann', '#den').find((line) => line.id === id)?.kind).toBe('deleted');
  });

  it('reports that another operator already deleted the message', () => {
    const users = usersInDen();
    const id = messageIdOf(users, 'dan');
    users.type('bob', `delete|${id}`);
    // A room operator learns of the deletion. The author, a plain member, gets the usual refusal.
    expect(users.type('cleo', `delete|${id}`)).toBe(`[message ${id} was deleted]`);
    expect(users.type('dan', `delete|${id}`)).toBe(`[you have no message ${id}]`);
  });

  it('unpins the message, and keeps the state hash correct', () => {
    const users = usersInDen();
    const id = messageIdOf(users, 'dan');
    users.typeAll('ann', `react|${id}|👍`, `pin|${id}`);
    users.type('bob', `delete|${id}`);
    expect(withoutYielding(users.views.pins(users.account('ann'), '#den'))).toEqual([]);
    expect(users.chat.machine.recomputeHash()).toBe(users.chat.machine.stateHash());
  });

  it('is refused for messages from before the operator joined, and for direct messages', () => {
    const users = usersInDen();
    const id = messageIdOf(users, 'dan');
    users.typeAll('bob', 'leave|#den', 'join|#den');
    users.type('ann', 'rank|#den|bob|operator');
    expect(users.type('bob', `delete|${id}`)).toBe(`[you have no message ${id}]`);

    users.type('dan', '3|ann|between us');
    const direct = users.history('ann', 'dan').at(-1)!.id;
    expect(users.type('ann', `delete|${direct}`)).toBe(`[message ${direct} is not yours]`);
  });

  it('is allowed from version 5 of the rules on, and never for plain members', () => {
    const users = new NamedUsers(['ann', 'bob'], { version: 4 });
    // ann owns the room, and bob is a plain member.
    users.do('ann', { kind: 'found', room: '#den', entry: 'open', shows: 'all' });
    users.do('bob', { kind: 'join', room: '#den' });
    const sendAndBuildDeletion = (name: string): CommandBody => {
      users.do(name, send('#den', 'hi'));
      return { kind: 'erase', message: users.history(name, '#den').at(-1)!.id };
    };
    const [deleteAnnsMessage, deleteBobsMessage] = [sendAndBuildDeletion('ann'), sendAndBuildDeletion('bob')];

    expect(users.do('ann', deleteBobsMessage)).toMatchObject({ kind: 'refused', why: 'not-your-message' });

    users.chat.machine.behaviourChanged(5);
    expect(users.do('bob', deleteAnnsMessage)).toMatchObject({ kind: 'refused', why: 'not-your-message' });
    expect(users.do('ann', deleteBobsMessage)).toMatchObject({ kind: 'done', action: 'deleted' });
  });
});
