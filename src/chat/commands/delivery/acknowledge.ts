import { changeNothing, defineCommand, type Decision, type CommandSource } from '../../rules/command.ts';
import { message } from '../../schema/field.ts';
import { messageId, type ClientKey, type MessageId } from '../../ids.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Acknowledges that the client has received this message and all earlier ones. */
export const acknowledge = defineCommand('acknowledge', {
  code: 9,
  fields: { message },
  sender: 'anyone',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.clients,
  decide(state, source, { message: id }) {
    // A device is a client that receives all of its account's conversations.
    const { client } = source;
    const isDevice = client !== undefined && client.receivedUpTo !== null;
    return isDevice ? acknowledgeForDevice(state, source, client.key, id) : acknowledgeForClient(source, id);
  },

  syntax: '6|17',
  help: null,
  slashCommand: null,
  scope: 'account',
});

/**
 * Handles the acknowledgement of a client that is not a device. It is ignored unless the message is in flight
 * (pushed, but unacknowledged), because messages that were not pushed yet must not count as received.
 * `ordinal` is a message's sequence number on the connection.
 *
 * If the account has logged in elsewhere, its messages have moved there too. The reply is then
 * `not-logged-in`, because an `ok` would make this client forget which messages it has shown.
 */
function acknowledgeForClient(source: CommandSource, id: MessageId): Decision<never> {
  if (source.client === undefined || source.connection === undefined)
    return changeNothing({ kind: 'not-a-client' });
  if (source.login === null) return changeNothing({ kind: 'not-logged-in' });

  for (const { by: sentBy, ordinal, message: pushed } of source.connection.inFlight) {
    if (sentBy !== 'push' || pushed !== id) continue;
    return {
      result: { kind: 'acknowledged' },
      changes: [{ kind: 'deliver', at: source.at, upTo: ordinal, by: 'push' }],
    };
  }
  return changeNothing({ kind: 'acknowledged' });
}

/** Records that a device has received everything up to this message, or up to the last one that exists. */
function acknowledgeForDevice(
  state: ChatState,
  source: CommandSource,
  client: ClientKey,
  id: MessageId,
): Decision<never> {
  if (source.login === null) return changeNothing({ kind: 'not-logged-in' });

  const upTo = messageId(Math.min(id, state.messages.length));
  return { result: { kind: 'acknowledged' }, changes: [{ kind: 'receive', client, upTo }] };
}
