import { plantedByUs, type Mutant } from '../mutant.ts';

const MARGINS = 'test/chat/conversations/message-metadata.test.ts';

/** Bugs of replies, reactions, pins and files. */
export const marginBugs: readonly Mutant[] = [
  {
    name: 'margin-outlives-its-message',
    origin: plantedByUs,
    breaks: 'Reactions to messages that are gone fill the memory.',
    file: 'src/chat/state/changes/lines.ts',
    find: '    dropMetadata(state, id);\n    dropPin(state, index, id);\n',
    replace: '    dropPin(state, index, id);\n',
    heldBy: MARGINS,
  },
  {
    name: 'margins-not-counted-after-a-snapshot',
    origin: plantedByUs,
    breaks: 'A node that has loaded a snapshot keeps lines that the others let go.',
    file: 'src/chat/state/message-metadata.ts',
    find: '    conversations.history.changeBy(line.conversation, MessageMetadata.fact(metadata).bytes);\n    if (metadata.file !== null) this',
    replace: '    if (metadata.file !== null) this',
    heldBy: MARGINS,
  },
  {
    name: 'pinned-line-forgotten',
    origin: plantedByUs,
    breaks: 'A pinned message is gone when its days are over.',
    file: 'src/chat/state/retention.ts',
    find: '!messages.isWaiting(id) && !isPinnedAnywhere(state, id);',
    replace: '!messages.isWaiting(id);',
    heldBy: MARGINS,
  },
  {
    name: 'reaction-given-twice',
    origin: plantedByUs,
    breaks: 'Who taps an emoji twice is counted twice.',
    file: 'src/chat/commands/react.ts',
    find: 'if (existing?.by.includes(caller.index) === true)',
    replace: 'if (existing?.by.at(-1) === caller.index && caller.index === 0)',
    heldBy: MARGINS,
  },
  {
    name: 'edit-not-noted',
    origin: plantedByUs,
    breaks: 'Whom one has blocked is read in rooms if he edits an old message.',
    file: 'src/chat/commands/edit.ts',
    find: 'edit: state.nextMessage,',
    replace: 'edit: before.edit,',
    heldBy: MARGINS,
  },
  {
    name: 'files-of-others-go-first',
    origin: plantedByUs,
    breaks: 'Who sends many files pushes out those of everybody else.',
    file: 'src/chat/state/message-metadata.ts',
    find: 'isOverShare ? files.oldestOf(sender) : files.oldest;',
    replace: 'files.oldest;',
    heldBy: MARGINS,
  },
];
