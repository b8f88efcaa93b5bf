import { plantedByUs, type Mutant } from '../mutant.ts';

const OPERATOR_COMMANDS_TEST = 'test/chat/people/operator-commands.test.ts';
const ACCOUNT_DELETION_TEST = 'test/chat/people/account-deletion.ci.test.ts';
const ABUSE_LIMITS_TEST = 'test/transport/pipe/abuse-limits.test.ts';
const PURGE_TEST = 'test/node/history/purge-messages.test.ts';

/** Planted bugs in account deletion, password changes, operator commands, quotas and abuse limits. */
export const accountBugs: readonly Mutant[] = [
  {
    name: 'banned-open-account-is-read',
    origin: plantedByUs,
    breaks:
      'The ban check is skipped for an account without a password, so anyone can still read or delete it.',
    file: 'src/chat/rules/logins.ts',
    find: "return ban === null ? null : refuse('banned', ban);",
    replace: "return ban === undefined ? refuse('banned', '') : null;",
    heldBy: 'test/chat/people/operator-commands.test.ts',
  },
  {
    name: 'departure-is-forgotten',
    origin: plantedByUs,
    breaks:
      'Deleting an account schedules no follow-up, so it stays in the rooms that the first command did not remove it from.',
    file: 'src/chat/rules/departures.ts',
    find: "return [...changes, { kind: 'beginDeparture', account: deleted.index, name: deleted.name }];",
    replace: 'return changes;',
  },
  {
    name: 'deleted-account-inherits-a-room',
    origin: plantedByUs,
    breaks:
      'A deleted account can inherit a room, which then has no usable owner until that account is removed from it.',
    file: 'src/chat/rules/rooms.ts',
    find: '(account) => !isDeleted(account))',
    replace: '() => true)',
    heldBy: ACCOUNT_DELETION_TEST,
  },
  {
    name: 'reset-leaves-devices-logged-in',
    origin: plantedByUs,
    breaks: 'A password reset leaves one device logged in, so a stolen phone can keep reading.',
    file: 'src/chat/rules/logins.ts',
    find: '  for (const client of devices)\n',
    replace: '  for (const client of devices.slice(1))\n',
    heldBy: OPERATOR_COMMANDS_TEST,
  },
  {
    name: 'old-password-good-after-reset',
    origin: plantedByUs,
    breaks:
      'A password reset does not raise the credential version, so a login checked against the old password succeeds.',
    file: 'src/chat/state/changes/people.ts',
    find: '    it.credentialVersion += 1;\n',
    replace: '',
  },
  {
    name: 'ban-forgotten-by-snapshots',
    origin: plantedByUs,
    breaks: 'Snapshots omit bans, so a restored node lets banned users in and diverges from the others.',
    file: 'src/chat/state/people.ts',
    find: 'ban: initially(null, optional(text)),',
    replace: 'ban: initially(null, { ...optional(text), write: (writer) => writer.byte(0) }),',
  },
  {
    name: 'invitation-never-used-up',
    origin: plantedByUs,
    breaks:
      'Signing up does not count as a use of the invitation, so it is valid for any number of accounts.',
    file: 'src/chat/commands/accounts/register.ts',
    find: 'uses: invitation.uses - 1',
    replace: 'uses: invitation.uses',
    heldBy: OPERATOR_COMMANDS_TEST,
  },
  {
    name: 'pass-serves-again',
    origin: plantedByUs,
    breaks: 'A one-time login code is not cleared when it is used, so anyone who sees it later can log in.',
    file: 'src/chat/rules/logins.ts',
    find: 'loginMs: wallTimeNow(state), loginCode: null }',
    replace: 'loginMs: wallTimeNow(state) }',
    heldBy: OPERATOR_COMMANDS_TEST,
  },
  {
    name: 'read-mail-counts-for-ever',
    origin: plantedByUs,
    breaks:
      "Delivered messages still count against the sender's share of undelivered ones, so active senders are refused.",
    file: 'src/chat/state/changes/mailbox.ts',
    find: '  uncountOnReceipt(state, recipient, id, head, bytes);\n',
    replace: '',
    heldBy: OPERATOR_COMMANDS_TEST,
  },
  {
    name: 'shares-not-restored',
    origin: plantedByUs,
    breaks:
      "Restoring a snapshot does not recount each sender's undelivered messages, so that node diverges from the others.",
    file: 'src/chat/snapshot/restored-conversations.ts',
    find: '    countAsUnread(this.#state, id);\n',
    replace: '',
    heldBy: 'test/chat/conversations/properties.ci.test.ts',
  },
  {
    name: 'deleted-mail-left-behind',
    origin: plantedByUs,
    breaks:
      'Deleting an account leaves the messages held for its clients, so later snapshots cannot be restored.',
    file: 'src/chat/state/changes/mailbox.ts',
    find: '  for (const [client, number] of heldBy(state, account)) deliverHeld(state, client, number);\n',
    replace: '',
    heldBy: OPERATOR_COMMANDS_TEST,
  },
  {
    name: 'anybody-gives-orders',
    origin: plantedByUs,
    breaks:
      'Commands reserved for nodes are accepted from client connections, so any client can run operator commands.',
    file: 'src/chat/versions.ts',
    find: 'ref.number === 0 ?',
    replace: 'ref.number >= 0 ?',
    heldBy: OPERATOR_COMMANDS_TEST,
  },
  {
    name: 'guesser-locks-the-owner-out',
    origin: plantedByUs,
    breaks:
      'Failed logins are counted per account instead of per account and address, so anyone can lock a user out.',
    file: 'src/transport/pipe/abuse-limits.ts',
    find: '`${account} ${addressKey}`',
    replace: '`${account} ${addressKey.length * 0}`',
    heldBy: ABUSE_LIMITS_TEST,
  },
  {
    name: 'anybody-names-his-address',
    origin: plantedByUs,
    breaks:
      'A PROXY header is trusted from any address, so a client can fake its address and evade the abuse limits.',
    file: 'src/transport/pipe/proxy-protocol.ts',
    find: "if (listener.framing !== 'guess' || !this.#proxies.has(unmapped)) return false;",
    replace: "if (listener.framing !== 'guess') return false;",
    heldBy: ABUSE_LIMITS_TEST,
  },
  {
    name: 'unsaid-in-any-name',
    origin: plantedByUs,
    breaks:
      "The authorship check accepts any sender, so a purge of one user's messages can remove those of others.",
    file: 'src/chat/views/visibility.ts',
    find: '  head.sender === author && AUTHORED_KINDS.has(head.kind);',
    replace: '  author > 0 && AUTHORED_KINDS.has(head.kind);',
    heldBy: PURGE_TEST,
  },
  {
    name: 'unsaid-while-underway',
    origin: plantedByUs,
    breaks: 'A purge skips messages in flight, so their recipients still see them.',
    file: 'src/chat/commands/administration/purge-messages.ts',
    find: '    else if (isText(head.kind)) inFlight.push(id);\n',
    replace: '',
    heldBy: PURGE_TEST,
  },
  {
    name: 'unsaid-in-silence',
    origin: plantedByUs,
    breaks:
      'A purge of undelivered messages sends no notice to online recipients, so their devices keep showing them.',
    file: 'src/chat/commands/administration/purge-messages.ts',
    find: 'it.isSeen ||\n        conversationsWithSeenMessages.has(it.conversation) ||\n        isOtherSideOnline(state, author, it.conversation)',
    replace: 'it.isSeen || conversationsWithSeenMessages.has(it.conversation)',
    heldBy: PURGE_TEST,
  },
  {
    name: 'unsaid-from-the-front',
    origin: plantedByUs,
    breaks:
      'A purge removes the oldest messages first, so after an interruption devices learn of only some removals.',
    file: 'src/node/history/purge-messages.ts',
    find: 'const ids = lines[deliveryState].toReversed();',
    replace: 'const ids = [...lines[deliveryState]];',
    heldBy: PURGE_TEST,
  },
  {
    name: 'limit-below-what-is-there',
    origin: plantedByUs,
    breaks: 'A limit of the chat can be set below the amount already in use.',
    file: 'src/chat/commands/administration/limits.ts',
    find: '      if (limit < used) return',
    replace: '      if (limit < 0) return',
    heldBy: 'test/chat/limit-chat.test.ts',
  },
  {
    name: 'memory-by-hearsay',
    origin: plantedByUs,
    breaks:
      "The memory limit is raised although a node did not respond, so it may exceed that node's memory.",
    file: 'src/node/settings/settings.ts',
    find: '  if (unanswered.length > 0)\n',
    replace: '  if (unanswered.length > others.length)\n',
    heldBy: 'test/node/settings/settings.test.ts',
  },
];
