/*
 * The cases of passing on a file that the generated runs in `chat/privacy/downloads` do not reach. Ann has
 * sent a file to #payroll, where ben is a member and cleo is not.
 */

import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '../../src/base/units.ts';
import { messageId } from '../../src/chat/ids.ts';
import {
  addressedFiles,
  carriedFiles,
  formatFileAddress,
  fileUrlPath,
  withPlainLinks,
  type FileAddress,
} from '../../src/chat/text/file-address.ts';
import { MAX_PART_BYTES } from '../../src/chat/text/split-text.ts';
import { REFUSAL_NOTICE } from '../../src/chat/views/refusal-notices.ts';
import { partsOf } from '../../src/transport/pipe/files.ts';
import { hookKeyOf } from '../../src/transport/pipe/secret-hashes.ts';
import { FileChat, fileNumbered } from '../chat/privacy/downloads/file-chat.ts';
import { PASSWORD } from '../chat/privacy/run.ts';
import { SEED } from '../support/seed.ts';
import { SimulatedIrcClient } from './irc/simulated-irc-client.ts';

const CODE = 'the-code-of-the-webhook';

function withFile() {
  const chat = new FileChat();
  onTestFinished(() => chat.close());
  for (const name of ['ann', 'ben', 'cleo']) chat.signIn(name, `1|${name}|${PASSWORD}`);

  const file = chat.upload();
  chat.send('ann', 'create|#payroll|invited', 'add|#payroll|ben');
  expect(chat.send('ann', `file|#payroll|${file.id}|`)).toBe(true);
  const original = chat.lastId;

  const statusOf = async (name: string, carrier: number | null = null): Promise<number> =>
    (await chat.download(name, file, carrier)).status;
  const textOf = (name: string, id = chat.lastId): string | undefined =>
    chat.machine.conversations().line(chat.machine.credentialById(`${name}123`)!.account, messageId(id))
      ?.text;
  return { chat, file, original, address: formatFileAddress(file), statusOf, textOf };
}

describe('a text with the address of a file', () => {
  it('carries no cut file, however it is spelled and wherever a part of it begins or ends', async () => {
    const { id } = fileNumbered(1);
    const path = `/files/${id}/a`;
    const pieces = [
      path,
      path,
      '?bytes=1',
      '?bytes=1',
      '&type=a/b',
      '&gone=yes',
      'http://h',
      '?',
      '%41',
      ')',
    ];
    const texts = fc.array(fc.constantFrom(...pieces, ' ', '\n', '\u00a0', '\ufeff'), { size: 'medium' });

    const property = fc.property(texts, (parts) => {
      const text = parts.join('');
      const cut = withPlainLinks(text, new Set(addressedFiles(text)));
      for (const word of cut.split(/\s/)) expect(carriedFiles(word)).toEqual([]);
      expect(carriedFiles(cut)).toEqual([]);
    });
    await fc.assert(property, { seed: SEED, numRuns: 500 });
  });

  it('keeps a plain link for an outsider, the same as for a missing file', () => {
    const { chat, file, address, textOf } = withFile();
    const missing = fileNumbered(99);

    chat.send('cleo', `3|ann|${address} and ${formatFileAddress(missing)}`);
    expect(textOf('ann')).toBe(`${fileUrlPath(file)} and ${fileUrlPath(missing)}`);
  });

  it('keeps the ten files that a forward can have, after any number of other addresses', async () => {
    const { chat } = withFile();
    const files = Array.from({ length: 10 }, () => chat.upload());
    chat.send('ann', `files|ben|${files.map(({ id }) => id).join()}|`);

    const others = Array.from({ length: 30 }, (_, at) => fileNumbered(100 + at));
    chat.send('ben', `3|cleo|${[...others, ...files].map(formatFileAddress).join(' ')}`);
    for (const file of files) expect((await chat.download('cleo', file, chat.lastId)).status).toBe(200);
  });

  it('does not open an upload that is sent later', async () => {
    const { chat } = withFile();
    const later = chat.upload();
    chat.send('cleo', `3|cleo|${formatFileAddress(later)}`);
    const note = chat.lastId;

    expect(chat.send('ann', `file|#payroll|${later.id}|`)).toBe(true);
    expect((await chat.download('cleo', later, note)).status).toBe(404);
  });

  it('opens nothing if the address is marked as gone', async () => {
    const { chat, address, statusOf, textOf } = withFile();
    chat.send('cleo', `3|cleo|${address}&gone=yes`);
    expect([textOf('cleo'), await statusOf('cleo', chat.lastId)]).toEqual([`${address}&gone=yes`, 404]);
  });

  it('is checked after the commands that were sent before it', async () => {
    const { chat, address, statusOf } = withFile();
    chat.harness.connect().sendRaw(`0|ben123|${PASSWORD}\n3|cleo|${address}\n`);
    chat.settle();
    expect(await statusOf('cleo', chat.lastId)).toBe(200);

    chat.send('ben', 'leave|#payroll', `delete|${chat.lastId}`, `3|ben|${address}`);
    expect(await statusOf('ben', chat.lastId)).toBe(404);
  });

  it('gets its first result when it is repeated, although it would be cut now', () => {
    const { chat, address } = withFile();
    const connection = chat.harness.connect();
    connection.send(`hello|${'r'.repeat(22)}|1`, `#1|0|ben123|${PASSWORD}`);
    const forward = (): string | undefined => {
      connection.sendRaw(`#2|3|cleo|${address}\n`);
      chat.settle();
      return connection.read().findLast((line) => line.startsWith('#2|'));
    };

    const first = forward();
    chat.send('ben', `delete|${chat.lastId}`, 'leave|#payroll');
    expect([first, forward()]).toEqual([expect.stringMatching(/^#2\|ok/), first]);
  });

  it("is cut in a reminder's note, and in a later change of an item", async () => {
    const { chat, address, statusOf } = withFile();
    for (const lines of [
      [`remind|now||${address}`],
      ['remind|2026-06-01T09:00Z||x', `later-change|2|now|${address}`],
    ]) {
      const before = chat.lastId;
      expect(chat.send('cleo', ...lines)).toBe(true);
      chat.harness.advance(2_000);
      chat.settle();
      expect([chat.lastId > before, await statusOf('cleo', chat.lastId)]).toEqual([true, 404]);
    }
  });
});

describe('an edit', () => {
  it('keeps the file of a forward whose author has no other way to it, and that no node remembers', async () => {
    const { chat, address, statusOf } = withFile();
    chat.send('ben', `3|cleo|look ${address}`);
    const forward = chat.lastId;
    chat.send('ben', 'leave|#payroll');
    chat.harness.cluster.jump(chat.harness.n1.log.node);

    expect(chat.send('ben', `edit|${forward}|read ${address}`)).toBe(true);
    expect(await statusOf('cleo', forward)).toBe(200);
  });

  it('keeps the address in a message that rejoining its room has hidden from its author', () => {
    const { chat, textOf } = withFile();
    const file = chat.upload();
    chat.send('ben', `file|#payroll|${file.id}|`);
    const message = chat.lastId;
    chat.send('ben', 'leave|#payroll');
    chat.send('ann', 'invite|#payroll|ben');

    const text = `new ${formatFileAddress(file)}`;
    expect(chat.send('ben', 'join|#payroll', `edit|${message}|${text}`)).toBe(true);
    expect([textOf('ben', message), textOf('ann', message)]).toEqual([undefined, text]);
  });

  it('cannot move a kept address from the middle of a note to its end', async () => {
    const { chat, address, statusOf } = withFile();
    chat.send('ben', `3|ben|${address} for later`);
    const note = chat.lastId;

    expect(chat.send('ben', 'leave|#payroll', `edit|${note}|${address}`)).toBe(true);
    expect(await statusOf('ben', note)).toBe(404);
  });
});

describe("a webhook's long post", () => {
  it('carries no file in the middle of its text, where a part ends', async () => {
    const { chat, address, file, textOf } = withFile();
    chat.send('ann', 'create|#hall', `hook|#hall|feed|${CODE}`);

    const text = `${'a '.repeat(MAX_PART_BYTES / 2 - 100)}${address}\n\n${'b'.repeat(1_000)}`;
    await chat.callWebhook(CODE, '/api/chat.postMessage', { channel: '#hall', text });
    expect(
      textOf('ann', chat.lastId - 1)
        ?.trimEnd()
        .split(' ')
        .at(-1),
    ).toBe(fileUrlPath(file));
  });
});

/** The webhook has the rooms #payroll and #hall, where cleo is, and has posted a file to the first. */
function withPostedFile() {
  const { chat, textOf } = withFile();
  const file = chat.upload();
  chat.send(
    'ann',
    `hook|#payroll|feed|${CODE}`,
    'create|#hall|invited',
    'add|#hall|cleo',
    `hook|#hall|feed|${CODE}`,
  );

  const account = chat.machine.integrations().hook(hookKeyOf(CODE))!.bot.index;
  const ticket = { account, clusterMs: chat.machine.files().ticketClusterMs };
  const parts = partsOf('', [{ ...file, checksum: 'sum' }]);
  chat.harness.n1.service.nodeCommands.submit(
    { kind: 'post', key: hookKeyOf(CODE), text: '', parts, ticket },
    () => undefined,
  );
  chat.settle();
  return { chat, file, textOf };
}

describe("a webhook's own file, which it has posted to #payroll", () => {
  const permalinkOf = (file: FileAddress): string => `https://chat.example${fileUrlPath(file)}`;
  const SLACK_WAYS: [string, (file: FileAddress) => object][] = [
    ['its address', (file) => ({ text: formatFileAddress(file) })],
    ['its permalink', (file) => ({ text: `see ${permalinkOf(file)} today` })],
    ['a link without a label', (file) => ({ text: `results<${permalinkOf(file)}| >` })],
    ['slack_file', ({ id }) => ({ blocks: [{ type: 'image', alt_text: 'pay', slack_file: { id } }] })],
  ];

  describe.each(SLACK_WAYS)('opens in #hall through %s', (_way, contentOf) => {
    it.each([0, 3])('in a post after %d days, and after an edit', async (days) => {
      const { chat, file, textOf } = withPostedFile();
      expect((await chat.download('cleo', file)).status).toBe(404);

      // The next file that is sent makes the chat forget the uploads of earlier days.
      chat.harness.cluster.timeMs += days * DAY_MS;
      chat.send('ann', '3|#payroll|later');
      expect(chat.send('ann', `file|#payroll|${chat.upload().id}|`)).toBe(true);

      const content = { channel: '#hall', ...contentOf(file) };
      const { ts } = await chat.callWebhook(CODE, '/api/chat.postMessage', content);
      const post = chat.lastId;
      expect((await chat.download('cleo', file, post)).status).toBe(200);

      await chat.callWebhook(CODE, '/api/chat.update', { ts, markdown_text: 'new', ...content });
      expect(textOf('cleo', post)).toMatch(/^new/);
      expect(carriedFiles(textOf('cleo', post)!)).toEqual([file.id]);
    });
  });

  it.each([
    ['/api/v4/posts', (id: string) => ({ channel_id: 'hall', file_ids: [id] })],
    ['/api/files.completeUploadExternal', (id: string) => ({ channel_id: 'hall', files: [{ id }] })],
  ])('opens in #hall through the list of files at %s', async (url, bodyOf) => {
    const { chat, file } = withPostedFile();
    await chat.callWebhook(CODE, url, bodyOf(file.id));
    expect((await chat.download('cleo', file, chat.lastId)).status).toBe(200);
  });

  it("does not replace a post's text in an edit that has no text", async () => {
    const { chat, file, textOf } = withPostedFile();
    const { ts } = await chat.callWebhook(CODE, '/api/chat.postMessage', { channel: '#hall', text: 'old' });
    const reply = await chat.callWebhook(CODE, '/api/chat.update', { ts, file_ids: [file.id] });
    expect([reply['error'], textOf('cleo')]).toEqual(['no_text', 'old']);
  });

  it.each(SLACK_WAYS)("is the only one that opens through %s, unlike ann's", async (_way, contentOf) => {
    const { chat } = withPostedFile();
    const anns = fileNumbered(1);
    const reply = await chat.callWebhook(CODE, '/api/chat.postMessage', {
      channel: '#hall',
      ...contentOf(anns),
    });
    expect([reply['ok'], (await chat.download('cleo', anns, chat.lastId)).status]).toEqual([true, 404]);
  });
});

describe('a refusal that loses a post before it reaches the chat', () => {
  const COMPLETE = '/api/files.completeUploadExternal';
  const files = [{ id: fileNumbered(2).id }];

  async function noticesAfter(request: (chat: FileChat) => Promise<unknown>): Promise<number> {
    const { chat, textOf } = withPostedFile();
    chat.send('ann', 'room|#hall|writes|nobody');
    await request(chat);
    return textOf('ann') === REFUSAL_NOTICE ? 1 : 0;
  }

  it.each([
    ['/name/acme/channels/name/nowhere', 1],
    ['/abc/channels/name/nowhere', 1],
    ['/name/acme/channels/name/hall', 1],
    ['/name/acme/channels/name/hall?include_deleted=true', 0],
    ['/name/acme/channels/name/payroll', 0],
  ])("in Mattermost's lookup %s causes %d notices", async (path, count) => {
    expect(await noticesAfter((chat) => chat.callWebhook(CODE, `/api/v4/teams${path}`))).toBe(count);
  });

  it.each([
    [{ channels: 'payroll,hall' }, 1],
    [{ channels: ['payroll'] }, 1],
    [{ initial_comment: 'for nobody' }, 1],
    [{ channels: 'payroll' }, 0],
    [{}, 0],
  ])('in the completion of an upload with %j causes %d notices', async (args, count) => {
    expect(await noticesAfter((chat) => chat.callWebhook(CODE, COMPLETE, { files, ...args }))).toBe(count);
  });
});

describe('old messages', () => {
  it('are read from the disk without blocking, for a download and for a forward', async () => {
    const { chat, address, statusOf } = withFile();
    chat.send('ben', `3|cleo|${address}`);
    const forward = chat.lastId;
    const evict = (): void => {
      const first = chat.lastId;
      for (let count = 0; count < 60; count += 1) chat.send('ann', `3|ann|${'x'.repeat(200)}`);
      chat.disk.idle(chat.machine);
      const ann = chat.machine.credentialById('ann123')!.account;
      for (let id = first; id <= chat.lastId; id += 1) chat.machine.conversations().line(ann, messageId(id));
    };

    // The disk completes each asynchronous read with a synchronous one, so any further one has blocked.
    const [reads, allReads] = [vi.spyOn(chat.disk.raw, 'read'), vi.spyOn(chat.disk.raw, 'readSync')];
    for (const request of [
      async () => (await statusOf('cleo', forward)) === 200,
      async () => chat.send('cleo', `3|cleo|/#/${forward} ${address}`),
    ]) {
      evict();
      for (const spy of [reads, allReads]) spy.mockClear();
      expect(await request()).toBe(true);
      expect(reads).toHaveBeenCalled();
      expect(allReads).toHaveBeenCalledTimes(reads.mock.calls.length);
    }
    expect(await statusOf('cleo', chat.lastId)).toBe(200);
  });
});

describe('the link that a person reads', () => {
  it('names a forward, for each of its files, and not an original', () => {
    const { chat, file, address, original } = withFile();
    const plain = chat.harness.connect();
    plain.send(`0|ben123|${PASSWORD}`);
    const irc = new SimulatedIrcClient(chat.harness).logIn('ben');
    const settle = (): void => {
      for (let turn = 0; turn < 6; turn += 1) {
        irc.turn();
        chat.settle();
      }
    };
    settle();

    chat.send('ann', `3|ben|look https://chat.example${address} ${address}`);
    const link = `${fileUrlPath(file)}?in=${chat.lastId}`;
    plain.sendRaw(`show|${original}\n`);
    settle();

    const [pushed, shown] = plain.read().filter((line) => line.includes(file.id));
    const described = `pay.bin (12 bytes) https://chat.example${link}`;
    expect(pushed).toContain(`look ${described} ${described}`);
    expect(shown).not.toContain('?');
    expect(irc.received).toContain(`look ${described} ${described}`);
  });
});
