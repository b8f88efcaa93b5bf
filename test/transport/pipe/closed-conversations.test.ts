import { describe, expect, it } from 'vitest';
import { readChat } from '../../../src/client/rooms.ts';
import { Team } from './team.ts';

/** A team in which ben has written to ann, directly or in a group. `name` is that conversation for ann. */
function withMessage(kind: 'direct' | 'group') {
  const team = new Team();
  const group =
    kind === 'group' ? /in (#[^\s\]]+)/.exec(team.outcome(team.ben, 'talk|ann,cleo'))![1] : undefined;
  const name = group ?? 'ben';
  const write = (): number => {
    team.ben.send(`3|${group ?? 'ann'}|hello`);
    return team.lastMessageId;
  };
  return { team, name, write, id: write(), chat: () => readChat(team.summary(team.ann, name)) };
}

describe.each(['direct', 'group'] as const)('closing a %s conversation', (kind) => {
  it("reads it, reaches the user's other devices, and changes nothing for the others", () => {
    const { team, name, id, chat } = withMessage(kind);
    const { device } = team.device('ann');

    expect(team.outcome(team.ann, `close|${name}|${id}`)).toBe(
      `ok|[${name} is closed until its next message]`,
    );

    expect(chat()).toMatchObject({ isClosed: true, unread: 0 });
    expect(device.read()).toContain('!changed|');
    expect(team.request(team.ben, 'chats').join()).not.toContain('closed');
    expect(team.restored().stateHash()).toBe(team.machine.stateHash());
  });

  it('lasts through edits and settings, and ends for good with the next message', () => {
    const { team, name, id, write, chat } = withMessage(kind);
    team.ann.send(`close|${name}|999999`, `star|${name}|yes`, `star|${name}|no`);
    team.ben.send(`edit|${id}|hello!`);
    expect(chat().isClosed).toBe(true);

    const next = write();
    expect(chat()).not.toHaveProperty('isClosed');
    team.ann.send(`read|${name}|${next}`);
    expect(team.outcome(team.ben, `delete|${next}`)).toMatch(/^ok/);
    expect(chat()).not.toHaveProperty('isClosed');
  });

  it('is not undone by a late command, and hides no message that is marked as unread', () => {
    const { team, name, id, write, chat } = withMessage(kind);
    team.ann.send(`close|${name}|${write()}`, `close|${name}|${id}`);
    expect(chat().isClosed).toBe(true);

    team.ann.send(`unread|${id}`);
    expect(chat()).not.toHaveProperty('isClosed');
  });

  it('hides no message that has crossed the command', () => {
    const { team, name, id, write, chat } = withMessage(kind);
    write();
    team.ann.send(`close|${name}|${id}`);

    expect(chat().unread).toBe(1);
    expect(chat()).not.toHaveProperty('isClosed');
  });
});

it('close is refused for a room', () => {
  const { team, id } = withMessage('direct');
  expect(team.outcome(team.ann, `close|#hall|${id}`)).toMatch(/^denied\|.*mute it, or leave it/);
});
