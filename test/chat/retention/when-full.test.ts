/*
 * Examples for `whenFull=refuse`. Most chats here hold 320 lines, so the last eighth begins at 280, and each
 * user may take 10 lines of it. eve is the flooder.
 */

import { describe, expect, it } from 'vitest';
import { MIB } from '../../../src/base/units.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { WhenFull } from '../../../src/chat/state/when-full.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { Chat, hello, login, send } from '../harness.ts';
import { NODE, isSuccess } from '../inspected-chat.ts';
import { DAY_MS, RetentionChat } from './retention-chat.ts';

const UNCHANGED = { memoryMB: null, storedMessages: null, accounts: null, mailboxMessages: null };

/** eve owns #hall, and ann, bob and cleo are in it. */
class SmallChat extends RetentionChat {
  #uploads = 0;

  constructor(mode: WhenFull = 'refuse', limits: Partial<ChatLimits> = {}) {
    super({ storedMessages: 320, ...limits }, VERSION_WITH.whenFull);
    this.switchTo(mode);
    this.createRoom('#hall', 'eve', 'ann', 'bob', 'cleo');
  }

  get used() {
    const { machine } = this;
    return {
      memoryMB: machine.memoryUse().usedBytes,
      storedMessages: machine.counts().messages,
      filesMB: machine.files().bytes,
    };
  }

  switchTo(mode: WhenFull): void {
    this.asNode({ kind: 'when-full', mode });
  }

  /** Sends messages until one is refused, and returns the refusal. */
  flood(name: string, text = 'spam'): ChatResult {
    return untilRefused(() => this.do(name, send('#hall', text)));
  }

  fill(): void {
    for (const name of ['eve', 'ann', 'bob', 'cleo']) this.flood(name);
  }

  limitFiles(filesMB: number, filesOfSenderMB: number): void {
    this.asNode({
      kind: 'limit-files',
      file: 100 * MIB,
      inAll: filesMB * MIB,
      ofSender: filesOfSenderMB * MIB,
    });
  }

  upload(name: string, megabytes: number): ChatResult {
    const file = { id: `u${++this.#uploads}`, name: 'a', type: 'a/b', bytes: megabytes * MIB, checksum: '' };
    return this.do(
      name,
      withTicket(this.machine, this.connectionOf(name), { kind: 'file', to: '#hall', text: 'a', file }),
    );
  }

  /** Imports lines into #old. Each has a file of this size, unless it is 0. */
  importLines(count: number, fileBytes = 0): ChatResult {
    this.say('ann', 'ann');
    const lines = Array.from({ length: count }, (_, at) => ({
      by: 0,
      laterMs: 1,
      answersBeforeMs: 0,
      kind: 'text' as const,
      text: 'old',
      reactions: [],
      isPinned: false,
      file: fileBytes === 0 ? null : { id: `i${at}`, name: 'a', type: 'a/b', bytes: fileBytes, checksum: '' },
    }));
    const beginning = { kind: 'room', name: '#old', topic: '', aside: '' } as const;
    return this.asNode({
      kind: 'bring',
      origin: 'C1',
      beginning,
      after: 0,
      authors: [],
      lines,
      opening: null,
    });
  }
}

function untilRefused(act: (attempt: number) => ChatResult): ChatResult {
  for (let attempt = 0; attempt < 2_000; attempt += 1) {
    const result = act(attempt);
    if (!isSuccess(result)) return result;
  }
  throw new Error('Nothing was refused.');
}

describe('the allowance under whenFull=refuse', () => {
  it('stops a flooder after 1/32 of the limit, also after a restore, and everybody at the limit', () => {
    const chat = new SmallChat();
    expect(chat.flood('eve')).toMatchObject({ why: 'allowance-used', subject: 'storedMessages', limit: 320 });
    chat.restore();
    chat.flood('eve');
    expect(chat.used.storedMessages).toBe(290);

    chat.fill();
    expect(chat.do('dan', send('ann', 'hi'))).toMatchObject({ why: 'chat-full', subject: 'storedMessages' });
    expect(chat.used.storedMessages).toBe(320);
  });

  it('resets once the usage has been below 7/8', () => {
    const chat = new SmallChat();
    chat.flood('eve');
    chat.asNode({ kind: 'limit-chat', ...UNCHANGED, storedMessages: 640 });
    chat.flood('ann');
    chat.flood('eve');
    expect(chat.used.storedMessages).toBe(560 + 20 + 20);
  });

  it("is shared with the user's webhooks, and survives their deletion and that of the account", () => {
    const chat = new SmallChat();
    for (const name of ['a', 'b']) chat.do('eve', { kind: 'hook', room: '#hall', name, key: name });
    chat.flood('eve');

    expect(chat.do('eve', { kind: 'unhook', room: '#hall', name: 'a' }).kind).toBe('done');
    expect(chat.do('eve', { kind: 'hook', room: '#hall', name: 'a', key: 'a' })).toMatchObject({
      why: 'allowance-used',
    });
    expect(chat.do('eve', { kind: 'delete', id: 'eve123' }).kind).toBe('deleted');
    expect(chat.asNode({ kind: 'post', key: 'b', text: 'x' })).toMatchObject({ why: 'allowance-used' });
    expect(chat.used.storedMessages).toBe(290);
  });

  it('cannot be jumped by one long post', () => {
    const chat = new SmallChat();
    chat.do('eve', { kind: 'hook', room: '#hall', name: 'a', key: 'a' });
    chat.say('eve', '#hall', 279 - chat.used.storedMessages);

    const moreTexts = Array.from({ length: 39 }, () => ({ text: 'x' }));
    expect(chat.asNode({ kind: 'post', key: 'a', text: 'x', moreTexts })).toMatchObject({
      why: 'allowance-used',
    });
  });
});

describe('files under whenFull=refuse', () => {
  it('are refused beyond filesOfSenderMB, until their sender deletes one', () => {
    const chat = new SmallChat();
    chat.limitFiles(10, 4);
    const refusal = untilRefused(() => chat.upload('ann', 1));
    expect(refusal).toMatchObject({ why: 'own-files-full', subject: 'filesOfSenderMB', limit: 4 });
    expect(chat.machine.files().refusalOfUpload(chat.account('ann'), MIB)).toEqual(refusal);
    expect(chat.used.filesMB).toBe(4 * MIB);

    chat.do('ann', { kind: 'erase', message: messageId(chat.views.last) });
    expect(chat.upload('ann', 1).kind).toBe('done');
  });

  it('may exceed the allowance once, if as much is left for others', () => {
    const chat = new SmallChat();
    chat.limitFiles(64, 100);
    expect(chat.upload('eve', 61)).toMatchObject({
      why: 'file-allowance-used',
      subject: 'filesMB',
      limit: 64,
    });
    expect(chat.upload('eve', 58).kind).toBe('done');
    expect(chat.upload('ann', 3).kind).toBe('done');
    expect(chat.upload('ann', 1)).toMatchObject({ why: 'file-allowance-used' });
  });

  it('stay far above a lowered limit, which stops only new files', () => {
    const chat = new SmallChat();
    chat.upload('ann', 20);
    chat.limitFiles(2, 2);
    chat.trim();

    expect(chat.upload('bob', 1)).toMatchObject({ why: 'file-space-full', limit: 2 });
    expect(chat.do('ann', send('#hall', 'hi')).kind).toBe('done');
    expect(chat.used.filesMB).toBe(20 * MIB);
  });

  it('stop an import that would lose one', () => {
    const chat = new SmallChat();
    chat.limitFiles(2, 2);
    expect(chat.importLines(3, MIB)).toMatchObject({ why: 'file-space-full' });
  });
});

describe('history under whenFull=refuse', () => {
  it('ignores historyLines, also in an import, until the mode is switched back', () => {
    const chat = new SmallChat();
    const ids = chat.say('ann', '#hall', 20);
    chat.limitHistory({ historyLines: 5 });
    expect(chat.importLines(20).kind).toBe('done');
    chat.trim();
    expect(chat.used.storedMessages).toBe(chat.views.last);
    expect([...chat.machine.deletionsByLimit('historyLines', 1)]).toEqual([]);

    chat.switchTo('delete-oldest');
    chat.trim();
    expect(chat.stored(ids)).toEqual(ids.slice(-5));
  });

  const passOver = {
    'a flood': (chat: SmallChat) => {
      chat.say('eve', '#hall', 300);
      chat.switchTo('refuse');
    },
    'a lower historyDays': (chat: SmallChat) => {
      chat.switchTo('refuse');
      chat.limitHistory({ historyDays: 1 });
      chat.advanceTime(2 * DAY_MS);
      chat.say('ann', '#hall', 2);
      chat.limitHistory({ historyDays: 10 });
    },
  };

  it.each(Object.entries(passOver))(
    'keeps the pinned and waiting lines that outlasted %s, until they expire',
    (_, pass) => {
      const chat = new SmallChat('delete-oldest');
      chat.limitHistory({ historyDays: 10 });
      const [pinned, plain] = chat.say('eve', '#hall', 2);
      const kept = [pinned!, ...chat.say('eve', 'ann')];
      chat.do('eve', { kind: 'pin', message: pinned! });
      pass(chat);

      chat.do('eve', { kind: 'unpin', message: pinned! });
      chat.confirmDelivery('ann', 1);
      chat.trim();
      expect(chat.stored([plain!, ...kept])).toEqual(kept);

      chat.advanceTime(11 * DAY_MS);
      chat.asNode({ kind: 'trim' });
      expect(chat.stored(kept)).toEqual([]);
    },
  );

  it('keeps memoryMB above what its texts need', () => {
    const chat = new SmallChat();
    chat.say('ann', '#hall', 10, 'x'.repeat(MIB));
    expect(chat.asNode({ kind: 'limit-chat', ...UNCHANGED, memoryMB: 1 })).toMatchObject({
      why: 'limit-in-use',
      limit: 2,
    });
  });
});

describe('a full chat under whenFull=refuse', () => {
  it('deletes a message without adding a line', () => {
    const chat = new SmallChat();
    const [message] = chat.say('ann', '#hall');
    chat.fill();

    expect(chat.do('ann', { kind: 'erase', message: message! })).toMatchObject({ action: 'deleted', id: 0 });
    expect(chat.history('bob').find(({ id }) => id === message)).toMatchObject({ kind: 'deleted', text: '' });
    expect(chat.used.storedMessages).toBe(320);
  });

  it('lets users block, ban and leave', () => {
    const chat = new SmallChat();
    chat.fill();
    expect(chat.do('ann', { kind: 'block', name: 'eve' }).kind).toBe('done');
    expect(chat.do('ann', { kind: 'leave', room: '#hall' }).kind).toBe('done');
    expect(chat.do('eve', { kind: 'rank', room: '#hall', name: 'bob', rank: 'banned' }).kind).toBe('done');
  });

  /** eve has used up her memory, and her client has logged in with request number 1. */
  function shortOfMemory() {
    const users = new SmallChat('refuse', { stateBytes: 400_000, storedMessages: 10_000 });
    users.flood('eve', 'x'.repeat(10_000));
    expect(users.flood('eve')).toMatchObject({ why: 'allowance-used', subject: 'memoryMB' });

    const client = users.chat.connectClient('phone');
    const request = (number: number, body: CommandBody) => users.chat.doNumbered(client, number, body);
    expect(request(1, login('eve123')).kind).toBe('logged-in');
    return { users, client, request };
  }

  it('leaves the number of a request free that was refused for memory', () => {
    const { users, request } = shortOfMemory();
    expect(request(2, send('#hall', 'again'))).toMatchObject({ why: 'allowance-used' });

    users.asNode({ kind: 'limit-chat', ...UNCHANGED, memoryMB: 2 });
    const result = request(2, send('#hall', 'again'));
    expect(result.kind).toBe('done');
    expect(request(2, send('#hall', 'again'))).toEqual(result);
  });

  it('makes a client raise its floor before its results fill the memory', () => {
    const { users, client, request } = shortOfMemory();
    const read = { kind: 'read', conversation: '#hall', message: messageId(1), seen: false } as const;
    expect(untilRefused((at) => request(2 + at, read))).toEqual({ kind: 'too-many-outstanding', limit: 4 });
    expect(users.do('ann', send('#hall', 'hi')).kind).toBe('done');

    users.chat.do(client, hello('phone', 500));
    expect(request(520, read).kind).toBe('done');
  });

  it('accepts a login far above memoryMB, in place of the oldest client', () => {
    const users = new SmallChat('delete-oldest');
    users.say('eve', '#hall', 12, 'x'.repeat(MIB));
    users.asNode({ kind: 'limit-chat', ...UNCHANGED, memoryMB: 1 });
    users.switchTo('refuse');
    expect(users.used.memoryMB).toBeGreaterThan(4 * MIB);

    const { chat } = users;
    for (const secret of ['old', 'new'])
      expect(chat.doNumbered(chat.connectClient(secret), 1, login('ann123')).kind).toBe('logged-in');
    expect(chat.do(chat.connect(), hello('old')).kind).toBe('expired');
  });
});

it("whenFull=refuse stores few of a visitor's failures, and none that quotes a long input", () => {
  const users = new SmallChat();
  const client = users.chat.connectClient('visitor');
  const before = users.used.memoryMB;

  for (let number = 1; number < 500; number += 1)
    users.chat.doNumbered(client, number, login('x'.repeat(number < 9 ? 4_000 : 9)), 'f');
  expect(users.used.memoryMB - before).toBeLessThan(10_000);
});

it.each(['ban', 'delete'] as const)(
  "a purge after users %s frees the results of the flooder's client",
  (kind) => {
    const users = new SmallChat();
    const client = users.chat.connectClient('phone');
    const before = users.used.memoryMB;
    for (let number = 1; number < 200; number += 1) users.chat.doNumbered(client, number, login('eve123'));
    expect(users.used.memoryMB - before).toBeGreaterThan(30_000);

    const commands = [
      { kind, name: 'eve', note: '' },
      { kind: 'purge', name: 'eve', sinceMs: 0, accounts: 1 },
    ] as const;
    for (const command of commands) users.asNode({ kind: 'operate', operator: 'root', command });
    expect(users.used.memoryMB - before).toBeLessThan(2_000);
    users.restore();
  },
);

describe('open connections', () => {
  it('of one user leave the memory to the others', () => {
    const chat = new Chat({ stateBytes: MIB / 8 });
    chat.do(NODE, { kind: 'when-full', mode: 'refuse' });
    const ann = chat.createUser('ann');
    chat.createUser('eve');

    for (let count = 0; count < 400; count++) chat.do(chat.connect(), login('eve123'));

    expect(chat.do(ann, send('eve', 'stop')).kind).toBe('sent');
    expect(chat.machine.memoryUse().usedBytes).toBe(recomputeBytes(chat.machine.freeze()));
    expect(copyOf(chat.machine).memoryUse()).toEqual(chat.machine.memoryUse());
  });
});

describe('the figures for operators', () => {
  const percentOf = (chat: SmallChat, limit: string) =>
    withoutYielding(chat.machine.usage()).limits.find(({ name }) => name === limit)?.percent;

  it.each([
    ['refuse', 256],
    ['delete-oldest', 128],
  ] as const)('with %s, reach 80 percent at %i lines, before any is refused or deleted', (mode, lines) => {
    const chat = new SmallChat(mode);
    for (let count = chat.used.storedMessages; count < lines; count++) chat.say('eve', '#hall');
    expect(percentOf(chat, 'storedMessages')).toBe(80);
  });

  it('measure the longest conversation while historyLines deletes', () => {
    const chat = new SmallChat('delete-oldest');
    const { limits } = chat.machine.conversations();
    chat.asNode({ kind: 'configure', limits: { ...limits, historyLines: 5 } });
    expect(percentOf(chat, 'historyLines')).toBe(80);

    chat.switchTo('refuse');
    expect(percentOf(chat, 'historyLines')).toBeUndefined();
  });

  it('measure all files, and rank their senders', () => {
    const chat = new SmallChat('delete-oldest');
    chat.limitFiles(20, 10);
    chat.upload('ann', 2);
    chat.upload('bob', 9);
    expect([percentOf(chat, 'filesMB'), percentOf(chat, 'filesOfSenderMB')]).toEqual([55, 90]);
    expect(withoutYielding(chat.machine.usage()).senders.map(({ account }) => account)).toEqual([
      'bob',
      'ann',
    ]);
  });

  it('count what a switch back would delete from a full chat', () => {
    const chat = new SmallChat();
    chat.fill();
    expect([...chat.machine.deletionsByLimit('storedMessages', 320)]).toEqual([]);
    expect([...chat.machine.deletionsByLimit('storedMessages', 320, 'delete-oldest')]).toEqual([160]);
  });
});
