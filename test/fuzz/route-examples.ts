/* Valid requests for the routes whose declarations do not say enough. */

import { SHARED_SCHEMAS, withDefaults } from '../../src/config/shared-settings.ts';
import { LimitsBody } from '../../src/transport/http/admin/limits-routes.ts';
import { ALERT, SLACK_MESSAGE } from '../floods/entries/slack-message.ts';
import type { Preparation } from './scene.ts';

type Texts = Readonly<Record<string, string>>;

/** The parts of an HTTP request. At most one of `json`, `form` and `file` is its body. */
export interface RouteFields {
  /** The parameters in the path. */
  readonly params?: Texts;
  readonly query?: Texts;
  readonly headers?: Texts;
  readonly json?: unknown;
  readonly form?: Texts;
  /** A multipart form with a picture. */
  readonly file?: Readonly<Record<'field' | 'name' | 'type', string>>;
}

interface Details extends RouteFields {
  readonly before?: readonly Preparation[];
  readonly refusal?: RegExp;
  readonly admitsGuest?: boolean;
}

/** The values for parameters of paths and operator commands, by name. One that names a host needs a mock. */
export const SAMPLES: Texts = {
  name: '{member}',
  room: '{room}',
  rooms: '#{room}',
  in: '#{room}',
  channel: '{room}',
  number: '{invitationNumber}',
  id: 'n1',
  code: '{newCode}',
  post: '{mattermostPostNumber}',
  mail: '{newName}@example.com',
  to: '{newName}@example.com',
  from: 'chat@example.com',
  since: '2020-01-01',
  before: '2020-01-01',
  only: 'groups=chat',
  claim: 'amr=mfa,otp',
  issuer: '{mockProvider}',
  server: '{mockMail}',
  services: '{mockPushService}',
  contact: '{mockUrl}',
};

const withMockLinks = (json: object): unknown =>
  JSON.parse(JSON.stringify(json).replaceAll('https://example.com', '{mockUrl}'));

const SETTINGS: Readonly<Record<string, unknown>> = {
  ...withDefaults({}),
  teamName: 'Acme',
  publicUrl: '{mockUrl}',
  'strangers.trustedProxies': ['{mockIp}'],
  'strangers.httpProxies': ['{mockIp}'],
};

const FILE = { field: 'file', name: 'a.gif', type: 'image/gif' };
const HOOK = { code: '{hookCode}' };
const TOKEN = 'f'.repeat(32);
const MEMBER = { id: '{newName}', peer: '{mockAddress}', client: '{mockAddress}', http: '{mockAddress}' };
const PAGE = { after: '1', max: '10' };
const EDIT = { json: { message: 'hello', props: { attachments: [{ text: 'a' }] } } };
const slack = (method: string, json: object): Details => ({ params: { method }, json });

const ACCOUNT = '{accountNumber}';
const LINE = { by: 0, laterMs: 1, answersBeforeMs: 0, kind: 'text', text: 'hello', isPinned: true };
const BATCH = {
  origin: '{newCode}',
  beginning: { kind: 'room', name: '#{newName}', topic: 'a', aside: '' },
  after: 0,
  authors: [{ account: ACCOUNT, name: '{user}' }],
  lines: [
    { ...LINE, laterMs: 1_600_000_000_000, reactions: [{ emoji: '👍', by: [ACCOUNT] }], file: null },
    {
      ...LINE,
      answersBeforeMs: 1,
      reactions: [],
      file: { id: '{upload}', name: 'a.gif', type: 'image/gif', bytes: 42, checksum: 'a' },
    },
  ],
  opening: {
    members: [{ account: ACCOUNT, rank: 'operator' }],
    entry: 'open',
    shows: 'all',
    writes: 'all',
    topics: 'all',
  },
  displayName: 'Büro {newName}',
  comments: [1],
  oldName: 'old',
};
const IMPORTED: readonly Preparation[] = [['/import', BATCH]];
const INVITATION = { uses: 1, days: 14, note: 'a', to: '{newName}@example.com' };
const PERSON = { origin: '{newCode}', account: 0, name: '{newName}', displayName: 'Zoe', mail: '' };
const PEOPLE = { from: 'a', people: [{ ...PERSON, passwordHash: 'a', forMs: 1 }] };

/** The examples of each route. Each part replaces the one that is derived from the declaration. */
export const DETAILS: Readonly<Record<string, readonly Details[]>> = {
  'GET *': [{ params: {}, query: { a: 'a' }, headers: { 'accept-encoding': 'gzip;q=1' } }],
  'GET /replay': [{ query: { token: TOKEN }, before: [['/replay/links', { token: TOKEN }]] }],
  'GET /login': [{ query: { for: '{signOnHash}', ask: 'who' } }],
  'GET /login/done': [
    { query: { code: '{signOnCode}', state: '{signOnState}' }, headers: { cookie: '{signOnCookie}' } },
  ],
  'GET /mail/confirm': [{ query: { ticket: '{mailTicket}' } }],
  'POST /mail/confirm': [{ query: { ticket: '{mailTicket}' } }],
  // Only a reminder has a ticket for these two, and it is sent after an hour.
  'GET /mail/end': [{ query: { ticket: '{mailTicket}' }, refusal: /link/ }],
  'POST /mail/end': [{ query: { ticket: '{mailTicket}' }, refusal: /link/ }],

  'POST /files': [{ query: { ticket: '{uploadTicket}', name: 'a.gif' }, file: FILE }],
  'GET /files/:id/:name': [
    {
      params: { id: '{upload}', name: 'a.gif' },
      query: { wait: '0', login: '{fileLogin}', signature: '{fileSignature}', in: '1' },
      headers: { range: 'bytes=1-2', 'if-none-match': '"a"' },
      before: ['file|#{room}|{upload}|'],
    },
  ],

  'POST /hooks/:code': [
    { params: HOOK, json: withMockLinks(SLACK_MESSAGE) },
    {
      params: HOOK,
      json: withMockLinks(ALERT),
      headers: { 'content-type': 'application/json; charset=utf-8' },
    },
    { params: HOOK, form: { payload: '{"text":"hello <!date^1^a|b>"}' } },
    { params: HOOK, file: FILE },
  ],
  'GET /api/:method': [{ params: { method: 'auth.test' }, query: { token: '{hookCode}' } }],
  'POST /api/:method': [
    slack('api.test', { a: 'a' }),
    slack('chat.postMessage', { channel: '{room}', text: 'hello', thread_ts: '{slackPostNumber}' }),
    slack('chat.update', { channel: '{room}', text: 'hello', ts: '{slackPostNumber}' }),
    slack('conversations.list', { types: 'public_channel', limit: 1, cursor: '', exclude_archived: true }),
    slack('files.getUploadURLExternal', { filename: 'a.gif', length: 42 }),
    slack('files.completeUploadExternal', {
      files: [{ id: '{hookUpload}', title: 'a' }],
      channels: '{room}',
    }),
  ],
  'POST /api/v4/posts': [
    { json: { channel_id: '', message: 'hello', root_id: '{mattermostPostNumber}', pending_post_id: 'a' } },
    { json: { file_ids: ['{hookUpload}'] } },
  ],
  'POST /api/v4/files': [{ file: FILE }],
  'PUT /api/v4/posts/:post': [EDIT],
  'PUT /api/v4/posts/:post/patch': [EDIT],
  ...Object.fromEntries(
    ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'].map((method) => [
      `${method} /api/v4/*`,
      [{ params: { '*': 'other' }, refusal: /not supported/ }],
    ]),
  ),

  'POST /members': [{ json: { ...MEMBER, folderId: TOKEN } }],
  'POST /members/:id/replace': [{ json: MEMBER }],
  'DELETE /members/:id': [{ refusal: /^409/ }],
  'POST /members/:id/restart': [{ json: { nextTerm: true } }],
  'POST /transfer': [{ json: { to: 'n1' } }],
  'POST /limits': [
    ...Object.keys(LimitsBody.omit({ whenFull: true }).shape).map((name) => ({ json: { [name]: 100 } })),
    { json: { historyDays: 1, filesMB: 1, dryRun: true } },
    { json: { whenFull: 'refuse' } },
  ],
  'POST /settings': [...SHARED_SCHEMAS.keys()].map((name) => ({ json: { [name]: SETTINGS[name] ?? null } })),
  // The node has no `site`, so it contacts no authority.
  'POST /certificate': [{ json: { source: 'given', pem: 'text' }, refusal: /^409/ }],
  'GET /checks': [{ query: { mailTo: 'ann@example.com' } }],
  'GET /backup': [{ query: { confirm: 'later' } }],
  'POST /replay/links': [{ json: { token: TOKEN } }],

  'GET /people': [{ query: { ...PAGE, name: 'ann' } }],
  'GET /rooms': [{ query: PAGE }, { query: { ...PAGE, abandoned: 'true' } }],
  'POST /abandoned-rooms/:number/restore': [
    { params: { number: '{abandonedNumber}' }, json: { name: '{user}', as: '{newName}' } },
  ],
  'DELETE /abandoned-rooms/:number': [{ params: { number: '{abandonedNumber}' } }],
  'POST /people/:name/password': [{}, { json: { days: 1, revokeAll: true, removeFactor: true } }],
  'POST /people/:name/purge': [{ since: '2020-01-01' }, {}].map((json) => ({
    params: { name: '{user}' },
    json,
    before: ['react|{messageNumber}|👍', 'hook|#{room}|{hookName}|{newCode}'],
  })),
  'POST /webhooks': [{}, { json: { room: '{room}', name: '{hookName}', strict: true } }],
  'POST /people/:name/export': [
    { params: { name: '{user}' }, json: { after: 0 }, before: ['3|#{room}|hello'] },
  ],
  'POST /people/:name/dry-run': [
    { params: { name: '{user}' }, json: { command: 'purge', since: '2020-01-01' } },
    { params: { name: '{user}' }, json: { command: 'delete', withMessages: true } },
    { params: { name: '{user}' }, json: { command: 'delete-messages', in: '{room}' } },
  ],
  'POST /people/:name/unban': [{ before: [['/people/{member}/ban']] }],
  'POST /people/:name/unsay': [
    { params: { name: '{user}' }, before: ['3|#{room}|hello', ['/people/{user}/ban']] },
  ],
  'DELETE /people/:name/admin': [{ before: [['/people/{member}/admin']] }],
  'POST /people/:name/guest': [{ admitsGuest: true }],
  'POST /bots': [{}, { json: { name: '{member}', convert: true } }],
  'POST /invitations': [
    { json: INVITATION },
    { json: { ...INVITATION, guest: '{room}' }, admitsGuest: true },
  ],
  'POST /invitations/each': [{ json: { to: '{newName}@example.com', days: 7, note: 'a' } }],
  'POST /password-links': [{ json: { names: ['ann'], again: true } }],
  'POST /login/only': [{ json: { only: 'groups=chat' } }],
  'POST /login/secret': [{ json: { secret: 'a' } }],
  'POST /login/unlink': [{ json: { name: '', all: true } }],
  'POST /messages/count': [{ json: { before: '2020-01-01' } }],
  'DELETE /webhooks/:room/:name': [{ before: ['hook|#{room}|{member}|{newCode}'] }],

  'POST /import': [{ json: BATCH }],
  'POST /import/people': [
    { json: PEOPLE },
    { json: { ...PEOPLE, asGuests: true }, refusal: /sign-up is open/ },
  ],
  'POST /import/ticket': [{ json: { id: TOKEN, account: ACCOUNT } }],
  'GET /import/lines': [{ query: { origin: '{newCode}', after: '0' }, before: IMPORTED }],
  'POST /import/undo': [{ json: { from: 'a', origins: ['{newCode}'] }, before: IMPORTED }],
  'POST /import/revoke': [
    {
      json: {
        origin: '{newCode}',
        members: [{ account: ACCOUNT, rank: 'none' }],
        closes: true,
        archives: true,
      },
      before: IMPORTED,
    },
  ],
};
