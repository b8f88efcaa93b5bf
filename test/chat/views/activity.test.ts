import { describe, expect, it } from 'vitest';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { send } from '../harness.ts';
import { PeopleByName } from '../conversations/people-by-name.ts';

/** Three people in an open room. */
class Hall extends PeopleByName {
  constructor() {
    super(['ann', 'ben', 'cleo'], { limits: { storedMessages: 10_000 } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    for (const name of ['ben', 'cleo']) this.do(name, { kind: 'join', room: '#hall' });
  }

  says(name: string, text: string, about = 0): number {
    return idOf(
      about === 0
        ? this.do(name, send('#hall', text))
        : this.do(name, { kind: 'reply', message: messageId(about), text }),
    );
  }

  /** What concerns somebody, newest first, and how many turns it took to find. */
  activity(name: string, below = Infinity): { readonly texts: readonly string[]; readonly turns: number } {
    const found = this.views.activity(this.account(name), below);
    for (let turns = 1; ; turns += 1) {
      const { done, value } = found.next();
      if (done === true) return { texts: value.lines.map(({ text }) => text), turns };
    }
  }
}

const idOf = (result: ChatResult): number => ('id' in result ? Number(result.id) : 0);

describe('what concerns somebody', () => {
  it('is what mentions them, and what others answer in threads in which they have written', () => {
    const hall = new Hall();
    const question = hall.says('ann', 'who has the stove?');
    const answer = hall.says('ben', 'not me', question);
    hall.says('cleo', 'me neither', answer);
    hall.says('cleo', 'hello @ben. and `@ann`');
    hall.says('ben', 'nobody is meant');
    hall.says('ann', 'then I buy one, @all', answer);
    expect(hall.activity('ann').texts).toEqual(['me neither', 'not me']);
    expect(hall.activity('ben').texts).toEqual([
      'then I buy one, @all',
      'hello @ben. and `@ann`',
      'me neither',
    ]);
    // She came when Ben had answered already.
    expect(hall.activity('cleo').texts).toEqual(['then I buy one, @all']);
  });

  it('follows texts that are changed or deleted, blocks, and who leaves the room', () => {
    const hall = new Hall();
    const [first, second] = [hall.says('ben', 'hello'), hall.says('ben', 'hello @ann')];
    expect(hall.activity('ann').texts).toEqual(['hello @ann']);
    hall.do('ben', { kind: 'edit', message: messageId(first), text: 'good morning @ann' });
    hall.do('ben', { kind: 'edit', message: messageId(second), text: 'hello' });
    expect(hall.activity('ann').texts).toEqual(['good morning @ann']);
    hall.do('ben', { kind: 'erase', message: messageId(first) });
    expect(hall.activity('ann').texts).toEqual([]);
    hall.says('cleo', 'tea, @ben?');
    hall.do('ben', { kind: 'block', name: 'cleo' });
    hall.says('cleo', 'coffee, @ben?');
    expect(hall.activity('ben').texts).toEqual(['tea, @ben?']);
    hall.do('ben', { kind: 'leave', room: '#hall' });
    expect(hall.activity('ben').texts).toEqual([]);
  });

  it('is found in short turns, and the next time without reading old lines again', () => {
    const hall = new Hall();
    for (let at = 0; at < 4_500; at += 1) hall.says('ben', at % 1_000 === 0 ? `${at} @ann` : 'hello');
    expect(hall.activity('ann').turns).toBeGreaterThanOrEqual(18);
    expect(hall.activity('cleo').turns).toBe(1);
    expect(hall.activity('ann')).toEqual({
      texts: ['4000 @ann', '3000 @ann', '2000 @ann', '1000 @ann', '0 @ann'],
      turns: 1,
    });
  });
});
