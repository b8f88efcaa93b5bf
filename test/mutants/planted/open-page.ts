import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const MODEL = 'src/web/chat/model';
const SESSION = 'src/web/chat/session';
const STATE = 'src/chat/state';

/** A bug that the comparison of an open page with a new one has to find. */
const stale = (bug: Omit<Mutant, 'origin' | 'heldBy'>): Mutant => ({
  origin: plantedByUs,
  heldBy: 'test/web/chat/reload/reload.test.ts',
  ...bug,
});

const shipped = (bug: Omit<Mutant, 'origin' | 'heldBy'>): Mutant => ({
  ...stale(bug),
  origin: shippedBy('Conclave', '0.7.1'),
});

/** Planted bugs after which an open page differs from a reloaded one. */
export const openPageBugs: readonly Mutant[] = [
  shipped({
    name: 'page-not-told-of-removed-lines',
    breaks: 'Messages that were deleted by date or have expired stay on open pages.',
    file: `${STATE}/changes/lines.ts`,
    find: '  markStale(state, id, line);\n',
    replace: '',
  }),
  shipped({
    name: 'page-not-told-of-evicted-files',
    breaks: 'An open page still offers a file that was removed to free space.',
    file: `${STATE}/message-metadata.ts`,
    find: 'markStale(state, metadata.message, state.messages.lineHead(metadata.message));',
    replace: '',
  }),
  shipped({
    name: 'page-not-told-of-deleted-accounts',
    breaks: 'On an open page, the messages of a deleted account pass to the next user with its name.',
    file: `${STATE}/changes/accounts.ts`,
    find: 'state.pendingChanges.deletedAccounts(current.name, state.lastMessage);',
    replace: '',
  }),
  shipped({
    name: 'page-not-told-of-blocks',
    breaks: 'An open page misses that its user has blocked somebody on another device.',
    file: `${STATE}/changes/conversations.ts`,
    find: 'list whom it blocks.\n  state.pendingChanges.listChanged(account);',
    replace: 'list whom it blocks.',
  }),
  shipped({
    name: 'page-not-told-of-a-snapshot',
    breaks: 'An open page misses the reactions, pins and removals that its node has loaded in a snapshot.',
    file: 'src/transport/pipe/pushes.ts',
    find: 'if (changes.everything) yield RELOAD_ALL_NOTICE;',
    replace: '',
  }),
  shipped({
    name: 'page-keeps-lines-over-a-disconnection',
    breaks: 'Messages that were removed while a page was disconnected stay on it.',
    file: `${SESSION}/chat-session.ts`,
    find: 'if (isFirst) void this.lists.load();',
    replace: 'if (isFirst || this.#hasConnected) void this.lists.load();',
  }),
  shipped({
    name: 'page-keeps-reactions-taken-back',
    breaks: 'A reaction that was taken back during a disconnection stays on the page.',
    file: `${SESSION}/annotation-loader.ts`,
    find: '.filter((id) => isWithin(id, answered));',
    replace: '.filter(() => false);',
  }),
  shipped({
    name: 'page-applies-pushes-before-the-reply',
    breaks: 'A reply with history overwrites an edit or a reaction that came directly behind it.',
    file: `${SESSION}/connection.ts`,
    find: 'const end = reply === null ? text.length : reply.index + reply[0].length;',
    replace: 'const end = text.length;',
  }),
  stale({
    name: 'page-not-told-of-pins',
    breaks: 'An open page misses new pins.',
    file: `${STATE}/message-metadata.ts`,
    find: '  state.pendingChanges.pins(conversation);\n',
    replace: '',
  }),
  stale({
    name: 'page-not-told-of-a-star',
    breaks: 'An open page misses a star or a notification level from another device.',
    file: `${STATE}/conversation.ts`,
    find: '  state.pendingChanges.listChanged(level.account);\n',
    replace: '',
  }),
  stale({
    name: 'page-not-told-of-read-marks',
    breaks: 'A room that was read on another device keeps its badge.',
    file: `${STATE}/changes/conversations.ts`,
    find: 'if (isAdvancing || state.conversations',
    replace: 'if (state.conversations',
  }),
  stale({
    name: 'page-not-told-of-imported-lines',
    breaks: 'An open page lacks the lines that an import has added to its conversation.',
    file: `${STATE}/changes/imported.ts`,
    find: 'markStale(state, id, head);',
    replace: '',
  }),
  stale({
    name: 'page-not-told-of-activity-marks',
    breaks: 'Entries of Activity that were read on another device stay new.',
    file: `${STATE}/changes/people.ts`,
    find: '  state.pendingChanges.activityMarks(marks.account);\n',
    replace: '',
  }),
  stale({
    name: 'page-told-of-one-removed-line',
    breaks: 'A notice covers only the first line that a batch has removed from a room.',
    file: 'src/chat/views/stale-range.ts',
    find: 'last: Math.max(...seen',
    replace: 'last: Math.min(...seen',
  }),
  stale({
    name: 'page-keeps-old-text-in-quotes',
    breaks: 'A quote keeps its text after the message was edited.',
    file: `${MODEL}/chat-state.ts`,
    find: "(line.kind !== 'edit' && line.kind !== 'deletion')",
    replace: "line.kind !== 'deletion'",
  }),
  stale({
    name: 'page-keeps-old-text-in-pins',
    breaks: 'A pin keeps its text after the message was edited.',
    file: `${MODEL}/history.ts`,
    find: 'pins: applyChange([{ key: 0, lines: conversation.pins }], line).flatMap(({ lines }) => lines),',
    replace: '',
  }),
  stale({
    name: 'page-keeps-deleted-entries',
    breaks: 'A deleted mention stays in Activity.',
    file: `${MODEL}/activity.ts`,
    find: 'lines: lines.filter(isText) }',
    replace: 'lines }',
  }),
  stale({
    name: 'page-counts-comments-as-unread',
    breaks: 'A reply that stays in its thread raises the badge of its room.',
    file: `${MODEL}/conversation.ts`,
    find: 'isText(line) && line.isComment !== true && line.isContinued',
    replace: 'isText(line) && line.isContinued',
  }),
  stale({
    name: 'page-keeps-the-last-reaction',
    breaks: 'The last reaction to a message cannot be taken back on an open page.',
    file: `${MODEL}/chat-state.ts`,
    find: 'if (all.length === 0) reactions.delete(id);',
    replace: 'if (all.length === 0) continue;',
  }),
  stale({
    name: 'page-keeps-answered-entries-new',
    breaks: 'A mention stays new after the user has written in its room.',
    file: `${MODEL}/activity.ts`,
    find: 'if (about === 0) return entry.isComment !== true;',
    replace: 'if (about === 0) return false;',
  }),
  stale({
    name: 'page-keeps-stale-quotes',
    breaks: 'A quote of a removed message stays.',
    file: `${SESSION}/refresher.ts`,
    find: 'quote === null ? mayBeStale(id) : isStale(quote)',
    replace: 'quote === null && mayBeStale(id)',
  }),
  stale({
    name: 'page-loads-one-page-of-reactions',
    breaks: 'Only the first page of reactions is loaded.',
    file: `${SESSION}/annotation-loader.ts`,
    find: 'from = next === undefined ? undefined : Number(next);',
    replace: 'from = undefined;',
  }),
];
