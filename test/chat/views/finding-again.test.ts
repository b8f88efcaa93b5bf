import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { searchTerms } from '../../../src/chat/text/search-terms.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import type { Thread } from '../../../src/chat/views/history-views.ts';
import { PeopleByName } from '../conversations/people-by-name.ts';
import { send } from '../harness.ts';

const reply = (id: number, text: string): CommandBody => ({ kind: 'reply', message: messageId(id), text });
const erase = (id: number): CommandBody => ({ kind: 'erase', message: messageId(id) });

/** What a generator returns, and how often it let others have their turn. */
function atOnce<Result>(steps: Generator<unknown, Result>): {
  readonly result: Result;
  readonly turns: number;
} {
  for (let turns = 0; ; turns += 1) {
    const { done, value } = steps.next();
    if (done === true) return { result: value, turns };
  }
}

/** Ann and bob talk in #hall; cleo is not there. */
class Talk extends PeopleByName {
  constructor(storedMessages = 1_000) {
    super(['ann', 'bob', 'cleo'], { limits: { storedMessages } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    this.do('bob', { kind: 'join', room: '#hall' });
  }

  /** Gives the number of the line that it added. */
  say(name: string, body: CommandBody): number {
    this.do(name, body);
    return this.views.last;
  }

  thread(name: string, id: number, after = 0): Thread | null {
    return atOnce(this.views.thread(this.account(name), { message: messageId(id), after })).result;
  }

  texts(name: string, id: number): readonly string[] | undefined {
    return this.thread(name, id)?.lines.map(({ text }) => text);
  }

  search(name: string, typed: string, conversation: string | null = null): readonly Line[] {
    const { result } = atOnce(
      this.views.buildSearchQuery(this.account(name), searchTerms(typed), conversation),
    );
    if (typeof result === 'string') throw new Error(result);
    const step = this.views.search(this.account(name), { ...result, below: Infinity }, 100_000);
    if (typeof step === 'string') throw new Error(step);
    return step.found;
  }
}

describe('a thread', () => {
  it('is a message and all that answers it, directly or not, whatever was said between', () => {
    const talk = new Talk();
    const tea = talk.say('ann', send('#hall', 'tea?'));
    const cake = talk.say('bob', send('#hall', 'cake?'));
    const yes = talk.say('bob', reply(tea, 'yes'));
    talk.say('ann', reply(cake, 'no'));
    talk.say('ann', reply(yes, 'with milk?'));
    expect(talk.texts('bob', tea)).toEqual(['tea?', 'yes', 'with milk?']);
    expect(talk.texts('bob', yes)).toEqual(['yes', 'with milk?']);
    expect(talk.texts('bob', cake)).toEqual(['cake?', 'no']);
  });

  it('goes on behind an answer that was deleted, and leaves out what the reader may not see', () => {
    const talk = new Talk();
    const tea = talk.say('ann', send('#hall', 'tea?'));
    const yes = talk.say('bob', reply(tea, 'yes'));
    talk.say('ann', reply(yes, 'with milk?'));
    talk.say('bob', erase(yes));
    expect(talk.thread('ann', tea)?.lines.map(({ kind }) => kind)).toEqual(['text', 'deleted', 'text']);
    expect(talk.thread('cleo', tea)).toBeNull();
    talk.do('cleo', { kind: 'join', room: '#hall' });
    expect(talk.thread('cleo', tea)).toBeNull();
    talk.do('ann', { kind: 'block', name: 'bob' });
    talk.say('bob', reply(tea, 'and biscuits'));
    expect(talk.texts('ann', tea)?.at(-1)).toBe('with milk?');
  });

  it('can be read in pages, and is the same as when all is read at once (property)', () => {
    fc.assert(
      fc.property(fc.array(fc.nat({ max: 10 }), { minLength: 1, maxLength: 300 }), (backs) => {
        const talk = new Talk();
        const first = talk.say('ann', send('#hall', 'first'));
        const wanted = [first];
        for (const back of backs) {
          const about = talk.views.last - back;
          const id = talk.say('bob', about < first ? send('#hall', 'x') : reply(about, 'y'));
          if (wanted.includes(messageId(about))) wanted.push(id);
        }
        const read: number[] = [];
        for (let after = 0, more = true; more;) {
          const { lines, upTo } = talk.thread('ann', first, after)!;
          read.push(...lines.map(({ id }) => id));
          after = upTo;
          more = upTo !== 0;
        }
        expect(read).toEqual(wanted);
      }),
      { numRuns: 20 },
    );
  });

  it('lets others have their turn, however long the chain of answers is', () => {
    const talk = new Talk(100_000);
    const first = talk.say('ann', send('#hall', 'first'));
    for (let at = 0; at < 5_000; at += 1) talk.say('bob', reply(talk.views.last, 'y'));
    const end = messageId(talk.views.last - 1);
    const { result, turns } = atOnce(
      talk.views.thread(talk.account('ann'), { message: messageId(first), after: end }),
    );
    expect(result?.lines).toHaveLength(1);
    expect(turns).toBeGreaterThanOrEqual(5_000 / 250 - 1);
  });
});

describe('a search', () => {
  it('finds what a person said, also one who is gone, and takes from: for a word where nobody has that name', () => {
    const talk = new Talk();
    talk.say('ann', send('#hall', 'tea'));
    talk.say('bob', send('#hall', 'tea'));
    talk.say('bob', send('#hall', 'the line said from:zoe'));
    expect(talk.search('ann', 'from:BOB tea')).toMatchObject([{ from: 'bob', text: 'tea' }]);
    expect(talk.search('ann', 'from:ann from:bob tea')).toHaveLength(2);
    expect(talk.search('ann', 'from:zoe')).toMatchObject([{ text: 'the line said from:zoe' }]);
    talk.do('bob', { kind: 'delete', id: 'bob123' });
    expect(talk.search('ann', 'from:bob tea')).toMatchObject([{ from: 'bob', text: 'tea' }]);
  });

  it('finds what was said between two times, the newest first, in all conversations or in one', () => {
    const talk = new Talk();
    const times = Array.from({ length: 6 }, (_, at) => {
      const wallTimeMs = Date.UTC(2026, 2, at + 1);
      const id = talk.say('ann', {
        ...send(at % 2 === 0 ? '#hall' : 'bob', `day ${at}`),
        wallTimeMs,
      } as CommandBody);
      return talk.views.line(talk.account('ann'), messageId(id))!.wallTimeMs;
    });
    const at = (place: number): string => new Date(times[place]!).toISOString();
    const texts = (typed: string, where: string | null = null): readonly string[] =>
      talk.search('ann', typed, where).map(({ text }) => text);
    expect(texts(`after:${at(1)} before:${at(4)}`)).toEqual(['day 3', 'day 2', 'day 1']);
    expect(texts(`day after:${at(4)}`)).toEqual(['day 5', 'day 4']);
    expect(texts(`before:${at(2)}`, '#hall')).toEqual(['day 0']);
    expect(texts(`after:${at(4)} before:${at(1)}`)).toEqual([]);
  });

  it('finds messages with files', () => {
    const talk = new Talk();
    talk.say('ann', send('#hall', 'a plan'));
    const id = 'a'.repeat(32);
    talk.say('ann', send('#hall', `a plan /files/${id}/plan.pdf?bytes=12&type=application/pdf`));
    expect(talk.search('bob', 'has:file')).toHaveLength(1);
    expect(talk.search('bob', 'has:file cake')).toEqual([]);
  });
});
