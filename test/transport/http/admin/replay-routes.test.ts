/*
 * `/replay` serves a replay of a recorded election. An operator creates a link with a token to grant access.
 */

import { fastify } from 'fastify';
import { describe, expect, it } from 'vitest';
import { addReplayRoutes } from '../../../../src/transport/http/admin/replay-routes.ts';
import { adminSourceWith } from './stub-admin-source.ts';

const TOKEN = 'a'.repeat(32);
const HOUR_MS = 3_600_000;

/**
 * `register` creates a link for a token, as an operator does. `open` requests the page with the token in a
 * cookie.
 */
function createApp(replayPage = async () => '<p>the election') {
  const app = fastify();
  const clock = { nowMs: 0 };
  const people = { ...adminSourceWith().people, page: () => 'https://chat.example.com' };
  addReplayRoutes(app, adminSourceWith({ people, replayPage }), () => clock.nowMs);
  return {
    app,
    clock,
    register: (token: string) => app.inject({ method: 'POST', url: '/replay/links', body: { token } }),
    open: (token: string) =>
      app.inject({ url: '/replay', headers: { cookie: `a=b; conclave-replay=${token}` } }),
  };
}

describe('GET /replay', () => {
  it('exchanges a link for a cookie, and then serves the page', async () => {
    const { app, register, open } = createApp();
    expect((await register(TOKEN)).json().message).toBe(`https://chat.example.com/replay?token=${TOKEN}`);
    expect((await app.inject(`/replay?token=${TOKEN}`)).headers).toMatchObject({
      location: '/replay',
      'set-cookie': expect.stringMatching(new RegExp(`^conclave-replay=${TOKEN};.*HttpOnly.*Secure$`)),
    });
    expect((await open(TOKEN)).body).toBe('<p>the election');
  });

  it('answers 401 to a missing, wrong or expired token, without building the page', async () => {
    let pageBuilds = 0;
    const { app, clock, register, open } = createApp(async () => String((pageBuilds += 1)));
    await register(TOKEN);
    const replies = [
      await app.inject('/replay'),
      await app.inject('/replay?token=a&token=b'),
      await open('b'.repeat(32)),
    ];
    // A link is valid for 12 hours.
    clock.nowMs = 12 * HOUR_MS;
    for (const reply of [...replies, await open(TOKEN)])
      expect(reply).toMatchObject({ statusCode: 401, body: expect.stringContaining('replay --link') });
    expect(pageBuilds).toBe(0);
  });

  it('keeps the newest 32 tokens, and refuses a short one', async () => {
    const { register, open } = createApp();
    const tokens = Array.from({ length: 33 }, (_, index) => String(index).padStart(32, '0'));
    for (const token of tokens) await register(token);
    expect([(await open(tokens[0]!)).statusCode, (await open(tokens[1]!)).statusCode]).toEqual([401, 200]);
    expect((await register('abc')).statusCode).toBe(400);
  });

  it('shows why there is no page, and tries again at the next request', async () => {
    const results = [() => Promise.reject(new Error('no election is recorded.')), async () => 'page'];
    const { register, open } = createApp(() => results.shift()!());
    await register(TOKEN);
    expect(await open(TOKEN)).toMatchObject({ statusCode: 503, body: 'no election is recorded.' });
    expect((await open(TOKEN)).body).toBe('page');
  });
});
