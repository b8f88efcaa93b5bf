/* The calls of Slack's and Mattermost's APIs that add no post: lookups, edits, a test and the logout. */

import type { Entry, Group } from '../flood.ts';
import { httpEntry, httpSize, type HttpRequest } from './http-requests.ts';
import { ATTACHMENTS, SLACK_MESSAGE } from './slack-message.ts';

/** A post of the webhook, and its room. */
interface Target {
  readonly ts: string;
  readonly room: string;
}

/** An entry that has a webhook's code as its bearer token. */
const call = (name: string, request: (target: Target) => HttpRequest): Entry =>
  httpEntry(
    name,
    ({ secret }) => {
      const [code = '', ts = '1700000000.000001', room = 'missing'] = secret.split(' ');
      return { ...request({ ts, room }), headers: code === '' ? {} : { authorization: `Bearer ${code}` } };
    },
    { needs: 'code and post' },
  );

/** One of Mattermost's routes, with its parameters filled in. A `ts` ends with the number of its post. */
const mattermost = (method: string, route: string, content: HttpRequest['content'] = 'nothing'): Entry =>
  call(`${method} /api/v4${route}`, ({ ts, room }) => {
    const postId = `p${ts.split('.')[1]!.padStart(25, '0')}`;
    const path = route.replace(':team', 'acme').replace(':channel', room).replace(':post', postId);
    return { path: `/api/v4${path}`, content };
  });

const EDIT = { json: { message: 'a', props: { attachments: ATTACHMENTS } } };
const EDITS = [
  call('POST /api/:method, chat.update', ({ ts }) => ({
    path: '/api/chat.update',
    content: { json: { ...SLACK_MESSAGE, ts } },
  })),
  mattermost('PUT', '/posts/:post', EDIT),
  mattermost('PUT', '/posts/:post/patch', EDIT),
];

const ENTRIES: readonly Entry[] = [
  httpEntry('POST /api/:method, api.test', () => ({ path: '/api/api.test', content: { json: { a: 'a' } } })),
  call('POST /api/:method, conversations.list', () => ({
    path: '/api/conversations.list',
    content: { json: { types: 'public_channel', limit: 1, cursor: '', exclude_archived: true } },
  })),
  mattermost('GET', '/teams/name/:team'),
  mattermost('GET', '/teams/name/:team/channels/name/:channel'),
  mattermost('GET', '/teams/:team/channels/name/:channel'),
  mattermost('POST', '/users/logout'),
  ...EDITS,
];

/** These share their limits and their reading of bodies with posts, whose group tries all other choices. */
export const TOKEN_CALLS: Group = {
  name: 'lookups and edits',
  credentials: ['valid', 'any invalid'],
  bodies: ['ordinary', 'malformed', 'large'],
  paces: ['one each', 'abandoned'],
  senders: ['one'],
  troubles: ['no trouble'],
  size: httpSize,
  hardest: [],
  entries: () => ENTRIES,
  maxCommands: 260,
};
