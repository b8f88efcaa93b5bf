/*
 * An incoming webhook posts to a room whatever is sent to `/hooks/CODE`, where the code is its secret. These
 * tests check the HTTP responses, with a stub in place of the chat.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { refused, type ChatResult } from '../../../src/chat/state/result.ts';
import { AdminGuard } from '../../../src/transport/http/admin/admin-guard.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import type { HookSource } from '../../../src/transport/webhooks/webhook-senders.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { TaskOutcome } from '../../../src/transport/pipe/submissions.ts';
import { STUB_HOOK } from './stub-hook.ts';
import { statusWith } from '../http/stub-status.ts';
import { adminSourceWith } from '../http/admin/stub-admin-source.ts';

const CODE = 'a-code-that-nobody-guesses';
/** The chat's result for a successful post. */
const POSTED: ChatResult = {
  kind: 'done',
  action: 'noticed',
  subject: '#den',
  name: '',
  id: 0,
  wallTimeMs: 0,
};

/**
 * Builds a node with one webhook. `answer` is the outcome of every post. With `'unavailable'`, the node is
 * out of date and cannot look up the code.
 */
function createNode(answer: readonly [TaskOutcome, ChatResult?] = ['done', POSTED], lookup?: 'unavailable') {
  const texts: unknown[] = [];
  const hooks: HookSource = {
    views: () => ({
      hook: (key) => (lookup === undefined && key === hookKeyOf(CODE) ? STUB_HOOK : null),
      hookKeys: [],
      hasAccount: () => false,
    }),
    isCurrentWithin: async () => lookup === undefined,
    wallTimeMs: Date.now,
    nodeCommands: {
      submit: (body, done) => {
        if (body.kind === 'post') texts.push(body.text);
        done(...answer);
      },
    },
  };
  const app = buildHttpApp({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    hooks,
  });
  const post = (payload: string | object, headers: Record<string, string> = {}, code = CODE) =>
    app.inject({ method: 'POST', url: `/hooks/${code}`, payload, headers });
  return { texts, post, app };
}

const FORM = { 'content-type': 'application/x-www-form-urlencoded' };

describe('POST /hooks/CODE', () => {
  it('answers "ok" as text/html, which Alertmanager and Grafana require for success', async () => {
    const { texts, post } = createNode();
    const reply = await post({ text: 'disk full' });
    expect([reply.statusCode, reply.body, reply.headers['content-type']]).toEqual([200, 'ok', 'text/html']);
    expect(texts).toEqual(['disk full']);
  });

  it('accepts any content type and any Host header', async () => {
    const { texts, post } = createNode();
    await post('by curl', { ...FORM, host: 'chat.internal' });
    await post('by a script', { 'content-type': 'text/plain' });
    await post('by something', { 'content-type': 'application/octet-stream' });
    expect(texts).toEqual(['by curl', 'by a script', 'by something']);
  });

  it('accepts malformed JSON and plain text sent as application/json', async () => {
    const { texts, post } = createNode();
    const json = { 'content-type': 'application/json' };
    await post('{"text": "no backup:\ndisk full"}', json);
    await post('no backup tonight', json);
    await post('"no backup"', json);
    expect(texts).toEqual(['no backup:\ndisk full', 'no backup tonight', 'no backup']);
  });

  it('answers 503 without submitting when a webhook far exceeds its rate limit', async () => {
    const { texts, post } = createNode();
    // The limit must not refill while the requests run.
    const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
    onTestFinished(() => clock.mockRestore());
    const replies = await Promise.all(Array.from({ length: 150 }, () => post('x', FORM)));
    // The chat allows a burst of 60. The node itself stops submitting at twice that number.
    expect(texts).toHaveLength(120);
    const { statusCode, body } = replies.at(-1)!;
    expect([statusCode, body]).toEqual([
      503,
      'Nothing was posted: this webhook may post 60 messages at once, and then one a second. Send it again.',
    ]);
  });

  it('accepts a body of 256 KiB, and answers 413 above that', async () => {
    const { post } = createNode();
    expect((await post('x'.repeat(256 * 1_024), FORM)).statusCode).toBe(200);
    expect((await post('x'.repeat(256 * 1_024 + 1), FORM)).statusCode).toBe(413);
  });

  it('answers 400 to a body without text', async () => {
    const reply = await createNode().post({});
    expect([reply.statusCode, reply.body]).toEqual([
      400,
      'There is no text in it. Send {"text": "…"}, or the text alone.',
    ]);
  });

  it('answers the same 404 to all wrong codes, and accepts a valid one afterwards', async () => {
    const { post, texts } = createNode();
    const codes = ['short', 'another-code-of-that-kind', ...Array.from({ length: 18 }, (_, i) => `code${i}`)];
    const replies = await Promise.all(codes.map((code) => post('x', FORM, code)));
    expect(new Set(replies.map(({ statusCode, body }) => `${statusCode} ${body}`))).toEqual(
      new Set(['404 No webhook has this code.']),
    );
    const next = await post('x', FORM);
    expect([next.statusCode, texts]).toEqual([200, ['x']]);
  });

  it.each([
    ['the outcome is unknown', createNode(['in-doubt']), 503],
    ['the node is cut off', createNode(['refused']), 503],
    ['the node cannot look up the code', createNode(['done', POSTED], 'unavailable'), 503],
    ['the webhook is rate limited', createNode(['done', refused('hook-busy', '', 60)]), 503],
    ['the chat is full', createNode(['done', { kind: 'full', what: 'messages', limit: 5 }]), 503],
    ['the webhook was just deleted', createNode(['done', refused('no-hook', '')]), 404],
    ['the account is banned', createNode(['done', refused('banned', 'too loud')]), 403],
  ])('advises a retry only for temporary failures: %s', async (_, { post }, status) => {
    const reply = await post('x', FORM);
    expect(reply.statusCode).toBe(status);
    expect(reply.body.endsWith(' Send it again.')).toBe(status === 503);
  });

  it('leaves other routes rejecting form bodies with 415', async () => {
    const allows = vi.spyOn(AdminGuard.prototype, 'allows').mockReturnValue(true);
    onTestFinished(() => allows.mockRestore());
    const { app } = createNode();
    const reply = await app.inject({ method: 'POST', url: '/transfer', payload: 'x', headers: FORM });
    expect(reply.statusCode).toBe(415);
  });
});
