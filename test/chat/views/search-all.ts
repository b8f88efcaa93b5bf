import type { Pause } from '../../../src/base/cold-store.ts';
import type { AccountIndex } from '../../../src/chat/ids.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import { searchTerms } from '../../../src/chat/text/search-terms.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';

interface Options {
  readonly conversation?: string | null;
  /** Runs one page's generator to its end. */
  readonly finish?: <Result>(steps: Generator<Pause, Result>) => Result;
}

/** Returns all matches of a search, by following its cursors. Throws if it is refused. */
export function searchAll(
  views: ConversationViews,
  account: AccountIndex,
  typed: string,
  { conversation = null, finish = withoutYielding }: Options = {},
): Line[] {
  const found: Line[] = [];
  for (let below = Infinity; below !== 0;) {
    const page = finish(views.search(account, { terms: searchTerms(typed), conversation, below }));
    if (typeof page === 'string') throw new Error(page);
    found.push(...page.found);
    below = page.below;
  }
  return found;
}
