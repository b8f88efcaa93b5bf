/*
 * `TypedChat` turns the lines that a user types into protocol commands, and prints the results. In `shown`,
 * hints are in parentheses and errors start with "!".
 */

import { describe, expect, it } from 'vitest';
import { ClientError } from '../../../src/client/requests.ts';
import type { ClientReply } from '../../../src/client/client-types.ts';
import { TypedChat, type LineOutcome } from '../../../src/client/terminal/typed-chat.ts';
import { pendingEdit } from '../../../src/client/pending-edit.ts';
import type { ChatOutput } from '../../../src/client/terminal/chat-output.ts';

interface ChatFixture {
  readonly conversation: TypedChat;
  readonly sent: string[];
  readonly shown: string[];
}

/**
 * A `TypedChat` with a fake client. The client rejects any line that contains "refused".
 * @param answers overrides of the successful reply, by command.
 * @param password the input at a password prompt; null cancels it.
 * @param mode whether a person or a script is typing.
 * @param as a `device` also receives rooms and can send several lines, unlike a `program`.
 * @param text the text of the default reply.
 */
function createChat(
  answers: Record<string, Partial<ClientReply>> = {},
  password: string | null = null,
  mode: ChatOutput['mode'] = 'person',
  as: 'program' | 'device' = 'program',
  text = 'done',
): ChatFixture {
  const sent: string[] = [];
  const shown: string[] = [];
  const client = {
    login: null,
    as,
    send(line: string): Promise<ClientReply> {
      sent.push(line);
      if (line.includes('refused')) return Promise.reject(new ClientError('OUTBOX_FULL', 'too many'));
      const answer = { ticket: 1, number: 1, line, code: 'ok', lines: [], text, ...answers[line] };
      return Promise.resolve(answer);
    },
  };
  const conversation = new TypedChat(client, {
    mode,
    print: (text) => void shown.push(text),
    printHint: (text) => void shown.push(`(${text})`),
    printError: (text) => void shown.push(`! ${text}`),
    askPassword: (prompt) => {
      shown.push(prompt);
      return Promise.resolve(password);
    },
  });
  return { conversation, sent, shown };
}

describe('a search that the node ends early', () => {
  const found = (id: number): string => `${id}|#hall|ann|2026-01-31T12:00:00.000Z|text|0|tea ${id}`;
  const pages = {
    'search|tea': { text: 'more|90' },
    'search|tea||90': { text: 'more|50', lines: [found(60)] },
    'search|tea||50': { text: 'end', lines: [found(7)] },
  };

  it('continues up to the end, and prints all results once', async () => {
    const { conversation, shown } = createChat(pages, null, 'script');
    await conversation.enter('/search tea');
    expect(shown).toEqual([expect.stringMatching(/tea 60\n.*tea 7$/)]);
  });

  it('shows a refusal instead of an incomplete result', async () => {
    const refused = { ...pages, 'search|tea||50': { code: 'busy', text: 'try again' } };
    const { conversation, shown } = createChat(refused, null, 'script');
    await conversation.enter('/search tea');
    expect(shown).toEqual([expect.stringContaining('try again')]);
  });

  it("does not hold up a person's next line", async () => {
    const { conversation, shown } = createChat(pages);
    await conversation.enter('/search tea');
    expect(shown).toEqual([]);
    await expect.poll(() => shown).toEqual([expect.stringContaining('tea 7')]);
  });
});

describe('TypedChat', () => {
  it('does not open a conversation with an unknown user', async () => {
    // /to looks the user up with a pattern that matches the name or the ID, in any case.
    const { conversation, shown } = createChat({ '2|(?i)wyne(123)?': { code: 'not-found' } });
    expect(await conversation.enter('/to wyne')).toBe('not-sent');
    expect(conversation.currentConversation).toBeNull();
    expect(shown).toEqual(['! Unknown user wyne. /list shows all accounts.']);
  });

  it('sends pasted text as one message, escaping newlines, tabs and backslashes', async () => {
    const { conversation, sent } = createChat({}, null, 'person', 'device');
    await conversation.enter('/to wayne');
    await conversation.sendPasted('a\n\tb \\');
    expect(sent.at(-1)).toBe('3|wayne|a\\n\\tb \\\\');
  });

  it('refuses a password on an interactive command line, and prompts for it instead', async () => {
    const { conversation, sent } = createChat({}, 'unseen');
    expect(await conversation.enter('/create maria schmidt')).toBe('not-sent');
    await conversation.enter('/create maria');
    expect(sent).toEqual(['1|maria|unseen']);
  });

  it('sends plain text to the open conversation, and refuses it if none is open', async () => {
    const { conversation, sent, shown } = createChat();
    const outcomes: LineOutcome[] = [];
    for (const typed of ['hello', '/to wayne hello', 'hello', '5|kim123', '/quit'])
      outcomes.push(await conversation.enter(typed));

    expect(outcomes).toEqual(['not-sent', 'answered', 'answered', 'answered', 'quit']);
    // The first command looked wayne up. What looks like a protocol line is sent as a text.
    expect(sent.slice(1)).toEqual(['3|wayne|hello', '3|wayne|hello', '3|wayne|5|kim123']);
    expect(shown[0]).toMatch(/^! No conversation is open/);
  });

  it('prompts for the password on /login, and never prints it', async () => {
    const unknown = { code: 'not-found', text: 'not recognized' };

    const withoutPassword = createChat({}, '');
    await withoutPassword.conversation.enter('/login open123');
    expect(withoutPassword.sent).toEqual(['0|open123']);

    const wrongPassword = createChat({ '0|wayne123|secret': unknown }, 'secret');
    expect(await wrongPassword.conversation.enter('/login wayne')).toBe('refused');
    expect(wrongPassword.sent).toEqual(['0|wayne123|secret']);
    expect(wrongPassword.shown).toEqual([
      'Password for wayne (Enter: none): ',
      '! Wrong password, or there is no account wayne.',
    ]);

    const canceled = createChat({}, null);
    expect(await canceled.conversation.enter('/login wayne123')).toBe('not-sent');
    expect(canceled.sent).toEqual([]);
  });

  it('applies /edit and /undo only to the last message that was typed', async () => {
    const { conversation, sent, shown } = createChat(
      {
        '3|wayne|first': { lines: ['id=7;at=2026-01-31T12:00:00.000Z;state=pushed'] },
        '3|wayne|lost': { code: 'not-found', text: 'nobody' },
      },
      null,
      'person',
      'device',
    );

    // The first /undo has no message yet. The second deletes "first", and the third follows a refused
    // message.
    for (const typed of ['/undo', '/to wayne', 'first', '/edit 6 pm is better', '/undo', 'lost', '/undo'])
      await conversation.enter(typed);
    expect(sent.filter((line) => /^(edt|delete)/.test(line))).toEqual([
      pendingEdit(7, '6 pm is better'),
      'delete|7',
    ]);
    expect(shown[0]).toBe('! You have not sent a message yet.');
    expect(shown.slice(-3)).toEqual([
      '(deleted: "6 pm is better")',
      'nobody',
      '! Your last message was not sent, so there is nothing to change.',
    ]);
  });

  it('sends replies and reactions, and confirms them by quoting the original message', async () => {
    const sentAsMessage7 = ['id=7;at=2026-01-31T12:00:00.000Z;state=said'];
    const { conversation, sent, shown } = createChat(
      {
        'history|#den|10': { lines: ['5|#den|ann||text|0|lunch?'] },
        'reply|5|see you': { lines: sentAsMessage7, text: '[answered in #den]' },
        'react|5|👍': { text: '[you reacted to message 5]' },
        'pin|5': {
          code: 'invalid',
          text: 'Please give a valid input as instructed in the documentation: "pin" is no command: type help to see the commands',
        },
      },
      null,
      'person',
      'device',
    );

    // Opening #den shows ann's message 5, which /reply, /react and /pin then refer to.
    for (const typed of ['/to #den', '/reply see you', '/react +1', '/pin ann', '/undo'])
      await conversation.enter(typed);
    expect(sent).toEqual(expect.arrayContaining(['reply|5|see you', 'react|5|👍', 'delete|7']));
    expect(shown.slice(-4)).toEqual([
      '(sent to #den, on "lunch?")',
      'you reacted to "lunch?"',
      'This cluster does not know "pin" yet. Ask an operator to upgrade it.',
      '(deleted: "see you")',
    ]);

    // Another user's reaction is quoted in the same way.
    const reactions = [{ emoji: '🎉', count: 1, by: ['bob'] }];
    conversation.onChange({ kind: 'reactions', conversation: '#den', message: 5, reactions });
    expect(shown.at(-1)).toBe('(bob 🎉 on "lunch?")');
  });

  it("shows the other user's display name and away message on opening a conversation", async () => {
    const { conversation, shown } = createChat(
      { 'people|@ann': { lines: ['ann|online=no;bot=no|Anna Müller||at lunch'] } },
      null,
      'person',
      'device',
    );
    await conversation.enter('/to ann');
    expect(shown).toEqual(['(you are talking to ann (Anna Müller), away: at lunch)']);
  });

  it('joins the default rooms after /create for a user, but not for a script', async () => {
    const rooms = {
      lines: ['#general|entry=open;members=2;role=member;shows=all|', '#den|entry=open;role=none|'],
    };
    const person = createChat({ rooms }, '', 'person', 'device');
    await person.conversation.enter('/create ann');
    expect(person.sent.slice(0, 3)).toEqual(['1|ann', 'welcome', 'rooms']);
    expect(person.shown.at(-1)).toBe('(you are talking to #general)');

    const script = createChat({ rooms }, '', 'script');
    await script.conversation.enter('/create ann');
    expect(script.sent).toEqual(['1|ann']);
  });

  it.each([
    ['one room', ['#den|role=owner|'], '#den'],
    ['one room as its operator', ['#den|role=member;rank=operator|'], '#den'],
    ['one room and an invitation', ['#den|role=member|', '#tea|role=invited|'], '#den'],
    ['one room and a group conversation', ['#den|role=member|', '#~7|role=member;talk=bo,cy|'], '#den'],
    ['two rooms', ['#den|role=member|', '#tea|role=member;rank=operator|'], null],
    ['no room', ['#den|role=none|'], null],
  ])('opens only the single room after a login, for a user with %s', async (_, lines, opened) => {
    const { conversation } = createChat({ rooms: { lines } }, '', 'person', 'device');
    await conversation.enter('/login ann');
    expect(conversation.currentConversation).toBe(opened);
  });

  it('opens no room after the login of a script', async () => {
    const script = createChat({ rooms: { lines: ['#den|role=member|'] } }, '', 'script', 'device');
    await script.conversation.enter('/login ann');
    expect([script.sent, script.conversation.currentConversation]).toEqual([['0|ann123'], null]);
  });

  it('creates a webhook with a generated code, and prints its path', async () => {
    const { conversation, sent, shown } = createChat(
      {},
      null,
      'person',
      'device',
      '[alerts-bot posts to #den whatever is sent to /hooks/ and your code]',
    );
    conversation.conversations.currentName = '#den';
    await conversation.enter('/hook alerts');
    const [, code] = /^hook\|#den\|alerts\|([\w-]{32})$/.exec(sent[0] ?? '') ?? [];
    expect(code).toBeDefined();
    expect(shown.at(-1)).toContain(`send a request to /hooks/${code} at`);
  });

  it('follows the open room when it is renamed', async () => {
    const { conversation } = createChat(
      { 'history|#den|1': { lines: ['5|#hall|ann||room|0|renamed #den to #hall'] } },
      null,
      'person',
      'device',
    );
    await conversation.enter('/to #den');
    await conversation.refreshRoomName();
    expect(conversation.currentConversation).toBe('#hall');
  });

  it('deletes an account only after the user repeats the command immediately', async () => {
    const { conversation, sent, shown } = createChat();
    for (const typed of ['/delete ann123', '/list', '/delete ann123', '/delete ben123'])
      await conversation.enter(typed);

    // Only /list was sent. It came between the two deletions of ann123, and ben123 was named only once.
    expect(sent).toEqual(['2']);
    expect(shown.at(-1)).toBe(
      '! This permanently deletes the account ben123. To confirm, repeat /delete ben123',
    );

    await conversation.enter('/delete ben123');
    expect(sent).toEqual(['2', '5|ben123']);
  });

  it('deletes an account without confirmation in a script', async () => {
    const { conversation, sent } = createChat({}, null, 'script');
    await conversation.enter('/delete ann123');
    expect(sent).toEqual(['5|ann123']);
  });

  it('prints the reason for a command that was rejected or got no answer', async () => {
    const { conversation, shown } = createChat({ '2': { code: 'unknown', text: 'nobody can tell' } });
    expect(await conversation.enter('/raw 3|wayne|refused')).toBe('not-sent');
    expect(await conversation.enter('/list')).toBe('unanswered');
    expect(shown).toEqual(['! too many', 'nobody can tell']);
  });
});
