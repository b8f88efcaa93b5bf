import { MIB } from '../../../base/units.ts';
import { percentOf } from '../../text/near-limit.ts';
import { defineQuery } from '../../views/query.ts';

/** Reports how much of `filesOfSenderMB` the caller's own files use, so that a client can warn in time. */
export const quota = defineQuery('quota', {
  syntax: 'quota',
  forGuests: 'allowed',
  help: { coveredBy: 'file|#lobby|ID|caption' },
  slashCommand: null,
  answer({ views, account, reader }) {
    const { bytes, limitBytes } = views.fileQuota(account);
    return {
      lines:
        reader === 'person' ? [] : [`files|bytes=${bytes};limit=${limitBytes};whenFull=${views.whenFull}`],
      end: 'end',
      words: `your files use ${percentOf(bytes, limitBytes)}% of ${Math.floor(limitBytes / MIB)} MB`,
    };
  },
});
