/*
 * How a node splits, submits and charges a webhook's posts and edits. The chat is a real state machine, and
 * each test decides what the log does with a command.
 */

import type { FastifyRequest } from 'fastify';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { refused } from '../../../src/chat/state/result.ts';
import { CreatorLimits } from '../../../src/transport/webhooks/creator-limits.ts';
import type { ClientAddresses } from '../../../src/transport/http/http-gate.ts';
import { HookPoster, type Post, type PostEdit } from '../../../src/transport/webhooks/webhook-poster.ts';
import { HookRefusals } from '../../../src/transport/webhooks/webhook-refusals.ts';
import { HookRooms } from '../../../src/transport/webhooks/webhook-rooms.ts';
import { HookSenders, type HookSource } from '../../../src/transport/webhooks/webhook-senders.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { ExternalCommand, TaskDone } from '../../../src/transport/pipe/submissions.ts';
import { PostingChat } from '../../chat/conversations/posting-chat.ts';

const CODE = 'a-code-that-nobody-guesses';
const KEY = hookKeyOf(CODE);
const REQUEST = {
  raw: { headers: {}, socket: {} },
  headers: {},
  protocol: 'https',
  host: 'a.example',
} as FastifyRequest;

/** A text that is split into this many parts. Each begins with its number. */
const textOf = (partCount: number): string =>
  Array.from({ length: partCount }, (_, at) => `${at} `.padEnd(7_900, 'x')).join('\n');

class Node {
  readonly chat: PostingChat;
  readonly commands: ExternalCommand[] = [];
  /** No time passes for these limits. */
  readonly creators = new CreatorLimits(() => 0);
  /** Replaces the outcomes of the next commands, which then have no effect. Null lets one run. */
  outcomes: (Parameters<TaskDone> | null)[] = [];
  /** How many of the next commands are accepted, and then dropped because the node's incarnation ends. */
  voidedCount = 0;
  onSubmit = (): void => undefined;
  readonly #senders: HookSenders;
  readonly #poster: HookPoster;

  constructor(chat = new PostingChat()) {
    this.chat = chat;
    chat.hook('ci', KEY);
    // The cluster's clock is a day ahead of this machine's, so that real time drains no rate limit.
    chat.asNode({ kind: 'clock', wallTimeMs: Date.now() + 86_400_000 });

    const source: HookSource = {
      views: () => chat.machine.integrations(),
      isCurrentWithin: async () => true,
      wallTimeMs: Date.now,
      nodeCommands: { submit: (body, done) => this.#submit(body, done) },
    };
    this.#senders = new HookSenders(source, {} as ClientAddresses, () => 0);
    this.#poster = new HookPoster(
      source,
      this.#senders,
      new HookRooms(this.#senders),
      this.creators,
      new HookRefusals(source),
    );
  }

  get sender() {
    return { ...this.chat.machine.integrations().hook(KEY)!, key: KEY, request: REQUEST };
  }

  post(text: string, fields: Partial<Post> = {}) {
    return this.#poster.post(this.sender, { text, channel: '', namedChannels: [], ...fields });
  }

  edit(edit: PostEdit) {
    return this.#poster.edit(this.sender, edit);
  }

  /** The numbers of the stored parts. */
  get parts(): string {
    return this.chat.texts.map((text) => Number.parseInt(text)).join();
  }

  /** Uses up the creator's limit on posts, and returns how many were left. */
  takeCreatorPosts(): number {
    for (let count = 0; ; count += 1) {
      try {
        this.creators.check(this.sender);
        this.creators.charge(this.sender, 0);
      } catch {
        return count;
      }
    }
  }

  /** Uses up the webhook's limit on requests, and returns how many were left. */
  async takeRequests(): Promise<number> {
    for (let count = 0; ; count += 1) {
      try {
        await this.#senders.authorize({} as FastifyRequest, CODE);
      } catch {
        return count;
      }
    }
  }

  #submit(body: ExternalCommand, done: TaskDone): void {
    this.commands.push(body);
    this.onSubmit();
    if (this.voidedCount-- > 0) return void setImmediate(() => done('refused'));

    const outcome = this.outcomes.shift() ?? null;
    if (outcome === null) setImmediate(() => done('done', this.chat.asNode(body)));
    else done(...outcome);
  }
}

describe('a long post', () => {
  it('is stored in order, the answer names its first part, and each part is charged', async () => {
    const node = new Node();
    const { id } = await node.post(textOf(3));
    expect(node.parts).toBe('0,1,2');
    expect(id).toBe(node.chat.notices[0]?.id);
    expect(node.commands).toHaveLength(1);
    expect(node.takeCreatorPosts()).toBe(240 - 3);
  });

  it('keeps 40,000 characters of four bytes each, with the code fence closed in every part', async () => {
    const node = new Node();
    const lines = Array.from({ length: 39 }, () => '😀'.repeat(1_001));
    await node.post(`\`\`\`\n${lines.join('\n')}\n\`\`\`\n@bob look`);

    const { texts } = node.chat;
    expect(texts.join('').match(/😀/gu)).toHaveLength(39 * 1_001);
    for (const text of texts) expect(text.split('```')).toHaveLength(3);
    expect(texts.at(-1)).toMatch(/```\n@bob look$/);
  });

  it('has all its parts in its thread, and its files in the first', async () => {
    const node = new Node();
    const { id } = await node.post('9 root');
    const file = { id: 'f'.repeat(32), name: 'log', type: 'text/plain', bytes: 10, checksum: '' };
    const upload = {
      ...file,
      width: null,
      height: null,
      account: node.sender.bot.index,
      clusterMs: node.chat.chat.nowMs,
    };

    await node.post(textOf(2), { thread: { id, isBroadcast: false }, files: [upload] });
    expect(node.chat.notices.slice(1).map(({ about, text }) => [about, text.includes('/files/')])).toEqual([
      [id, true],
      [id, false],
    ]);
  });

  it('is refused whole if the rate limit lacks space, counting posts that still wait', async () => {
    const node = new Node();
    const results = await Promise.allSettled([25, 25, 25].map((count) => node.post(textOf(count))));
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected']);
    await expect(node.post(textOf(11))).rejects.toThrow(/^Nothing was posted: this text needs 11 messages/);
    expect(node.chat.texts).toHaveLength(50);
    expect(node.takeCreatorPosts()).toBe(240 - 50);
  });

  it('is stored once and in order if its node is just rejoining, and drops it', async () => {
    const node = new Node();
    node.voidedCount = 1;
    await node.post(textOf(3));
    expect(node.parts).toBe('0,1,2');
  });

  it('is not submitted again after its sender was told that it may be lost', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const node = new Node();
    node.voidedCount = 1;
    node.onSubmit = () => queueMicrotask(() => vi.advanceTimersByTime(60_000));

    await expect(node.post(textOf(1))).rejects.toThrow('It is not known');
    await new Promise((resolve) => setImmediate(resolve));
    expect(node.commands).toHaveLength(1);
  });

  it('counts as a request for each part if the chat refuses it, because the log has them all', async () => {
    const node = new Node();
    await node.post(textOf(5));
    node.outcomes = [['refused']];
    await expect(node.post(textOf(5))).rejects.toThrow('could not reach the others');

    node.chat.do('ann', { kind: 'room', room: '#hall', setting: 'writes', to: 'nobody' });
    await expect(node.post(textOf(20))).rejects.toThrow('the room is archived');

    // A route would have counted one request for each post.
    expect(await node.takeRequests()).toBe(120 - 19);
    expect(node.takeCreatorPosts()).toBe(240 - 5);
  });

  it("does not use up the creator's limits by retries that are in doubt", async () => {
    const node = new Node();
    node.outcomes = Array.from({ length: 200 }, () => ['in-doubt']);
    for (let attempt = 0; attempt < 10; attempt += 1)
      await expect(node.post(textOf(20))).rejects.toThrow(/^It is not known whether this was posted/);
    expect(node.takeCreatorPosts()).toBe(240 - 10);
  });
});

describe('a repeat or an edit', () => {
  it('a repeat at another node gets the first answer, and is not charged', async () => {
    const node = new Node();
    const thread = { id: (await node.post('9')).id, isBroadcast: false };
    const first = await node.post(textOf(2), { pendingId: 'p', thread });

    const other = new Node(node.chat);
    expect(await other.post(textOf(2), { pendingId: 'p' })).toEqual(first);
    expect(other.takeCreatorPosts()).toBe(240);

    // The creator's limit is now used up.
    expect(await other.post(textOf(2), { pendingId: 'p' })).toEqual(first);
    expect(node.parts).toBe('9,0,1');

    // The log has both parts of each repeat, so the second one counts as a further request.
    expect(await other.takeRequests()).toBe(120 - 2);
  });

  it('an edit is split and charged like a post, and its answer has no text', async () => {
    const node = new Node();
    const { id, room, wallTimeMs } = await node.post('9');
    const edited = await node.edit({ id, seconds: Math.floor(wallTimeMs / 1_000), text: textOf(2) });
    expect(edited).toEqual({ id, room, wallTimeMs, parent: 0, editedMs: expect.any(Number) });
    expect(node.parts).toBe('0,1');
    expect(node.takeCreatorPosts()).toBe(240 - 3);
  });

  it("an edit has one refusal for a foreign ts, a user's message, no message, and a deletion that overtakes it", async () => {
    const node = new Node();
    const { id } = await node.post('9');
    const [foreign] = node.chat.say('bob', '#hall');
    node.outcomes = [['done', refused('no-message', `${id}`)]];

    const errors = new Set<string>();
    for (const target of [{ id, seconds: 1_700_000_000 }, { id: foreign! }, { id: 0 }, { id: 1e25 }, { id }])
      errors.add(
        await node
          .edit({ ...target, text: '1' })
          .then(String, (error) => `${error.slackError} ${error.message}`),
      );
    expect([...errors]).toEqual([expect.stringMatching(/^message_not_found /)]);
    expect(node.commands.map(({ kind }) => kind)).toEqual(['post', 'edit-post']);
  });
});

it('an edit adds no link to a file that the post already shows', async () => {
  const node = new Node();
  const file = { id: 'f'.repeat(32), name: 'log', type: 'text/plain', bytes: 10, checksum: '' };
  const path = `/files/${file.id}/log`;
  const withFile = node.chat.asNode({
    kind: 'post',
    key: KEY,
    text: '',
    parts: [{ text: `old ${path}`, file }],
    ticket: { account: node.sender.bot.index, clusterMs: node.chat.chat.nowMs },
  });
  expect(withFile.kind).toBe('done');
  await node.post('without a file');

  const text = `new https://a.example${path}`;
  for (const { id } of node.chat.notices)
    await node.edit({ id, text, files: [file], invisibleFiles: [file] });
  expect(node.chat.texts).toEqual([`new ${path}`, `new\nhttps://a.example${path}`]);
});
