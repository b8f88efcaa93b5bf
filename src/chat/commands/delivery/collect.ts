/* Reading a mailbox: `4|ann123`. It holds the direct messages that the account has not received yet. */

import { changeNothing, defineCommand, type Decision, type CommandSource } from '../../rules/command.ts';
import { mayUse, refuseIfOpenAndShutOut } from '../../rules/logins.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { text } from '../../schema/field.ts';
import { accountWithId } from '../../state/people.ts';
import { StoredMail } from '../../state/messages/message-codec.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { idOfName } from '../../text/account-ids.ts';

export interface Collect {
  readonly id: string;
}

function decideCollect(state: ChatState, source: CommandSource, { id }: Collect): Decision<never> {
  const account = accountWithId(state, id);
  if (account === undefined) return changeNothing({ kind: 'no-account', id });
  if (!mayUse(source, account)) return changeNothing({ kind: 'login-first' });

  return refuseIfOpenAndShutOut(state, source, account) ?? collectMailbox(state, source, account);
}

/** Returns the messages, and takes them out of the mailbox. */
export function collectMailbox(
  state: ChatState,
  source: CommandSource,
  account: Readonly<Account>,
): Decision<never> {
  if (account.mailbox.size === 0) return changeNothing({ kind: 'nothing-kept' });

  const messages = new StoredMail(state.messages, account.mailbox);
  const collected = { kind: 'collected', id: idOfName(account.name), messages } as const;

  if (source.client !== undefined && source.request !== null) {
    // A client may retry a numbered request on another connection. So the messages move from the mailbox to
    // the client's record, where a retry finds them. `upTo` is unused here.
    const { key } = source.client;
    return {
      result: { ...collected, upTo: 0 },
      changes: [{ kind: 'holdMailbox', account: account.index, client: key, number: source.request.number }],
    };
  }

  return {
    // Otherwise the messages are in flight on this connection, which numbers them consecutively. `upTo` is
    // the number ("ordinal") that the last of them gets.
    result: { ...collected, upTo: (source.connection?.lastOrdinal ?? 0) + account.mailbox.size },
    changes: [{ kind: 'collectMailbox', account: account.index, at: source.at }],
  };
}

export const collect = defineCommand('collect', {
  code: 5,
  fields: { id: text },
  sender: 'anyone',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.mailboxes,
  decide: decideCollect,

  syntax: '4|id',
  help: 'read what came while you were away',
  slashCommand: {
    usage: '/read [ID]',
    line: '4|ID',
    help: 'show the messages in a mailbox',
    helpPage: 'people',
  },
  scope: 'account',
  bindsConnectionTo: 'mail',
});
