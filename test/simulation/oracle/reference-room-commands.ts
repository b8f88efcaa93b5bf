import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { add } from './reference-additions.ts';
import { knows } from './reference-guests.ts';
import { takeBack } from './reference-mailboxes.ts';
import { conversationCalled, knowsOf, messageFor, otherSide } from './reference-reading.ts';
import {
  asOwner,
  asRoomOperator,
  done,
  createRoom,
  endInvitation,
  inRoom,
  invite,
  noteLeaver,
  withInvitee,
  isBlockedBy,
  storeFullRefusal,
  isOperatorOf,
  join,
  leaveRoom,
  removeMember,
  refused,
  addRoomLine,
  writeRefusal,
} from './reference-rooms.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import type { RefLine, ReferenceConversations } from './reference-conversations.ts';
import { markOpened } from './reference-opening.ts';

type RoomCommand = Extract<
  CommandBody,
  {
    readonly kind:
      | 'found'
      | 'join'
      | 'leave'
      | 'topic'
      | 'invite'
      | 'add'
      | 'remove'
      | 'hand-on'
      | 'edit'
      | 'erase'
      | 'read'
      | 'block'
      | 'unblock';
  }
>;

/**
 * The model's commands for rooms, edits, read marks and blocking. In the log, `found` creates a room and
 * `hand-on` transfers its ownership.
 */
export function executeRoomCommand(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  body: RoomCommand,
): ChatResult {
  const full = storeFullRefusal(state, conversations);
  switch (body.kind) {
    case 'found':
      return full ?? createRoom(state, conversations, sender, body);
    case 'join':
      return full ?? join(conversations, sender, body.room);
    case 'leave': {
      const room = !conversations.hasVersion4 ? undefined : conversations.roomCalled(body.room);
      if (room?.memberships.get(sender.index)?.kind === 'invited') {
        endInvitation(conversations, room, sender.index);
        noteLeaver(conversations, room, sender.index);
        return done('declined', room.name, '', null);
      }
      return inRoom(conversations, sender, body.room, (room) =>
        done('left', room.name, '', leaveRoom(conversations, room, sender, null, null)),
      );
    }
    case 'topic':
      return (
        full ??
        inRoom(conversations, sender, body.room, (room) => {
          const isOperator = isOperatorOf(room, sender.index);
          if (room.topics === 'operators' && !isOperator) return refused('not-an-operator', room.name);
          const silence = isOperator ? null : writeRefusal(room, sender);
          if (silence !== null) return silence;
          room.topic = body.topic;
          return done(
            body.topic === '' ? 'topic-cleared' : 'topic-set',
            room.name,
            '',
            addRoomLine(conversations, room, sender, 'topic', body.topic),
          );
        })
      );
    case 'invite':
    case 'add':
      return (
        full ??
        inRoom(conversations, sender, body.room, (room) =>
          withInvitee(state, conversations, room, sender, body.name, (person) =>
            (body.kind === 'add' ? add : invite)(conversations, room, sender, person),
          ),
        )
      );
    case 'remove':
      return (!conversations.hasVersion4 ? asOwner : asRoomOperator)(
        state,
        conversations,
        sender,
        body,
        (room, person) => {
          const left = removeMember(conversations, room, sender, person, { kind: 'barred' });
          return done('removed', room.name, person.name, left);
        },
      );
    case 'hand-on':
      return asOwner(state, conversations, sender, body, (room, person) => {
        room.owner = person.index;
        return done(
          'handed-on',
          room.name,
          person.name,
          addRoomLine(conversations, room, sender, 'owner', person.name),
        );
      });
    case 'edit':
      return full ?? rewrite(state, conversations, sender, body.message, 'edited', body.text);
    case 'erase':
      return rewrite(state, conversations, sender, body.message, 'deleted', '');
    case 'read': {
      const there = conversationCalled(state, conversations, sender.index, body.conversation);
      if (typeof there === 'string') return refused(there, body.conversation);
      const last = conversations.linesOf(there).at(-1)?.id ?? 0;
      const mark =
        there.kind === 'pair' ? there.people.get(sender.index) : there.memberships.get(sender.index);
      if (mark === undefined || !('read' in mark)) return refused('not-a-member', body.conversation);
      markOpened(there, sender.index);
      const upTo = Math.min(body.message, last);
      if (upTo > mark.read || body.seen) mark.unread = 0;
      mark.read = Math.max(mark.read, upTo);
      return { ...done('read', body.conversation, '', null), id: mark.read } as ChatResult;
    }
    case 'block':
    case 'unblock':
      return block(state, conversations, sender, body);
    default:
      return body satisfies never;
  }
}

function rewrite(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  id: MessageId,
  as: 'edited' | 'deleted',
  text: string,
): ChatResult {
  const old = conversations.lines.get(id);
  if (old === undefined || old.conversation.status !== 'living') return refused('no-message', `${id}`);
  const { conversation } = old;

  // An imported room has no members until the import opens it.
  const isEmptyRoom =
    conversation.kind === 'room' &&
    ![...conversation.memberships.values()].some(({ kind }) => kind === 'member');
  if (isEmptyRoom) return refused('no-message', `${id}`);

  if (
    conversations.hasVersion5 &&
    as === 'deleted' &&
    conversation.kind === 'room' &&
    old.sender !== sender.index
  ) {
    const refusal = deleteAsRoomOperator(conversations, sender, old);
    if (refusal !== null) return refusal;
  }

  const isKnown = conversations.hasVersion4
    ? messageFor(conversations, sender.index, id) !== null
    : knowsOf(conversations, sender.index, old);
  if (old.sender !== sender.index) return refused(isKnown ? 'not-your-message' : 'no-message', `${id}`);
  if (!['text', 'edited', 'notice'].includes(old.kind)) return refused('no-message', `${id}`);
  if (conversation.kind === 'room' && conversation.memberships.get(sender.index)?.kind !== 'member')
    return refused('not-a-member', conversation.name);
  const silence = conversation.kind === 'room' && as === 'edited' ? writeRefusal(conversation, sender) : null;
  if (silence !== null) return silence;
  if (conversation.kind === 'pair' && as === 'edited') {
    // An import can put lines of a third account into a direct conversation. Both sides then read its edits.
    const isThird = conversations.hasVersion8 && !conversation.people.has(sender.index);
    const readers = isThird
      ? [...conversation.people].sort(([a], [b]) => a - b)
      : [otherSide(conversation, sender.index)];
    for (const [other, { name }] of readers)
      if (isBlockedBy(conversations, other, sender.index)) return refused('blocked-by', name);
  }

  // An edited notice stays a notice.
  conversations.rewrite(old, as === 'edited' && old.kind === 'notice' ? 'notice' : as, text);
  if (as === 'deleted') conversations.lastEdits.delete(id);
  else if (conversations.hasVersion4) conversations.lastEdits.set(id, state.messages.length + 1);
  const kind = as === 'edited' ? 'edit' : 'deletion';
  const line = conversations.add(conversation, {
    sender: sender.index,
    from: sender.name,
    kind,
    about: id,
    text: '',
  });
  if (conversation.kind === 'pair' && as === 'deleted')
    takeBack(state, otherSide(conversation, sender.index)[0], id);
  if (as === 'deleted') conversations.unpin(id);
  return done(as, `${id}`, '', line);
}

/** Room operators may delete messages of others, even of users they block. Null: the ordinary rules apply. */
function deleteAsRoomOperator(
  conversations: ReferenceConversations,
  operator: RefAccount,
  old: RefLine,
): ChatResult | null {
  const { conversation: room, id, sender, from } = old;
  const membership = room.kind === 'room' ? room.memberships.get(operator.index) : undefined;
  if (room.kind !== 'room' || membership?.kind !== 'member' || id < membership.from) return null;
  if (!isOperatorOf(room, operator.index) || !['text', 'edited', 'notice', 'deleted'].includes(old.kind))
    return null;
  if (old.kind === 'deleted') return refused('deleted-message', `${id}`);
  if (isOperatorOf(room, sender) && room.owner !== operator.index) return refused('not-the-owner', room.name);
  conversations.rewrite(old, 'deleted', '');
  conversations.lastEdits.delete(id);
  const event = { sender, from, kind: 'deletion', about: id, text: operator.name };
  const line = conversations.add(room, { ...event, causedBy: operator.index });
  conversations.unpin(id);
  return done('deleted', `${id}`, '', line);
}

function block(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  { kind, name }: Extract<RoomCommand, { readonly kind: 'block' | 'unblock' }>,
): ChatResult {
  const person = state.accountCalled(name);
  if (person === undefined) return refused('no-person', name);
  // A guest can lift the block of somebody whom they no longer know.
  const isBlocked = isBlockedBy(conversations, sender.index, person.index);
  if (!isBlocked && !knows(conversations, sender.index, person.index)) return refused('no-person', name);
  if (person === sender) return refused('not-yourself', person.name);
  const now = state.messages.length;
  // Blocks of deleted accounts end here, because such an account cannot be named in `unblock`.
  const before = (conversations.blocks.get(sender.index) ?? []).map((it) =>
    it.upTo === null && !state.accounts.has(it.who) ? { ...it, upTo: now } : it,
  );

  const lasting = before.filter(({ upTo }) => upTo === null);
  const known = lasting.find(({ who }) => who === person.index);
  const limit = conversations.limits.blocked;
  if (kind === 'block' && known === undefined && lasting.length >= limit)
    return refused('too-many-blocked', person.name, limit);
  const ended = before.map((it) => (kind === 'unblock' && it === known ? { ...it, upTo: now } : it));
  const all =
    kind === 'block' && known === undefined
      ? [...ended, { who: person.index, after: now, upTo: null }]
      : ended;

  // An ended block is kept while it still hides lines. Before version 6, only the latest of those are kept.
  const hiding = all.filter(
    ({ after, upTo }) =>
      upTo !== null &&
      (upTo > Math.max(after, conversations.trimmedTo) ||
        conversations.pins.some((id) => id > after && id <= upTo)),
  );
  const keepsAll = conversations.departing !== null;
  const kept = all.filter(
    (it) => it.upTo === null || (keepsAll ? hiding : hiding.slice(-limit)).includes(it),
  );
  if (keepsAll && all.length > before.length && kept.length > 10 * limit)
    return refused('too-many-blocks', '', 10 * limit);
  conversations.blocks.set(sender.index, kept);
  return done(kind === 'block' ? 'blocked' : 'unblocked', person.name, '', null);
}
