/*
 * Whatever Slack or Mattermost would display is in the stored post, or the post shows that it was shortened.
 * The requests pass through the real routes into a real state machine, and the page's parser reads the post.
 */

import * as fc from 'fast-check';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import type { Markup } from '../../../src/chat/text/inline-markup.ts';
import { markup } from '../../../src/chat/text/markup.ts';
import { mentionsIn } from '../../../src/chat/text/mentions.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { PostingChat } from '../../chat/conversations/posting-chat.ts';
import { shown } from '../../chat/text/slack/shown.ts';
import { assertCoveringAsync } from '../../support/assert-covering.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { adminSourceWith } from '../http/admin/stub-admin-source.ts';
import { statusWith } from '../http/stub-status.ts';
import { DisplayedBody, HIDDEN } from './displayed-bodies.ts';

const CODE = 'a-code-that-nobody-guesses';

let chat: PostingChat;
let app: ReturnType<typeof buildHttpApp> | undefined;

/** Starts with an empty room, and with none of the rate limits used. */
async function restart(): Promise<void> {
  await app?.close();
  chat = new PostingChat();
  chat.hook('ci', hookKeyOf(CODE));
  app = buildHttpApp({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    hooks: {
      views: () => chat.machine.integrations(),
      isCurrentWithin: async () => true,
      wallTimeMs: Date.now,
      nodeCommands: { submit: (body, done) => done('done', chat.asNode(body)) },
    },
  });
  // The sockets of injected requests lack this method.
  app.addHook('onRequest', async ({ socket }) => void Object.assign(socket, { setTimeout() {} }));
}
beforeEach(restart);
afterAll(() => app?.close());

async function send(url: string, payload: object | string, method: 'POST' | 'PUT' = 'POST') {
  const response = await app!.inject({ method, url, payload, headers: { authorization: `Bearer ${CODE}` } });
  expect(response.body).toMatch(/^(?:ok$|\{"ok":true|\{"id":"\w+","create_at")/);
  return response;
}

interface Content {
  readonly text: string;
  readonly blocks: readonly object[];
  readonly attachments: readonly object[];
}

const slackPost = async (content: object) => (await send('/api/chat.postMessage', content)).json();

async function mattermostPost({ text, blocks, attachments }: Content, body: DisplayedBody) {
  const props = { ...body.props(), attachments: [{ blocks }, ...attachments] };
  const post = (await send('/api/v4/posts', { message: text, props })).json();
  expect(post.props).toEqual(props);
  return post;
}

/** An edit sends the response back with another text. The first text must then be gone. */
const ROUTES: Readonly<Record<string, (content: Content, body: DisplayedBody) => Promise<unknown>>> = {
  hook: (content, body) => send(`/hooks/${CODE}`, { ...content, username: 'Backup', props: body.props() }),
  slackPost,
  mattermostPost,
  async slackEdit(content, body) {
    const { message } = await slackPost({ ...content, text: HIDDEN, markdown_text: body.marked() });
    await send('/api/chat.update', { ...message, text: content.text });
  },
  async mattermostEdit(content, body) {
    const post = await mattermostPost({ ...content, text: HIDDEN }, body);
    await send(`/api/v4/posts/${post.id}`, { ...post, message: content.text }, 'PUT');
  },
};

const many = (length: number, item: object): readonly object[] => Array.from({ length }, () => item);
const nested = (blocks: readonly object[], depth: number): readonly object[] =>
  depth === 0 ? blocks : nested([{ type: 'container', child_blocks: blocks }], depth - 1);
const manyKeys = Object.fromEntries(many(60, {}).entries());

/** The blocks of a message. Those named `too…` are beyond Slack's limits or ours. */
const SIZES: Readonly<Record<string, (body: DisplayedBody) => readonly object[]>> = {
  usual: (body) => body.blocks(),
  largestTable: (body) => [{ type: 'table', rows: body.tableRows(100, 20) }],
  tooLong: (body) => [...many(16, { type: 'markdown', text: 'long '.repeat(600) }), ...body.blocks()],
  tooBlank: (body) => [...many(5, { type: 'markdown', text: ' '.repeat(40_000) }), ...body.blocks()],
  tooMany: (body) => [...many(13_000, {}), ...body.blocks()],
  tooDeep: (body) => nested(body.blocks(), 20),
  tooWide: (body) => [{ ...manyKeys, child_blocks: body.blocks() }],
};

const squeezed = (text: string): string => text.replaceAll(/[\s\u034f]+/gu, '');

function cellText(part: Markup): string {
  if ('content' in part) return part.content.map(cellText).join('');
  return 'text' in part ? squeezed(part.text) : '';
}

/** The rows of the stored tables, with commas between their cells. Empty cells at the end are left out. */
const storedRows = (): readonly string[] =>
  chat.texts
    .flatMap((text) => markup(text).flatMap((part) => (part.type === 'table' ? part.rows : [])))
    .map((cells) =>
      cells
        .map((cell) => cell.map(cellText).join(''))
        .join()
        .replace(/,+$/, ''),
    );

it('stores every displayed string, link and table, or shows where the post was shortened', async () => {
  const reached = Object.fromEntries(Object.keys({ ...ROUTES, ...SIZES }).map((name) => [name, false]));
  const sizes = fc.oneof(fc.constant('usual'), fc.constantFrom(...Object.keys(SIZES)));
  const numbers = fc.iterator(fc.noBias(fc.nat()), { minLength: Infinity });

  async function check(route: string, size: string, random: Iterator<number>): Promise<void> {
    await restart();
    const body = new DisplayedBody((limit) => random.next().value % limit);
    await ROUTES[route]!(
      { text: body.marked(), blocks: SIZES[size]!(body), attachments: body.attachments() },
      body,
    );
    reached[route] = reached[size] = true;

    const parts = chat.texts.map(shown);
    const text = squeezed(parts.map((part) => part.text).join(''));
    expect(chat.texts.join()).not.toContain(HIDDEN);
    expect(chat.texts.flatMap(mentionsIn)).toEqual([]);
    expect(text.includes('…')).toBe(size.startsWith('too'));
    expect(text).toContain(squeezed(body.strings[0]!));
    if (size.startsWith('too')) return;

    const urls = new Set(parts.flatMap((part) => part.urls));
    const rows = new Set(storedRows());
    expect(body.strings.filter((it) => !text.includes(squeezed(it)))).toEqual([]);
    expect(body.urls.filter((url) => !urls.has(url))).toEqual([]);
    expect(body.rows.filter((cells) => !rows.has(squeezed(cells.join())))).toEqual([]);

    // Only the header of a table that continues in another part appears twice.
    const mayRepeat = new Set(parts.length > 1 ? body.rows.flat() : []);
    expect(body.strings.filter((it) => !mayRepeat.has(it) && text.split(squeezed(it)).length > 2)).toEqual(
      [],
    );
    for (const [type, isUsed] of body.types) reached[type] ||= isUsed;
  }

  const property = fc.property(fc.constantFrom(...Object.keys(ROUTES)), sizes, numbers, check);
  await assertCoveringAsync(property, randomRuns(300), () => reached);
});

describe('a body over 256 KiB', () => {
  const HOOK = `/hooks/${CODE}`;
  const SLACK = '/api/chat.postMessage';

  const elements = [{ type: 'text', text: 'Größe', style: { bold: true } }];
  const cell = { type: 'rich_text', elements: [{ type: 'rich_text_section', elements }] };
  const blocks = [{ type: 'table', rows: many(100, many(20, cell)) }];

  /** Writes JSON as Python's `json.dumps(value, indent=4)` does. */
  const dumps = (value: object): string =>
    JSON.stringify(value, null, 4).replaceAll(
      /[^\n -~]/g,
      (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
    );
  const form = (name: string, value: object): string =>
    `${name}=${encodeURIComponent(JSON.stringify(value))}`;

  it.each([
    ['JSON', HOOK, dumps({ blocks })],
    ['a form', HOOK, form('payload', { blocks })],
    ['JSON', SLACK, dumps({ blocks })],
    ['JSON inside JSON', SLACK, dumps({ blocks: JSON.stringify(blocks) })],
    ['a form', SLACK, form('blocks', blocks)],
    ['JSON', '/api/v4/posts', dumps({ props: { blocks } })],
  ])('arrives whole with 100 rows of 20 styled cells, as %s at %s', async (_, url, body) => {
    await send(url, body);
    const repeatedHeaders = chat.texts.length - 1;
    expect(storedRows()).toEqual(Array(100 + repeatedHeaders).fill(Array(20).fill('Größe').join()));
  });

  it('arrives whole with 40,000 escaped emoji', async () => {
    const text = '👍'.repeat(40_000);
    await send(HOOK, dumps({ text }));
    expect(chat.texts.join('')).toBe(text);
  });

  it.each([
    ['is over 2 MiB', `{"text": "a"}${' '.repeat(2 ** 21)}`],
    ['is invalid JSON', `{"text": "a",${' '.repeat(2 ** 18)}}`],
    ['has too many objects', JSON.stringify({ text: 'a', blocks: many(90_000, {}) })],
    ['has too many objects in a string', JSON.stringify({ blocks: JSON.stringify(many(90_000, {})) })],
    ['has too many objects in a form', form('payload', many(90_000, {}))],
    ['has a long key', JSON.stringify({ ['a'.repeat(270_000)]: 'a' })],
    ['has a long type', JSON.stringify({ text: 'a', type: 'a'.repeat(270_000) })],
  ])('is refused if it %s', async (_, payload) => {
    expect((await app!.inject({ method: 'POST', url: HOOK, payload })).statusCode).toBe(413);
  });
});

it("repeats all of a request's text and its flags, and no field that it lacked", async () => {
  const text = `@bob ${'👍'.repeat(30_000)}`;
  const { message } = await slackPost({ text, link_names: false });
  expect(message).toMatchObject({ text, link_names: false });
  expect(Object.keys(message).sort().join()).toBe('bot_id,link_names,text,ts,type,user,username');
});

it('responds to a request that is nested too deeply to be repeated', async () => {
  const deep = '['.repeat(50_000) + ']'.repeat(50_000);
  await send('/api/chat.postMessage', `{"text": "a", "blocks": ${deep}}`);
  await send('/api/v4/posts', `{"message": "b", "props": {"own": ${deep}}}`);
  expect(chat.texts).toEqual(['a\n…', 'b']);
});
