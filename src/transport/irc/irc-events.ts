import { z } from 'zod';
import type { IrcContext } from './irc-context.ts';
import { raiseReadMark } from './read-marks.ts';

/*
 * IRC-only events that the chat does not store, such as the reason for a kick. Nodes exchange them outside
 * the log, so they may get lost.
 */

/** The kind of the event for a new temporary account. Nodes of other releases depend on this word. */
export const TEMPORARY_CONNECTED = 'guest';

const text = z.string().max(1_000);
/** The index of an account or a room, or the ID of a line. */
const id = z.number();
const person = { name: text, account: id, user: text, realName: text };
const IrcEventSchema = z.discriminatedUnion('kind', [
  /**
   * The reason (`why`) for an upcoming action, such as a kick. `deed` is the key of that action; nodes of
   * other releases depend on this field name. The reason is empty if none was given. `after` is the newest
   * line before the action.
   */
  z.object({ kind: z.literal('why'), deed: text, why: text, after: id }),
  /** A temporary account has connected, or has left (`gone`). */
  z.object({ kind: z.literal(TEMPORARY_CONNECTED), ...person }),
  z.object({ kind: z.literal('gone'), ...person, why: text }),
  /** An account's client has quit. */
  z.object({ kind: z.literal('quit'), ...person, why: text }),
  z.object({ kind: z.literal('invited'), by: text, name: text, room: text, roomIndex: id }),
  /** A temporary account has got a password. */
  z.object({ kind: z.literal('account'), name: text }),
  /** A user has read a conversation up to this time. */
  z.object({ kind: z.literal('read'), account: text, conversation: text, timeMs: z.number() }),
]);

export type IrcEvent = Readonly<z.infer<typeof IrcEventSchema>>;

/** Applies events from another node. Unknown events from newer releases are ignored. */
export function applyIrcEvents(context: IrcContext, body: string): void {
  const { records, localClients, clock } = context;
  const atMs = clock.wallTimeMs();

  for (const ircEvent of parseIrcEvents(body))
    switch (ircEvent.kind) {
      case 'why':
        records.setReason(ircEvent.deed, ircEvent.why, clock.nowMs(), ircEvent.after);
        break;
      case TEMPORARY_CONNECTED:
        records.enter(ircEvent);
        break;
      case 'gone':
        records.leave({ ...ircEvent, atMs });
        localClients.notifyTemporaryLeft(ircEvent.name);
        break;
      case 'quit':
        records.quit({ ...ircEvent, atMs });
        break;
      case 'invited':
        localClients.notifyInvited(ircEvent);
        break;
      case 'account':
        records.forget(ircEvent.name);
        localClients.notifyRegistered(ircEvent.name);
        break;
      case 'read':
        raiseReadMark(context, ircEvent.account, ircEvent.conversation, ircEvent.timeMs);
        localClients.notifyReadMark(ircEvent.account, ircEvent.conversation);
        break;
      default:
        ircEvent satisfies never;
    }
}

function parseIrcEvents(body: string): readonly IrcEvent[] {
  try {
    const parsed: unknown = JSON.parse(body);
    return Array.isArray(parsed) ? parsed.flatMap((item) => IrcEventSchema.safeParse(item).data ?? []) : [];
  } catch {
    return [];
  }
}
