/*
 * Worst-case steps (see walk.ts) for a webhook with many rooms, and for the APIs of Slack and Mattermost.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { MAX_FILES } from '../../../src/chat/commands/files/files.ts';
import { MAX_HOOK_ROOMS } from '../../../src/chat/rules/hooks.ts';
import { FEW, asDevice, randomCode, request, type Attempt, type Step } from './steps.ts';
import { hookCode, longText, times } from './worst-chat.ts';

const JSON_TYPE = 'application/json';
const BOUNDARY = 'boundary';
const MULTIPART_TYPE = `multipart/form-data; boundary=${BOUNDARY}`;
const RETRY_MS = 500;
const SLACK_OK = /^200 \{"ok":true/;

/** Each actor creates one webhook, whose first room is #big. */
export const hookName = ({ round }: Attempt): string => `wide${round}`;
const tokenOf = ({ round }: Attempt): string => hookCode(-2, round);
const hookRoom = (at: number, { round }: Attempt): string =>
  at === 0 ? '#big' : `#room${round * MAX_HOOK_ROOMS + at}`;

/** Each part of a long post counts against the rate limit, so this retries after a 429, as senders do. */
async function whenAdmitted(send: () => Promise<string>): Promise<string> {
  for (;;) {
    const reply = await send();
    if (!reply.startsWith('429 ')) return reply;
    await sleep(RETRY_MS);
  }
}

const postWhenAdmitted = (attempt: Attempt, path: string, type: string, body: string): Promise<string> =>
  whenAdmitted(() => attempt.post(path, type, body, tokenOf(attempt)));

const getWhenAdmitted = (path: string): Step =>
  request((attempt) => whenAdmitted(() => attempt.get(path, 'GET', tokenOf(attempt))), /^200 /, FEW);

const postJson = (attempt: Attempt, path: string, body: object): Promise<string> =>
  postWhenAdmitted(attempt, path, JSON_TYPE, JSON.stringify(body));

/** A form with the given parts. Each has the parameters of its `Content-Disposition`, and its content. */
const multipart = (parts: readonly (readonly [parameters: string, content: string])[]): string =>
  parts
    .map(
      ([name, content]) => `--${BOUNDARY}\r\nContent-Disposition: form-data; ${name}\r\n\r\n${content}\r\n`,
    )
    .join('') + `--${BOUNDARY}--\r\n`;

const ATTACHMENTS = times(12_000, () => ({ text: '*a*' }));
const BLOCKS = times(4_000, () => ({ type: 'section', text: { type: 'mrkdwn', text: '<@ann>' } }));
const NESTED = `{"text":${'['.repeat(120_000)}${']'.repeat(120_000)}}`;

type Body = readonly [type: string, body: string];
const json = (body: object): Body => [JSON_TYPE, JSON.stringify(body)];

const SLACK_BODIES: readonly Body[] = [
  json({ channel: 'big', text: '<a|'.repeat(80_000) }),
  json({ channel: 'é'.repeat(100_000), markdown_text: longText(1) }),
  json({ attachments: ATTACHMENTS }),
  json({ blocks: BLOCKS }),
  json({ text: times(3_000, (at) => `<http://a/files/${String(at).padStart(32, 'a')}/a| >`).join('') }),
  [JSON_TYPE, NESTED],
  ['application/x-www-form-urlencoded', `attachments=${JSON.stringify(ATTACHMENTS)}`],
  ['application/x-www-form-urlencoded', 'a=%5C&'.repeat(40_000)],
  [MULTIPART_TYPE, multipart(times(100, () => ['name="text"', '\\'.repeat(2_400)]))],
];

const MATTERMOST_BODIES: readonly Body[] = [
  json({ channel_id: 'big', message: '\u200b\n'.repeat(50_000) }),
  json({ message: '@ann '.repeat(50_000) }),
  json({ props: { attachments: ATTACHMENTS } }),
  json({ file_ids: times(60_000, () => 'a') }),
  [JSON_TYPE, NESTED],
];

const postAll = (path: string, bodies: readonly Body[], expects: RegExp): Step => ({
  run: (attempt) => Promise.all(bodies.map(([type, body]) => postWhenAdmitted(attempt, path, type, body))),
  expects,
});

const LONG_NAME = 'a'.repeat(1_000);

/** One of Mattermost's lookups. That of a channel reads all rooms of the webhook. */
const lookUp = (path: string): Step => getWhenAdmitted(`/api/v4/teams/${path}`);

/** Parses the body of a reply in the form "<status> <body>". */
const bodyOf = (reply: string): unknown => JSON.parse(reply.slice(reply.indexOf(' ')));

async function postFilesToSlack(attempt: Attempt): Promise<string> {
  const files: object[] = [];
  while (files.length < MAX_FILES) {
    const content = randomCode();
    const asked = { filename: 'é'.repeat(10_000), length: content.length };
    const reply = await postJson(attempt, '/api/files.getUploadURLExternal', asked);
    const { upload_url: url, file_id: id } = bodyOf(reply) as { upload_url: string; file_id: string };
    await attempt.post(url.slice(url.indexOf('/files')), 'text/plain', content);
    files.push({ id, title: longText(files.length) });
  }
  return postJson(attempt, '/api/files.completeUploadExternal', { files, channel_id: 'big' });
}

/** Uploads the most files that one form can have, and fills its other parts with fields. */
function uploadToMattermost(attempt: Attempt, bytes: number): Promise<string> {
  const form = multipart([
    ...times(90, () => ['name="client_ids"', 'a'.repeat(2_000)] as const),
    // The content resembles the boundary, which slows the parser down.
    ...times(MAX_FILES, (at) => [`name="files"; filename="${at}.txt"`, '\r\n--'.repeat(bytes / 4)] as const),
  ]);
  return attempt.post('/api/v4/files', MULTIPART_TYPE, form, tokenOf(attempt));
}

async function postFilesToThread(attempt: Attempt): Promise<string> {
  const uploaded = bodyOf(await uploadToMattermost(attempt, 100)) as { file_infos: { id: string }[] };
  // The bot cannot reply to the prepared thread, which is older than its membership.
  const root = bodyOf(await postJson(attempt, '/api/v4/posts', { message: longText(2) })) as { id: string };
  return postJson(attempt, '/api/v4/posts', {
    message: longText(1),
    root_id: root.id,
    file_ids: uploaded.file_infos.map(({ id }) => id),
  });
}

/** 40,000 characters of four bytes, in lines that are too long to share a part. */
const MOST_PARTS = `@all ${'😀'.repeat(1_001)}\n`.repeat(39);

/** A step whose parts use up the webhook's rate limit, so that it mostly waits. */
const paced = (step: Step): Step => ({ ...step, isPaced: true });

/** Edits a short post three times, which adds the most parts, replaces them, and deletes them. */
async function editThroughSlack(attempt: Attempt): Promise<string> {
  const posted = await postJson(attempt, '/api/chat.postMessage', { channel: 'big', text: 'a' });
  const { ts } = bodyOf(posted) as { ts: string };

  let reply = '';
  // The second edit changes nothing, which the rules find by comparing all parts.
  for (const text of [MOST_PARTS, MOST_PARTS, MOST_PARTS.replaceAll('@all', '@ann'), 'a']) {
    reply = await postJson(attempt, '/api/chat.update', { ts, text });
    if (!SLACK_OK.test(reply)) break;
  }
  return reply;
}

/** Sends a post with the most parts twice, under one long pending ID. */
async function repeatPost(attempt: Attempt): Promise<string> {
  const body = { message: MOST_PARTS, pending_post_id: randomCode().repeat(4) };
  await postJson(attempt, '/api/v4/posts', body);
  return postJson(attempt, '/api/v4/posts', body);
}

const editLongPost = (suffix: string): Step =>
  request(async (attempt) => {
    const { id } = bodyOf(await postJson(attempt, '/api/v4/posts', { message: 'a' })) as { id: string };
    const body = JSON.stringify({ props: { attachments: ATTACHMENTS } });
    const path = `/api/v4/posts/${id}${suffix}`;
    return whenAdmitted(() => attempt.post(path, JSON_TYPE, body, tokenOf(attempt), 'PUT'));
  });

/** In the order in which they run. They need the whole history, so they run before any limit is lowered. */
export const TOKEN_API_STEPS: Readonly<Record<string, Step>> = {
  'a webhook with the most rooms': asDevice(
    MAX_HOOK_ROOMS,
    (at, attempt) => `hook|${hookRoom(at, attempt)}|${hookName(attempt)}|${tokenOf(attempt)}`,
  ),
  'GET /api/:method': request(
    (attempt) => attempt.get(`/api/chat.postMessage?text=${'%3Ca'.repeat(2_000)}`, 'GET', tokenOf(attempt)),
    /^200 /,
    FEW,
  ),
  'POST /api/:method': postAll('/api/chat.postMessage', SLACK_BODIES, SLACK_OK),
  "files through Slack's API": request(postFilesToSlack, SLACK_OK),
  'GET /api/v4/users/me': getWhenAdmitted('/api/v4/users/me'),
  'conversations.list': request(
    (attempt) => postJson(attempt, '/api/conversations.list', { types: 'public_channel,private_channel' }),
    SLACK_OK,
    FEW,
  ),
  'GET /api/v4/teams/name/:team': lookUp(`name/${LONG_NAME}`),
  'GET /api/v4/teams/name/:team/channels/name/:channel': lookUp(`name/${LONG_NAME}/channels/name/big`),
  'GET /api/v4/teams/:team/channels/name/:channel': lookUp(`${LONG_NAME}/channels/name/big`),
  'POST /api/v4/users/logout': request((it) => postJson(it, '/api/v4/users/logout', {}), /^200 /, FEW),
  'POST /api/v4/posts': postAll('/api/v4/posts', MATTERMOST_BODIES, /^201 /),
  'PUT /api/v4/posts/:post': editLongPost(''),
  'PUT /api/v4/posts/:post/patch': editLongPost('/patch'),
  'POST /api/v4/files': request((attempt) => uploadToMattermost(attempt, 2e6), /^201 /),
  "files in a thread through Mattermost's API": request(postFilesToThread, /^201 .*"root_id":"p/),
  'a post with the most parts, and its retry': paced(request(repeatPost, /^201 /)),
  'chat.update': paced(request(editThroughSlack, SLACK_OK)),
  ...Object.fromEntries(
    ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'].map((method) => [
      `${method} /api/v4/*`,
      request((attempt) => attempt.get(`/api/v4/${'a/'.repeat(4_000)}`, method), /^501 /, 20),
    ]),
  ),
};
