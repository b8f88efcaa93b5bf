import { plantedByUs, type Mutant } from '../mutant.ts';

const BY_TIME = 'src/chat/views/search-by-time.ts';
const SEARCH_TEST = 'test/chat/views/search-by-time.ci.test.ts';
const ACCOUNTS_TEST = 'test/chat/people/account-list.test.ts';

/** Planted bugs in the search by time, and in the administrators' list of accounts. */
export const searchBugs: readonly Mutant[] = [
  {
    name: 'find-returns-unsettled-matches',
    origin: plantedByUs,
    breaks: 'A page has an old match before all newer lines are checked, so its cursor skips some.',
    file: BY_TIME,
    find: 'this.#matches.filter((it) => frontier === null || isOlder(frontier, it))',
    replace: 'this.#matches',
    heldBy: SEARCH_TEST,
  },
  {
    name: 'find-skips-equal-times',
    origin: plantedByUs,
    breaks: "The next page lacks the lines that have the cursor's time in other conversations.",
    file: BY_TIME,
    find: 'return isBefore ? id + 1 : id;',
    replace: 'return id;',
    heldBy: SEARCH_TEST,
  },
  {
    name: 'find-cursor-is-hidden-line',
    origin: plantedByUs,
    breaks: "A page that ends at its budget has a blocked user's line as its cursor.",
    file: 'src/chat/views/newest-lines.ts',
    find: 'if (head.isVisible) reached = head;',
    replace: 'reached = head;',
    heldBy: SEARCH_TEST,
  },
  {
    name: 'old-account-never-signed-in',
    origin: plantedByUs,
    breaks: 'An account from before logins were recorded is listed as never signed in.',
    file: 'src/chat/views/administration.ts',
    find: 'hasRecords && person.loginMs === 0',
    replace: 'person.loginMs === 0',
    heldBy: ACCOUNTS_TEST,
  },
];
