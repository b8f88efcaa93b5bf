/*
 * A line whose author has no account any more has the flag `gone`. Another user may have the name by now, so
 * clients show such an author as `carla~`. A direct conversation with a deleted account has a name such as
 * `carla~2`.
 *
 * A line is sent as `id|conversation|author|time|kind+flags|repliesTo|text`. `fieldsOf(line, true)` formats
 * it for a client that has asked for flags. `from:NAME` searches by author.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formerNameIn } from '../../../src/chat/text/former-author.ts';
import { fieldsOf } from '../../../src/chat/views/format-lines.ts';
import { conversationLinesOf } from '../../../src/client/messages.ts';
import { isCleared, parseConversationLine } from '../../../src/client/server-line.ts';
import { NamedUsers } from '../conversations/named-users.ts';
import { send } from '../harness.ts';
import { searchAll } from './search-all.ts';

/**
 * Ann and carla are in #hall. `post` sends as carla, and `found` searches as ann. `replaceCarla` deletes her
 * account, and signs up again with her name.
 */
function hall() {
  const users = new NamedUsers(['ann', 'carla']);
  let carla = users.connectionOf('carla');
  users.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  users.do('carla', { kind: 'join', room: '#hall' });

  const deleteCarla = (): void => void users.chat.do(carla, { kind: 'delete', id: 'carla123' });
  return {
    users,
    deleteCarla,
    post: (to: string, text: string) => users.chat.do(carla, send(to, text)),
    replaceCarla: (): void => {
      deleteCarla();
      carla = users.chat.createUser('carla');
      users.chat.do(carla, { kind: 'join', room: '#hall' });
    },
    found: (typed: string) => searchAll(users.views, users.account('ann'), typed).map(({ text }) => text),
  };
}

describe('the messages of a deleted account', () => {
  it('never have the name of a successor for a client, and are not found by from:', async () => {
    await fc.assert(
      fc.property(fc.array(fc.constantFrom('post', 'replace'), { maxLength: 12 }), (steps) => {
        const { users, post, replaceCarla, found } = hall();
        for (const [at, step] of steps.entries())
          if (step === 'post') post('#hall', `${at}`);
          else replaceCarla();

        // Only the posts after the last replacement are by the present carla.
        const lastReplacement = steps.lastIndexOf('replace');
        const expected = steps.flatMap((step, at) => {
          if (step !== 'post') return [];
          return [{ text: `${at}`, from: at > lastReplacement ? 'carla' : 'carla~' }];
        });

        for (const reader of ['ann', 'carla']) {
          const lines = users.history(reader).map((line) => parseConversationLine(fieldsOf(line, true))!);
          expect(lines.filter(({ kind }) => kind === 'text')).toMatchObject(expected);
        }

        expect(found('from:carla').toReversed()).toEqual(
          expected.filter(({ from }) => from === 'carla').map(({ text }) => text),
        );
      }),
      { numRuns: 30 },
    );
  });

  it('are found by from: while nobody has the name', () => {
    const { post, deleteCarla, found } = hall();
    post('#hall', 'bye');
    deleteCarla();
    expect(found('from:carla')).toEqual(['bye']);
  });

  it('keep their format without flags, and their plain name in the library', () => {
    const { users, post, replaceCarla } = hall();
    post('#hall', 'bye');
    replaceCarla();
    const line = users.history('ann').find(({ text }) => text === 'bye')!;

    expect(fieldsOf(line)).toMatch(/\|#hall\|carla\|[^|]+\|text\|0\|bye$/);
    expect(fieldsOf(line, true)).toMatch(/\|#hall\|carla\|[^|]+\|text\+gone\|0\|bye$/);

    const reply = { line: 'history|#hall', code: 'ok', text: 'end', lines: [fieldsOf(line, true)] };
    expect(conversationLinesOf(reply as never)).toMatchObject([{ from: 'carla', isAuthorGone: true }]);
  });

  it('have the name of their direct conversation as their author', () => {
    const line = parseConversationLine('7|carla~2|carla|2026-01-01T00:00:00.000Z|text+gone|0|hi');

    expect(line?.from).toBe('carla~2');
    expect(formerNameIn(line!.from)).toBe('carla');
    expect(formerNameIn('#ann~2')).toBe(null);
  });

  it('are removed by a purge of that name', () => {
    const line = parseConversationLine('7|#hall|Carla|2026-01-01T00:00:00.000Z|text+gone|0|hi')!;
    expect(isCleared({ name: 'carla', first: 1, last: 9 }, line)).toBe(true);
  });
});
