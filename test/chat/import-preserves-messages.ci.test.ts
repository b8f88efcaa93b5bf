/*
 * Interleaves random imports from another chat with random user commands, and checks that no import changes
 * the users' own ("native") messages.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import { messageId, type AccountIndex, type MessageId } from '../../src/chat/ids.ts';
import { decodeLine, type StoredLine } from '../../src/chat/state/messages/message-codec.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { randomRuns } from '../support/test-depth.ts';
import { AllCommands } from './all-commands.ts';
import { Chat, n1, type TestConnection } from './harness.ts';
import { applyStep, type Step } from './random-log.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

/** Connection number 0 stands for the node itself. */
const NODE: TestConnection = { node: n1, number: 0 };
const STEPS = 1_000;

// The names that these commands have in the log.
const IMPORT_BATCH = 'bring';
const IMPORT_USERS = 'bring-people';
const UNDO_IMPORT = 'unbring';
const PURGE = 'unsay';
const OPERATOR_COMMAND = 'operate';

const IMPORTS = new Set([IMPORT_BATCH, IMPORT_USERS, UNDO_IMPORT]);
/** The other commands that the node submits itself. The set is small, so that each occurs often. */
const NODE_COMMANDS = new Set([PURGE, OPERATOR_COMMAND]);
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

/** The conversations that at least one account can still read. A pair is a direct conversation. */
function readableConversations(machine: ChatMachine): ReadonlySet<number> {
  const state = machine.exportViews();
  const exists = ({ account }: { readonly account: AccountIndex }) =>
    state.accountName(account) !== undefined;

  const rooms = state.rooms().filter(({ members }) => members > 0);
  const pairs = state.pairs().filter(({ first, second }) => exists(first) || exists(second));
  return new Set([...rooms, ...pairs].map(({ index }) => index));
}

/** The messages in readable conversations that were not imported. */
function nativeMessages(
  machine: ChatMachine,
  imported: ReadonlySet<MessageId>,
): ReadonlyMap<MessageId, object> {
  const readable = readableConversations(machine);
  const lines: StoredLine[] = [];
  for (const record of machine.freeze().messages.records()) {
    const line = decodeLine(record.id, record);
    if (line === null || EVENT_KINDS.has(line.kind)) continue;
    if (readable.has(line.conversation) && !imported.has(line.id)) lines.push(line);
  }

  // A text is compared in its exported form, which includes its metadata.
  const state = machine.exportViews();
  return new Map(lines.sort((a, b) => a.id - b.id).map((line) => [line.id, state.text(line.id) ?? line]));
}

const lastMessageId = (chat: Chat): number => chat.machine.freeze().messages.length;

/** A chat with the newest rules, a wall clock, and space for only a few files. */
function newChat(): Chat {
  const chat = new Chat({ accounts: 12 });
  chat.do(NODE, { kind: 'clock', wallTimeMs: 1.7e12 });
  chat.do(NODE, { kind: 'limit-files', file: 30, inAll: 60, ofSender: 60 });
  return chat;
}

it('importing and undoing an import never change messages that users wrote', async () => {
  let undoneConversations = 0;
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const random = seededRandom(seed);
      const chat = newChat();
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

        // Run the step of the import. Every ID that it assigns belongs to an imported line.
        const before = nativeMessages(chat.machine, imported);
        const lastIdBefore = lastMessageId(chat);
        const result = applyStep(chat, step);
        for (let id = lastIdBefore + 1; id <= lastMessageId(chat); id += 1) imported.add(messageId(id));

        // Trim now, in case the import exceeded a limit.
        chat.do(NODE, { kind: 'trim' });
        expect(nativeMessages(chat.machine, imported), JSON.stringify(step)).toEqual(before);

        if (kind !== UNDO_IMPORT) continue;
        const hasSucceeded = result?.kind === 'ordered';
        if (hasSucceeded) undoneConversations += result.count;

        // A copy from a snapshot counts its memory anew, so it shows whether the undo has kept count.
        expect(copyOf(chat.machine).memoryUse()).toEqual(chat.machine.memoryUse());
      }
    }),
    { numRuns: randomRuns(24), endOnFailure: true },
  );

  // The runs did undo some imports, so the property was tested.
  expect(undoneConversations).toBeGreaterThan(0);
});
