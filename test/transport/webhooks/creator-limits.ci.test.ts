/*
 * The limits that all webhooks of one user, their creator, share on a node. Each webhook posts as an account
 * of its own, its bot. A webhook of an operator has no creator, and is exempt.
 *
 * `check` throws at a limit. `charge` counts a post, and returns a function that takes it back.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { accountIndex } from '../../../src/chat/ids.ts';
import { refused, type ChatResult } from '../../../src/chat/state/result.ts';
import type { HookView } from '../../../src/chat/views/hook-view.ts';
import { CreatorLimits } from '../../../src/transport/webhooks/creator-limits.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import { HookError } from '../../../src/transport/webhooks/webhook-errors.ts';
import { EMPTY_CHAT, adminSourceWith } from '../http/admin/stub-admin-source.ts';
import { STUB_HOOK } from './stub-hook.ts';
import { statusWith } from '../http/stub-status.ts';

/** The bytes of text in a post. */
const [SHORT, LONG] = [10, 8_000];

/** The account numbers of two creators and a bot. */
const [ANN, BOB, BOT] = [1, 2, 7];
const OPERATOR = null;

const hookOf = (creator: number | null, bot: number): HookView => ({
  ...STUB_HOOK,
  bot: { index: accountIndex(bot), name: `${bot}-bot` },
  creator: creator === null ? null : accountIndex(creator),
});

function createLimits() {
  const clock = { nowMs: 0 };
  const limits = new CreatorLimits(() => clock.nowMs);
  let bots = 100;

  function isAccepted(hook: HookView, size: number): boolean {
    try {
      limits.check(hook);
      limits.charge(hook, size);
      return true;
    } catch (error) {
      if (error instanceof HookError) return false;
      throw error;
    }
  }

  /** Posts once through each of 500 new webhooks. Returns how many posts were accepted. */
  function flood(creator: number | null, size: number): number {
    let accepted = 0;
    for (let post = 0; post < 500; post++) {
      bots += 1;
      if (isAccepted(hookOf(creator, bots), size)) accepted += 1;
    }
    return accepted;
  }

  return { clock, limits, isAccepted, flood };
}

describe('CreatorLimits', () => {
  // `atOnce` posts are accepted in a burst, and `later` more after `laterMs`. One webhook's burst is 60
  // posts. A creator gets four times that in posts, twice that in texts of the longest size, and two more of
  // either each second.
  it.each([
    { what: 'posts', size: SHORT, atOnce: 240, laterMs: 1_000, later: 2 },
    { what: 'bytes of text', size: LONG, atOnce: 120, laterMs: 1_000, later: 2 },
  ])("limits the $what of a user's webhooks together", ({ size, atOnce, laterMs, later }) => {
    const { clock, flood } = createLimits();
    expect(flood(ANN, size)).toBe(atOnce);
    expect(flood(ANN, size)).toBe(0);

    // ann's posts do not count against anyone else.
    expect(flood(BOB, size)).toBe(atOnce);
    expect(flood(OPERATOR, size)).toBe(500);

    clock.nowMs += laterMs;
    expect(flood(ANN, size)).toBe(later);
  });

  it('never refuses a single webhook at its own full rate, with the longest texts', () => {
    const { clock, isAccepted } = createLimits();
    for (let post = 0; post < 1_000; post++) {
      // A webhook may post 60 messages at once, and then one a second.
      if (post >= 60) clock.nowMs += 1_000;
      expect(isAccepted(hookOf(ANN, BOT), 20_000)).toBe(true);
    }
  });

  it('does not count a post that was taken back', () => {
    const { limits, flood } = createLimits();
    for (let post = 0; post < 500; post++) {
      const takeBack = limits.charge(hookOf(ANN, BOT), LONG);
      takeBack();
    }

    // The whole allowance is left.
    expect(flood(ANN, SHORT)).toBe(240);
  });
});

describe("a post over the limit of the webhook's creator", () => {
  /**
   * A node on which every code belongs to a webhook of the same user, and the chat answers with `result`.
   * Returns a function that posts a long text to a path, each time with a new code.
   */
  function createNode(result?: ChatResult) {
    const app = buildHttpApp({
      address: { host: '127.0.0.1', port: 0 },
      source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
      admin: adminSourceWith(),
      hooks: {
        views: () => ({ hook: () => hookOf(ANN, BOT), hookKeys: [], hasAccount: () => false }),
        isCurrentWithin: async () => true,
        wallTimeMs: Date.now,
        nodeCommands: { submit: (_, done) => done('done', result) },
        // It cannot issue a ticket, so an attempt to store a file would fail in another way.
        files: { views: () => EMPTY_CHAT.files(), store: { discardBody() {} } } as never,
      },
    });

    app.addHook('onRequest', async ({ socket }) => void Object.assign(socket, { setTimeout() {} }));

    const text = 'x'.repeat(8_000);
    let codes = 0;
    return (path: string) => {
      const code = `the-code-of-webhook-${++codes}`;
      return app.inject({
        method: 'POST',
        url: path.replace('CODE', code),
        payload: { text, message: text },
        headers: { authorization: `Bearer ${code}` },
      });
    };
  }

  it('is refused in the form of each API', async () => {
    const post = createNode();
    const replies = [];
    for (const path of ['/hooks/CODE', '/api/chat.postMessage', '/api/v4/posts']) {
      // Post until the first refusal.
      let reply = await post(path);
      for (let posts = 0; reply.statusCode < 300 && posts < 1_000; posts++) reply = await post(path);
      replies.push([reply.statusCode, reply.headers['retry-after'], reply.body]);
    }

    expect(replies).toEqual([
      [503, '1', expect.stringContaining("its creator's others are posting too fast")],
      [429, '1', expect.stringContaining('"error":"ratelimited"')],
      [429, '1', expect.stringContaining('api.context.rate_limited.app_error')],
    ]);
  });

  it('is refused before its file is stored, so that retries leave no unsent uploads', async () => {
    // The limits stand still, and so are still used up when the file arrives.
    const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => clock.mockRestore());
    const post = createNode();
    for (let posts = 0; posts < 120; posts++) await post('/hooks/CODE');

    expect((await post('/api/v4/files?filename=b')).body).toContain('posting too fast');
  });

  it('is not caused by posts that the chat refused', async () => {
    // The limit fits 120 of these posts. If they counted, the status would change from 403 to 503.
    const post = createNode(refused('banned', 'spam'));
    for (let posts = 0; posts < 200; posts++) expect((await post('/hooks/CODE')).statusCode).toBe(403);
  });
});
