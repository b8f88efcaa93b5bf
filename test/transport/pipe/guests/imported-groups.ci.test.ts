/* Two guests leave an imported group conversation and are brought back, while newer exports extend it. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { accountIndex, type AccountIndex } from '../../../../src/chat/ids.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { SEED } from '../../../support/seed.ts';
import { randomRuns } from '../../../support/test-depth.ts';
import { ChatWithGuests, namesOf } from './chat-with-guests.ts';

const GUESTS = ['gus', 'rita'] as const;
type Guest = (typeof GUESTS)[number];
const PEOPLE = ['ben', ...GUESTS];

class ImportedGroup {
  readonly chat: ChatWithGuests;
  /** The words that each present guest may read. */
  readonly readable = new Map<Guest, string[]>();
  readonly name: string;
  readonly #accounts: readonly AccountIndex[];
  #lastImportedMs = 0;
  #hasNativeMessages = false;
  #words = 0;

  /** `batches` has the number of lines in each batch of the first import, which runs under `version`. */
  constructor(batches: readonly number[], version = NEXT) {
    this.chat = new ChatWithGuests(NEXT, version);
    this.#accounts = [...this.chat.machine.exportViews().people()]
      .filter(({ name }) => PEOPLE.includes(name))
      .map(({ account }) => accountIndex(account));

    const { ann, gus } = this.chat;
    ann.must('add|#acme|rita');
    for (const guest of GUESTS) this.readable.set(guest, []);

    // The chat is in use meanwhile, so the IDs of the batches are not consecutive.
    for (const [number, lines] of batches.entries()) {
      ann.must('3|#general|meanwhile');
      this.import(lines, number === batches.length - 1);
    }
    this.name = namesOf(gus, 'rooms').find((it) => it.includes('~'))!;
  }

  #newWord(): string {
    const word = `word${(this.#words += 1)}x`;
    for (const words of this.readable.values()) words.push(word);
    return word;
  }

  import(count = 1, isLast = true): void {
    const line = { by: 0, laterMs: 1, answersBeforeMs: 0, reactions: [], file: null, isPinned: false };
    const members = this.#accounts.map((account) => ({ account, rank: 'member' as const }));
    const { harness } = this.chat.base;
    harness.n1.service.nodeCommands.submit(
      {
        kind: 'bring',
        origin: 'slack T1 G1',
        beginning: { kind: 'talk', people: this.#accounts, names: PEOPLE, topic: '' },
        after: this.#lastImportedMs,
        authors: [{ account: this.#accounts[0]!, name: 'ben' }],
        lines: Array.from({ length: count }, () => ({ ...line, kind: 'text', text: this.#newWord() })),
        opening: isLast ? { members, entry: 'invited', shows: 'all', writes: 'all', topics: 'all' } : null,
        ...(this.#hasNativeMessages && { isLate: true }),
      },
      () => undefined,
    );
    harness.settle();
    this.#lastImportedMs += count;
  }

  write(): void {
    this.chat.ben.must(`3|${this.name}|${this.#newWord()}`);
    this.#hasNativeMessages = true;
  }

  leave(guest: Guest): void {
    if (this.readable.delete(guest)) this.chat[guest].must(`leave|${this.name}`);
  }

  reopen(): void {
    this.chat.ben.must('talk|gus,rita');
    for (const guest of GUESTS) if (!this.readable.has(guest)) this.readable.set(guest, []);
  }
}

describe('a guest in an imported group conversation', () => {
  it('reads the imported history until she leaves, and after a return only what arrived since', async () => {
    const batches = fc.array(fc.nat(2), { minLength: 1, maxLength: 3 });
    const moves = fc.array(fc.constantFrom('import', 'import', 'reopen', 'reopen', 'write', ...GUESTS), {
      maxLength: 8,
      size: 'max',
    });

    const property = fc.property(batches, fc.constantFrom(12, NEXT), moves, (firstImport, version, steps) => {
      const group = new ImportedGroup(firstImport, version);
      group.chat.machine.behaviourChanged(NEXT);

      for (const step of ['reopen', ...steps] as const) {
        if (step === 'gus' || step === 'rita') group.leave(step);
        else group[step]();

        for (const [guest, words] of group.readable) {
          const { reply } = group.chat[guest].must(`history|${group.name}`);
          expect(reply.match(/word\d+x/g) ?? [], `read by ${guest}`).toEqual(words);
        }
      }
    });
    await fc.assert(property, { seed: SEED, numRuns: randomRuns(1200) });
  });

  it('joins as of the latest message of any conversation under version 12, also after a later import', () => {
    const group = new ImportedGroup([1, 0], 12);
    const since = group.chat.machine.conversations().last;
    group.import();

    const room = group.chat.machine
      .exportViews()
      .rooms()
      .find(({ name }) => name === group.name)!;
    expect([...room.memberships.values()]).toMatchObject(PEOPLE.map(() => ({ since, readsFrom: 0 })));
  });
});
