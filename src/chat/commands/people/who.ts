import { namesAnswer, defineQuery } from '../../views/query.ts';
import { fault } from '../../schema/line.ts';

/**
 * Lists the users who are online. With `who|on` or `who|off`, it instead turns on or off the updates that
 * report when users come online or go offline.
 */
export const who = defineQuery<'who', { readonly watch: 'on' | 'off' | null }>('who', {
  syntax: 'who',
  parse(rest) {
    const typed = rest?.trim() ?? null;
    if (typed !== null && typed !== 'on' && typed !== 'off')
      return fault('who stands alone, or is who|on to be told who comes and goes, and who|off');
    return { watch: typed };
  },
  forGuests: 'allowed',
  help: 'list who is online',
  slashCommand: { usage: '/who', line: 'who', help: 'list who is online', helpPage: 'people' },
  *answer({ views, account, reader, watchPeople }, { watch }) {
    if (watch === null) return namesAnswer(yield* views.online(account), 'online', reader);
    watchPeople(watch);
    return {
      lines: [],
      words: watch === 'on' ? 'you are told who comes and goes' : 'you are not told any more',
    };
  },
});
