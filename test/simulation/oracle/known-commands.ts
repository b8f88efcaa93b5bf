import type { CommandBody } from '../../../src/chat/commands/index.ts';

/**
 * What the model carries out, by the version of the rules that began with it: all that sends or delivers messages, or changes who may read
 * them or who is logged in. A new command that does nothing of the kind needs no line here: it comes to what the machine says.
 */
const SINCE = {
  ...since(1, ['create', 'login', 'logout', 'delete', 'hello']),
  ...since(1, ['send', 'collect', 'delivered', 'acknowledge']),
  ...since(2, ['hello-device', 'clock', 'trim', 'configure', 'edit', 'erase', 'read', 'block', 'unblock']),
  ...since(2, ['found', 'join', 'leave', 'topic', 'invite', 'remove', 'hand-on']),
  ...since(3, ['change-password', 'choose-password', 'register', 'enter', 'operate']),
  ...since(4, ['reply', 'notice', 'file', 'pin', 'unpin', 'hook', 'unhook', 'post']),
  ...since(4, ['room', 'rank', 'welcome', 'attach']),
  ...since(5, ['unread', 'unsay', 'limit-chat', 'talk', 'answer']),
  ...since(5, ['app', 'unapp', 'log-in-app', 'vouch', 'renew-password']),
  ...since(5, ['bring', 'bring-people', 'unbring', 'rest']),
  ...since(6, ['comment', 'files', 'depart', 'revoke-imported']),
};
type Known = Extract<CommandBody, { readonly kind: keyof typeof SINCE }>;

/** What only nodes may submit. */
const OF_NODES = [
  'operate',
  'post',
  'unsay',
  'limit-chat',
  'bring',
  'bring-people',
  'unbring',
  'revoke-imported',
  'rest',
  'depart',
] as const;
export type OfNode = Extract<Known, { readonly kind: (typeof OF_NODES)[number] }>;

function since<const Kind extends CommandBody['kind']>(version: number, kinds: readonly Kind[]) {
  return Object.fromEntries(kinds.map((kind) => [kind, version])) as Readonly<Record<Kind, number>>;
}

export const isKnown = (body: CommandBody): body is Known => Object.hasOwn(SINCE, body.kind);

export const isOfNode = (body: CommandBody): body is OfNode =>
  (OF_NODES as readonly string[]).includes(body.kind);

/** Whether the command, and every word in it, is one of this version of the rules. */
export const isReadBy = (version: number, body: Known): boolean =>
  SINCE[body.kind] <= version && (version >= 5 || !isNewer(body)) && (version >= 6 || !isOfVersion6(body));

/** Words and fields of version 6 in older commands. */
const isOfVersion6 = (body: Known): boolean =>
  (body.kind === 'bring' && (body.isLate ?? body.displayName ?? body.comments) !== undefined) ||
  (body.kind === 'found' && body.displayName !== undefined) ||
  (body.kind === 'room' && body.setting === 'display');

/** Words of version 5 in older commands. */
const isNewer = (body: Known): boolean =>
  (body.kind === 'room' && (body.setting === 'writes' || body.setting === 'topics')) ||
  (body.kind === 'rank' && body.rank === 'speaker') ||
  (body.kind === 'read' && body.seen);
