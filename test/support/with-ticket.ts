import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { connectionNumber, type NodeId } from '../../src/chat/ids.ts';
import { VERSION_WITH } from '../../src/chat/version-table.ts';

/**
 * Adds the `ticket` that a node adds to a command with files, as if the sender had just uploaded them.
 * Returns any other command unchanged, and also under old rules, which cannot read a ticket.
 */
export function withTicket(
  machine: ChatMachine,
  { node, number }: { readonly node: NodeId; readonly number: number },
  body: CommandBody,
): CommandBody {
  if (body.kind !== 'file' && body.kind !== 'answer' && body.kind !== 'files' && body.kind !== 'picture')
    return body;
  const account = machine.connection(node, connectionNumber(number))?.account?.index;
  if (account === undefined || machine.rulesVersion < VERSION_WITH.spentUploads) return body;
  return { ...body, ticket: { account, clusterMs: machine.files().ticketClusterMs } };
}
