import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { parseLine } from '../../../src/chat/protocol/requests.ts';
import { n1 } from '../harness.ts';
import { QueryChat } from './query-chat.ts';

export const NODE = { node: n1, number: 0 };
const NOW_MS = 1_700_000_000_000;
/** The time from which the first line of each imported room counts. */
export const PAST_MS = 1_600_000_000_000;

/** Ann searches. She and bob are members of every imported room, and bob has written its lines. */
export class ImportedChat extends QueryChat {
  /** The original time of each room's last imported line. */
  readonly #importedMs = new Map<string, number>();

  constructor() {
    super(['ann', 'bob']);
    this.chat.do(NODE, { kind: 'clock', wallTimeMs: NOW_MS });
  }

  /** Imports lines, each `gapMs` after the previous one. Late lines follow those that users wrote here. */
  import(room: string, texts: readonly string[], { gapMs = 10, isLate = false } = {}): void {
    const after = this.#importedMs.get(room) ?? 0;
    const members = ['bob', 'ann'].map((name) => ({ account: this.account(name), rank: 'member' as const }));
    const lines = texts.map((text, at) => {
      const laterMs = gapMs + (after === 0 && at === 0 ? PAST_MS : 0);
      return {
        by: 0,
        laterMs,
        answersBeforeMs: 0,
        kind: 'text',
        text,
        reactions: [],
        file: null,
        isPinned: false,
      } as const;
    });

    const lastBefore = this.views.last;
    this.chat.do(NODE, {
      kind: 'bring',
      origin: room,
      beginning: { kind: 'room', name: room, topic: '', aside: '' },
      after,
      authors: [{ account: this.account('bob'), name: 'bob' }],
      lines,
      opening: { members, entry: 'open', shows: 'all', writes: 'all', topics: 'all' },
      ...(isLate && { isLate }),
    });
    if (this.views.last > lastBefore) this.#importedMs.set(room, (after || PAST_MS) + gapMs * texts.length);
  }

  /** Like `type`, for a command that the rules may refuse. */
  tryTyping(name: string, line: string): void {
    const { request } = parseLine(line, { maxPatternLength: 100 });
    this.do(name, (request.kind === 'send' ? { ...request, wallTimeMs: NOW_MS } : request) as CommandBody);
  }

  /** Returns the IDs of one page of ann's search, and its cursor, which is empty after the last page. */
  page(line: string, isLate = false): { readonly ids: readonly number[]; readonly cursor: string } {
    const { lines, end = '' } = this.query('ann', line, { isLate });
    return { ids: lines.map((it) => parseInt(it)), cursor: end.split('|')[1] ?? '' };
  }

  texts(line: string): readonly string[] {
    return this.query('ann', line).lines.map((it) => it.split('|').at(-1)!);
  }
}
