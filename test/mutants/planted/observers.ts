import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const VIEWS = 'src/chat/views';
const IRC = 'src/transport/irc';
const REPEATED_MAIL = 'src/transport/pipe/repeated-mail.ts';
const SHIPPED = shippedBy('Conclave', '0.7.0');

/** A leak that the twin with omitted steps has to find. */
const leak = (
  bug: Pick<Mutant, 'name' | 'breaks' | 'file' | 'find' | 'replace'> & Partial<Mutant>,
): Mutant => ({
  origin: plantedByUs,
  heldBy: 'test/chat/privacy/omissions/omissions.ci.test.ts',
  ...bug,
});

/**
 * Planted bugs that reveal a hidden room, or leak to an outsider, an administrator, the holder of a webhook's
 * code, or a user who has lost access.
 */
export const observerBugs: readonly Mutant[] = [
  // ---- users who have lost access ----
  leak({
    name: 'leak-edits-to-logged-out-client',
    origin: SHIPPED,
    breaks: 'A client that was logged out reads later edits by repeating its read of the mailbox.',
    file: REPEATED_MAIL,
    find: 'return !hasEdits;',
    replace: 'return true;',
  }),
  leak({
    name: 'leak-edits-to-client-of-other-account',
    breaks: 'A client that was logged out reads later edits once it has logged in to any account.',
    file: REPEATED_MAIL,
    find: 'view.account?.index === owner;',
    replace: 'view.account !== null;',
  }),
  leak({
    name: 'leak-edits-of-banned-account-without-password',
    breaks: 'A repeated read shows later edits although the account, which has no password, is banned.',
    file: REPEATED_MAIL,
    find: ' && !isBanned;',
    replace: ';',
  }),
  leak({
    name: 'leak-notifications-after-logout',
    breaks: 'Push notifications continue after all logins of the account were ended.',
    file: 'src/chat/rules/logins.ts',
    find: "    { kind: 'dropSubscriptions', account: index },\n  ];",
    replace: '  ];',
  }),
  leak({
    name: 'leak-to-device-of-revoked-app-password',
    breaks: 'A device stays logged in after its app password is revoked.',
    file: 'src/chat/rules/logins.ts',
    find: 'usesAppPassword(state.clients.get(client), name)',
    replace: 'usesAppPassword(state.clients.get(client), client)',
  }),
  leak({
    name: 'leak-edits-unless-all-are-edited',
    breaks: 'A logged-out client reads later edits as long as one of its messages is unedited.',
    file: 'src/chat/state/messages/message-codec.ts',
    find: 'this.#encoded.some(',
    replace: 'this.#encoded.every(',
  }),
  leak({
    name: 'leak-to-session-after-logout',
    breaks: 'Ending all logins of an account leaves its plain connection logged in.',
    file: 'src/chat/rules/logins.ts',
    find: 'if (session !== null && !isSendersSession)',
    replace: 'if (session !== null && !isSendersSession && except !== null)',
  }),
  leak({
    name: 'leak-to-app-password-after-logout',
    breaks: 'An app password stays valid after all logins of the account were ended.',
    file: 'src/chat/rules/logins.ts',
    find: "    { kind: 'dropAppPasswords', account: index },\n",
    replace: '',
  }),
  leak({
    name: 'leak-to-banned-user-who-logs-in',
    breaks: 'A banned user can log in again.',
    file: 'src/chat/rules/logins.ts',
    find: "  if (person.ban !== null) return refuse('banned', person.ban);\n",
    replace: '',
  }),
  leak({
    name: 'leak-emails-to-deactivated-user',
    breaks: 'A deactivated user still gets emails about missed messages.',
    file: `${VIEWS}/people-views.ts`,
    find: '          person.ban === null &&\n',
    replace: '',
  }),
  leak({
    name: 'leak-notices-to-logged-out-device',
    breaks: "A device that was logged out still gets the notices of the account's reactions, pins and marks.",
    file: 'src/transport/pipe/feeds.ts',
    find: '      connection.feed = null;\n',
    replace: '',
  }),
  leak({
    name: 'leak-notifications-to-revoked-app-password',
    breaks: 'An app password can subscribe to push notifications, which outlast its revocation.',
    file: 'src/chat/commands/notifications/push.ts',
    find: 'const refusal = refuseIfAppPassword(source);',
    replace: 'const refusal = null;',
  }),
  leak({
    name: 'leak-private-room-in-repeat-after-logout',
    breaks:
      'Under rules 1 to 3, a logged-out client that repeats a refused command learns of a private room.',
    file: 'src/transport/pipe/private-rooms.ts',
    find: '?.account?.index ?? loggedOutAs;',
    replace: '?.account?.index;',
  }),

  // ---- outsiders, and names that are reused ----
  leak({
    name: 'leak-irc-reason-from-outsider',
    origin: SHIPPED,
    breaks: "An outsider's refused REDACT supplies the reason that members see for the author's deletion.",
    file: `${IRC}/reasons.ts`,
    find: '`by ${account} ${action}`;',
    replace: '`by ${action}`;',
  }),
  leak({
    name: 'leak-irc-topic-cache-confirms-guess',
    origin: SHIPPED,
    breaks: "IRC's topic cache goes by a room's name and topic, and so confirms a guess of a deleted room's.",
    file: `${IRC}/topic-setters.ts`,
    find: '    const room = views.originOf(account, line)?.conversation;',
    replace: `    const byName = ((this as { byName?: Map<string, Line> }).byName ??= new Map());
    const seen = views.line(account, line);
    if (seen !== null) byName.set(seen.conversation, seen);
    this.find = function* (session, name, topic) {
      const known = byName.get(name);
      if (known?.text === topic) return session.views.line(session.account, known.id);
      return yield* TopicSetters.prototype.find.call(this, session, name, topic);
    };
    const room = views.originOf(account, line)?.conversation;`,
  }),
  leak({
    name: 'leak-preview-of-deleted-room',
    breaks: 'A preview shows the remaining lines of a deleted room if another room has taken its name.',
    file: `${VIEWS}/message-reader.ts`,
    find: 'isRefusal(joined) || joined.index !== index',
    replace: 'isRefusal(joined)',
  }),
  leak({
    name: 'leak-irc-read-mark-to-other-users',
    breaks: "A user's read mark makes the IRC clients of all users get one for that conversation.",
    file: `${IRC}/local-clients.ts`,
    find: ' && session.isMe(name))\n        session.rooms.pushReadMark',
    replace: ')\n        session.rooms.pushReadMark',
  }),
  leak({
    name: 'leak-irc-read-marks-to-successor',
    breaks: 'On IRC, a new account inherits the read marks of a deleted one with its name.',
    file: `${IRC}/read-marks.ts`,
    find: '[`${account}`, `room ${room}`]',
    replace: '[user, `room ${room}`]',
  }),

  // ---- hidden rooms ----
  leak({
    name: 'leak-number-of-private-rooms',
    breaks: "IRC's LUSERS counts private rooms.",
    file: `${VIEWS}/room-views.ts`,
    find: " && (room.entry !== 'invited' || roleIn(state, room, account) !== 'none'))",
    replace: ')',
  }),
  leak({
    name: 'leak-name-of-look-alike-room',
    breaks: 'The refusal of a name that looks like that of a private room contains the real one.',
    file: `${VIEWS}/room-views.ts`,
    find: 'return summaryFor(state, other, account) === null ? name : other.name;',
    replace: 'return other.name;',
  }),
  leak({
    name: 'leak-private-room-in-refused-query',
    breaks: 'A query about a private room is refused differently than one about a missing room.',
    file: `${VIEWS}/room-views.ts`,
    find: "found === 'not-a-member' && !isRoomVisible(state, account, name) ? 'no-room' : found;",
    replace: 'found;',
  }),
  leak({
    name: 'leak-private-room-under-old-rules',
    breaks: "Under rules 1 to 3, a node passes on the rules' refusal, which reveals a private room.",
    file: 'src/transport/pipe/private-rooms.ts',
    find: "mayKnowOfRoom ? result.why : 'no-room'",
    replace: 'result.why',
  }),
  leak({
    name: 'leak-irc-invitations-to-non-members',
    breaks: 'IRC reports invitations to a private room to users who are not in it.',
    file: `${IRC}/local-clients.ts`,
    find: 'if (isMember && !isSameName(session.nick, name))',
    replace: 'if (!isSameName(session.nick, name))',
  }),
  leak({
    name: 'leak-webhooks-of-private-room',
    breaks: 'Any user can list the webhooks of a private room.',
    file: `${VIEWS}/room-views.ts`,
    find: "  const room = conversationFor(state, account, name);\n  if (typeof room === 'string') return room;\n  return hooksOfRoom",
    replace:
      "  const room = roomNamed(state, name) ?? 'no-room';\n  if (typeof room === 'string') return room;\n  return hooksOfRoom",
  }),
  leak({
    name: 'leak-private-room-from-typed-name',
    breaks: 'A name that is typed in another Unicode form resolves to a private room.',
    file: `${VIEWS}/room-views.ts`,
    find: 'roomsLike(state, typed).filter((it) => summaryFor(state, it, account) !== null)',
    replace: 'roomsLike(state, typed)',
  }),
  leak({
    name: 'leak-pins-of-private-room',
    breaks: 'All devices are notified of the pins of a private room, with its name.',
    file: `${VIEWS}/room-views.ts`,
    find: '  const access = reader.accessTo(index);\n  if (access === null) return null;',
    replace:
      "  const access = { conversation: reader.state.conversations.table.get(index)! };\n  if (access.conversation?.kind !== 'room') return null;",
  }),
  leak({
    name: 'leak-last-post-of-webhook-in-other-room',
    breaks: "A webhook's time of last use in one room shows its posts to a private one.",
    file: 'src/chat/rules/posts.ts',
    find: "    { kind: 'setHook', hook },\n",
    replace: "    { kind: 'setHook', hook: { ...hook, usedMs } },\n",
  }),
  leak({
    name: 'leak-removals-in-direct-messages-of-others',
    breaks: 'All devices are notified when lines of a direct conversation are removed.',
    file: `${VIEWS}/stale-range.ts`,
    find: 'sideOf(pair, account) === null',
    replace: 'sideOf(pair, account) === undefined',
  }),
  leak({
    name: 'leak-removals-in-private-room',
    breaks: 'All devices are notified when lines of a private room are removed.',
    file: `${VIEWS}/stale-range.ts`,
    find: 'if (access === null || last < access.readsFrom) return null;',
    replace: `if (access === null) return { conversation: '#', first, last };
  if (last < access.readsFrom) return null;`,
  }),
  leak({
    name: 'leak-members-of-former-room-on-irc',
    breaks: "IRC's WHO shows a banned user who has joined their former room.",
    file: `${VIEWS}/room-views.ts`,
    find: 'memberOf(room, account) !== null && memberOf(room, other) !== null',
    replace: 'room.memberships.has(account) && memberOf(room, other) !== null',
  }),
  leak({
    name: 'leak-events-of-blocked-user-in-private-room',
    breaks: 'A device is notified when a user whom its account blocks joins or changes a private room.',
    file: `${VIEWS}/conversation-views.ts`,
    find: '.length === 0 || this.#reader(account).accessTo(room) === null)',
    replace: '.length === 0)',
  }),

  // ---- administrators ----
  leak({
    name: 'leak-list-of-webhooks-to-any-user',
    breaks: 'Any user can list all webhooks, with the names of their private rooms.',
    file: `${VIEWS}/administration.ts`,
    find: "if (list !== 'administrators' && !people",
    replace: "if (list !== 'administrators' && list !== 'webhooks' && !people",
  }),
  leak({
    name: 'leak-list-of-invitations-to-any-user',
    breaks: 'Any user can list the invitations to sign up, with their notes.',
    file: `${VIEWS}/administration.ts`,
    find: "if (list !== 'administrators' && !people",
    replace: "if (list !== 'administrators' && list !== 'invitations' && !people",
  }),
  leak({
    name: 'leak-all-rooms-to-administrator',
    breaks: 'The list of rooms without an active owner has all rooms.',
    file: `${VIEWS}/administration.ts`,
    find: "room?.kind !== 'room' || !lacksActiveOwner(state, room)) return null;",
    replace: "room?.kind !== 'room') return null;",
  }),
  leak({
    name: 'leak-group-conversations-to-administrator',
    breaks: 'Group conversations, which have no owner, are listed as rooms without an active one.',
    file: 'src/chat/state/conversation.ts',
    find: '  room.groupAccounts === null &&\n  !isBeingImported(room) &&\n  (accounts',
    replace: '  !isBeingImported(room) &&\n  (accounts',
  }),
  leak({
    name: 'leak-members-of-any-room-to-administrator',
    breaks: 'An administrator can list the members of a private room that has an active owner.',
    file: `${VIEWS}/administration.ts`,
    find: "if (room === null || !lacksActiveOwner(state, room)) return 'no-ownerless-room';",
    replace: "if (room === null) return 'no-ownerless-room';",
  }),
  leak({
    name: 'leak-email-addresses-in-audit-log',
    breaks: 'The audit log shows administrators the notes of all actions, which include email addresses.',
    file: `${VIEWS}/administration.ts`,
    find: "ACTIONS_WITH_SHOWN_NOTES.has(what) ? singleLineText(note) : '';",
    replace: 'singleLineText(note);',
  }),
  leak({
    name: 'leak-private-room-in-refused-unhook',
    breaks: 'An administrator learns from a refused `unhook` whether a private room exists.',
    file: 'src/chat/commands/administration/administer.ts',
    find: "if (action.kind === 'unhook' && result.kind === 'refused') return refuse('no-hook', action.name);",
    replace: '',
  }),
  leak({
    name: 'leak-lists-to-app-password',
    breaks: "An administrator's app password can read the lists.",
    file: 'src/chat/commands/administration/administration.ts',
    find: "const usesAppPassword = appPassword !== '';",
    replace: 'const usesAppPassword = false;',
  }),
  leak({
    name: 'leak-topic-to-administrator',
    breaks: 'The list of rooms without an active owner shows their topics.',
    file: `${VIEWS}/administration.ts`,
    find: 'members=${room.members}${owner}${display}`',
    replace: 'members=${room.members}${owner}${display}|${room.topic}`',
  }),
  leak({
    name: 'leak-digest-of-invitation-to-administrator',
    breaks: 'The list of invitations shows the digests of their codes.',
    file: `${VIEWS}/administration.ts`,
    find: '(it) => invitationLine(state, it), newestFirst',
    replace: '(it) => invitationLine(state, { ...it, note: it.key }), newestFirst',
  }),

  // ---- holders of a webhook's code ----
  leak({
    name: 'leak-rooms-to-any-webhook',
    breaks: 'A webhook gets another refusal for a room that it does not serve than for a missing one.',
    file: `${VIEWS}/hook-rooms.ts`,
    find: 'room !== undefined && servesRoom(state, hook, room)',
    replace: 'room !== undefined && state.conversations.table.get(room) !== undefined',
  }),
  leak({
    name: 'leak-messages-to-banned-webhook',
    origin: SHIPPED,
    breaks: 'A webhook that is off still reveals which of its rooms and messages exist.',
    file: 'src/transport/webhooks/webhook-senders.ts',
    find: '    await this.checkActive(sender);\n    return sender;',
    replace: '    return sender;',
  }),
  leak({
    name: 'leak-files-of-users-to-webhook',
    breaks: "A webhook that names a user's file as its own upload gets that file's name and address.",
    file: `${VIEWS}/file-views.ts`,
    find: 'this.#state.spentUploads.has(sender, id) ? this.find(id) : null;',
    replace: 'this.find(id);',
  }),
  leak({
    name: 'leak-messages-of-other-rooms-to-webhook',
    breaks: 'A webhook learns whether an ID is that of a message in any room.',
    file: `${VIEWS}/hook-view.ts`,
    find: 'const line = isInRoom ? reader.line(id) : null;',
    replace: 'const line = state.messages.line(id) ?? null;',
  }),

  // ---- reactions ----
  leak({
    name: 'leak-reactions-to-message-hidden-by-edit',
    heldBy: 'test/chat/privacy/privacy.ci.test.ts',
    breaks: 'A user gets the reactions to a message that its author has edited while blocked.',
    file: `${VIEWS}/message-reader.ts`,
    find: '    if (!this.seesText(id)) return null;\n    const reactions',
    replace: '    if (this.head(id) === undefined) return null;\n    const reactions',
  }),
];
