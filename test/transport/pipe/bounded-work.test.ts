/*
 * These tests count reads of the state to check that a node's turns of the event loop stay short.
 *
 * `lineHead` reads a message's metadata, while `line` and `get` also decode its text. `talk|a,b` starts a
 * group conversation.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { textInPlace } from '../../../src/chat/bytes/byte-writer.ts';
import { accountIndex, conversationIndex, messageId } from '../../../src/chat/ids.ts';
import { MessageStore } from '../../../src/chat/state/messages/message-store.ts';
import { webhookShareOf } from '../../../src/chat/state/shares.ts';
import { RecordTable } from '../../../src/chat/state/containers/copy-on-write.ts';
import { IdList } from '../../../src/chat/state/containers/message-lists.ts';
import { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import { PipeServer } from '../../../src/transport/pipe/pipe-server.ts';
import type { PipeService } from '../../../src/transport/pipe/pipe-service.ts';
import { Chat, login, send } from '../../chat/harness.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { blocking } from '../../chat/views/blocking-views.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

const LONG = 'x'.repeat(8_000);
const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));

const newChat = (): PipeHarness => new PipeHarness({ commandBurst: 100_000, maxLinesBehind: 50 });
const accountOf = (chat: PipeHarness, name: string) =>
  chat.cluster.machine.credentialById(`${name}123`)!.account;

function connectDevice(chat: PipeHarness, name: string): SimulatedConnection {
  const device = chat.n1.connect();
  device.sendRaw(`hello|a-client-id-of-${name}-0123456789|1|device\n#1|0|${name}123\n`);
  return device;
}

/** Bob is offline, and has this many long messages from Ann in his mailbox. */
function withMailbox(messages: number): PipeHarness {
  const chat = newChat();
  chat.createUser('bob').endInput();
  chat.createUser('ann').send(...times(messages, () => `3|bob|${LONG}`));
  return chat;
}

afterEach(() => vi.restoreAllMocks());

describe('work budget per turn', () => {
  it('is renewed only once per turn during a backlog, however often the log flushes', async () => {
    const flush = vi.fn<PipeService['flush']>();
    const service = {
      flush,
      tick: () => 'quiet',
      shutdown() {},
      isIdle: true,
      hasBacklog: true,
      work: () => (service.hasBacklog ? 'more' : 'idle'),
    };
    const server = new PipeServer({ closeWithinMs: 0, maxConnections: 1 });
    server.serve(service as unknown as PipeService);
    server.flush();
    server.flush();
    server.flush();
    service.hasBacklog = false;
    await nextTurn();
    server.flush();
    // The argument of each flush says whether a `new` turn, with a new budget, has begun.
    const turns = flush.mock.calls.flat();
    await server.close();
    expect(turns).toEqual(['new', 'same', 'same', 'new', 'new']);
  });

  it('allows no further pushes in a second flush of the same turn', () => {
    const chat = newChat();
    const { service } = chat.n1;
    // A turn serves at most 256 connections, so 600 need three turns.
    for (let at = 0; at < 600; at += 1) chat.n1.connect();

    for (const connection of service.all) service.pushes.markStale(connection);
    service.flush('new');
    service.flush('same');
    service.flush('new');

    expect(service.hasBacklog).toBe(true);
    service.flush('new');
    expect(service.hasBacklog).toBe(false);
  });
});

describe('large mailbox', () => {
  it('is sent to a device that is far behind in small batches, completely and in order', () => {
    const chat = withMailbox(60);
    const batchReads = vi.spyOn(ConversationViews.prototype, 'unreceivedLines');
    const device = connectDevice(chat, 'bob');
    chat.settle();

    const ids = device.read().flatMap((line) => (line.endsWith(LONG) ? Number.parseInt(line.slice(1)) : []));
    expect(ids).toEqual(times(60, (at) => ids[0]! + at));
    // A batch ends at 16,384 characters, which the third of these messages passes.
    expect(Math.max(...batchReads.mock.results.map(({ value }) => value.length))).toBe(3);
  });

  it('lets isBehind decide without reading any message', () => {
    const chat = withMailbox(60);
    const headReads = vi.spyOn(MessageStore.prototype, 'lineHead');
    const views = chat.cluster.machine.conversations();
    // Is bob more than 59, or more than 60, lines behind position 0? The answer comes from a generator.
    expect(views.isBehind(accountOf(chat, 'bob'), 0, 59).next().value).toBe(true);
    expect(views.isBehind(accountOf(chat, 'bob'), 0, 60).next().value).toBe(false);
    expect(headReads).not.toHaveBeenCalled();
  });

  it('is not read when an operator clears the unread messages that its owner sent', () => {
    const chat = new Chat();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];

    // bob leaves one unread message for ann, and has 30 from her in his own mailbox.
    chat.do(ann, { kind: 'logout' });
    chat.do(bob, send('ann', 'unread'));
    chat.do(bob, { kind: 'logout' });
    chat.do(ann, login('ann123'));
    for (let at = 0; at < 30; at += 1) chat.do(ann, send('bob', 'hello'));

    const headReads = vi.spyOn(MessageStore.prototype, 'lineHead');
    const clear = { kind: 'clear', name: 'bob', mail: 'sent' } as const;
    expect(
      chat.do({ node: ann.node, number: 0 }, { kind: 'operate', operator: 'root', command: clear }),
    ).toMatchObject({
      count: 1,
    });

    expect(headReads.mock.calls.length).toBeLessThan(5);
  });

  it('is not decoded a second time after a reply has carried it', () => {
    const chat = withMailbox(60);
    const decoded = vi.spyOn(MessageStore.prototype, 'get');
    const lines = chat.n1.connect().send('4|bob123');
    expect(lines.filter((line) => line.includes(LONG))).toHaveLength(60);
    expect(decoded).not.toHaveBeenCalled();
  });
});

describe('account with many conversations', () => {
  const MANY = 200;

  /** Ann is in `MANY` group conversations and as many direct ones. */
  function withManyConversations(): { readonly chat: PipeHarness; readonly ann: SimulatedConnection } {
    const chat = newChat();
    const [ann] = [chat.createUser('ann'), chat.createUser('bob')];
    for (let at = 0; at < MANY; at += 1) chat.createUser(`user${at}x`).send('talk|ann,bob', '3|ann|hello');
    return { chat, ann };
  }

  it('creates a room without looking up each conversation', () => {
    const { ann } = withManyConversations();
    const lookups = vi.spyOn(RecordTable.prototype, 'get');
    expect(ann.send('create|#hall').join()).toContain('#hall');
    expect(lookups.mock.calls.length).toBeLessThan(MANY);
  });

  it('gets new lines without searching the conversations that have none', () => {
    const { chat, ann } = withManyConversations();
    const views = chat.cluster.machine.conversations();
    const from = views.last;

    // The room has 1,000 lines that are not for ann. Only the direct message is.
    chat
      .createUser('zoe')
      .send('create|#hall', ...times(5 * MANY, () => '3|#hall|elsewhere'), '3|ann|at last');
    ann.read();

    const searches = vi.spyOn(IdList.prototype, 'after');
    expect(blocking(views).linesAfter(accountOf(chat, 'ann'), from, 10, 'all')).toMatchObject([
      { text: 'at last' },
    ]);
    expect(searches.mock.calls.length).toBeLessThan(5);
  });
});

it('pinnedIn does not decode the text of pinned messages', () => {
  const chat = newChat();
  const ann = chat.createUser('ann');
  ann.send('create|#hall', `3|#hall|${LONG}`);
  const views = chat.cluster.machine.conversations();
  const message = views.last;
  ann.send(`pin|${message}`);

  const account = accountOf(chat, 'ann');
  const decoded = vi.spyOn(MessageStore.prototype, 'line');
  expect(views.pinnedIn(account, views.conversationsOf(account)[0]!)?.messages).toEqual([message]);
  expect(decoded).not.toHaveBeenCalled();
});

it('lineHead reads only one page of a long message in the history file', () => {
  const history = new SmallHistory({ slabBytes: 10_000, warmBytes: 0, pageBytes: 256, cachedPages: 512 });
  const store = new MessageStore(history.file);
  // Huge IDs make the metadata as long as it can be.
  const head = {
    kind: 'text',
    conversation: conversationIndex(2 ** 52),
    sender: accountIndex(2 ** 52),
    about: messageId(2 ** 52),
    flags: 0,
    share: webhookShareOf(accountIndex(2 ** 52)),
  } as const;
  for (let at = 0; at < 3; at += 1) store.appendLine(head, 'ann', 0, textInPlace(LONG), 'received');
  history.raw.settle();

  expect(store.lineHead(messageId(1))).toEqual(head);
  expect(history.file.status.blockingReads).toBe(1);
});
