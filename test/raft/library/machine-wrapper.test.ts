import { describe, expect, it } from 'vitest';
import { wrapMachine } from '../../../src/raft/library/machine-wrapper.ts';
import { ListMachine } from '../testing/list-machine.ts';

describe('derive', () => {
  it.each([
    [
      'a generator',
      ['derive-result'],
      function* () {
        yield;
      },
    ],
    ['true', ['derive-result'], () => true],
    ['another word', ['derive-result'], () => 'again'],
    ['more', [], () => 'more'],
    ['done', [], () => 'done'],
    ['nothing', [], () => undefined],
  ])('that returns %s causes the warnings %j', (_, expected, derive) => {
    const codes: string[] = [];
    const machine = Object.assign(new ListMachine(), {
      beginRestore: () => ({ add() {}, derive, finish() {} }),
    });
    const restore = wrapMachine(machine, ({ code }) => codes.push(code)).beginRestore();

    restore.derive?.();
    restore.derive?.();
    expect(codes).toEqual(expected);
  });
});
