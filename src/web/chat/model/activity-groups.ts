import { mentions } from '../../../chat/text/mentions.ts';
import type { Entry } from './activity.ts';

/** A row of Activity: one mention, or the replies in one thread, oldest first. */
export interface Group {
  readonly kind: 'mention' | 'replies';
  readonly newest: Entry;
  readonly lines: readonly Entry[];
}

/**
 * Groups the replies of each thread into one row, at the position of the newest. A mention keeps its own row, so that replies cannot bury it. With
 * `me` null, mentions are grouped like other replies.
 */
export function groupsOf(newestFirst: readonly Entry[], me: string | null): readonly Group[] {
  const groups = new Map<number, Group & { readonly lines: Entry[] }>();
  for (const line of newestFirst) {
    const kind = line.thread === 0 || (me !== null && mentions(line.text, me)) ? 'mention' : 'replies';
    // A negative key keeps a mention apart from the thread that it starts.
    const key = kind === 'mention' ? -line.id : line.thread;
    const group = groups.get(key) ?? { kind, newest: line, lines: [] };
    groups.set(key, group);
    group.lines.unshift(line);
  }
  return [...groups.values()];
}
