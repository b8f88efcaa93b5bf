/* The steps of a full purge (`rules/full-purges.ts`). None of them stores anything, not even a notice. */

import type { AccountIndex, ConversationIndex, MessageId } from '../../ids.ts';
import { mayHaveMessagesOfOthers } from '../../rules/abandoned-rooms.ts';
import { changeNothing, defineInternalCommand, type Decision } from '../../rules/command.ts';
import { hasReactionBy, isImposedBy, isStoredBy } from '../../rules/full-purges.ts';
import { removalOf } from '../../rules/rooms.ts';
import { account, conversation, list, message } from '../../schema/field.ts';
import { oneOf } from '../../schema/group.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { operatorResult } from '../../state/result.ts';
import { hooksOfRoom, inEachRoom } from '../../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { groupByDelivery, removeSent } from './purge-messages.ts';

const NOTHING = changeNothing(operatorResult('', 0));

/** Deletes a part of what an account stored. The account may be deleted. The result counts messages. */
export const purgeStep = defineInternalCommand('purge-step', {
  code: 104,
  fields: {
    account,
    part: oneOf('purgedPart', {
      webhook: { bot: account },
      lines: { messages: list(message) },
      room: { room: conversation },
    }),
  },
  sender: 'node',
  sinceVersion: VERSION_WITH.fullPurges,
  decide(state, _node, { account: purged, part }) {
    // The index 0 stands for operators, and for imported authors without an account.
    if (purged === 0) return NOTHING;

    switch (part.kind) {
      case 'webhook':
        return purgeWebhook(state, purged, part.bot);
      case 'lines':
        return purgeLines(state, purged, part.messages);
      case 'room':
        return purgeRoom(state, purged, part.room);
      default:
        return part satisfies never;
    }
  },
});

function purgeWebhook(state: ChatState, purged: AccountIndex, bot: AccountIndex): Decision<never> {
  const hook = state.hooks.get(bot);
  if (hook?.maker !== purged) return NOTHING;

  const changes = inEachRoom(state, hook).flatMap((it): Change[] => [
    removalOf(it),
    { kind: 'notifyMembers', room: it.room },
  ]);
  return { ...NOTHING, changes };
}

/** Removes each of these lines if the account stored it, and otherwise the account's reactions to it. */
function purgeLines(state: ChatState, purged: AccountIndex, ids: readonly MessageId[]): Decision<never> {
  const own: MessageId[] = [];
  const changes: Change[] = [];

  for (const id of ids) {
    const head = state.messages.lineHead(id);
    const metadata = state.messageMetadata.get(id);
    if (head !== undefined && isStoredBy(head, purged)) {
      own.push(id);
    } else if (metadata !== undefined && hasReactionBy(metadata.reactions, purged)) {
      const reactions = metadata.reactions
        .map(({ emoji, by }) => ({ emoji, by: by.filter((it) => it !== purged) }))
        .filter(({ by }) => by.length > 0);
      changes.push({ kind: 'setMetadata', metadata: { ...metadata, reactions } });
    }
  }

  const found = groupByDelivery(state, own);
  changes.push({ kind: 'dropMail', mail: found.unread }, ...removeSent(found));
  return { result: operatorResult('', found.count), changes };
}

/** Deletes a room that only this account chose to have, unless it has webhooks or others' messages. */
function purgeRoom(state: ChatState, purged: AccountIndex, index: ConversationIndex): Decision<never> {
  const room = state.conversations.table.get(index);
  if (room?.kind !== 'room' || !isImposedBy(state, room, purged)) return NOTHING;
  if (hooksOfRoom(state, index).length > 0 || mayHaveMessagesOfOthers(state, room, purged)) return NOTHING;

  const changes = Array.from(room.memberships.keys(), (member): Change => ({
    kind: 'revokeMembership',
    room: index,
    account: member,
  }));
  return { ...NOTHING, changes: [...changes, { kind: 'endAbandonedRoom', room: index }] };
}
