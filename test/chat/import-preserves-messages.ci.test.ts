/*
 * Interleaves random imports from another chat with random user commands, and checks that no import changes
 * the users' own ("native") messages. `AllCommands` generates the commands; its last argument lists the kinds
 * that the node itself may submit, on connection number 0.
 *
 * In the log, `bring` imports a batch, `bring-people` imports users, `unbring` undoes an import, and `unsay`
 * purges messages. `operate` runs an operator command, and `ordered` is the result of a successful one.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import { messageId, type AccountIndex, type MessageId } from '../../src/chat/ids.ts';
import { decodeLine, type StoredLine } from '../../src/chat/state/messages/message-codec.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { randomRuns } from '../support/test-depth.ts';
import { AllCommands } from './all-commands.ts';
import { Chat, n1, type TestConnection } from './harness.ts';
import { applyStep, type Step } from './random-log.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

const NODE: TestConnection = { node: n1, number: 0 };
const STEPS = 1_000;
const IMPORTS = new Set(['bring', 'bring-people', 'unbring']);
/** The node commands to mix in. The set is small, so that each occurs often. */
const NODE_COMMANDS = new Set(['unsay', 'operate']);
/** Commands that change limits are skipped, so that no message is trimmed for lack of space. */
const LIMIT_COMMANDS = new Set(['configure', 'limit-chat', 'limit-files']);
/** Kinds of event lines, which an import may remove. */
const EVENT_KINDS = new Set(['joined', 'left', 'topic', 'owner', 'room']);

const kindOf = (step: Step): string => (step.kind === 'command' ? step.body.kind : step.kind);

/** Draws commands until one has one of the given kinds. */
function nextOf(commands: AllCommands, kinds: ReadonlySet<string>): Step {
  for (;;) {
    const step = commands.next();
    if (kinds.has(kindOf(step))) return step;
  }
}

/** The messages that were not imported, in conversations that at least one account can still read. */
function nativeMessages(
  machine: ChatMachine,
  imported: ReadonlySet<MessageId>,
): ReadonlyMap<MessageId, object> {
  const state = machine.exportViews();
  const exists = ({ account }: { readonly account: AccountIndex }) =>
    state.accountName(account) !== undefined;
  const readable = new Set([
    ...state.rooms().flatMap(({ index, members }) => (members > 0 ? [index] : [])),
    ...state.pairs().flatMap(({ index, first, second }) => ([first, second].some(exists) ? [index] : [])),
  ]);
  const lines: StoredLine[] = [];
  for (const record of machine.freeze().messages.records()) {
    const line = decodeLine(record.id, record);
    if (
      line !== null &&
      readable.has(line.conversation) &&
      !imported.has(line.id) &&
      !EVENT_KINDS.has(line.kind)
    )
      lines.push(line);
  }
  return new Map(lines.sort((a, b) => a.id - b.id).map((line) => [line.id, state.text(line.id) ?? line]));
}

it('importing and undoing an import never change messages that users wrote', () => {
  let undoneConversations = 0;
  fc.assert(
    fc.property(fc.nat(), (seed) => {
      const random = seededRandom(seed);
      const chat = new Chat({ accounts: 12 });
      chat.machine.behaviourChanged(NEWEST);
      chat.do(NODE, { kind: 'clock', wallTimeMs: 1.7e12 });
      chat.do(NODE, { kind: 'limit-files', file: 30, inAll: 60, ofSender: 60 });
      const otherCommands = new AllCommands(chat, random, NODE_COMMANDS);
      const imports = new AllCommands(chat, random, IMPORTS);
      const imported = new Set<MessageId>();
      for (let at = 0; at < STEPS; at += 1) {
        const step = random.below(4) === 0 ? nextOf(imports, IMPORTS) : otherCommands.next();
        const kind = kindOf(step);
        if (LIMIT_COMMANDS.has(kind)) continue;
        if (!IMPORTS.has(kind)) {
          applyStep(chat, step);

          continue;
        }

        const before = nativeMessages(chat.machine, imported);
        /** The highest message ID so far. Any ID above it after this step belongs to an imported line. */
        const lastIdBefore = chat.machine.freeze().messages.length;
        const result = applyStep(chat, step);
        for (let id = lastIdBefore + 1; id <= chat.machine.freeze().messages.length; id += 1)
          imported.add(messageId(id));
        // Trim now, in case the import exceeded a limit.
        chat.do(NODE, { kind: 'trim' });
        expect(nativeMessages(chat.machine, imported), JSON.stringify(step)).toEqual(before);

        if (kind !== 'unbring') continue;
        if (result?.kind === 'ordered') undoneConversations += result.count;
        expect(copyOf(chat.machine).memoryUse()).toEqual(chat.machine.memoryUse());
      }
    }),
    { numRuns: randomRuns(24), endOnFailure: true },
  );

  // The runs did undo some imports, so the property was tested.
  expect(undoneConversations).toBeGreaterThan(0);
});
