import { plantedByUs, type Mutant } from '../mutant.ts';

const FOLLOWS = { origin: plantedByUs, heldBy: 'test/transport/pipe/followed-threads.test.ts' };
const PAUSES = {
  origin: plantedByUs,
  file: 'src/transport/pipe/visible-pauses.ts',
  heldBy: 'test/transport/pipe/visible-pauses.test.ts',
};
const COPIES = {
  origin: plantedByUs,
  file: 'src/chat/state/message-metadata.ts',
  heldBy: 'test/transport/pipe/deleted-files.test.ts',
};

/** Planted bugs in followed threads, in visible pauses, and in the copies of deleted files. */
export const followAndPauseBugs: readonly Mutant[] = [
  {
    ...FOLLOWS,
    name: 'follow-lists-earlier-replies',
    breaks: 'Following an old thread fills Activity with its earlier replies.',
    file: 'src/chat/commands/activity/follow.ts',
    find: 'after: state.lastMessage',
    replace: 'after: id',
  },
  {
    ...FOLLOWS,
    name: 'follow-without-limit',
    breaks: 'The list of followed threads grows without a limit.',
    file: 'src/chat/commands/activity/follow.ts',
    find: 'before.slice(isAtLimit ? 1 : 0)',
    replace: 'before',
  },
  {
    ...FOLLOWS,
    name: 'follow-survives-muting',
    breaks: 'A thread can be both muted and followed.',
    file: 'src/chat/commands/activity/activity-marks.ts',
    find: 'withoutFollow(marks, id)',
    replace: 'marks',
  },
  {
    ...FOLLOWS,
    name: 'follow-outlives-membership',
    breaks: 'A user who has left a room still follows its threads.',
    file: 'src/chat/state/changes/conversations.ts',
    find: 'if (!isMember) dropFollows(state, index, account);',
    replace: '',
  },
  {
    ...PAUSES,
    name: 'pause-reveals-changed-end',
    breaks: 'Others get a notice whenever a paused user is checked, and so learn when the end is changed.',
    find: 'if (isPaused === this.has(name)) continue;',
    replace: 'if (!isPaused && !this.has(name)) continue;',
  },
  {
    ...PAUSES,
    name: 'pause-never-ends',
    breaks: 'In an idle chat, a pause is shown for ever.',
    find: 'minute !== this.#roundMinute',
    replace: 'this.#roundMinute === null',
  },
  {
    ...COPIES,
    name: 'page-not-told-of-copied-files',
    breaks: 'An open page still offers the deleted file of a forwarded message.',
    find: 'markStale(state, copy, head);',
    replace: 'void [copy, head];',
  },
  {
    ...COPIES,
    name: 'deleted-copy-reported',
    breaks: 'A notice reveals that a deleted message had a file.',
    find: 'state.files.copies.forget(message);',
    replace: '',
  },
];
