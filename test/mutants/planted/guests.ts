import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const heldBy = 'test/chat/privacy/omissions/guests.ci.test.ts';
const RIVALS = 'test/transport/pipe/guests/rivals.ci.test.ts';

/** Planted bugs that show a guest a stranger or another room. Each removes the gate in one place. */
export const guestBugs: readonly Mutant[] = [
  {
    name: 'leak-guest-conversation-refusals-differ',
    origin: plantedByUs,
    breaks: "A guest gets another refusal for a stranger's history than for that of a missing account.",
    file: 'src/chat/state/conversation-tables.ts',
    find: 'findPartner(state, account, name)',
    replace: 'findPartner(state, 0, name)',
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
  {
    name: 'leak-guest-reads-absence',
    origin: shippedBy('Conclave', '1.2.0'),
    breaks: 'A guest who is brought back into a group conversation reads what was written meanwhile.',
    file: 'src/chat/state/guests.ts',
    find: 'lastLine >= room.shownFrom',
    replace: 'lastLine < room.shownFrom',
    heldBy: RIVALS,
  },
  {
    name: 'leak-group-reopened-for-returners-only',
    origin: plantedByUs,
    breaks: 'A guest who has lost one of two rooms is brought back into a group with strangers.',
    file: 'src/chat/commands/rooms/talk.ts',
    find: 'toAdd.length === 0 ? null : refuseIntroduction(state, people)',
    replace: 'toAdd.length === 0 ? null : refuseIntroduction(state, toAdd)',
    heldBy: RIVALS,
  },
  {
    name: 'leak-separated-guest-writes-in-group',
    origin: plantedByUs,
    breaks: 'Two separated guests keep writing to each other in a group conversation.',
    file: 'src/chat/rules/rooms.ts',
    find: 'return refuseIfSeparatedIn(state, room, index);',
    replace: 'return null;',
    heldBy: RIVALS,
  },
];
