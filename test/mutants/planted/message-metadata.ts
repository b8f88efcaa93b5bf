import { plantedByUs, type Mutant } from '../mutant.ts';

const METADATA_TEST = 'test/chat/conversations/message-metadata.test.ts';

/** Planted bugs in message metadata: edits, reactions, pins and attached files. */
export const messageMetadataBugs: readonly Mutant[] = [
  {
    name: 'margin-outlives-its-message',
    origin: plantedByUs,
    breaks: 'Removing a message keeps its metadata, so reactions to removed messages fill the memory.',
    file: 'src/chat/state/changes/lines.ts',
    find: '    dropMetadata(state, id);\n    dropPin(state, index, id);\n',
    replace: '    dropPin(state, index, id);\n',
    heldBy: METADATA_TEST,
  },
  {
    name: 'margins-not-counted-after-a-snapshot',
    origin: plantedByUs,
    breaks:
      'Restoring a snapshot does not count the size of metadata, so that node keeps lines that the others trim.',
    file: 'src/chat/state/message-metadata.ts',
    find: '    conversations.history.changeBy(line.conversation, MessageMetadata.fact(metadata).bytes);\n    if (metadata.file !== null) this',
    replace: '    if (metadata.file !== null) this',
    heldBy: METADATA_TEST,
  },
  {
    name: 'pinned-line-forgotten',
    origin: plantedByUs,
    breaks: 'Retention ignores pins, so a pinned message is removed when it expires.',
    file: 'src/chat/state/retention.ts',
    find: '!messages.isWaiting(id) && !isPinnedAnywhere(state, id);',
    replace: '!messages.isWaiting(id);',
    heldBy: METADATA_TEST,
  },
  {
    name: 'reaction-given-twice',
    origin: plantedByUs,
    breaks:
      'The check for an existing reaction fails, so a user who adds the same emoji twice is counted twice.',
    file: 'src/chat/commands/messages/react.ts',
    find: 'if (existing?.by.includes(caller.index) === true)',
    replace: 'if (existing?.by.at(-1) === caller.index && caller.index === 0)',
    heldBy: METADATA_TEST,
  },
  {
    name: 'edit-not-noted',
    origin: plantedByUs,
    breaks:
      'An edit is not recorded in the metadata, so a blocked user can get through by editing an old room message.',
    file: 'src/chat/commands/messages/edit.ts',
    find: 'edit: state.nextMessage,',
    replace: 'edit: oldMetadata.edit,',
    heldBy: METADATA_TEST,
  },
  {
    name: 'files-of-others-go-first',
    origin: plantedByUs,
    breaks:
      "Eviction ignores each sender's share, so a user who uploads many files evicts the files of all others.",
    file: 'src/chat/state/message-metadata.ts',
    find: 'return files.oldestOf(share);',
    replace: 'return files.oldest;',
    heldBy: METADATA_TEST,
  },
];
