/*
 * Whose data survives a flood through one member's webhooks. The node accepts any number of files, and the
 * rules keep them within one share.
 */

import * as fc from 'fast-check';
import { MAX_PART_BYTES } from '../../src/chat/text/split-text.ts';
import { ChatClient, sendRequest, ticketIn, type HttpCall } from './clients.ts';
import { times } from './flood.ts';
import { logInAs } from './population.ts';
import { fileIdIn } from './secrets.ts';
import type { Stage } from './stage.ts';

const MIB = 2 ** 20;
const HOOKS_IN_ROOM = 10;

/** What one creator's webhooks may add at once. Twice the node's bursts, and twice an account's files. */
const SHARE = { messages: 480, textBytes: 2 * MIB, filesMB: 2 };

/** The size of one post, and how many of them together exceed the share. */
const CONTENTS = {
  'short texts': { textBytes: 10, fileBytes: 0, posts: 700 },
  'long texts': { textBytes: MAX_PART_BYTES, fileBytes: 0, posts: 400 },
  files: { textBytes: 10, fileBytes: 300_000, posts: 20 },
} as const;
export const CONTENT_KINDS = Object.keys(CONTENTS) as (keyof typeof CONTENTS)[];

const APIS = ['a webhook URL', 'Slack', 'Mattermost'] as const;

export interface HookFlood {
  readonly content: keyof typeof CONTENTS;
  /** The posts use these in rotation. */
  readonly apis: readonly (typeof APIS)[number][];
  /** The webhooks in each round. All post at the same time. */
  readonly hooks: number;
  /** What the member does with the webhooks between two rounds. */
  readonly between: 'keeps them' | 'adds others' | 'replaces their codes' | 'deletes them, and adds others';
}

export const hookFloods = (content: HookFlood['content']): fc.Arbitrary<HookFlood> =>
  fc.record({
    content: fc.constant(content),
    apis: fc.shuffledSubarray([...APIS], { minLength: 1 }),
    hooks: fc.integer({ min: 12, max: 20 }),
    between: fc.constantFrom(
      'keeps them',
      'adds others',
      'replaces their codes',
      'deletes them, and adds others',
    ),
  });

/** A flood has this many rounds, and its first one is the size N. */
const ROUNDS = 10;

export class WebhookShares {
  readonly #stage: Stage;
  readonly #roomByCode = new Map<string, string>();
  /** The address of the bystander's file. */
  #filePath = '';

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** Stores the bystander's data. It is the oldest in the chat, and so the first to be displaced. */
  async prepare(): Promise<void> {
    const stage = this.#stage;
    await stage.chat('1|ann', 'create|#ann|invited', '3|#ann|the oldest');

    const [, reply = ''] = await stage.chat(logInAs('ann'), 'upload|1');
    const upload = stage.request({ path: `/files?ticket=${ticketIn(reply)}&name=a.txt`, body: 'a' });
    const id = fileIdIn((await stage.node.during('the file is stored', upload)).text);
    await stage.chat(logInAs('ann'), `file|#ann|${id}|`);
    this.#filePath = await stage.signedPath('ann123', `/files/${id}/a.txt`);
  }

  /** Rejects if the flood displaces the bystander's data, or gets nothing through. */
  async play(flood: HookFlood): Promise<void> {
    const stage = this.#stage;
    const member = stage.newName('eve');
    const rooms = times(Math.ceil((ROUNDS * flood.hooks) / HOOKS_IN_ROOM), (at) => `#${member}x${at}`);
    await stage.chat(`1|${member}`, ...rooms.map((room) => `create|${room}`));
    await this.#leaveRoomForShare(2 * ROUNDS * flood.hooks);

    const { posts, textBytes } = CONTENTS[flood.content];
    let accepted = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const codes = await this.#hooksOfRound(flood, member, rooms, round);
      const attempts = times(posts / ROUNDS, (at) => {
        const number = (round * posts) / ROUNDS + at;
        return () =>
          this.#post(flood, flood.apis[number % flood.apis.length]!, codes[number % codes.length]!);
      });

      // The node keeps only so many connections.
      while (attempts.length > 0) {
        const batch = Promise.all(attempts.splice(0, flood.hooks).map((post) => post()));
        accepted += (await stage.node.during('the posts are answered', batch)).filter(Boolean).length;
      }
      if (round === 0 || round === ROUNDS - 1) await this.#checkBystander();
    }

    // The limit for memory is too large to be filled here, so the text is counted instead.
    const storedBytes = accepted * textBytes;
    if (storedBytes > SHARE.textBytes)
      throw new Error(`one member's webhooks have stored ${storedBytes} bytes`);
    if (accepted === 0) throw new Error('no post was accepted');
  }

  /** Sets the chat's limits so that what it holds now just fits, with one creator's share. */
  async #leaveRoomForShare(eventLines: number): Promise<void> {
    const stage = this.#stage;
    const { messages, files } = await stage.status();

    // History may take half of `storedMessages`.
    const storedMessages = 2 * (messages + eventLines + SHARE.messages);
    const filesMB = Math.ceil(files.bytes / MIB) + SHARE.filesMB;
    await stage.operate(['/limits', { storedMessages, filesMB, filesOfSenderMB: 1, fileMB: 1 }]);
  }

  /** Creates or changes the member's webhooks for a round, and returns their codes. */
  async #hooksOfRound(flood: HookFlood, member: string, rooms: readonly string[], round: number) {
    const { between, hooks } = flood;
    const hooksIn = (generation: number): readonly string[] =>
      times(hooks, (at) => generation * hooks + at).map(
        (number) => `${rooms[Math.floor(number / HOOKS_IN_ROOM)]}|${member}h${number}`,
      );
    const codes = times(
      hooks,
      (at) => `code-of-${member}-${between === 'keeps them' ? 0 : round}-${at}-webhook`,
    );
    if (between === 'keeps them' && round > 0) return codes;

    const created = hooksIn(between === 'replaces their codes' ? 0 : round);
    for (const [at, hook] of created.entries()) this.#roomByCode.set(codes[at]!, hook.split('|')[0]!);

    const deleted = between === 'deletes them, and adds others' && round > 0 ? hooksIn(round - 1) : [];
    await this.#stage.chat(
      logInAs(member),
      ...deleted.map((hook) => `unhook|${hook}`),
      ...created.map((hook, at) => `hook|${hook}|${codes[at]}`),
    );
    return codes;
  }

  /** Posts through one of the APIs, and resolves with whether that has succeeded. */
  async #post({ content }: HookFlood, api: (typeof APIS)[number], code: string): Promise<boolean> {
    const { textBytes, fileBytes } = CONTENTS[content];
    const text = 'a'.repeat(textBytes);
    const file = 'a'.repeat(fileBytes);

    /** Resolves with the response's text; null if it is a refusal. */
    const call = async (path: string, body: string | object, headers: HttpCall['headers'] = {}) => {
      const response = await sendRequest(this.#stage.ports.http, {
        path,
        body: typeof body === 'string' ? body : JSON.stringify(body),
        headers: { authorization: `Bearer ${code}`, ...headers },
      }).catch(() => null);
      if (response?.status === 500) throw new Error(`POST ${path} got 500`);
      return response !== null && response.status < 400 && !response.text.includes('"ok":false')
        ? response.text
        : null;
    };

    if (api === 'a webhook URL') {
      if (file === '') return (await call(`/hooks/${code}`, { text })) !== null;
      const form = `--b\r\ncontent-disposition: form-data; name="file"; filename="a.txt"\r\n\r\n${file}\r\n--b--\r\n`;
      return (
        (await call(`/hooks/${code}`, form, { 'content-type': 'multipart/form-data; boundary=b' })) !== null
      );
    }

    if (api === 'Mattermost') {
      const upload = file === '' ? '' : await call('/api/v4/files?filename=a.txt', file);
      if (upload === null) return false;
      const ids = upload === '' ? [] : [fileIdIn(upload)];
      return (await call('/api/v4/posts', { message: text, file_ids: ids })) !== null;
    }

    if (file === '') return (await call('/api/chat.postMessage', { text })) !== null;
    const permit = await call('/api/files.getUploadURLExternal', { filename: 'a.txt', length: file.length });
    const upload = permit && (await call(`/files?ticket=${ticketIn(permit)}&name=a.txt`, file));
    if (upload === null) return false;
    const completion = { files: [{ id: fileIdIn(upload) }], channel_id: this.#roomByCode.get(code) };
    return (await call('/api/files.completeUploadExternal', completion)) !== null;
  }

  /** The leader removes history with commands of its own. */
  async #letLeaderWork(): Promise<void> {
    for (let polls = 0; polls < 6; polls++) await this.#stage.node.pass(200);
  }

  async #checkBystander(): Promise<void> {
    const stage = this.#stage;
    await this.#letLeaderWork();

    const client = new ChatClient(stage.ports.client);
    await stage.node.during('ann has read', client.run(logInAs('ann'), 'history|#ann'));
    client.close();
    if (!/^#t2\|.*the oldest/m.test(client.received)) throw new Error("the bystander's message is gone");

    await stage.node.during("the bystander's file is downloaded", stage.request({ path: this.#filePath }));
  }
}
