/*
 * The buttons server backs the cluster page of `conclave up`, whose buttons kill and restart local nodes. The
 * link to the page contains a one-time token, which the page exchanges for a session. The replay is a page
 * that shows the last election.
 */

import { describe, expect, it } from 'vitest';
import { buildButtonsApp } from '../../../src/cli/local/buttons-server.ts';
import { LinkTokens, type ControlAnswer } from '../../../src/cli/local/node-controls.ts';

const headers = { host: 'localhost:4000', origin: 'http://localhost:4000' };

/**
 * A server whose node actions all return `answer`. `done` logs each action and each use of a link ("opened").
 * `session` exchanges a token, and `press` posts a button's request.
 */
function createApp(answer: ControlAnswer = { kind: 'done' }) {
  let tokenCount = 0;
  const tokens = new LinkTokens(() => `secret-${(tokenCount += 1)}`);
  const done: string[] = [];
  const app = buildButtonsApp({
    tokens,
    controls: {
      nodes: [],
      onChange: () => () => undefined,
      act: async (node, action) => {
        done.push(`${action} ${node}`);
        return answer;
      },
    },
    streams: () => [],
    replay: async () => '<p>the election</p>',
    findSite: async () => ({ pages: new Map([['/cluster', '<p>the page</p>']]), files: new Map() }),
    onLinkUsed: () => done.push('opened'),
  });
  const session = async (
    token: string,
  ): Promise<{ statusCode: number; session?: string; replay?: string }> => {
    const reply = await app.inject({ method: 'POST', url: '/session', headers, payload: { token } });
    return { statusCode: reply.statusCode, ...reply.json<{ session?: string }>() };
  };
  const press = async (url: string, authorization?: string) => {
    const reply = await app.inject({
      method: 'POST',
      url,
      headers: { ...headers, ...(authorization === undefined ? {} : { authorization }) },
    });
    return { status: reply.statusCode, ...reply.json<{ code: string; message?: string }>() };
  };
  return { app, tokens, done, session, press };
}

describe('buttons server', () => {
  it('serves the replay only at the secret URL that a session receives', async () => {
    const { app, tokens, session } = createApp();
    const { replay = '' } = await session(tokens.newToken());
    expect((await app.inject({ url: replay, headers })).body).toBe('<p>the election</p>');
    expect((await app.inject({ url: '/replay/guessed', headers })).statusCode).toBe(404);
  });

  it('exchanges a link token for a session only once, and accepts actions from the session', async () => {
    const { tokens, done, session, press } = createApp();
    const token = tokens.newToken();
    const { session: first } = await session(token);
    expect(await press('/nodes/n2/kill', `Bearer ${first}`)).toEqual({ status: 200, code: 'done' });
    expect(done).toEqual(['opened', 'kill n2']);

    expect((await session(token)).statusCode).toBe(403);
    expect(done).toEqual(['opened', 'kill n2']);
  });

  it('rejects actions without a valid session, and unknown actions', async () => {
    const { tokens, done, session, press } = createApp();
    const token = tokens.newToken();
    // The link's token is no session. `secret-2` is the next secret, which has not been issued yet.
    for (const invalidAuthorization of [undefined, '', 'Bearer ', `Bearer ${token}`, 'Bearer secret-2'])
      expect(await press('/nodes/n2/kill', invalidAuthorization)).toMatchObject({
        status: 401,
        code: 'no-session',
      });

    const { session: validSession } = await session(token);
    expect((await press('/nodes/n2/explode', `Bearer ${validSession}`)).status).toBe(404);
    expect(done).toEqual(['opened']);
  });

  it('responds with 409 and the reason if an action is refused', async () => {
    const why = 'n2 is already running.';
    const { tokens, session, press } = createApp({ kind: 'refused', why });
    const { session: validSession } = await session(tokens.newToken());
    expect(await press('/nodes/n2/bring-back', `Bearer ${validSession}`)).toEqual({
      status: 409,
      code: 'refused',
      message: why,
    });
  });

  it('rejects cross-origin and DNS rebinding requests on every route', async () => {
    const { app, tokens, done } = createApp();
    const token = tokens.newToken();
    for (const foreignHeaders of [
      { host: 'evil.example' },
      { host: 'localhost:4000', origin: 'http://localhost:8001' },
    ])
      for (const [method, url] of [
        ['GET', '/cluster'],
        ['GET', '/events'],
        ['POST', '/session'],
      ] as const)
        expect(
          (await app.inject({ method, url, headers: foreignHeaders, payload: { token } })).statusCode,
        ).toBe(403);
    expect(done).toEqual([]);

    // The server's own host name is accepted.
    expect((await app.inject({ url: '/cluster', headers: { host: headers.host } })).body).toContain(
      'the page',
    );
  });
});
