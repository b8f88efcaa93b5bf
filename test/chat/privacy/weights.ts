/* How often a generated run has each kind of command and query. */

import { QUERIES, type CommandBody } from '../../../src/chat/commands/index.ts';
import type { QueryKind } from '../all-queries.ts';
import type { QueryStep } from './run.ts';

type Kind = CommandBody['kind'];
type Weights<Key extends string> = Readonly<Partial<Record<Key, number>>>;

export const WRITES: Weights<Kind> = {
  send: 5,
  reply: 6,
  comment: 2,
  edit: 7,
  topic: 3,
  notice: 1,
  erase: 1,
  file: 2,
  files: 1,
  answer: 1,
  react: 3,
  pin: 3,
};
export const WRITES_BEFORE_VERSION_4: Weights<Kind> = { send: 4, edit: 6, topic: 1, erase: 1 };
export const BURSTS: Weights<Kind> = { send: 6, reply: 3, comment: 2, edit: 3, topic: 1, file: 1 };
/** The observer's commands that filter what it is sent, or that name a message which may be hidden. */
export const OWN_COMMANDS: Weights<Kind> = {
  send: 3,
  reply: 5,
  comment: 1,
  edit: 1,
  erase: 1,
  react: 1,
  pin: 1,
  collect: 1,
  unread: 3,
  read: 1,
  mute: 1,
  follow: 3,
  notify: 1,
  'activity-read': 1,
  'thread-read': 1,
  close: 1,
};
/** Queries that filter by content are frequent, and those about accounts are rare. A new one gets 4. */
export const QUERY_WEIGHTS: Weights<QueryKind> = {
  ...Object.fromEntries(QUERIES.filter(({ kind }) => kind !== 'preview').map(({ kind }) => [kind, 4])),
  search: 36,
  find: 18,
  activity: 15,
  history: 9,
  thread: 9,
  replies: 9,
  show: 6,
  threads: 6,
  pins: 6,
  reactions: 6,
  list: 1,
  administration: 1,
  apps: 1,
  'sign-ins': 1,
  members: 1,
  outsiders: 1,
  hooks: 1,
  upload: 1,
  quota: 1,
  'file-key': 1,
  attachment: 2,
  blocked: 1,
  'user-groups': 1,
  who: 1,
  people: 1,
  'push-key': 1,
};
export const QUERY_STYLES: Weights<QueryStep['as']> = {
  direct: 12,
  late: 12,
  program: 4,
  person: 3,
  anonymous: 1,
};
