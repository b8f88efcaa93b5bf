/*
 * Builds the request lines of the pipe protocol (docs/reference/protocol.md), for the page, the client
 * library, the terminal and IRC. `requestLine('notify', '#lobby', 'none')` returns `notify|#lobby|none`.
 *
 * The commands are a table of types, and not a function each, so that they add nothing to the page's size.
 */

declare const brand: unique symbol;

/** A request, without its tag and line break. The page's session sends no other string. */
export type RequestLine = string & { readonly [brand]: true };

/** A field that is left out of the line, with its `|`, if it is undefined. */
type Optional<Field> = Field | undefined;
type YesOrNo = 'yes' | 'no';

/** The setting of a room, and its new value. `display` is the display name. */
export type RoomChange =
  | [setting: 'name' | 'display', name: string]
  | [setting: 'entry', entry: 'open' | 'invited']
  | [setting: 'shows', history: 'all' | 'joining']
  | [setting: 'writes', writers: 'all' | 'operators' | 'nobody']
  | [setting: 'topics', setters: 'all' | 'operators'];

export type ProfilePart = 'name' | 'status' | 'until' | 'away' | 'quiet' | 'hours' | 'bot';

/** The fields of each request, in their order. A field that holds a `RequestLine` makes its word a prefix. */
export interface RequestFields {
  // The connection.
  hello: [clientId: string, floor: number, kind?: Optional<'device'>];
  flags: ['on'];
  queue: ['on'];
  beats: ['on' | 'off'];
  agent: [name: string];
  replaces: [clientId: string];
  expect: [accountId: string];
  credit: [lines: number, skipsNone?: Optional<'all'>];
  acknowledge: [upTo: number];
  bye: [];

  // Accounts and logins.
  'create-account': [name: string, password?: Optional<string>];
  register: [invitation: string, name: string, password?: Optional<string>];
  'log-in': [accountId: string, password?: Optional<string>, newPassword?: Optional<string>];
  vouch: [ticket: string, code: string];
  link: [ticket: string, code: string, accountId: string, password: string];
  otp: [code: string, login: RequestLine];
  enrol: [seed: string, code: string, login: RequestLine];
  unenrol: [code: string, login: RequestLine];
  'move-factor': [oldCode: string, seed: string, code: string, login: RequestLine];
  pass: [code: string];
  enter: [accountId: string, code: string];
  verify: [password?: string];
  password: [current: string, next: string];
  mail: [address: string];
  'sign-ins': [];
  'end-sign-in': [id: string];
  'sign-out': ['others'] | ['clients', ...clientIds: string[]];
  apps: [];
  app: [name: string, code: string];
  unapp: [name: string];
  invitation: [code: string];
  welcome: [];
  'list-accounts': [pattern?: Optional<string>];
  'read-mailbox': [accountId: string];
  'delete-account': [accountId: string];

  // People.
  who: [subscribe?: 'on'];
  people: [words: string, cursor?: Optional<string>];
  profile: [part: ProfilePart, value: string];
  picture: [upload: string];
  blocked: [];
  block: [name: string];
  unblock: [name: string];
  'user-groups': [];
  'user-group': [group: string, name: string, isMember: YesOrNo];

  // Rooms. `all` shows new members the whole history.
  rooms: [room?: string];
  create: [
    room: string,
    entry?: Optional<'open' | 'invited'>,
    history?: Optional<'all'>,
    address?: Optional<`name=${string}`>,
  ];
  talk: [commaSeparatedNames: string];
  join: [room: string];
  leave: [room: string];
  room: [room: string, ...RoomChange];
  topic: [room: string, text: string];
  members: [room: string];
  outsiders: [room: string];
  invite: [room: string, name: string];
  add: [room: string, name: string];
  remove: [room: string, name: string];
  owner: [room: string, name: string];
  rank: [room: string, name: string, rank: 'operator' | 'speaker' | 'member' | 'banned' | 'none'];
  hooks: [room: string];
  hook: [room: string, name: string, code: string];
  unhook: [room: string, name: string];

  // Messages. `comment` is a reply that stays in its thread, and `answer` is a reply with a file.
  send: [to: string, text: string];
  notice: [to: string, text: string];
  reply: [message: number, text: string];
  comment: [message: number, text: string];
  seen: [upTo: number, post: RequestLine];
  edit: [message: number, text: string];
  delete: [message: number];
  react: [message: number, emoji: string];
  unreact: [message: number, emoji: string];
  pin: [message: number];
  unpin: [message: number];
  upload: [bytes: number];
  file: [to: string, upload: string, caption: string];
  answer: [message: number, upload: string, caption: string];
  files: [target: string, commaSeparatedUploads: string, caption: string];
  attachment: [message: number];
  'file-key': [];
  quota: [];

  // History. `preview` extends a query to the open rooms that the user has not joined.
  history:
    | [conversation: string, count: number]
    | [conversation: string, direction: 'before' | 'after', message: number, count: number];
  show: [message: number];
  thread: [message: number, cursor?: Optional<string>];
  replies: [conversation: string, from: number, to: number];
  reactions: [conversation: string, from: number, to?: number];
  pins: [conversation: string];
  search: [words: string, conversation: string, cursor: string];
  find: [words: string, conversation: string, cursor: string];
  preview: [query: RequestLine];

  // What the user has read, and wants to be notified of.
  chats: [wait?: 'nowait'];
  activity: ['watch', below: Optional<number>, 'nowait'];
  'activity-unread': [below: Optional<number>, 'nowait'];
  threads: [below: Optional<number>, 'nowait'];
  read: [conversation: string, upTo: number, clearsUnread?: Optional<'seen'>];
  unread: [message: number];
  'activity-read': [upTo: number, only?: Optional<'only'>];
  'thread-read': [message: number, upTo: number];
  mute: [message: number, isMuted: YesOrNo];
  follow: [message: number, follows: YesOrNo];
  notify: [conversation: string, level: 'all' | 'mentions' | 'none'];
  star: [conversation: string, isStarred: YesOrNo];
  section: [conversation: string, section: string];
  close: [conversation: string, upTo: number];
  'push-key': [];
  push: [endpoint: string, key: string, auth: string];
  unpush: [endpoint: string];

  // Later: saved messages, reminders and scheduled posts.
  later: [];
  save: [message: number];
  remind: [when: string, message: number | '', text: string];
  schedule: [to: string, when: string, text: string];
  'later-change': [item: number, when: string, text: string];
  'later-drop': [item: number];

  // Administration.
  administration:
    [list?: 'people' | 'rooms' | 'invitations' | 'webhooks' | 'audit' | 'limits'] | ['members', room: string];
  admin:
    | ['ban', name: string, reason: string]
    | ['unban' | 'password-link', name: string]
    | ['invite', code: string, note: string]
    | ['invite-guest', code: string, room: string, note: string]
    | ['invite-team', seed: string, commaSeparatedAddresses: string]
    | ['revoke', invitation: number]
    | ['owner' | 'unhook', room: string, name: string];
}

/** The oldest commands have a number instead of a word. */
const NUMBERS: { readonly [Word in keyof RequestFields]?: number } = {
  'log-in': 0,
  'create-account': 1,
  'list-accounts': 2,
  send: 3,
  'read-mailbox': 4,
  'delete-account': 5,
  acknowledge: 6,
};

/**
 * Joins a request's fields as they are. The caller escapes a text (`escapeText`), and keeps `|` out of all
 * fields but the last.
 */
export const requestLine = <Word extends keyof RequestFields>(
  word: Word,
  ...fields: RequestFields[Word]
): RequestLine => rawLine([NUMBERS[word] ?? word, ...fields].filter((it) => it !== undefined).join('|'));

/** Requests `count` lines of a conversation next to the message `from`. Without one, it is the newest. */
export const historyLine = (
  conversation: string,
  direction: 'before' | 'after',
  from: number | undefined,
  count: number,
): RequestLine =>
  from === undefined
    ? requestLine('history', conversation, count)
    : requestLine('history', conversation, direction, from, count);

/** Accepts a whole line unchecked: one that a user has typed, or that was stored or sent before. */
export const rawLine = (line: string): RequestLine => line as RequestLine;
