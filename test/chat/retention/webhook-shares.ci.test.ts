/*
 * From version 8 of the rules on, all webhooks that one user created have one share of history and of files,
 * beside that user's own. They also count against the user's new accounts. The user here is eve.
 *
 * History may have 400 lines. All files together may have 1,000 bytes, and those of one share 100.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { accountIndex, messageId, type MessageId } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { decodeLineHead } from '../../../src/chat/state/messages/message-codec.ts';
import { webhookShareOf } from '../../../src/chat/state/shares.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { UnsentUploads } from '../../../src/uploads/unsent-uploads.ts';
import { Uploaders } from '../../../src/uploads/uploaders.ts';
import { draw } from '../../support/draw.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { RetentionChat } from './retention-chat.ts';

const WITH_SHARES = VERSION_WITH.sharesByCreator;
const MAX_LINES = 400;
const FILE_LIMITS = { file: 100, inAll: 1_000, ofSender: 100 };
/** One command removes up to four lines, and so up to this many more than it had to. */
const SLACK = 4;
const OTHERS = ['ann', 'bob', 'cleo', 'dan', 'fay'];
const HOUR_MS = 3_600_000;

/** A webhook's name is also its code, unless the code was replaced. Each has a room of that name. */
class ShareChat extends RetentionChat {
  #uploads = 0;

  constructor(version: number = WITH_SHARES) {
    super({ storedMessages: 2 * MAX_LINES, accounts: 1_000 }, version);
    this.asNode({ kind: 'limit-files', ...FILE_LIMITS });
    this.createRoom('#old', 'ann', ...OTHERS.slice(1), 'eve');
  }

  override restore(): void {
    const hash = this.machine.stateHash();
    this.chat.machine = copyOf(this.machine);
    expect(this.machine.recomputeHash()).toBe(hash);
  }

  /** Has the five others write this many messages in all, in turns. */
  fill(count: number): readonly MessageId[] {
    return Array.from({ length: count }, (_, at) => this.say(OTHERS[at % OTHERS.length]!, '#old')[0]!);
  }

  hook(name: string, creator = 'eve', key = name): ChatResult {
    this.do(creator, { kind: 'found', room: `#${name}`, entry: 'open', shows: 'all' });
    return this.do(creator, { kind: 'hook', room: `#${name}`, name, key });
  }

  unhook(name: string): void {
    this.do('eve', { kind: 'unhook', room: `#${name}`, name });
  }

  /** Posts within the webhook's rate limit, and returns the IDs. */
  post(key: string, count: number): readonly MessageId[] {
    return Array.from({ length: count }, () => {
      this.advanceTime(1_000);
      expect(this.asNode({ kind: 'post', key, text: 'failed' }).kind).toBe('done');
      return messageId(this.views.last);
    });
  }

  /** Posts a file through a webhook, and returns its ID. */
  postFile(key: string, bytes: number): string {
    this.advanceTime(1_000);
    const { file, ticket } = this.#upload(this.botOf(key), bytes);
    expect(this.asNode({ kind: 'post', key, text: '', parts: [{ text: 'a', file }], ticket }).kind).toBe(
      'done',
    );
    return file.id;
  }

  /** Sends a user's file, and returns its ID. */
  sendFile(name: string, bytes: number): string {
    const { file, ticket } = this.#upload(this.account(name), bytes);
    expect(this.do(name, { kind: 'file', to: '#old', text: 'a', file, ticket }).kind).toBe('done');
    return file.id;
  }

  botOf(key: string): number {
    return this.machine.integrations().hook(key)!.bot.index;
  }

  /** Those of the files that still exist. */
  kept(ids: readonly string[]): readonly string[] {
    return ids.filter((id) => this.machine.files().find(id) !== null);
  }

  #upload(account: number, bytes: number) {
    return {
      file: { id: `u${++this.#uploads}`, name: 'a', type: 'text/plain', bytes, checksum: '' },
      ticket: { account: accountIndex(account), clusterMs: this.chat.nowMs },
    };
  }
}

/** Creates `count` webhooks of eve, and returns their names. */
function createHooks(chat: ShareChat, count: number): readonly string[] {
  const names = Array.from({ length: count }, (_, at) => `h${at}`);
  for (const name of names) expect(chat.hook(name).kind).toBe('done');
  return names;
}

/** The limits on unsent uploads, as a node's file store applies them. */
const unsentUploadsOf = (chat: ShareChat): UnsentUploads =>
  new UnsentUploads(new Uploaders(() => chat.machine.files()).shareOf);

/** Lets the account upload large files until it is refused. */
function fillUnsent(unsent: UnsentUploads, account: number): void {
  const bytes = 25 * 2 ** 20;
  while (unsent.accepts(account, bytes)) unsent.add(Symbol('upload'), account, bytes);
}

describe('whatever one user and their webhooks do', () => {
  const hook = fc.nat(11);
  const bytes = fc.constantFrom(1, 30, 100);
  const action = fc.oneof(
    {
      weight: 8,
      arbitrary: fc.record({ kind: fc.constant('post'), hook, count: fc.integer({ min: 10, max: 40 }) }),
    },
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('post a file'), hook, bytes }) },
    {
      weight: 3,
      arbitrary: fc.record({ kind: fc.constantFrom('delete', 'replace the code', 'upload'), hook }),
    },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('write'), count: fc.nat(80), bytes }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('restore', 'delete the posts') }) },
  );
  const floods = fc.record({
    actions: fc.array(action, { minLength: 40, maxLength: 60 }),
    writes: fc.boolean(),
  });
  type Flood = typeof floods extends fc.Arbitrary<infer Value> ? Value : never;

  /** Plays a flood in a full chat, and throws if others lose more than the documented shares. */
  function check({ actions, writes }: Flood, version: number): void {
    const chat = new ShareChat(version);
    // The others' files leave space for two shares.
    const old = [...chat.fill(MAX_LINES - 20)];
    const files = OTHERS.map((name) => chat.sendFile(name, FILE_LIMITS.ofSender));
    chat.asNode({ kind: 'limit-files', ...FILE_LIMITS, inAll: 7 * FILE_LIMITS.ofSender });
    old.push(...Array.from({ length: 5 }, (_, at) => messageId(chat.views.last - at)));
    const unsent = unsentUploadsOf(chat);

    // The codes of the webhooks that exist. Each is in one of two rooms, which take a line to create.
    const codes = new Map<number, string>();
    for (const room of ['#r0', '#r1']) chat.createRoom(room, 'eve');
    const addressOf = (number: number) => ({ room: `#r${number % 2}`, name: `h${number}` });
    const setCode = (number: number): string => {
      const key = `k${chat.chat.nowMs}`;
      expect(chat.do('eve', { kind: 'hook', ...addressOf(number), key }).kind).toBe('done');
      codes.set(number, key);
      return key;
    };
    const codeOf = (number: number): string => codes.get(number) ?? setCode(number);

    const posts: MessageId[] = [];
    for (const it of actions) {
      if (it.kind === 'post') posts.push(...chat.post(codeOf(it.hook), it.count));
      else if (it.kind === 'post a file') chat.postFile(codeOf(it.hook), it.bytes);
      else if (it.kind === 'replace the code') setCode(it.hook);
      else if (it.kind === 'upload') fillUnsent(unsent, chat.botOf(codeOf(it.hook)));
      else if (it.kind === 'delete the posts')
        for (const message of posts.splice(0)) chat.do('eve', { kind: 'erase', message });
      else if (it.kind === 'restore') chat.restore();
      else if (it.kind === 'delete') {
        chat.do('eve', { kind: 'unhook', ...addressOf(it.hook) });
        codes.delete(it.hook);
      } else if (it.kind === 'write' && writes) {
        chat.say('eve', '#r0', it.count);
        chat.sendFile('eve', it.bytes);
        fillUnsent(unsent, chat.account('eve'));
      }
    }
    chat.trim();

    // The webhooks get a quarter, and so does eve. If she does not write, she has two lines that stay.
    const maxTaken = MAX_LINES / 4 + (writes ? MAX_LINES / 4 : 2);
    expect(chat.stored(old).length).toBeGreaterThanOrEqual(MAX_LINES - maxTaken - SLACK);
    expect(chat.kept(files)).toEqual(files);

    expect(unsent.hasRoom(chat.account('ann'))).toBe(true);
    expect(unsent.hasRoom(chat.account('eve')) || writes).toBe(true);
    chat.sendFile('ann', FILE_LIMITS.file);
  }

  it('they displace at most one share each, and a bystander can upload', async () => {
    await fc.assert(
      fc.property(floods, (flood) => check(flood, WITH_SHARES)),
      { numRuns: randomRuns(96) },
    );
  });

  it('but under version 7 they displace more', () => {
    const [flood] = draw(floods, { seed: 1, numRuns: 1 });
    expect(() => check({ ...flood!, writes: false }, WITH_SHARES - 1)).toThrow(
      'to be greater than or equal to',
    );
  });
});

describe("the share of a user's webhooks", () => {
  it("is apart from the user's own messages and files", () => {
    const chat = new ShareChat();
    const own = chat.say('eve', '#old', 50);
    const file = chat.sendFile('eve', 100);

    const names = createHooks(chat, 12);
    for (const name of names) chat.post(name, 60);
    const posted = names.map((name) => chat.postFile(name, 50));

    expect(chat.stored(own)).toEqual(own);
    expect(chat.kept([file, ...posted])).toEqual([file, ...posted.slice(-2)]);
  });

  it('stops at a quarter even if the user has more', () => {
    const chat = new ShareChat();
    const own = chat.say('eve', '#old', MAX_LINES - 20);

    for (const name of createHooks(chat, 4)) chat.post(name, 100);

    expect(chat.stored(own).length).toBeGreaterThan(0.7 * MAX_LINES);
  });

  it.each(['the webhooks are deleted', 'somebody else replaces their codes', 'the user is deleted'])(
    'keeps its posts when %s',
    (event) => {
      const chat = new ShareChat();
      const old = chat.fill(20);
      const names = createHooks(chat, 6);
      for (const name of names) chat.do('ann', { kind: 'join', room: `#${name}` });
      const posts = names.flatMap((name) => chat.post(name, 55));

      for (const name of names) {
        if (event === 'the webhooks are deleted') chat.unhook(name);
        if (event !== 'somebody else replaces their codes') continue;
        const command = { kind: 'hook', room: `#${name}`, name, key: `new-${name}` } as const;
        expect(chat.asNode({ kind: 'operate', operator: 'root', command }).kind).toBe('ordered');
      }
      if (event === 'the user is deleted')
        chat.asNode({ kind: 'operate', operator: 'root', command: { kind: 'delete', name: 'eve' } });
      chat.restore();
      chat.fill(150);

      expect(chat.stored(old)).toEqual(old);
      expect(chat.stored(posts).length).toBeLessThan(posts.length - 100);
    },
  );

  it("gets only the later posts of a webhook whose code the user has replaced, and none of the others'", () => {
    const chat = new ShareChat();
    chat.hook('build', 'ann');
    chat.hook('news', 'ann');
    const earlier = chat.postFile('build', 50);
    chat.do('eve', { kind: 'join', room: '#build' });
    chat.do('ann', { kind: 'rank', room: '#build', name: 'eve', rank: 'operator' });
    expect(chat.hook('build', 'eve', 'new').kind).toBe('done');

    const later = [chat.postFile('new', 100), chat.postFile('new', 100)];
    expect(chat.kept([earlier, ...later])).toEqual([earlier, later[1]]);

    chat.postFile('news', 100);
    expect(chat.kept([earlier, ...later])).toEqual([later[1]]);
  });

  it("includes the lines of a webhook's creation and deletion, and of a post's deletion after that", () => {
    const chat = new ShareChat();
    chat.hook('h');
    const bot = chat.botOf('h');
    const [message] = chat.post('h', 1);
    chat.unhook('h');
    chat.do('eve', { kind: 'erase', message: message! });

    const records = chat.machine.freeze().messages.records();
    const heads = Array.from(records, (it) => ({ id: it.id, ...decodeLineHead(it) })).sort(
      (a, b) => a.id - b.id,
    );
    const share = webhookShareOf(chat.account('eve'));
    expect(heads.filter((it) => it.sender === bot)).toMatchObject(
      ['joined', 'deleted', 'left', 'deletion'].map((kind) => ({ kind, share })),
    );
  });

  it('loses a pinned post once it is unpinned, if newer ones are gone', () => {
    const chat = new ShareChat();
    chat.hook('h');
    const pinned = chat.post('h', 1);
    chat.do('eve', { kind: 'pin', message: pinned[0]! });

    chat.post('h', MAX_LINES);
    chat.restore();
    expect(chat.stored(pinned)).toEqual(pinned);

    chat.do('eve', { kind: 'unpin', message: pinned[0]! });
    expect(chat.stored(pinned)).toEqual([]);
  });

  it("has one flood mark, which takes the place of no account's", () => {
    const chat = new ShareChat();
    chat.say('eve', '#old', MAX_LINES);
    for (const name of createHooks(chat, 10)) chat.post(name, 110);

    const { floodMarks, webhookFloodMarks } = chat.machine.freeze().conversations;
    const marks = [{ account: chat.account('eve') }];
    expect({ floodMarks, webhookFloodMarks }).toMatchObject({ floodMarks: marks, webhookFloodMarks: marks });
  });

  it('displaces no files of others while it is above its quota, behind many tiny files', () => {
    const chat = new ShareChat();
    chat.asNode({ kind: 'limit-files', file: 1_000, inAll: 2_000, ofSender: 1_000 });
    const file = chat.sendFile('ann', 1_000);
    chat.hook('h');

    for (let at = 0; at < 200; at++) chat.postFile('h', 1);
    const large = chat.postFile('h', 1_000);
    chat.trim();

    expect(chat.kept([file, large])).toEqual([file, large]);
  });

  it("does not include an operator's webhooks, which have one each", () => {
    const chat = new ShareChat();
    const files = ['a', 'b'].map((name) => {
      chat.asNode({
        kind: 'operate',
        operator: 'root',
        command: { kind: 'hook', room: '#old', name, key: name },
      });
      return chat.postFile(name, 100);
    });
    expect(chat.kept(files)).toEqual(files);
  });

  it('does not include posts from before the upgrade, which deletes nothing', () => {
    const chat = new ShareChat(WITH_SHARES - 1);
    const names = createHooks(chat, 6);
    const posts = names.flatMap((name) => chat.post(name, 50));
    const files = names.map((name) => chat.postFile(name, 100));

    chat.machine.behaviourChanged(WITH_SHARES);
    chat.restore();
    chat.trim();
    chat.sendFile('eve', 100);
    chat.postFile('h0', 100);

    expect(chat.stored(posts)).toEqual(posts);
    expect(chat.kept(files)).toEqual(files);
  });
});

describe('lines that a user causes in the names of others', () => {
  const pairs = OTHERS.flatMap((first, at) => OTHERS.slice(at + 1).map((second) => [first, second]));

  /** Each has eve cause more than a quarter of history. */
  const floods: Readonly<Record<string, (chat: ShareChat) => void>> = {
    'adding and removing them'(chat) {
      for (let at = 0; at < 30; at++) {
        const room = `#r${at}`;
        chat.createRoom(room, 'eve');
        for (const name of OTHERS) {
          expect(chat.do('eve', { kind: 'add', room, name })).toMatchObject({ action: 'added' });
          expect(chat.do('eve', { kind: 'remove', room, name }).kind).toBe('done');
        }
      }
    },
    'opening group conversations'(chat) {
      const strangers = Array.from({ length: 6 }, (_, at) => `user${at}`);
      for (const name of strangers) chat.chat.createUser(name);
      for (const pair of pairs)
        for (const name of strangers)
          expect(chat.do('eve', { kind: 'talk', names: [...pair, name] }).kind).toBe('done');
    },
  };

  it.each(Object.entries(floods))('displace at most one share by %s', (action, flood) => {
    const chat = new ShareChat();
    const old = chat.fill(MAX_LINES - 10);

    flood(chat);
    chat.restore();
    chat.trim();

    // Eve's own lines take up to another quarter, or one line of each group conversation.
    const ownLines = action.includes('group') ? 60 : MAX_LINES / 4;
    expect(chat.stored(old).length).toBeGreaterThanOrEqual(MAX_LINES - MAX_LINES / 4 - ownLines - SLACK);
  });

  it('do not make a flooder of an author whose messages a room operator deletes', () => {
    const chat = new ShareChat();
    chat.createRoom('#eve', 'eve', 'ann');
    chat.say('bob', '#old', 10);
    const kept = chat.say('ann', '#old', 10);
    const deleted = chat.say('ann', '#eve', 80);
    for (const name of OTHERS.slice(1)) chat.say(name, '#old', 55);

    for (const message of deleted) expect(chat.do('eve', { kind: 'erase', message }).kind).toBe('done');
    chat.trim();

    expect(chat.stored(kept)).toEqual(kept);
  });
});

describe('new webhooks', () => {
  function withLimit(accountsPerHour: number, version: number = WITH_SHARES): ShareChat {
    const chat = new ShareChat(version);
    const values = [{ name: 'strangers.accountsPerHour', value: `${accountsPerHour}` }];
    chat.asNode({ kind: 'operate', operator: 'root', command: { kind: 'settings', values } });
    return chat;
  }

  /** How many of five webhooks eve can create, if she deletes each, and the node restarts. */
  function createInLoop(chat: ShareChat): number {
    const results = Array.from({ length: 5 }, () => {
      const result = chat.hook('h');
      chat.unhook('h');
      chat.restore();
      return result;
    });
    return results.filter(({ kind }) => kind === 'done').length;
  }

  it("count against the user's new accounts for an hour, even if they are deleted", () => {
    const chat = withLimit(3);
    expect(createInLoop(chat)).toBe(3);
    expect(chat.hook('h')).toMatchObject({ why: 'too-many-new-hooks', limit: 3 });
    expect(chat.machine.people().byName('eve')).toMatchObject({ newWebhooks: 3 });
    expect(chat.hook('other', 'ann').kind).toBe('done');

    chat.advanceTime(HOUR_MS);
    expect(createInLoop(chat)).toBe(3);
  });

  it('are not limited under version 7', () => {
    expect(createInLoop(withLimit(3, WITH_SHARES - 1))).toBe(5);
  });

  it('do not include a new code or a further room', () => {
    const chat = withLimit(1);
    chat.hook('h');
    chat.createRoom('#further', 'eve');
    expect(chat.hook('h', 'eve', 'new').kind).toBe('done');
    expect(chat.do('eve', { kind: 'hook', room: '#further', name: 'h', key: 'new' }).kind).toBe('done');
  });

  it('come only from operators if no new accounts are allowed', () => {
    const chat = withLimit(0);
    expect(chat.hook('h')).toMatchObject({ why: 'hooks-by-operators' });

    const command = { kind: 'hook', room: '#h', name: 'h', key: 'h' } as const;
    expect(chat.asNode({ kind: 'operate', operator: 'root', command }).kind).toBe('ordered');
  });

  it('leave no record of their uploads behind when they are deleted', () => {
    const chat = new ShareChat();
    chat.hook('h');
    const [bot, id] = [chat.botOf('h'), chat.postFile('h', 1)];
    const isRecorded = (): boolean => chat.machine.files().isSpent(id, bot, chat.chat.nowMs);

    expect(isRecorded()).toBe(true);
    chat.unhook('h');
    expect(isRecorded()).toBe(false);
  });
});
