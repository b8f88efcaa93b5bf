import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { messageId, type AccountIndex, type MessageId } from '../../src/chat/ids.ts';
import { decodeLine, type StoredLine } from '../../src/chat/state/messages/message-codec.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { NEXT, NEXT_RULES } from '../support/next-rules.ts';
import { randomRuns } from '../support/random-runs.ts';
import { AllCommands } from './all-commands.ts';
import { Chat, n1, type Seat } from './harness.ts';
import { take, type Step } from './random-log.ts';
import { copyOf } from './snapshot/carry.ts';

const NODE: Seat = { node: n1, number: 0 };
const STEPS = 1_000;
const IMPORTS = new Set(['bring', 'bring-people', 'unbring']);
/** Of what nodes do, so that much of it is done. */
const BY_NODES = new Set(['unsay', 'operate']);
/** With the first limits, nothing is removed because there is too much of it. */
const LIMITING = new Set(['configure', 'limit-chat', 'limit-files']);
/** Lines about people and rooms make way for an import. */
const NEWS = new Set(['joined', 'left', 'topic', 'owner', 'room']);

const kindOf = (step: Step): string => (step.kind === 'command' ? step.body.kind : step.kind);

/** The next one of these kinds. */
function nextOf(commands: AllCommands, kinds: ReadonlySet<string>): Step {
  for (;;) {
    const step = commands.next();
    if (kinds.has(kindOf(step))) return step;
  }
}

/** What somebody can read, and an import has not brought. */
function writtenHere(machine: ChatMachine, brought: ReadonlySet<MessageId>): ReadonlyMap<MessageId, object> {
  const whole = machine.whole();
  const isThere = ({ account }: { readonly account: AccountIndex }) => whole.nameOf(account) !== undefined;
  const living = new Set([
    ...whole.rooms().flatMap(({ index, members }) => (members > 0 ? [index] : [])),
    ...whole.pairs().flatMap(({ index, first, second }) => ([first, second].some(isThere) ? [index] : [])),
  ]);
  const lines: StoredLine[] = [];
  for (const record of machine.freeze().messages.records()) {
    const line = decodeLine(record.id, record);
    if (line !== null && living.has(line.conversation) && !brought.has(line.id) && !NEWS.has(line.kind))
      lines.push(line);
  }
  return new Map(lines.sort((a, b) => a.id - b.id).map((it) => [it.id, whole.text(it.id) ?? it]));
}

it('whatever people do meanwhile, an import and its end leave all that was written here as it is', () => {
  let ended = 0;
  fc.assert(
    fc.property(fc.nat(), (seed) => {
      const random = seededRandom(seed);
      const chat = new Chat({ accounts: 12 }, new ChatMachine({ rules: NEXT_RULES }));
      chat.machine.behaviourChanged(NEXT);
      chat.do(NODE, { kind: 'clock', wallTimeMs: 1.7e12 });
      chat.do(NODE, { kind: 'limit-files', file: 30, inAll: 60, ofSender: 60 });
      const others = new AllCommands(chat, random, BY_NODES);
      const imports = new AllCommands(chat, random, IMPORTS);
      const brought = new Set<MessageId>();
      for (let at = 0; at < STEPS; at += 1) {
        const step = random.below(4) === 0 ? nextOf(imports, IMPORTS) : others.next();
        const kind = kindOf(step);
        if (LIMITING.has(kind)) continue;
        if (!IMPORTS.has(kind)) {
          take(chat, step);
          continue;
        }
        const before = writtenHere(chat.machine, brought);
        const last = chat.machine.freeze().messages.length;
        const result = take(chat, step);
        for (let id = last + 1; id <= chat.machine.freeze().messages.length; id += 1)
          brought.add(messageId(id));
        // Whatever there is too much of goes with this.
        chat.do(NODE, { kind: 'trim' });
        expect(writtenHere(chat.machine, brought), JSON.stringify(step)).toEqual(before);
        if (kind !== 'unbring') continue;
        if (result?.kind === 'ordered') ended += result.count;
        expect(copyOf(chat.machine, NEXT_RULES).room()).toEqual(chat.machine.room());
      }
    }),
    { numRuns: randomRuns(24), endOnFailure: true },
  );
  expect(ended).toBeGreaterThan(0);
});
