import { plantedByUs, type Mutant } from '../mutant.ts';

const heldBy = 'test/transport/pipe/look-alike-names.test.ts';

/** Planted bugs in the comparison of names that look alike. */
export const lookAlikeBugs: readonly Mutant[] = [
  {
    name: 'look-alike-by-key-alone',
    origin: plantedByUs,
    breaks: 'All names with one key count as look-alikes, so #LT is refused beside #IT.',
    file: 'src/chat/text/look-alikes.ts',
    find: ' && !a.glyphs[WRITTEN].some(isDistinct)',
    replace: '',
    heldBy,
  },
  {
    name: 'look-alike-hidden-in-a-crowd',
    origin: plantedByUs,
    breaks: 'An account can be imitated if many earlier ones have the same key.',
    file: 'src/transport/pipe/confusable-names.ts',
    find: 'candidates.length === MAX_PER_KEY',
    replace: 'false',
    heldBy,
  },
  {
    name: 'look-alike-unmarked-in-emails',
    origin: plantedByUs,
    breaks: 'A reminder does not tell two people with the same display name apart.',
    file: 'src/transport/mail/shown-names.ts',
    find: 'if (sharedKeys.size > 0) found.push(person);',
    replace: '',
    heldBy: 'test/transport/mail/missed-mail.test.ts',
  },
];
