import { setImmediate as nextTurn } from 'node:timers/promises';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { encodeCommand } from '../../src/chat/command-codec.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { connectionNumber, messageId } from '../../src/chat/ids.ts';
import { createClusterFrom } from '../../src/node/backups/saved-chat.ts';
import { openHistoryFile } from '../../src/node/history/node-history.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { chatLimits, conversationLimits } from '../../src/node/settings/settings.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { Replica } from '../apply/run-apply.ts';
import type { BenchFolder } from '../system/bench-folder.ts';

const ROOMS = 50;
const BATCH = 5_000;
const CHARACTERS = 90;
/** One line in so many gets a reaction. */
const REACTED = 50;
/** One line in so many is by ann, is a reply, or mentions ann. */
const BY_ANN = 20;
const REPLY = 20;
const MENTION = 200;
/** ann has been away for this many of the newest lines, so her rooms have unread mentions. */
const UNREAD_LINES = 10_000;
/** The connections of the two accounts. */
const ANN = 1;
const BOB = 2;

/** The oldest line of the chat, in `#room0`. No other line has its first word. */
export const FIRST_LINE = 'xylophone is the first word of this chat';

export const command = (body: CommandBody, connection = ANN): Uint8Array =>
  encodeCommand({ connection: connectionNumber(connection), request: null, body });

/** Texts of random words. None has an x. */
export function sampleTexts(random = seededRandom(1)): readonly string[] {
  const letter = (): string => 'etaoinshrdlucmfw'.charAt(random.below(16));
  const words = Array.from({ length: 5_000 }, () =>
    Array.from({ length: 2 + random.below(7) }, letter).join(''),
  );
  return Array.from({ length: 20_000 }, () =>
    Array.from({ length: CHARACTERS / 3 }, () => words[random.below(words.length)])
      .join(' ')
      .slice(0, CHARACTERS),
  );
}

/** Applies commands to a chat that is being made. */
export type Fill = (apply: (commands: readonly Uint8Array[]) => void, machine: ChatMachine) => Promise<void>;

/**
 * Fills a chat without a cluster, and writes it into the folder of n1 as `conclave restore` would. The limits
 * are those of a new cluster with this heap.
 * @param versions those of an earlier release, for a chat that it can open.
 */
export async function writeChat(
  { path, config }: BenchFolder,
  heapBytes: number,
  versions: typeof THIS_RELEASE.program,
  fill: Fill,
): Promise<void> {
  const cold = openHistoryFile(path, () => undefined);
  const machine = new ChatMachine({ cold });
  const replica = new Replica(machine, versions, chatLimits(config, heapBytes));
  const apply = (commands: readonly Uint8Array[]): void => replica.applyAll(replica.batched(commands));
  apply([command({ kind: 'configure', limits: conversationLimits(config) }, 0)]);
  await fill(apply, machine);

  const { applier } = replica;
  await createClusterFrom(
    { machine, applier, index: applier.appliedIndex, atMs: Date.now() },
    config,
    nodeId('n1'),
  );
  await cold.close();
}

/** Writes a chat with this many lines of the accounts `ann` and `bob`. */
export const makeChat = (
  folder: BenchFolder,
  lines: number,
  heapBytes: number,
  versions = THIS_RELEASE.program,
): Promise<void> =>
  writeChat(folder, heapBytes, versions, (apply, machine) => addLines(lines, apply, machine));

async function addLines(lines: number, ...[apply, machine]: Parameters<Fill>): Promise<void> {
  const rooms = Array.from({ length: ROOMS }, (_, at) => `#room${at}`);
  const random = seededRandom(1);
  const texts = sampleTexts(random);
  apply([
    command({ kind: 'create', name: 'ann', passwordHash: null }),
    ...rooms.map((room) => command({ kind: 'found', room, entry: 'open', shows: 'all' })),
    command({ kind: 'send', to: '#room0', text: FIRST_LINE, wallTimeMs: 0 }),
    command({ kind: 'create', name: 'bob', passwordHash: null }, BOB),
    ...rooms.map((room) => command({ kind: 'join', room }, BOB)),
  ]);

  /** Draws a line of the batch that follows `made` lines. A reply answers a line of the previous batch. */
  const someLine = (made: number): Uint8Array => {
    const sender = made < lines - UNREAD_LINES && random.below(BY_ANN) === 0 ? ANN : BOB;
    const words = texts[random.below(texts.length)] ?? '';
    const text = random.below(MENTION) === 0 ? `@ann ${words}`.slice(0, CHARACTERS) : words;
    if (made === 0 || random.below(REPLY) > 0)
      return command({ kind: 'send', to: `#room${random.below(ROOMS)}`, text, wallTimeMs: 0 }, sender);

    const message = messageId(machine.conversations().last - random.below(BATCH));
    return command({ kind: 'reply', message, text }, sender);
  };
  for (let made = 0; made < lines; made += BATCH) {
    const count = Math.min(BATCH, lines - made);
    apply(Array.from({ length: count }, () => someLine(made)));
    const { last } = machine.conversations();
    const react = (_: unknown, at: number): Uint8Array =>
      command({ kind: 'react', message: messageId(last - at * REACTED), emoji: '👍' });
    apply(Array.from({ length: count / REACTED }, react));
    await nextTurn();
  }
}
