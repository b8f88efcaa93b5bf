import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '../../../../src/base/units.ts';
import { withoutYielding } from '../../../../src/base/work.ts';
import { MAX_LATER_ITEMS } from '../../../../src/chat/commands/later/store-item.ts';
import { builtInMessageIn, builtInText } from '../../../../src/chat/text/later.ts';
import { exportPage } from '../../../../src/transport/http/admin/person-export.ts';
import { ANN } from '../access/guarded-chat.ts';
import { DAILY, LaterChat, NINE, TEN, rowsOf } from './later-chat.ts';
import { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import { drainSnapshot } from '../../../chat/snapshot/snapshot-helpers.ts';

function chatWithReminder(): LaterChat {
  const chat = new LaterChat();
  chat.ann.must(`remind|${NINE}||call Bob`);
  return chat;
}

describe('a saved message', () => {
  it('is listed once, without its text, and can be removed after access has ended', () => {
    const chat = new LaterChat();
    const message = chat.write('a secret');
    chat.ann.must(`save|${message}`, `save|${message}`);
    chat.bob.must('remove|#ops|ann');

    expect(rowsOf(chat.ann, 'later')).toEqual([`1|kind=saved;status=saved;message=${message}|`]);
    for (const line of [`show|${message}`, `save|${message}`, `remind|${NINE}|${message}|`])
      expect(chat.ann.ask(line)).toBe('no-message');
    chat.ann.must('later-drop|1');
  });

  it('becomes a reminder and a saved message again, as one item', () => {
    const chat = new LaterChat();
    const message = chat.write('hello');
    chat.ann.must(`save|${message}`, `remind|${NINE}|${message}|`);
    expect(chat.items()).toMatchObject([{ number: 1, kind: 'reminder', message }]);

    chat.ann.must('later-change|1||');
    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.items()).toMatchObject([{ number: 1, kind: 'saved', due: '' }]);
  });
});

describe('a reminder', () => {
  it('arrives as an unread direct message that quotes nothing, however late', () => {
    const chat = new LaterChat();
    const message = chat.write('a secret');
    chat.ann.must(`remind|${NINE}|${message}|reply`);

    chat.waitWithUpkeep(9 * DAY_MS);

    expect(chat.textsBy('RemindServ')).toEqual([`Reminder about message ${message}: reply`]);
    expect(chat.chatOf('RemindServ')?.unread).toBe(1);
    expect(chat.items()).toMatchObject([{ status: 'reminded' }]);
  });

  it('is not sent to a banned user', () => {
    const chat = chatWithReminder();
    chat.operate({ kind: 'ban', name: 'ann', note: '' });
    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.textsBy('RemindServ')).toEqual([]);
    expect(chat.machine.conversations().later(1 as never)).toMatchObject([{ reason: 'banned' }]);
  });

  it('fails visibly if its owner has blocked the built-in account', () => {
    const chat = chatWithReminder();
    chat.ann.must('block|RemindServ');
    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.items()).toMatchObject([
      { status: 'failed', failure: { reason: 'blocked' }, text: 'call Bob' },
    ]);
  });

  it("is not stopped by another user's unread reminders", () => {
    const chat = new LaterChat();
    chat.submit({
      kind: 'limit-chat',
      accounts: null,
      mailboxMessages: null,
      memoryMB: null,
      storedMessages: 200,
    });
    chat.bob.must(...Array.from({ length: 60 }, () => `remind|${NINE}||flood`));
    chat.ann.must(`remind|${TEN}||call Bob`);

    chat.waitWithUpkeep(2 * HOUR_MS);

    expect(chat.items(chat.bob).at(-1)?.failure?.reason).toBe('full');
    expect(chat.items()).toMatchObject([{ status: 'reminded' }]);
  });

  it.each([
    ['without a message or a note', `remind|${NINE}||`, 'needs-text'],
    ['with a note in place of the message', `remind|${NINE}|call Bob`, 'invalid'],
    ['with a long note', `remind|${NINE}||${'ü'.repeat(501)}`, 'note-too-long'],
  ])('is refused %s', (_, line, reason) => {
    expect(new LaterChat().ann.ask(line)).toBe(reason);
  });

  it('can be parsed from its message, whatever its note is', async () => {
    const notes = fc.oneof(fc.string({ unit: 'binary' }), fc.constant(' about message 7:\nx'));
    await fc.assert(
      fc.property(fc.nat(3), notes, (message, note) => {
        const reminder = { kind: 'reminder', message, note } as const;
        expect(builtInMessageIn(builtInText(reminder))).toEqual(reminder);
      }),
    );
  });
});

describe('Later', () => {
  it('is announced to devices on a change, and at login only if it has items', () => {
    const chat = new LaterChat();
    const logIn = () => chat.caller().connection.send(`#1|${ANN}`);
    expect(logIn()).not.toContain('!later|');

    chat.caller('nc').must(ANN, `remind|${NINE}||a`);
    expect(chat.ann.connection.read()).toContain('!later|');
    expect(logIn()).toContain('!later|');
  });

  it('shows a note as one line of text in nc', () => {
    const chat = new LaterChat();
    chat.ann.must(`remind|${NINE}||a\\nb`);
    expect(chat.base.list('ann', 'later')).toEqual([
      `[item 1, reminder, ${NINE}, waiting] a / b`,
      '[1 item]',
    ]);
  });

  it('refuses a further item at the limit, and drops none', () => {
    const chat = new LaterChat();
    for (let count = 0; count < MAX_LATER_ITEMS; count += 1) chat.ann.must(`remind|${NINE}||a`);
    expect(chat.ann.ask(`save|${chat.write('hello')}`)).toBe('later-full');

    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.textsBy('RemindServ')).toHaveLength(MAX_LATER_ITEMS);
  });

  it("is in the user's export, like their sections", () => {
    const { ann, machine } = chatWithReminder();
    ann.must('section|#ops|Sales');

    const { records } = withoutYielding(
      exportPage(machine.people().byName('ann')!, machine.conversations(), [], 0),
    );

    expect(records).toContainEqual({ kind: 'section', conversation: '#ops', name: 'Sales' });
    expect(records).toContainEqual({
      kind: 'later',
      type: 'reminder',
      number: 1,
      status: 'waiting',
      due: NINE,
      text: 'call Bob',
    });
  });

  it.each(['delete', 'purge'] as const)("is emptied by an operator's %s", (kind) => {
    const chat = chatWithReminder();
    chat.operate({ kind, name: 'ann', sinceMs: 0, accounts: 1 });
    expect(chat.machine.conversations().later(1 as never)).toEqual([]);
  });
});

describe('the built-in account', () => {
  it('is created with the first timer, under a free name', () => {
    const chat = new LaterChat();
    chat.operate({ kind: 'add', name: 'remindserv', passwordHash: 'hash', forMs: 1e9 });
    chat.ann.must(`save|${chat.write('hello')}`);
    expect(chat.machine.counts().accounts).toBe(3);

    chat.ann.must(`remind|${NINE}||a`, `schedule|#ops|${NINE}|b`);
    expect(rowsOf(chat.ann, 'people|remind')).toEqual([
      'remindserv|online=no;bot=no|||',
      'RemindServ2|online=no;bot=yes;builtin=yes|||',
    ]);
  });

  it('keeps no reminders of a deleted account, also on a node that loads a snapshot meanwhile', () => {
    const chat = chatWithReminder();
    chat.waitWithUpkeep(HOUR_MS);
    chat.ann.must(`6|${chat.machine.nextMessageId - 1}`);
    chat.operate({ kind: 'delete', name: 'ann' });

    const replica = new ChatMachine();
    const restore = replica.beginRestore();
    for (const piece of drainSnapshot(chat.machine.takeSnapshot())) restore.add(piece);
    restore.finish();
    expect(replica.stateHash()).toBe(chat.machine.stateHash());
    expect(replica.exportViews().pairs()).toEqual([]);

    const snapshotText = () => Buffer.concat(drainSnapshot(chat.machine.takeSnapshot())).toString();
    expect(snapshotText()).toContain('call Bob');
    chat.waitWithUpkeep(1_000);
    expect(snapshotText()).not.toContain('call Bob');
  });

  it('is not offered to an import, for which its name is reserved', () => {
    const facts = chatWithReminder().machine.exportViews().facts();
    expect(facts).toMatchObject({
      people: [{ name: 'ann' }, { name: 'bob' }],
      reservedNames: ['RemindServ'],
    });
  });

  it('accepts no messages, invitations or logins', () => {
    const chat = chatWithReminder();
    const lines = [
      '3|X|a',
      'notice|X|a',
      `schedule|X|${NINE}|a`,
      'invite|#ops|X',
      'add|#ops|X',
      'talk|ann,X',
    ];
    for (const line of lines)
      expect(chat.bob.ask(line.replace('X', 'RemindServ')), line).toBe('built-in-account');
    for (const line of ['0|RemindServ123', '0|RemindServ123|secret', '4|RemindServ123', '5|RemindServ123'])
      expect(chat.attempt(line), line).not.toBe('ok');
  });

  it.each(['ban', 'delete', 'purge', 'reset', 'grant-admin', 'address'])(
    "refuses an operator's %s",
    (kind) => {
      const fields = {
        note: '',
        sinceMs: 0,
        accounts: 1,
        passwordHash: 'hash',
        forMs: 1e9,
        mail: 'x@example.com',
      };
      expect(chatWithReminder().base.operate({ kind, name: 'RemindServ', ...fields } as never)).toBe(
        'built-in-account',
      );
    },
  );
});

describe('a reminder that is sent or repeats', () => {
  const FRIDAY_MS = Date.parse(NINE);
  const dayAtNine = (days: number): string => new Date(FRIDAY_MS + days * DAY_MS).toISOString();

  /** The repeat is item 1, and its first occurrence, which has been sent, is item 2. */
  function chatWithRepeat(): LaterChat {
    const chat = new LaterChat();
    chat.ann.must(`remind|${DAILY}||stretch`);
    chat.waitWithUpkeep(HOUR_MS);
    return chat;
  }

  it('names its message until it is snoozed, and then its next one', () => {
    const chat = new LaterChat();
    chat.ann.must(`remind|${NINE}||call Bob`);
    chat.waitWithUpkeep(HOUR_MS);
    const first = chat.items()[0]!.sentAs;
    expect(chat.textOf(first)).toBe('Reminder: call Bob');

    chat.ann.must(`later-change|1|${TEN}|call Eve`);
    expect(chat.items()[0]!.sentAs).toBe(0);
    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.textOf(chat.items()[0]!.sentAs)).toBe('Reminder: call Eve');
  });

  it('repeats in private, and lists each occurrence as a reminder of its own', () => {
    const chat = chatWithRepeat();
    const [repeat, occurrence] = chat.items();
    expect(repeat).toMatchObject({ kind: 'reminder', status: 'waiting', due: dayAtNine(1), sentAs: 0 });
    expect(occurrence).toMatchObject({ status: 'reminded', due: NINE, repeat: null, text: 'stretch' });
    expect([chat.textOf(occurrence!.sentAs), chat.textsBy('ann')]).toEqual(['Reminder: stretch', []]);
  });

  it.each(['later-drop|2', `later-change|2|${TEN}|stretch`])('keeps its repeat after %s', (line) => {
    const chat = chatWithRepeat();
    const [repeat] = chat.items();
    chat.ann.must(line);
    expect(chat.items()[0]).toEqual(repeat);
  });

  it('replaces an occurrence that was ignored, but not one that is snoozed', () => {
    const chat = chatWithRepeat();
    chat.waitWithUpkeep(DAY_MS);
    expect(chat.items().map(({ number }) => number)).toEqual([1, 3]);
    expect(chat.ann.ask('later-drop|2')).toBe('no-later-item');

    chat.ann.must(`later-change|3|${dayAtNine(5)}|stretch`);
    chat.waitWithUpkeep(DAY_MS);
    expect(chat.items().map(({ number, status }) => `${number} ${status}`)).toEqual([
      '1 waiting',
      '3 waiting',
      '4 reminded',
    ]);
  });

  it('still repeats if the list is full', () => {
    const chat = new LaterChat();
    chat.ann.must(`remind|${DAILY}||stretch`);
    for (let count = 1; count < MAX_LATER_ITEMS; count += 1) chat.ann.must(`remind|${dayAtNine(9)}||a`);

    chat.waitWithUpkeep(HOUR_MS);
    chat.waitWithUpkeep(DAY_MS);
    expect([chat.textsBy('RemindServ').length, chat.items().length]).toEqual([2, MAX_LATER_ITEMS]);
  });

  it('about a message loses its repeat when that is merely saved again', () => {
    const chat = new LaterChat();
    chat.ann.must(`remind|${DAILY}|${chat.write('news')}|`, 'later-change|1||');
    expect(chat.items()).toMatchObject([{ kind: 'saved', repeat: null }]);
  });
});
