import {
  done,
  defineInternalCommand,
  isRefusal,
  refuse,
  withSharedReply,
  type Decision,
} from '../rules/command.ts';
import { latestLineMs } from '../rules/rooms.ts';
import { refuseIfNoSpaceForLine, withTrim } from '../rules/limits.ts';
import { uploadTicket } from '../rules/upload-tickets.ts';
import { conversation, digest, flag, message, textInPlace } from '../schema/field.ts';
import { added, group } from '../schema/group.ts';
import type { Change } from '../state/changes/change.ts';
import { timeOfLine } from '../state/changes/lines.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Room } from '../state/conversation.ts';
import type { Account } from '../state/records.ts';
import { FLAG } from '../state/messages/message-codec.ts';
import { busyAfterPost, hookRoomKey, MAX_BURST, servesRoom, type Hook } from '../state/settings-and-hooks.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import { VERSION_WITH } from '../version-table.ts';
import { claimFiles } from './file.ts';
import { MAX_FILES, fileLines, fileParts } from './files.ts';
import { NOT_A_REPLY } from './send.ts';
import { findVisibleMessage } from './visible-message.ts';

/**
 * Posts a webhook's message. `key` is the digest of the code in the webhook's URL. The webhook's bot sends
 * the text as a notice, which other bots must not answer.
 */
export const post = defineInternalCommand('post', {
  code: 62,
  fields: {
    key: digest,
    /** Unused if there are `parts`. */
    text: textInPlace,
    /** One of the webhook's rooms. The default is the first. */
    roomIndex: added(conversation),
    /** The message in that room to reply to. A broadcast also appears outside the thread. */
    thread: added(group('thread', { message, isBroadcast: flag })),
    parts: added(fileParts),
    ticket: uploadTicket,
  },
  sender: 'node',
  sinceVersion: VERSION_WITH.webhooks,
  extensions: {
    sinceVersion: VERSION_WITH.richPosts,
    isUsedBy: ({ roomIndex, thread, parts, ticket }) =>
      (roomIndex ?? thread ?? parts ?? ticket) !== undefined,
    ifUnsupported: 'webhooks of this cluster post only text, to one room',
  },
  decide(state, _node, { key, text, roomIndex, thread, parts = [], ticket }) {
    const poster = findPoster(state, key, roomIndex);
    if (isRefusal(poster)) return poster;
    const { hook, bot, room } = poster;

    // The rate limit allows a burst of `MAX_BURST` posts, and then one a second. `busyUntilMs` is its state
    // after this post, which is stored in the webhook. It is null if this post exceeds the limit.
    const busyUntilMs = busyAfterPost(hook, state.atMs);
    if (busyUntilMs === null) return refuse('hook-busy', '', MAX_BURST);
    const full = refuseIfNoSpaceForLine(state);
    if (full !== null) return full;

    if (thread !== undefined) {
      const parent = findVisibleMessage(state, bot, thread.message);
      if (isRefusal(parent) || parent.head.conversation !== room.index)
        return refuse('no-message', `${thread.message}`);
    }

    if (parts.length > MAX_FILES) return refuse('too-many-files', '', MAX_FILES);
    const files = parts.map(({ file }) => file);
    const claim = files.length === 0 ? [] : claimFiles(state, bot.index, files, ticket);
    if (isRefusal(claim)) return claim;

    // Build the line. `about` is the message that it replies to, and `FLAG.thread` shows it only in that
    // thread. A post with files gets one copy of this line for each file, with the text of its part.
    const about = thread?.message ?? NOT_A_REPLY;
    const flags = thread?.isBroadcast === false ? FLAG.thread : 0;
    const notice = {
      kind: 'addRoomLine',
      room: room.index,
      line: { kind: 'notice', sender: bot.index, from: bot.name, about, text, flags },
    } as const;
    const lines = files.length === 0 ? [notice] : fileLines(state, notice, parts, claim);

    const wallTimeMs = timeOfLine(state, latestLineMs(state, room));
    const posted = done('noticed', { subject: room.name, id: state.nextMessage, wallTimeMs }, [
      ...recordUse(state, { ...hook, busyUntilMs }, room.index),
      ...lines,
    ]);
    return withSharedReply(withTrim(state, posted));
  },
});

/** Looks up the webhook with this code, its bot and the room. Returns a refusal unless it may post there. */
function findPoster(
  state: ChatState,
  key: string,
  roomIndex: Room['index'] | undefined,
): { readonly hook: Hook; readonly bot: Readonly<Account>; readonly room: Readonly<Room> } | Decision<never> {
  const [hook] = state.hooksByKey.of(key);
  const bot = hook === undefined ? undefined : state.accounts.get(hook.account);
  if (hook === undefined || bot === undefined) return refuse('no-hook', '');

  const room = state.conversations.table.get(roomIndex ?? hook.room);
  if (room?.kind !== 'room' || !servesRoom(state, hook, room.index)) return refuse('no-room', '');

  const { ban } = state.people.personOf(bot.index);
  if (ban !== null) return refuse('banned', ban);
  // Webhooks may post where only operators write, because many are made for announcements.
  if (room.writes === 'nobody') return refuse('nobody-writes', room.name);
  return { hook, bot, room };
}

/** The changes that store the webhook, and the time of its last post to this room. */
function recordUse(state: ChatState, hook: Hook, room: Hook['room']): readonly Change[] {
  const usedMs = wallTimeNow(state);
  // The time for the first room is in the webhook itself. Each further room has a record of its own.
  const furtherRoom = state.hookRooms.get(hookRoomKey({ account: hook.account, room }));
  if (furtherRoom === undefined) return [{ kind: 'setHook', hook: { ...hook, usedMs } }];
  return [
    { kind: 'setHook', hook },
    { kind: 'setHookRoom', hookRoom: { ...furtherRoom, usedMs } },
  ];
}
