import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ReferenceState } from './reference-state.ts';

/**
 * The commands that the model executes, with the version of the rules that introduced each. These are all
 * that send or deliver messages, or change who may read them or who is logged in. Other commands need no
 * entry, because the model takes their results from the real state machine.
 */
const SINCE_VERSION = {
  ...introducedIn(1, ['create', 'login', 'logout', 'delete', 'hello']),
  ...introducedIn(1, ['send', 'collect', 'delivered', 'acknowledge']),
  ...introducedIn(2, [
    'hello-device',
    'clock',
    'trim',
    'configure',
    'edit',
    'erase',
    'read',
    'block',
    'unblock',
  ]),
  ...introducedIn(2, ['found', 'join', 'leave', 'topic', 'invite', 'remove', 'hand-on']),
  ...introducedIn(3, ['change-password', 'choose-password', 'register', 'enter', 'operate']),
  ...introducedIn(4, ['reply', 'notice', 'file', 'pin', 'unpin', 'hook', 'unhook', 'post']),
  ...introducedIn(4, ['room', 'rank', 'welcome', 'attach']),
  ...introducedIn(5, ['unread', 'unsay', 'limit-chat', 'talk', 'answer']),
  ...introducedIn(5, ['app', 'unapp', 'log-in-app', 'vouch', 'renew-password']),
  ...introducedIn(5, ['bring', 'bring-people', 'unbring', 'rest']),
  ...introducedIn(6, ['comment', 'files', 'depart', 'revoke-imported']),
  ...introducedIn(7, ['administer', 'delete-before']),
  ...introducedIn(8, ['add', 'edit-post']),
  ...introducedIn(9, ['purge-step']),
  ...introducedIn(10, ['sign-out']),
  ...introducedIn(11, ['save', 'schedule', 'remind', 'later-change', 'later-drop', 'fire']),
  ...introducedIn(13, ['alarm', 'alarm-message']),
};
type Known = Extract<CommandBody, { readonly kind: keyof typeof SINCE_VERSION }>;

/** Commands that only nodes may submit. */
const NODE_COMMANDS = [
  'operate',
  'post',
  'edit-post',
  'unsay',
  'delete-before',
  'purge-step',
  'limit-chat',
  'bring',
  'bring-people',
  'unbring',
  'revoke-imported',
  'rest',
  'depart',
  'fire',
  'alarm',
  'alarm-message',
] as const;
export type NodeCommandBody = Extract<Known, { readonly kind: (typeof NODE_COMMANDS)[number] }>;

function introducedIn<const Kind extends CommandBody['kind']>(version: number, kinds: readonly Kind[]) {
  return Object.fromEntries(kinds.map((kind) => [kind, version])) as Readonly<Record<Kind, number>>;
}

export const isKnown = (body: CommandBody): body is Known => Object.hasOwn(SINCE_VERSION, body.kind);

export const isNodeCommand = (body: CommandBody): body is NodeCommandBody =>
  (NODE_COMMANDS as readonly string[]).includes(body.kind);

/** The version of the rules in force. */
export function versionOf({ conversations, quotas }: ReferenceState): number {
  if (conversations === null) return 1;
  if (quotas === null) return 2;
  if (conversations.hasVersion13) return 13;
  if (conversations.hasVersion12) return 12;
  if (conversations.hasVersion11) return 11;
  if (conversations.hasVersion10) return 10;
  if (conversations.hasVersion9) return 9;
  if (conversations.hasVersion8) return 8;
  if (conversations.hasVersion7) return 7;
  if (conversations.departing !== null) return 6;
  return conversations.hasVersion5 ? 5 : conversations.hasVersion4 ? 4 : 3;
}

/** Whether this version of the rules supports the command and all its values. */
export const isSupportedBy = (version: number, body: Known): boolean =>
  SINCE_VERSION[body.kind] <= version &&
  (version >= 5 || !isOfVersion5(body)) &&
  (version >= 6 || !isOfVersion6(body)) &&
  (version >= 7 || !isOfVersion7(body)) &&
  (version >= 8 || !isOfVersion8(body)) &&
  (version >= 11 || !('seenUpTo' in body) || body.seenUpTo === undefined);

/** Whether a post uses a field from version 8. */
const isOfVersion8 = (body: Known): boolean =>
  body.kind === 'post' && (body.moreTexts ?? body.pendingId) !== undefined;

/** Whether a post uses a field from version 7. */
const isOfVersion7 = (body: Known): boolean =>
  body.kind === 'post' && (body.roomIndex ?? body.thread ?? body.parts ?? body.ticket) !== undefined;

/** Whether an older command uses a value or field from version 6. */
const isOfVersion6 = (body: Known): boolean =>
  (body.kind === 'bring' && (body.isLate ?? body.displayName ?? body.comments) !== undefined) ||
  (body.kind === 'found' && body.displayName !== undefined) ||
  (body.kind === 'room' && body.setting === 'display');

/** Whether an older command uses a value from version 5. */
const isOfVersion5 = (body: Known): boolean =>
  (body.kind === 'room' && (body.setting === 'writes' || body.setting === 'topics')) ||
  (body.kind === 'rank' && body.rank === 'speaker') ||
  (body.kind === 'read' && body.seen);
