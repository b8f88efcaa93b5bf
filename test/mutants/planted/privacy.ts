import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const VIEWS = 'src/chat/views';

/** A leak that only the generated twins have to find. */
const leak = (bug: Omit<Mutant, 'origin' | 'heldBy'>): Mutant => ({
  origin: plantedByUs,
  heldBy: 'test/chat/privacy/privacy.ci.test.ts',
  ...bug,
});

/** Planted bugs that let content reach a user who may not read it, often by a single bit. */
export const privacyBugs: readonly Mutant[] = [
  {
    ...leak({
      name: 'leak-search-shortlist-before-rights',
      breaks: 'A search of the history file counts hidden matches, so its cursor shows what they contain.',
      file: 'src/chat/state/messages/cold-messages.ts',
      find: 'return origin !== undefined && mayRead(id, origin);',
      replace: 'return origin !== undefined;',
    }),
    origin: shippedBy('Conclave', '0.6.0'),
  },
  leak({
    name: 'leak-search-counts-hidden-characters',
    breaks: "Hidden texts count towards a search's limit by their characters, which moves its cursor.",
    file: `${VIEWS}/search-views.ts`,
    find: 'if (stored === null) return null;',
    replace: `if (stored === null) {
      this.scannedLines += (this.#reader.state.messages.line(id)?.text.length ?? 0) >> 4;
      return null;
    }`,
  }),
  leak({
    name: 'leak-search-next-page-for-hidden-match',
    breaks: 'A full page of search results has a cursor if the next match is a hidden one.',
    file: `${VIEWS}/search-views.ts`,
    find: 'if (line !== null) {',
    replace: `const stored = searchableText(this.#reader.state.messages.line(id)?.text ?? '');
      const { words } = this.#query.terms;
      const isMatch = words.length > 0 && words.every((it) => stored.includes(it));
      if (isMatch && this.found.length === budgets.foundLines) return this.#oldestFoundId();
      if (line !== null) {`,
  }),
  leak({
    name: 'leak-search-matches-name-of-hidden-file',
    breaks: 'A search finds a reply by the name of the file that it answers, even if that is hidden.',
    file: `${VIEWS}/search-views.ts`,
    find: 'const text = searchableText(stored);',
    replace: `const parent = this.#reader.state.messageMetadata.get(this.#reader.head(id)!.about as MessageId);
    const text = searchableText(stored + (parent?.file?.name ?? ''));`,
  }),
  leak({
    name: 'leak-activity-filter-before-rights',
    breaks: 'Hidden rows that pass the Bloom filter fill batches of the Activity index, which moves cursors.',
    file: `${VIEWS}/activity-index.ts`,
    find: '        reader.mayRead(id, this.#originOf(row)) &&',
    replace: '',
  }),
  leak({
    name: 'leak-activity-filter-inherits-names',
    breaks: "A reply inherits its parent's Bloom filter, so hidden mentions make it a candidate.",
    file: `${VIEWS}/activity-index.ts`,
    find: '    this.#namesLow.set(row, low);',
    replace: `    const parent = this.#rowOf(messageId(state.messages.lineHead(messageId(this.#ids.get(row)))?.about ?? 0));
    low |= this.#namesLow.get(parent);
    high |= this.#namesHigh.get(parent);
    this.#namesLow.set(row, low);`,
  }),
  leak({
    name: 'leak-threads-show-hidden-first-message',
    breaks: 'The list of threads shows a first message from before the user joined.',
    file: `${VIEWS}/activity.ts`,
    find: '[...this.#visibleText(first, first), ...lastReplies]',
    replace: `[{ ...lastReplies[0]!, id: first, text: this.#reader.state.messages.line(first)?.text ?? '' }, ...lastReplies]`,
  }),
  leak({
    name: 'leak-mentions-counted-in-hidden-edits',
    breaks: 'The count of unread mentions includes texts that a blocked author has edited.',
    file: `${VIEWS}/unread-texts.ts`,
    find: `  for (const id of inputs.hasMentions ? texts : []) {
    const line = reader.line(id);`,
    replace: `  for (const id of inputs.hasMentions ? counted.texts : []) {
    const line = reader.state.messages.line(id) ?? null;`,
  }),
  leak({
    name: 'leak-unread-cache-shared',
    breaks: 'Accounts share cached unread counts, so one gets the number of mentions that another can see.',
    file: `${VIEWS}/unread-texts.ts`,
    find: '    const scan = countUnread(reader, access, inputs, previous);',
    replace: `    for (const account of [1, 2, 3, 4]) {
      const other = this.#cache.get(key, account)?.count;
      if (other?.inputs.lastLine === inputs.lastLine) return other.unread;
    }
    const scan = countUnread(reader, access, inputs, previous);`,
  }),
  leak({
    name: 'leak-chats-ordered-by-hidden-mention',
    breaks:
      'A conversation moves to the top of the list if its newest line has a mention, even a hidden one.',
    file: `${VIEWS}/unread-texts.ts`,
    find: 'const last = ids.find((id) => reader.head(id) !== undefined);',
    replace: `const last = ids.find((id) => reader.head(id) !== undefined || reader.state.messages.line(id)?.text.includes('@all'));`,
  }),
  leak({
    name: 'leak-line-cache-shared',
    breaks: 'A line that one account has read is cached for all accounts until the next command.',
    file: `${VIEWS}/message-reader.ts`,
    find: `  line(id: MessageId): Line | null {
    const head = this.head(id);`,
    replace: `  line(id: MessageId): Line | null {
    const state = this.state as unknown as { last?: { revision: number; line: Line | null } };
    if (state.last?.revision !== this.state.revision || state.last.line?.id !== id)
      state.last = { revision: this.state.revision, line: this.uncached(id) };
    return state.last.line;
  }

  uncached(id: MessageId): Line | null {
    const head = this.head(id);`,
  }),
  leak({
    name: 'leak-rights-cached-across-yields',
    breaks: 'A query keeps its rights while it yields, so it shows what was written after a ban.',
    file: `${VIEWS}/message-reader.ts`,
    find: 'this.#viewers.clear();',
    replace: '',
  }),
  leak({
    name: 'leak-preview-to-banned-user',
    breaks: 'A user whom an open room has banned or removed can still preview it.',
    file: `${VIEWS}/message-reader.ts`,
    find: 'if (isRefusal(joined) || joined.index !== index) return null;',
    replace: 'if (!isRefusal(joined) && joined.index !== index) return null;',
  }),
  leak({
    name: 'leak-preview-from-before-opening',
    breaks: 'A preview shows what was written while the room was private or hid its history.',
    file: `${VIEWS}/message-reader.ts`,
    find: 'readsFrom: firstReadable(room, membership),',
    replace: 'readsFrom: 0,',
  }),
  leak({
    name: 'leak-preview-ignores-blocks',
    breaks: 'A preview shows the messages of blocked authors.',
    file: `${VIEWS}/message-reader.ts`,
    find: 'blocks: blocksOf(state, account),',
    replace: 'blocks: [],',
  }),
  leak({
    name: 'leak-old-edit-line-shows-hidden-edit',
    breaks: 'The line of an earlier edit shows the text that its author wrote later, while blocked.',
    file: `${VIEWS}/visibility.ts`,
    find: "visibilityOf(viewer, about, sender) === 'whole' ? state.messages.line(about) : undefined;",
    replace: 'state.messages.line(about);',
  }),
  leak({
    name: 'leak-edits-before-version-4',
    breaks: 'Views ignore edits from before version 4 of the rules, so blockers see their texts.',
    file: `${VIEWS}/visibility.ts`,
    find: 'return edits.of(state, conversation.index, message);',
    replace: 'return 0;',
  }),
  leak({
    name: 'leak-topic-to-banned-member',
    breaks: 'A banned member still sees the current topic of a private room.',
    file: `${VIEWS}/room-views.ts`,
    find: "if (role === 'none' && entry === 'invited') return null;",
    replace: "if (role === 'none' && entry === 'invited' && rankIn(room, account) !== 'banned') return null;",
  }),
  leak({
    name: 'leak-pins-from-before-joining',
    breaks: 'The list of pins includes messages that the user may not read.',
    file: `${VIEWS}/room-views.ts`,
    find: 'yield* reader.lines(pinsOf(reader.state, access.conversation.index));',
    replace: `pinsOf(reader.state, access.conversation.index).flatMap((id) => {
        const stored = reader.state.messages.line(id);
        return reader.line(id) ?? (stored === undefined ? [] : { ...stored, conversation: name });
      });`,
  }),
  leak({
    name: 'leak-reactions-to-hidden-message',
    breaks: 'A member gets the reactions to messages that are hidden from them.',
    file: `${VIEWS}/room-views.ts`,
    find: `  const stored = reader.reactions(id);
  const head = reader.head(id);`,
    replace: `  const stored = state.messageMetadata.get(id)?.reactions ?? null;
  const head = state.messages.lineHead(id);`,
  }),
  leak({
    name: 'leak-pushed-lines-count-hidden-characters',
    breaks: 'Hidden texts fill a batch of pushed lines by their characters, which moves its end.',
    file: `${VIEWS}/next-lines.ts`,
    find: 'textLength += line?.text.length ?? 0;',
    replace: 'textLength += reader.state.messages.line(id)?.text.length ?? 0;',
  }),
  leak({
    name: 'leak-push-of-blocked-mention',
    breaks: 'A line of a blocked author is pushed as a deleted one if it mentions everybody.',
    file: `${VIEWS}/next-lines.ts`,
    find: '      const line = pushedLine(reader, id);',
    replace: `      const stored = reader.link(id) && reader.state.messages.line(id);
      const stub = stored?.text.includes('@all') ? { ...stored, conversation: '#', text: '' } : null;
      const line = pushedLine(reader, id) ?? stub;`,
  }),
  leak({
    name: 'leak-irc-quotes-hidden-parent',
    breaks: 'IRC quotes the parent of a reply with the rights of the author of the reply.',
    file: 'src/transport/irc/conversation-lines.ts',
    find: 'const original = session.views.line(session.account, about);',
    replace: `const author = session.context.chat.credentialById(\`\${from}123\`)?.account;
  const original = session.views.line(author ?? session.account, about);`,
  }),
  leak({
    name: 'leak-irc-topic-from-shared-cache',
    breaks: "IRC's TOPIC answers from the node's cache for a room that the user cannot see.",
    file: 'src/transport/irc/room-list.ts',
    find: '    return this.#session.views.room(this.#session.account, name);',
    replace: `    const cache = ((this.#session.context.topics as { rooms?: Map<string, RoomSummary> }).rooms ??= new Map());
    const room = this.#session.views.room(this.#session.account, name);
    if (room !== null) cache.set(name, { ...room, role: 'none', entry: 'open' });
    return room ?? cache.get(name) ?? null;`,
  }),
  leak({
    name: 'leak-notification-for-hidden-parent',
    breaks: 'A reply causes a push notification if its parent mentions the user, even if that is hidden.',
    file: `${VIEWS}/integration-views.ts`,
    find: 'isMention(reader, line, ignoresHere)',
    replace:
      'isMention(reader, { ...line, text: `${line.text} ${reader.state.messages.line(line.about as MessageId)?.text}` }, true)',
  }),
  leak({
    name: 'leak-notification-of-other-subscriber',
    breaks: 'A push notification that the user may not get is built from the view of another subscriber.',
    file: 'src/transport/push-notices.ts',
    find: 'integrations.noticeFor(account, id, activityMatch)',
    replace:
      '[account, ...integrations.pushCandidates(id)].map((it) => integrations.noticeFor(it, id, activityMatch)).find((it) => it?.text.includes("@all")) ?? integrations.noticeFor(account, id, activityMatch)',
  }),
  leak({
    name: 'leak-email-counts-mentions-as-owner',
    breaks: "A reminder counts a room's mentions with the rights of its owner.",
    file: 'src/transport/mail/missed-mail.ts',
    find: '      if (chat !== null && chat.unread > 0) chats.push(chat);',
    replace: `      const owner = chat && people.byName(conversations.ownerOf(account, chat.name) ?? '');
      const ofOwner = owner && (yield* conversations.fullChat(owner.account, conversation, 'unseen'));
      if (chat !== null && chat.unread > 0) chats.push({ ...chat, notifications: (ofOwner ?? chat).notifications });`,
  }),
  leak({
    name: 'leak-export-of-rooms-as-owner',
    breaks: "A user's export has the newest lines of their rooms as the owners see them.",
    file: 'src/transport/http/admin/person-export.ts',
    find: "rooms.push({ kind: 'room', ...room });",
    replace: `{
      const owner = [1, 2, 3, 4].find((it) => conversations.accountName(it as never) === conversations.ownerOf(person.account, name));
      const newest = yield* conversations.page((owner ?? person.account) as never, name, { direction: 'before', from: Infinity, max: 20 });
      rooms.push({ kind: 'room', ...room, newest });
    }`,
  }),
  leak({
    name: 'leak-direct-messages-to-successor',
    breaks: 'The successor of a name can read the direct messages of the deleted account by their IDs.',
    file: `${VIEWS}/visibility.ts`,
    find: 'if (sideOf(conversation, account) === null',
    replace: `if (sideOf(conversation, account) === null &&
      (edits === null || ![conversation.first.name, conversation.second.name].includes(state.accounts.get(account)?.name ?? ''))`,
  }),
];
