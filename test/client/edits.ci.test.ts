/* The library's `edit`, and the terminal's `/edit` and `/undo`, against a real node that stores files. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { formatFileAddress } from '../../src/chat/text/file-address.ts';
import { createClient } from '../../src/client/index.ts';
import type { ChatClient, ChatClientOptions, ConversationLine, MessageRef } from '../../src/client/index.ts';
import { pipedChat } from '../../src/client/terminal/terminal-chat.ts';
import { RealCluster } from '../support/real-cluster.ts';

const FILE = { name: 'plan b.txt', bytes: new TextEncoder().encode('the plan') };

let cluster: RealCluster;
/** The owner of #den, who writes the messages. */
let ann: ChatClient;

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  ann = createClient({ nodes: cluster.clientNodes('n1'), as: 'device' });
  await ann.createAccount('ben');
  await ann.createAccount('ann');
  await ann.createRoom('#den');
});

afterAll(async () => {
  await ann?.close();
  await cluster?.remove();
});

function connect(options: Partial<ChatClientOptions> = {}): ChatClient {
  const client = createClient({ nodes: cluster.clientNodes('n1'), ...options });
  onTestFinished(async () => void (await client.close(0)));
  return client;
}

const sendFile = async (to = '#den', client = ann): Promise<ConversationLine> =>
  client.show(await client.sendFile(to, FILE, { caption: 'draft' }));

/** Checks that the message has this caption, and that its file can still be read. */
async function expectFile(message: MessageRef, caption: string): Promise<void> {
  const { file } = await ann.show(message);
  expect(file).toMatchObject({ caption, name: FILE.name, isGone: false });
  expect(await ann.readFile(file!)).toEqual(FILE.bytes);
}

describe('ChatClient edit', () => {
  it.each<[string, (line: ConversationLine) => MessageRef]>([
    ['a line', (line) => line],
    ['an ID', ({ id }) => id],
    ['an object with an ID', ({ id }) => ({ id })],
    ['the line of an earlier edit', ({ id }) => ({ id: id + 1, kind: 'edit', about: id })],
  ])('keeps the file of a message that is given as %s', async (_, refer) => {
    const line = await sendFile();
    for (const caption of ['two\nlines \\n', '', 'final']) {
      await ann.edit(refer(line), caption);
      await expectFile(line, caption);
    }
  });

  it('keeps the files of direct messages, of comments, and of messages with several', async () => {
    const direct = await sendFile('ben');
    const { id } = await ann.sendFiles('#den', [FILE, FILE], { replyTo: await sendFile(), inThread: true });
    for (const message of [direct, id, id + 1]) await ann.edit(message, 'final');
    for (const message of [direct, id, id + 1]) await expectFile(message, 'final');
  });

  it("keeps a picture's dimensions", async () => {
    const bytes = Buffer.from('R0lGODlhAQABAAAAACH5BAEKAAEALAAAAAABAAEAAAICTAEAOw==', 'base64');
    const sent = await ann.sendFile('#den', { name: 'dot.gif', bytes });
    await ann.edit(sent, 'final');
    expect((await ann.show(sent)).file).toMatchObject({ caption: 'final', width: 1, height: 1 });
  });

  it('keeps the file in a client that is no device', async () => {
    const program = connect();
    await program.createAccount('robot');
    const line = await sendFile('ann', program);
    await program.edit(line.id, 'final');
    await expectFile(line, 'final');
  });

  it('adds no address that the text has, and finds it again in the middle of that text', async () => {
    const line = await sendFile();
    await ann.edit(line, line.text.replace('draft', 'second'));
    await expectFile(line, 'second');

    const inWord = `see (${formatFileAddress(line.file!)}).`;
    await ann.edit(line, inWord);
    expect((await ann.show(line)).text).toBe(inWord);
    await ann.edit(line.id, 'final');
    await expectFile(line, 'final');
  });

  it("removes a link to another message's file, which stays there", async () => {
    const line = await sendFile();
    const mistake = await ann.send('ben', `look ${formatFileAddress(line.file!)}`);
    await ann.edit(mistake, 'wrong link');
    expect((await ann.show(mistake)).text).toBe('wrong link');
    await expectFile(line, 'draft');
  });

  it('leaves it to the raw command to remove a file, which a stale line does not bring back', async () => {
    const line = await sendFile();
    await ann.command(`edit|${line.id}|no file`);
    await expect(ann.readFile(line.file!)).rejects.toMatchObject({ code: 'NOT_FOUND' });
    await ann.edit(line, 'final');
    expect((await ann.show(line)).text).toBe('final');
  });

  it('keeps the file of a message that rejoining has hidden, and tells only its author of it', async () => {
    const cat = connect({ as: 'device' });
    await cat.createAccount('cat');
    await cat.joinRoom('#den');
    const line = await sendFile('#den', cat);
    expect((await ann.command(`attachment|${line.id}`)).lines).toEqual([]);

    await cat.leaveRoom('#den');
    await expect(cat.edit(line.id, 'final')).rejects.toMatchObject({ code: 'DENIED' });

    await cat.joinRoom('#den');
    await cat.edit(line.id, 'final');
    await expectFile(line, 'final');
  });

  it('rejects a text that is too long with the address, and continues', async () => {
    const line = await sendFile();
    await expect(ann.edit(line, 'x'.repeat(8_100))).rejects.toMatchObject({ code: 'INVALID_COMMAND' });
    await expectFile(line, 'draft');
  });

  it('runs before later commands and before close, even if it is not awaited', async () => {
    const device = connect({ as: 'device' });
    await device.login('ann');
    const line = await sendFile();

    const [, shown, , outcome] = await Promise.all([
      device.edit(line.id, 'second'),
      device.show(line),
      device.edit(line.id, 'final'),
      device.close(60_000),
    ]);
    expect([shown.file?.caption, outcome]).toEqual(['second', 'all-answered']);
    await expectFile(line, 'final');
  });

  it('is not sent if the wait ends during the lookup of the message', async () => {
    const line = await sendFile();

    const controller = new AbortController();
    const edit = ann.edit(line, 'final', { signal: controller.signal });
    controller.abort('too late');
    await expect(edit).rejects.toMatchObject({ code: 'NOT_DONE', cause: 'too late' });
    expect((await ann.show(line)).file?.caption).toBe('draft');
  });

  it.each(['during the lookup', 'without a connection'])(
    'is completed by the next run with the state file if the client closes %s',
    async (when) => {
      const options = { as: 'device', stateFile: join(cluster.folder, `${when}.json`) } as const;
      let device = connect(options);
      await device.login('ann');
      const line = await sendFile();
      if (when === 'without a connection') {
        await device.close();
        device = connect(options);
      }

      // Frozen, the node answers nothing before the client has closed.
      cluster.signal('n1', 'SIGSTOP');
      const edit = device.edit(line.id, 'final').catch((error: unknown) => error);
      await device.close(0);
      cluster.signal('n1', 'SIGCONT');
      expect(await edit).toMatchObject({ code: 'KEPT' });

      const lateLines: string[] = [];
      const next = connect({ ...options, onLateReply: (reply) => lateLines.push(reply.line) });
      expect(await next.close(60_000)).toBe('all-answered');
      expect(lateLines).toEqual([expect.stringMatching(/^edit\|/)]);
      await expectFile(line, 'final');
    },
  );
});

describe('terminal /edit and /undo', () => {
  /** Types "first" in #den and then these lines. Returns the texts or captions from "first" on. */
  async function type(...lines: readonly string[]): Promise<readonly string[]> {
    const { id } = await ann.send('#den', 'start');
    const path = join(cluster.folder, FILE.name);
    writeFileSync(path, FILE.bytes);

    const typed = ['/login ann', '/to #den first', ...lines].join('\n');
    const input = Readable.from([typed.replace('PATH', path).replace('ID', `${id}`)]);
    const output = new PassThrough().resume();
    await pipedChat({ nodes: cluster.clientNodes('n1') }, { input, output, errors: output });

    return (await ann.history('#den', { after: id }))
      .filter(({ kind }) => kind === 'text' || kind === 'edited')
      .map(({ text, file }) => (file === undefined ? text : `${file.caption} [${file.name}]`));
  }

  it.each([
    'second',
    '/send PATH',
    '/reply ID second',
    '/notice second',
    '/to ben second',
    '3|#den|second',
    '/raw 3|#den|second',
    '/raw Reply |ID|second',
    '/raw comment|ID|second',
    '/send /no/such/file',
    '/raw comment|0|second',
    '/to nobody second',
  ])('leave an earlier message alone after %s', async (line) => {
    expect(await type(line, '/edit changed', '/undo', '/undo')).toEqual(['first']);
  });

  it('give a file a caption, and keep the file', async () => {
    expect(await type('/send PATH', '/edit one', '/edit two')).toEqual(['first', 'two [plan b.txt]']);
  });

  it('pass over commands that send no message', async () => {
    expect(await type('/react ID +1', '/raw rooms', '/edit changed')).toEqual(['changed']);
  });
});
