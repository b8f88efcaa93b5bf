import { plantedByUs, type Mutant } from '../mutant.ts';

const heldBy = 'test/chat/privacy/omissions/guests.ci.test.ts';

/** Planted bugs that show a guest a stranger or another room. Each removes the gate in one place. */
export const guestBugs: readonly Mutant[] = [
  {
    name: 'leak-guest-conversation-refusals-differ',
    origin: plantedByUs,
    breaks: "A guest gets another refusal for a stranger's history than for that of a missing account.",
    file: 'src/chat/state/conversation-tables.ts',
    find: 'findKnown(state, account, name)',
    replace: 'findKnown(state, 0, name)',
    heldBy,
  },
  {
    name: 'leak-guest-searches-from-stranger',
    origin: plantedByUs,
    breaks: 'A search for `from:name` finds that text only if no account has the name, even a stranger.',
    file: 'src/chat/views/search-matcher.ts',
    find: 'findKnown(reader.state, reader.account, name)',
    replace: 'findKnown(reader.state, 0, name)',
    heldBy,
  },
  {
    name: 'leak-guest-presence-of-strangers',
    origin: plantedByUs,
    breaks: "A guest gets the members' shared text of presence notices, which names everybody.",
    file: 'src/transport/pipe/pushes.ts',
    find: '    if (isConfined) {\n      for (const account of changes.presence)',
    replace: '    if (false) {\n      for (const account of changes.presence)',
    heldBy,
  },
  {
    name: 'leak-guest-export-names-lost-room',
    origin: plantedByUs,
    breaks: "A guest's export has the new name of an open room that they were removed from.",
    file: 'src/chat/views/contributions.ts',
    find: 'knowsOfRoom(state, account, conversation);',
    replace: "conversation.entry === 'open' || knowsOfRoom(state, account, conversation);",
    heldBy,
  },
];
