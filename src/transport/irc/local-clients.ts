import type { IrcSession } from './session.ts';
import { isSameName } from './irc-context.ts';
import type { IrcEvent } from './irc-events.ts';

/**
 * This node's IRC clients. It passes on events that the chat reports only to the users involved, such as an
 * invitation. Names such as `invite-notify` are the IRCv3 capabilities with which a client asks for them.
 */
export class LocalClients {
  readonly #sessions = new Set<IrcSession>();

  open(session: IrcSession): void {
    this.#sessions.add(session);
  }

  close(session: IrcSession): void {
    this.#sessions.delete(session);
  }

  /** Notifies the room's members that have `invite-notify`. */
  notifyInvited({ by, name, room, roomIndex }: Omit<Extract<IrcEvent, { kind: 'invited' }>, 'kind'>): void {
    for (const session of this.#othersWith('invite-notify', by)) {
      // A slow client may still be in an earlier room of this name.
      const hasJoined = session.rooms.indexOf(room) === roomIndex;

      // The client's rooms lag behind the chat, so its user may have left or been removed since.
      const isMember = hasJoined && session.views.member(session.account, room, session.nick) !== null;
      if (isMember && !isSameName(session.nick, name))
        session.write({ source: session.maskOf(by), command: 'INVITE', params: [name, room] });
    }
  }

  /** Notifies the clients that have `account-notify` that a temporary account has got a password. */
  notifyRegistered(name: string): void {
    for (const session of this.#othersWith('account-notify', name))
      if (session.watch.isInterestedIn(name))
        session.write({ source: session.maskOf(name), command: 'ACCOUNT', params: [name] });
  }

  /**
   * Sends a read mark (how far a conversation is read) to the user's other clients. `mover` is the session
   * that moved it, or the user's name if that happened on another node.
   */
  notifyReadMark(mover: IrcSession | string, conversation: string): void {
    const name = typeof mover === 'string' ? mover : mover.nick;
    for (const session of this.#sessions)
      if (session !== mover && session.capabilities.has('draft/read-marker') && session.isMe(name))
        session.rooms.pushReadMark(conversation);
  }

  /** Notifies the clients that monitor a temporary account whose client has left. */
  notifyTemporaryLeft(name: string): void {
    for (const session of this.#sessions) session.watch.gone(name);
  }

  *#othersWith(capability: 'invite-notify' | 'account-notify', name: string): Iterable<IrcSession> {
    for (const session of this.#sessions)
      if (session.capabilities.has(capability) && !isSameName(session.nick, name)) yield session;
  }
}
