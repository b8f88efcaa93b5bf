/* Checks each request that `requestLine` can build against the node's parser. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseLine } from '../../src/chat/protocol/requests.ts';
import { decodeDeviceText, escapeText } from '../../src/chat/text/visible-text.ts';
import {
  historyLine,
  requestLine,
  type RequestFields,
  type RequestLine,
} from '../../src/client/request-lines.ts';

const CLIENT = 'client-0123456789abcdef';
const CODE = 'c'.repeat(32);
const UPLOAD = 'a'.repeat(32);
const SEED = 'A'.repeat(32);
const PUSH = { address: 'https://push.example.com/a', key: `B${'A'.repeat(86)}`, auth: 'A'.repeat(22) };
const TIME = '2030-01-02T03:04:05.000Z';
const WHEN = { kind: 'once', dueMs: Date.parse(TIME) };
const LOGIN = requestLine('log-in', 'ann123', 'secret');
const LOGGED_IN = { kind: 'login', id: 'ann123', password: 'secret' };

/** Returns the request in a line, or the query that it wraps. */
function parse(line: RequestLine): object {
  const { request } = parseLine(line, { maxPatternLength: 100 });
  return request.kind === 'query' ? request.query : request;
}

/** The fields of a request, and what the parser must find. The `kind` is the word, unless it is given. */
type Case<Word extends keyof RequestFields> = readonly [fields: RequestFields[Word], parsed: object];

// prettier-ignore
const CASES: { readonly [Word in keyof RequestFields]: readonly [Case<Word>, ...Case<Word>[]] } = {
  hello: [[[CLIENT, 7, 'device'], { clientId: CLIENT, floor: 7, as: 'device' }]],
  flags: [[['on'], {}]],
  queue: [[['on'], {}]],
  beats: [[['on'], { isOn: true }], [['off'], { isOn: false }]],
  agent: [[['bot'], { name: 'bot' }]],
  replaces: [[[CLIENT], { clientId: CLIENT }]],
  expect: [[['ann123'], { id: 'ann123' }]],
  credit: [[[7, 'all'], { lines: 7, all: true }], [[0], { lines: 0, all: false }]],
  acknowledge: [[[7], { message: 7 }]],
  bye: [[[], {}]],

  'create-account': [[['ann', 'secret'], { kind: 'create', name: 'ann', password: 'secret' }]],
  register: [[[CODE, 'ann', 'secret'], { code: CODE, name: 'ann', password: 'secret' }]],
  'log-in': [
    [['ann123'], { ...LOGGED_IN, password: null }],
    [['ann123', 'old', 'new'], { ...LOGGED_IN, password: 'old|new' }],
  ],
  vouch: [[['ticket', CODE], { ticket: 'ticket', code: CODE }]],
  link: [[
    ['ticket', CODE, 'ann123', 'secret'],
    { kind: 'vouch', ticket: 'ticket', code: CODE, owner: { id: 'ann123', password: 'secret' } },
  ]],
  otp: [[['123456', LOGIN], { ...LOGGED_IN, factor: { use: 'otp', code: '123456' } }]],
  enrol: [[[SEED, '123456', LOGIN], { ...LOGGED_IN, factor: { use: 'enrol', seed: SEED, code: '123456' } }]],
  unenrol: [[['123456', LOGIN], { ...LOGGED_IN, factor: { use: 'unenrol', code: '123456' } }]],
  'move-factor': [[
    ['654321', SEED, '123456', LOGIN],
    { ...LOGGED_IN, oldCode: '654321', factor: { seed: SEED, code: '123456' } },
  ]],
  pass: [[[CODE], { kind: 'make-pass', code: CODE }]],
  enter: [[['ann123', CODE], { id: 'ann123', code: CODE }]],
  verify: [[['secret'], { password: 'secret' }], [[], { password: null }]],
  password: [[['old', 'new'], { kind: 'change-password', typed: 'old|new' }]],
  mail: [[['ann@example.com'], { typed: 'ann@example.com' }]],
  'sign-ins': [[[], {}]],
  'end-sign-in': [[['0123456789abcdef'], { id: '0123456789abcdef' }]],
  'sign-out': [
    [['others'], { whom: 'others' }],
    [['clients', CLIENT, CODE], { whom: 'clients', clientIds: [CLIENT, CODE] }],
  ],
  apps: [[[], {}]],
  app: [[['phone', CODE], { name: 'phone', code: CODE }]],
  unapp: [[['phone'], { name: 'phone' }]],
  invitation: [[[CODE], { code: CODE }]],
  welcome: [[[], {}]],
  'list-accounts': [[['a.*'], { kind: 'list', pattern: 'a.*' }]],
  'read-mailbox': [[['ann123'], { kind: 'collect', id: 'ann123' }]],
  'delete-account': [[['ann123'], { kind: 'delete', id: 'ann123' }]],

  who: [[['on'], { watch: 'on' }]],
  people: [[['ann', '7'], { words: 'ann', after: 7 }], [['', '7'], { words: '', after: 7 }]],
  profile: [[['status', 'busy'], { part: 'status', words: 'busy' }]],
  picture: [[[UPLOAD], { ids: [UPLOAD] }]],
  blocked: [[[], {}]],
  block: [[['ann'], { name: 'ann' }]],
  unblock: [[['ann'], { name: 'ann' }]],
  'user-groups': [[[], {}]],
  'user-group': [[['oncall', 'ann', 'yes'], { userGroup: 'oncall', name: 'ann', isMember: true }]],

  rooms: [[['#a'], { room: '#a' }]],
  create: [
    [['#a', undefined, 'all'], { kind: 'found', room: '#a', entry: 'open', shows: 'all' }],
    [
      ['#Büro', 'invited', undefined, 'name=#office'],
      { kind: 'found', room: '#office', displayName: 'Büro', entry: 'invited' },
    ],
  ],
  talk: [[['ann,ben'], { names: ['ann', 'ben'] }]],
  join: [[['#a'], { room: '#a' }]],
  leave: [[['#a'], { room: '#a' }]],
  room: [
    [['#a', 'name', '#b'], { room: '#a', setting: 'name', to: '#b' }],
    [['#a', 'entry', 'invited'], { setting: 'entry', to: 'invited' }],
    [['#a', 'shows', 'joining'], { setting: 'shows', to: 'joining' }],
    [['#a', 'writes', 'nobody'], { setting: 'writes', to: 'nobody' }],
    [['#a', 'topics', 'operators'], { setting: 'topics', to: 'operators' }],
  ],
  topic: [[['#a', 'hi'], { room: '#a', topic: 'hi' }]],
  members: [[['#a'], { room: '#a' }]],
  outsiders: [[['#a'], { room: '#a' }]],
  invite: [[['#a', 'ann'], { room: '#a', name: 'ann' }]],
  add: [[['#a', 'ann'], { room: '#a', name: 'ann' }]],
  remove: [[['#a', 'ann'], { room: '#a', name: 'ann' }]],
  owner: [[['#a', 'ann'], { kind: 'hand-on', room: '#a', name: 'ann' }]],
  rank: [[['#a', 'ann', 'speaker'], { room: '#a', name: 'ann', rank: 'speaker' }]],
  hooks: [[['#a'], { room: '#a' }]],
  hook: [[['#a', 'ci', CODE], { room: '#a', name: 'ci', code: CODE }]],
  unhook: [[['#a', 'ci'], { room: '#a', name: 'ci' }]],

  send: [[['ann', 'hi'], { to: 'ann', text: 'hi' }]],
  notice: [[['ann', 'hi'], { to: 'ann', text: 'hi' }]],
  reply: [[[7, 'hi'], { message: 7, text: 'hi' }]],
  comment: [[[7, 'hi'], { message: 7, text: 'hi' }]],
  seen: [[[7, requestLine('send', 'ann', 'hi')], { kind: 'send', seenUpTo: 7, to: 'ann', text: 'hi' }]],
  edit: [[[7, 'hi'], { message: 7, text: 'hi' }]],
  delete: [[[7], { kind: 'erase', message: 7 }]],
  react: [[[7, '👍'], { message: 7, emoji: '👍' }]],
  unreact: [[[7, '👍'], { message: 7, emoji: '👍' }]],
  pin: [[[7], { message: 7 }]],
  unpin: [[[7], { message: 7 }]],
  upload: [[[7], { bytes: 7 }]],
  file: [[['ann', UPLOAD, 'hi'], { to: 'ann', id: UPLOAD, caption: 'hi' }]],
  answer: [[[7, UPLOAD, 'hi'], { message: 7, id: UPLOAD, caption: 'hi' }]],
  files: [[['reply=7', UPLOAD, 'hi'], { target: { message: 7 }, ids: [UPLOAD], caption: 'hi' }]],
  attachment: [[[7], { message: 7 }]],
  'file-key': [[[], {}]],
  quota: [[[], {}]],

  history: [
    [['#a', 9], { conversation: '#a', query: { direction: 'before', max: 9 } }],
    [['#a', 'after', 7, 9], { conversation: '#a', query: { direction: 'after', from: 7, max: 9 } }],
  ],
  show: [[[7], { message: 7 }]],
  thread: [[[7, '9'], { message: 7, after: 9 }]],
  replies: [[['#a', 7, 9], { conversation: '#a', first: 7, last: 9 }]],
  reactions: [[['#a', 7, 9], { conversation: '#a', between: { first: 7, last: 9 } }]],
  pins: [[['#a'], { conversation: '#a' }]],
  search: [[['tea', '#a', '7'], { terms: { words: ['tea'] }, conversation: '#a', below: 7 }]],
  find: [[['tea', '#a', '9-7'], { terms: { words: ['tea'] }, conversation: '#a', before: { id: 7 } }]],
  preview: [[[requestLine('pins', '#a')], { query: { kind: 'pins' }, args: { conversation: '#a' } }]],

  chats: [[['nowait'], { noWait: true }]],
  activity: [[['watch', 7, 'nowait'], { watch: true, below: 7, noWait: true }]],
  'activity-unread': [[[7, 'nowait'], { below: 7, noWait: true }]],
  threads: [[[7, 'nowait'], { below: 7, noWait: true }], [[undefined, 'nowait'], { noWait: true }]],
  read: [[['#a', 7, 'seen'], { conversation: '#a', message: 7, seen: true }]],
  unread: [[[7], { message: 7 }]],
  'activity-read': [[[7, 'only'], { message: 7, only: true }]],
  'thread-read': [[[7, 9], { thread: 7, message: 9 }]],
  mute: [[[7, 'yes'], { message: 7, muted: true }]],
  follow: [[[7, 'no'], { message: 7, follows: false }]],
  notify: [[['#a', 'mentions'], { conversation: '#a', level: 'mentions' }]],
  star: [[['#a', 'yes'], { conversation: '#a', star: true }]],
  section: [[['#a', 'Work'], { conversation: '#a', name: 'Work' }]],
  close: [[['ann', 7], { conversation: 'ann', message: 7 }]],
  'push-key': [[[], {}]],
  push: [[[PUSH.address, PUSH.key, PUSH.auth], PUSH]],
  unpush: [[[PUSH.address], { address: PUSH.address }]],

  later: [[[], {}]],
  save: [[[7], { message: 7 }]],
  remind: [[[TIME, 7, 'hi'], { when: WHEN, message: 7, text: 'hi' }], [[TIME, '', 'hi'], { text: 'hi' }]],
  schedule: [[['#a', TIME, 'hi'], { to: '#a', when: WHEN, text: 'hi' }]],
  'later-change': [[[7, TIME, 'hi'], { number: 7, when: WHEN, text: 'hi' }]],
  'later-drop': [[[7], { number: 7 }]],

  administration: [[['audit'], { list: 'audit' }], [['members', '#a'], { list: 'members', room: '#a' }]],
  admin: [
    [['ban', 'ann', 'spam'], administer({ kind: 'ban', name: 'ann', note: 'spam' })],
    [['unban', 'ann'], administer({ kind: 'unban', name: 'ann' })],
    [['password-link', 'ann'], administer({ kind: 'password-link', name: 'ann' })],
    [['invite', CODE, 'Ann'], administer({ kind: 'invite', code: CODE, note: 'Ann' })],
    [['invite-guest', CODE, '#a', 'Ann'], administer({ code: CODE, guestRoom: '#a', note: 'Ann' })],
    [['invite-team', CODE, 'ann@example.com'], administer({ seed: CODE, addresses: ['ann@example.com'] })],
    [['revoke', 7], administer({ kind: 'revoke', invitation: 7 })],
    [['owner', '#a', 'ann'], administer({ kind: 'owner', room: '#a', name: 'ann' })],
    [['unhook', '#a', 'ci'], administer({ kind: 'unhook', room: '#a', name: 'ci' })],
  ],
};

function administer(action: object): object {
  return { kind: 'administer', action };
}

describe('requestLine', () => {
  it.each(Object.keys(CASES) as (keyof RequestFields)[])(
    'puts each field of %s where a node reads it',
    (word) => {
      for (const [fields, parsed] of CASES[word])
        expect(parse(requestLine(word, ...fields))).toMatchObject({ kind: word, ...parsed });
    },
  );

  it('keeps an escaped text whole, with its bars, backslashes and line breaks', async () => {
    const texts = fc
      .string({ unit: fc.constantFrom('|', '\\', '\n', '\t', 'n', '7', ' ', 'ä'), maxLength: 12 })
      .map((it) => `a${it}z`);

    await fc.assert(
      fc.property(texts, (text) => {
        const escaped = escapeText(text);
        const lines = [
          requestLine('send', 'ann', escaped),
          requestLine('notice', 'ann', escaped),
          requestLine('seen', 9, requestLine('reply', 7, escaped)),
          requestLine('comment', 7, escaped),
          requestLine('edit', 7, escaped),
          requestLine('topic', '#a', escaped),
          requestLine('file', 'ann', UPLOAD, escaped),
          requestLine('answer', 7, UPLOAD, escaped),
          requestLine('files', 'ann', UPLOAD, escaped),
          requestLine('remind', TIME, '', escaped),
          requestLine('schedule', '#a', TIME, escaped),
          requestLine('later-change', 7, TIME, escaped),
        ];

        for (const line of lines) {
          const parsed: { text?: string; topic?: string; caption?: string } = parse(line);
          expect(line).not.toContain('\n');
          expect(decodeDeviceText(parsed.text ?? parsed.topic ?? parsed.caption ?? ''), line).toBe(text);
        }
      }),
    );
  });
});

describe('historyLine', () => {
  it('names the direction only together with a message', () => {
    expect(historyLine('#a', 'after', 0, 9)).toBe('history|#a|after|0|9');
    expect(historyLine('#a', 'before', undefined, 9)).toBe('history|#a|9');
  });
});
