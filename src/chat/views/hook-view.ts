import { messageId, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import { VERSION_WITH_RICH_POSTS } from '../newest-version.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isText } from '../state/messages/message-codec.ts';
import { servesRoom, type Hook } from '../state/settings-and-hooks.ts';
import { MessageReader } from './message-reader.ts';

/** What a node looks up for the holder of a webhook's code. It has no texts, because a code cannot read. */
export interface HookView {
  readonly bot: { readonly index: Hook['account']; readonly name: string };
  /** The user who created the webhook or its present code; null if an operator of the cluster did. */
  readonly creator: AccountIndex | null;
  /** The reason for which the bot is banned; null if it may post. */
  readonly ban: string | null;
  /** Whether the cluster's rules accept a post with a room, a thread or files. */
  readonly hasRichPosts: boolean;
  readonly firstRoom: ConversationIndex;
  readonly hasSeveralRooms: boolean;
  /** Finds one of the webhook's rooms by its name with `#`, or else by its index. */
  findRoom(name: string, index: number): ConversationIndex | undefined;
  /** Finds a message of the room that the bot can reply to. */
  findMessage(room: ConversationIndex, id: number): { id: MessageId; wallTimeMs: number } | undefined;
}

export const creatorOf = ({ maker }: Hook): AccountIndex | null => (maker === 0 ? null : maker);

export const hookView = (state: ChatState, hook: Hook): HookView => ({
  bot: { index: hook.account, name: state.accounts.get(hook.account)?.name ?? '' },
  creator: creatorOf(hook),
  ban: state.people.personOf(hook.account).ban,
  hasRichPosts: state.rules >= VERSION_WITH_RICH_POSTS,
  firstRoom: hook.room,
  hasSeveralRooms: state.hookRoomsOf.count(hook.account) > 0,
  findRoom: (name, index) =>
    [state.conversations.findRoom(name), index as ConversationIndex].find(
      (room) => room !== undefined && servesRoom(state, hook, room),
    ),
  findMessage(room, id) {
    const reader = new MessageReader(state, hook.account);
    const line =
      id > 0 && reader.head(messageId(id))?.conversation === room ? reader.line(messageId(id)) : null;
    const isMessage = line !== null && (isText(line.kind) || line.kind === 'deleted');
    return isMessage ? { id: line.id, wallTimeMs: line.wallTimeMs } : undefined;
  },
});
