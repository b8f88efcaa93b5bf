/* Restricts generated commands to those that the twins can play, and that the reference model knows. */

import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { Action } from '../../../src/chat/commands/administration/admin-actions.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { OBSERVER, PASSWORD_HASH, PUSH_KEY } from './run.ts';

/** Whether the observer could not log in again. The property in `omissions` covers such commands. */
export function locksOutObserver(body: CommandBody): boolean {
  if (body.kind === 'delete') return body.id === `${OBSERVER}123`;
  if (body.kind === 'administer') return body.action.kind === 'ban' && body.action.name === OBSERVER;
  if (body.kind === 'operate' && body.command.kind === 'require-sso') return true;
  if (body.kind !== 'operate' || !('name' in body.command)) return false;
  return body.command.name === OBSERVER && ['ban', 'delete', 'reset', 'add-bot'].includes(body.command.kind);
}

export const withKnownPassword = (body: CommandBody): CommandBody =>
  'passwordHash' in body && body.passwordHash !== null ? { ...body, passwordHash: PASSWORD_HASH } : body;

/** The reference model has no guests. The property in `omissions` has them. */
function withoutGuests<Command extends OperatorCommand | Action>(command: Command): Command {
  if (command.kind === 'make-guest') return { ...command, kind: 'make-member' };
  return command.kind === 'invite' ? { ...command, guestRoom: undefined } : command;
}

/** Removes what the reference model lacks, and gives `sign-push` a valid key. */
export function withinModel(body: CommandBody): CommandBody {
  if (body.kind === 'operate') return { ...body, command: withoutGuests(body.command) };
  if (body.kind === 'administer') return { ...body, action: withoutGuests(body.action) };
  if (body.kind === 'bring-people') return { ...body, asGuests: undefined };
  // The model does not know that a user group takes a name away from accounts.
  if (body.kind === 'user-group') return body.userGroup === 'fay' ? { ...body, userGroup: 'devs' } : body;
  // Nor does it know which logins belong to a sign-in.
  if (body.kind === 'end-sign-in') return { ...body, id: 'unknown' };
  if (body.kind === 'sign-push') return { ...body, key: PUSH_KEY };
  if (body.kind === 'revoke-imported')
    return { ...body, archives: false, members: body.members.map((it) => ({ ...it, rank: 'none' })) };
  if (body.kind !== 'bring') return body;
  const { origin, beginning, lines, opening } = body;
  const name = `#${origin.slice(-2)}`;
  return {
    ...body,
    beginning:
      beginning.kind === 'pair' ? beginning : { kind: 'room', name, topic: beginning.topic, aside: '' },
    lines: lines.map((line) => ({ ...line, laterMs: 1, answersBeforeMs: 0, isPinned: false })),
    opening: opening && {
      ...opening,
      members: opening.members.map((it) => ({ ...it, rank: 'member' })),
      shows: 'all',
      topics: 'all',
    },
  };
}

/**
 * An unchanged edit of a webhook's post stores no line. Twins replace a hidden text by another of the same
 * length, so an edit of that length could be unchanged in only one twin. Each edit thus gets a new length.
 */
export class PostLengths {
  readonly #used = new Set<number>();

  withDistinctEdit(body: CommandBody): CommandBody {
    if (body.kind === 'post')
      for (const { text } of [body, ...(body.parts ?? [])])
        this.#used.add(Buffer.byteLength(plainText(text)));
    if (body.kind !== 'edit-post') return body;

    let { text } = body;
    while (this.#used.has(Buffer.byteLength(text))) text += '!';
    this.#used.add(Buffer.byteLength(text));
    return { ...body, text };
  }
}
