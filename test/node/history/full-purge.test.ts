/* Tests `users purge`, which deletes all that one user has stored. Eve is the flooder. */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { conversationIndex, messageId } from '../../../src/chat/ids.ts';
import { purgeMessages } from '../../../src/node/history/purge-messages.ts';
import type { TaskDone } from '../../../src/transport/pipe/submissions.ts';
import { CODE, RefusingUsers } from '../../chat/conversations/refusing-users.ts';
import { NODE } from '../../chat/inspected-chat.ts';

/** Runs the purge as a node does, and checks that no step takes more space. */
async function purge({ chat }: RefusingUsers, name = 'eve', sinceMs = 0) {
  const { machine } = chat;
  const submit = (body: CommandBody, done: TaskDone): void => {
    const before = machine.memoryUse().usedBytes;
    const result = chat.do(NODE, body);
    if (body.kind !== 'operate') expect(machine.memoryUse().usedBytes).toBeLessThanOrEqual(before);
    done('done', result);
  };

  const [, result] = await purgeMessages(
    {
      machine,
      pauseMs: 0,
      isCurrentWithin: () => Promise.resolve(true),
      service: {
        nodeCommands: {
          submit,
          operate: (operator, command, done) => submit({ kind: 'operate', operator, command }, done),
        },
      },
    },
    'root',
    { kind: 'purge', name, sinceMs, accounts: 0 },
  );
  return result;
}

/** All lines, conversations and webhooks, and the reactions in #hall. */
function contentsOf({ chat: { machine }, people }: RefusingUsers) {
  const { messages, conversations } = machine.freeze();
  return {
    lines: Array.from(messages.records(), ({ id }) => id),
    conversations: Array.from(conversations.table.values(), ({ index }) => index),
    webhooks: people.webhooks,
    reactions: Array.from(
      machine.exportViews().textsIn(conversationIndex(1)),
      (it) => it.metadata?.reactions,
    ),
  };
}

function flood(users: RefusingUsers): void {
  users.typeAll('eve', 'join|#hall', 'leave|#hall', 'join|#hall', 'topic|#hall|buy');
  users.typeAll('eve', `edit|${users.say('eve', '#hall', 'buy')}|buy now`, 'talk|ann,bob');
  users.typeAll('eve', 'create|#spam', 'add|#spam|ann', 'invite|#spam|bob', `hook|#spam|ad|${CODE}`);
  users.asNode({ kind: 'post', key: CODE, text: 'buy' });
  users.do('bob', { kind: 'logout' });
  users.say('eve', 'bob', 'buy');
}

describe('a full purge', () => {
  it.each([
    ['a flooder', []],
    ['a flooder who deleted their webhook', ['unhook|#spam|ad']],
    ['a flooder who deleted their account', ['5|eve123']],
  ])('leaves the chat as it was before %s', async (_, lastLines) => {
    const users = new RefusingUsers();
    users.type('ann', 'room|#hall|shows|all');
    const id = users.say('ann', '#hall', 'hello');
    users.type('ann', `react|${id}|👍`);
    const before = contentsOf(users);

    flood(users);
    expect(users.typeAll('eve', `react|${id}|👍`, `react|${id}|🎉`)).toContain('you reacted');
    users.typeAll('eve', ...lastLines);

    expect(await purge(users)).toMatchObject({ kind: 'ordered', count: 3 });
    expect(users.storedTexts()).toEqual(['hello']);
    expect(contentsOf(users)).toEqual(before);
    expect(users.people.auditLog).toMatchObject([{ what: 'purge', subject: 'eve' }]);
  });

  it('frees a chat that is at its limit', async () => {
    const users = new RefusingUsers();
    flood(users);
    const storedMessages = users.chat.machine.counts().messages;
    users.asNode({
      kind: 'limit-chat',
      storedMessages,
      memoryMB: null,
      accounts: null,
      mailboxMessages: null,
    });

    await purge(users);
    users.say('ann', '#hall', 'at last');
    expect(users.storedTexts()).toEqual(['at last']);
  });

  it('keeps a room that another user has joined, and a group conversation in which one has written', async () => {
    const users = new RefusingUsers();
    users.typeAll('eve', 'talk|ann,bob', 'create|#club');
    users.say('bob', '#ann-bob-eve~2', 'stop');
    users.type('bob', 'join|#club');

    await purge(users);
    expect(users.storedTexts()).toEqual(['stop']);
    expect(users.people.hasRoom('#club')).toBe(true);
  });

  it('keeps older messages and the webhooks if it has a start', async () => {
    const users = new RefusingUsers();
    flood(users);
    users.chat.advanceTime(60_000);
    users.say('eve', '#hall', 'later');

    await purge(users, 'eve', users.chat.nowMs - 1_000);
    expect(users.storedTexts()).toEqual(['buy now', 'buy']);
    expect(users.people.webhooks).toHaveLength(1);
  });

  it.each(['exists', 'is deleted'])('asks which account is meant if a namesake %s', async (namesake) => {
    const users = new RefusingUsers();
    users.type('eve', 'join|#hall');
    users.say('eve', '#hall', 'minutes');
    users.type('eve', '5|eve123');
    users.do('eve', { kind: 'create', name: 'eve', passwordHash: null });
    users.type('eve', 'join|#hall');
    users.say('eve', '#hall', 'buy');
    if (namesake === 'is deleted') users.type('eve', '5|eve123');

    const subject = expect.stringMatching(/^eve~4 \(.*\), eve~3 \(deleted, 3 lines until 1970-/);
    expect(await purge(users)).toMatchObject({ why: 'several-accounts', subject });
    expect(await purge(users, 'eve~1')).toMatchObject({ why: 'no-person' });
    expect(users.storedTexts()).toEqual(['minutes', 'buy']);

    await purge(users, 'eve~4');
    expect(users.storedTexts()).toEqual(['minutes']);
  });

  it('refuses a name that nobody had', async () => {
    expect(await purge(new RefusingUsers(), 'zoe')).toMatchObject({ why: 'no-person' });
  });

  it("ignores steps that name another user's line, webhook or room", () => {
    const users = new RefusingUsers();
    users.typeAll('ann', 'create|#den', `hook|#den|ci|${CODE}`);
    const parts = [
      { kind: 'lines', messages: [messageId(users.say('ann', '#den', 'hello'))] },
      { kind: 'webhook', bot: users.account('ci-bot') },
      { kind: 'room', room: conversationIndex(1) },
    ] as const;
    const before = users.chat.machine.stateHash();

    for (const part of parts) users.asNode({ kind: 'purge-step', account: users.account('eve'), part });
    expect(users.chat.machine.stateHash()).toBe(before);
  });
});
