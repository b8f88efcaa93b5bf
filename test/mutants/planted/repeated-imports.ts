import { plantedByUs, type Mutant } from '../mutant.ts';

/** Planted bugs in how an import finds a channel's folder, and the messages that it has imported before. */
export const repeatedImportBugs: readonly Mutant[] = [
  {
    name: 'longer-conversion-is-imported-again',
    origin: plantedByUs,
    breaks: 'A message that has more parts than an earlier release made gets its last part a second time.',
    file: 'src/import-export/stored-lines.ts',
    find: 'last.storedLines < last.message.minLines',
    replace: 'last.storedLines < last.message.lines',
    heldBy: 'test/import-export/stored-lines.ci.test.ts',
  },
  {
    name: 'batch-ends-within-a-message',
    origin: plantedByUs,
    breaks: 'An interrupted import leaves half of a long message, which the next run takes for all of it.',
    file: 'src/import-export/import-run.ts',
    find: 'lines.isRaisedAt(at + 1) ? batch.isFull : batch.isNearlyFull',
    replace: 'batch.isNearlyFull',
    heldBy: 'test/import-export/stored-lines.ci.test.ts',
  },
  {
    name: 'shared-folder-goes-to-the-public-channel',
    origin: plantedByUs,
    breaks: "A private channel's messages are imported into a public one with a similar name.",
    file: 'src/import-export/slack-folders.ts',
    find: 'privateRooms[0] ?? claimants[0]',
    replace: 'claimants[0]',
    heldBy: 'test/import-export/slack-folders.test.ts',
  },
];
