/* Tests the search for accounts by a regular expression, which must not be able to stall a node. */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

const INVALID = 'Please give a valid input as instructed in the documentation: ';

describe('account search with 2|pattern', () => {
  it('matches the regular expression against the whole name', () => {
    const chat = new PipeHarness();
    for (const name of ['John', 'Johnny', 'Jahn']) chat.createUser(name);
    expect(chat.connect().send('2|J.hn', '2|J.*', '2|ohn', '2|.*ny|Jahn', '2|[A-Z]...')).toEqual([
      'Account matched: John,Jahn',
      'Account matched: John,Johnny,Jahn',
      "Account matched to: ohn doesn't exist",
      'Account matched: Johnny,Jahn',
      'Account matched: John,Jahn',
    ]);
  });

  it.each([
    ['(', '"(" is not a valid pattern'],
    ['[', '"[" is not a valid pattern'],
    ['(?=a)', '"(?=a)" is not a valid pattern'],
    ['a{1000}{1000}', '"a{1000}{1000}" is not a valid pattern'],
    ['(a{0,30}){30}', 'the pattern "(a{0,30}){30}" is too large, use fewer or smaller repetitions'],
    ['x'.repeat(129), 'the pattern is longer than 128 characters'],
  ])('refuses %s', (pattern, reason) => {
    expect(new PipeHarness().connect().send(`2|${pattern}`)).toEqual([`${INVALID}${reason}`]);
  });

  it('splits an expensive search into many short slices', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const creator = chat.connect();
    for (let i = 0; i < 3000; i += 1) creator.send(`1|${'a'.repeat(20)}${i}`);

    const searcher = chat.connect();
    searcher.sendRaw('2|(?:a?){200}a{200}b\n');

    // Each call of `work` does one slice. At least three rounds run, to get the search started.
    let slices = 0;
    do {
      chat.n1.log.run();
      chat.n1.service.flush();
      slices += 1;
    } while (chat.n1.service.work() === 'more' || slices < 3);

    expect(slices).toBeGreaterThan(100);
    chat.settle();
    expect(searcher.read()).toEqual(["Account matched to: (?:a?){200}a{200}b doesn't exist"]);
  });

  it('escapes control characters when it echoes the pattern', () => {
    expect(new PipeHarness().connect().send('2|\u001b[2J]\u202e?')).toEqual([
      "Account matched to: \\u{1b}[2J]\\u{202e}? doesn't exist",
    ]);
  });

  it("serves a client's first search before the backlog of frequent searchers", () => {
    const chat = new PipeHarness({ maxActivePatterns: 1 });
    const frequentSearchers = Array.from({ length: 10 }, () => chat.connect());
    const firstTimeSearcher = chat.connect();
    for (const client of frequentSearchers) client.send('2|x');
    for (const client of frequentSearchers) client.sendRaw('2|x\n'.repeat(10));
    firstTimeSearcher.sendRaw('2|y\n');

    // Only one search runs at a time. After these few turns, the newcomer has its answer, while nearly all of
    // the 100 earlier searches still wait.
    for (let turn = 0; turn < 4; turn += 1) {
      chat.n1.turn();
      chat.n1.log.run();
    }
    chat.n1.turn();
    expect(firstTimeSearcher.read()).toEqual(["Account matched to: y doesn't exist"]);
    expect(frequentSearchers.flatMap((client) => client.read()).length).toBeLessThan(5);
  });
});
