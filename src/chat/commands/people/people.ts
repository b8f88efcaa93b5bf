import { parseWhole } from '../../../base/whole-number.ts';
import { SCAN_COMPLETE } from '../../state/budgets.ts';
import { personLine } from '../../views/format-lines.ts';
import { counted, formatLazily, defineQuery } from '../../views/query.ts';
import { fault } from '../../schema/line.ts';
import { foldForSearch } from '../../text/search-terms.ts';

interface PeopleQuery {
  /**
   * The search text, normalized by `foldForSearch`. Matches any part of a user's names. Empty matches
   * everyone.
   */
  readonly words: string;
  /** The paging cursor. Only accounts with a higher index are listed. */
  readonly after: number;
}

/**
 * Finds people by a part of a name, one page at a time. The caller's own entry also has their private profile
 * fields. A page ends with the cursor for the next one, as in `more|117`, and the last page with `end`.
 */
export const people = defineQuery<'people', PeopleQuery>('people', {
  syntax: 'people|words',
  parse(rest) {
    const [search = '', cursor = '', ...others] = rest?.split('|').map((it) => it.trim()) ?? [];
    const after = cursor === '' ? 0 : parseWhole(cursor, { notation: 'padded' });
    return others.length > 0 || after === null
      ? fault('people takes a part of a name, and a number to go on from, as in people|ann or people|ann|117')
      : { words: foldForSearch(search), after };
  },
  forGuests: 'allowed',
  help: { coveredBy: 'profile|name|words' }, // No help row of its own: that of `profile` explains it.
  slashCommand: {
    usage: '/people [WORDS]',
    line: 'people|WORDS',
    help: 'find users by a part of their name',
    helpPage: 'people',
  },
  *answer({ views, account, reader, isPaused, loginDeadlineMs }, query) {
    const { people, next } = yield* views.findPeople(account, query);

    const ownName = views.accountName(account);
    const summary = counted(people.length, 'person', 'people');
    return {
      lines: formatLazily(people, (it) => {
        const privateProfile = it.name === ownName ? views.privateProfile(account, loginDeadlineMs) : null;
        return personLine({ ...it, isPaused: isPaused?.(it.name) === true }, reader, privateProfile);
      }),
      end: next === SCAN_COMPLETE ? 'end' : `more|${next}`,
      // The reply's last line for people. Programs get `end` instead.
      words: next === SCAN_COMPLETE ? summary : `${summary}; more: people|${query.words}|${next}`,
    };
  },
});
