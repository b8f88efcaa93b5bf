/*
 * The requests for every HTTP route. A route that admits anyone needs an entry here, or a test fails. The
 * entries for the operators' routes are derived from the node's table.
 */

import { OPERATOR_COMMANDS } from '../../../src/chat/operator/index.ts';
import type { DeclaredOperatorCommand } from '../../../src/chat/operator/operator-command.ts';
import type { Route } from '../../../src/transport/http/admin/admin-guard.ts';
import { hashOf } from '../../../src/transport/sso/single-sign-on.ts';
import { BODIES, CREDENTIALS, PACES, SENDERS, SERVICE_TROUBLES, type Entry, type Group } from '../flood.ts';
import { SCRIPT } from '../node/build.ts';
import type { Content } from './http-bodies.ts';
import { httpEntry, httpSize } from './http-requests.ts';
import { ALERT, ATTACHMENTS, BLOCKS, SLACK_MESSAGE } from './slack-message.ts';

const HTTP = {
  credentials: CREDENTIALS,
  bodies: BODIES,
  paces: PACES,
  senders: SENDERS,
  troubles: ['no trouble', 'a stalled disk'],
  size: httpSize,
} as const;

/** All connections with a code share the slots of their address, so a bystander there is not protected. */
const OTHER_ADDRESSES = ['one', 'many'] as const;

/** For routes that read no body, or only a small one. */
const SMALL_BODIES = ['ordinary', 'malformed', 'long head', 'oversized'] as const;

const open = (name: string, path = name.split(' ')[1]!): Entry => httpEntry(name, () => ({ path }));

const OPEN_ENTRIES = [
  ...['/status', '/healthz', '/readyz', '/metrics', '/metrics/targets', '/nodes', '/settings', '/limits'].map(
    (path) => open(`GET ${path}`),
  ),
  open('GET *, a page', '/'),
  open('GET *, a script', SCRIPT.path),
  open('GET *, missing', '/missing'),
  open('HEAD *, a script', SCRIPT.path),
  open('OPTIONS /files'),
  httpEntry('GET /events', () => ({ path: '/events' }), { mayIdle: () => true }),
  ...['GET', 'POST', 'PUT', 'PATCH', 'DELETE'].map((method) =>
    open(`${method} /api/v4/*`, '/api/v4/missing'),
  ),
];

export const OPEN_ROUTES: Group = {
  ...HTTP,
  name: 'open routes',
  credentials: ['none'],
  bodies: SMALL_BODIES,
  troubles: ['no trouble'],
  hardest: [{ body: 'malformed', pace: 'one each', senders: "one at the bystanders' address" }],
  entries: () => OPEN_ENTRIES,
};

/** An entry that has a webhook's code as its bearer token. */
function withToken(name: string, path: string, content: Content): Entry {
  const request = ({ secret }: { readonly secret: string }) => ({
    path,
    content,
    headers: secret === '' ? {} : { authorization: `Bearer ${secret}` },
  });
  return httpEntry(name, request, { needs: 'code' });
}

const toHook = (name: string, content: Content): Entry =>
  httpEntry(name, ({ secret }) => ({ path: `/hooks/${secret}`, content }), { needs: 'code' });

const WEBHOOK_ENTRIES = [
  toHook("POST /hooks/:code, Slack's format", { json: SLACK_MESSAGE }),
  toHook('POST /hooks/:code, an alert', { json: ALERT }),
  withToken('POST /api/:method, chat.postMessage', '/api/chat.postMessage', { json: SLACK_MESSAGE }),
  withToken('POST /api/:method, files.getUploadURLExternal', '/api/files.getUploadURLExternal', {
    json: { filename: 'a.txt', length: 1 },
  }),
  httpEntry(
    'POST /api/:method, files.completeUploadExternal with the token in its body',
    ({ secret }) => {
      const [token, id, room] = secret.split(' ');
      const json = {
        token,
        files: [{ id, title: 'a' }],
        initial_comment: 'a',
        channels: room,
        blocks: BLOCKS,
      };
      return { path: '/api/files.completeUploadExternal', content: { json } };
    },
    { needs: 'code and upload' },
  ),
  httpEntry('GET /api/:method', ({ secret }) => ({ path: `/api/auth.test?token=${secret}` }), {
    needs: 'code',
  }),
  withToken('POST /api/v4/posts', '/api/v4/posts', {
    json: { channel_id: '', message: 'a', root_id: '', props: { attachments: ATTACHMENTS }, file_ids: [] },
  }),
  withToken('GET /api/v4/users/me', '/api/v4/users/me', 'nothing'),
];

/** A user has two webhooks here. Each may send a burst of 120 requests, and a few more meanwhile. */
export const WEBHOOKS: Group = {
  ...HTTP,
  name: 'webhooks',
  senders: OTHER_ADDRESSES,
  hardest: [
    { credential: 'any invalid', body: 'large', pace: 'abandoned', senders: 'one' },
    { body: 'malformed', pace: 'one each', senders: 'many' },
  ],
  entries: () => WEBHOOK_ENTRIES,
  maxCommands: 260,
};

const withTicket = (content: Exclude<Content, object>): Entry =>
  httpEntry(
    `POST /files, ${content}`,
    ({ secret }) => ({ path: `/files?name=a.txt&ticket=${secret}`, content }),
    {
      needs: 'ticket',
    },
  );

const UPLOAD_ENTRIES = [
  withTicket('a file'),
  withTicket('a form with a file'),
  toHook('POST /hooks/:code, a form with a file', 'a form with a file'),
  withToken('POST /api/v4/files, a file', '/api/v4/files?filename=a.txt', 'a file'),
  withToken('POST /api/v4/files, a form with a file', '/api/v4/files', 'a form with a file'),
];

export const UPLOADS: Group = {
  ...HTTP,
  name: 'uploads',
  senders: OTHER_ADDRESSES,
  hardest: [
    { pace: 'never finished', senders: 'one', lingers: true },
    { body: 'dense', pace: 'one each', senders: 'one' },
  ],
  entries: () => UPLOAD_ENTRIES,
};

const LINK_ENTRIES = [
  httpEntry('GET /files/:id/:name', ({ secret }) => ({ path: `/files/${secret}` }), {
    needs: 'file address',
  }),
  httpEntry('GET /replay', ({ secret }) => ({ path: `/replay?token=${secret}` }), { needs: 'replay token' }),
  ...['GET', 'POST'].flatMap((method) => [
    httpEntry(`${method} /mail/confirm`, ({ secret }) => ({ path: `/mail/confirm?ticket=${secret}` }), {
      needs: 'confirmation link',
    }),
    httpEntry(`${method} /mail/end`, ({ secret }) => ({ path: `/mail/end?ticket=${secret}` }), {
      needs: 'unsubscribe link',
    }),
  ]),
];

/** Each of the two links in emails may be followed ten times. */
export const LINKS: Group = {
  ...HTTP,
  name: 'links',
  hardest: [],
  bodies: SMALL_BODIES,
  entries: () => LINK_ENTRIES,
  maxCommands: 30,
};

const SIGN_ON_ENTRIES = [
  open('GET /login', `/login?for=${hashOf('the code of a tab')}`),
  httpEntry(
    'GET /login/done',
    ({ secret }) => {
      const [cookie, query = ''] = secret.split(' ');
      return { path: `/login/done${query}`, headers: { cookie: `conclave-login=${cookie}` } };
    },
    { needs: 'sign-in' },
  ),
];

export const SIGN_ON: Group = {
  ...HTTP,
  name: 'single sign-on',
  bodies: ['ordinary', 'malformed'],
  troubles: ['no trouble', ...SERVICE_TROUBLES],
  hardest: [],
  entries: () => SIGN_ON_ENTRIES,
  calls: 'sign-on',
};

/**
 * Operators are trusted, and a valid request may stop the chat. So a path names nothing that exists, and a
 * body has an unknown field besides those that its command declares.
 */
function operatorEntry({ method, url }: Route): Entry {
  const declared = (Object.values(OPERATOR_COMMANDS) as readonly DeclaredOperatorCommand[]).find(
    (command) => command.method === method && command.path === url,
  );
  const fields = Object.keys(declared?.parameters ?? {}).map((name) => [name, 'a']);
  const content = method === 'GET' ? 'nothing' : { json: { ...Object.fromEntries(fields), unknown: 'a' } };

  const path = `${url.replaceAll(/:\w+/g, 'missing')}${method === 'GET' ? '?name=a' : ''}`;
  return httpEntry(`${method} ${url}`, () => ({ path, content }), { needs: 'operator key' });
}

export const OPERATOR_ROUTES: Group = {
  ...HTTP,
  name: "operators' routes",
  bodies: SMALL_BODIES,
  senders: ['one'],
  hardest: [{ credential: 'none', pace: 'pipelined' }],
  entries: (routes) =>
    routes.filter(({ method, admits }) => admits !== 'anyone' && method !== 'HEAD').map(operatorEntry),
};
