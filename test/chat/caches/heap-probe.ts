/*
 * A program that measures hostile chats on a heap of its own. Its argument is a `Probe`, and it prints a line
 * of JSON for each shape.
 */

import process from 'node:process';
import { SLAB_BYTES } from '../../../src/base/memory.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { reachableBytes } from '../../support/heap.ts';
import { describeShape, type Shape } from '../fairness/hostile-chats.ts';
import { create, n1 } from '../harness.ts';
import { MeteredChat, MIXED_SHAPES, sumOf } from './metered-chat.ts';

export type Probe = { readonly shapes: readonly Shape[] } & (
  | { readonly kind: 'meters' }
  /** `scale` shrinks the bounds of the caches. */
  | { readonly kind: 'limit'; readonly limitBytes: number; readonly scale: number }
);

/** What requests have added to the memory, and to the meters. */
export interface Growth {
  readonly shape: string;
  readonly realBytes: number;
  readonly meteredBytes: number;
}

export interface AtLimit {
  readonly shape: string;
  /** What the chat counts against its limit. */
  readonly usedBytes: number;
  /** The heap that the chat, its caches and a copy from a snapshot take together. */
  readonly heapBytes: number;
}

/** ann, bob, eve, and one of the crowd. */
const USERS = 4;
const SMALL_HISTORY = { slabBytes: 8_000, warmBytes: 16_000, pageBytes: 1_024, cachedPages: 64 };

function makeEveryRequest(chat: MeteredChat): void {
  const replies = chat.everyRequest(chat.users.slice(0, USERS));
  while (replies.next().done !== true);
}

function tinyChat(shape: Shape): MeteredChat {
  const chat = new MeteredChat(shape, 2, { history: SMALL_HISTORY });
  makeEveryRequest(chat);
  return chat;
}

/** The reachable memory, after a tiny chat has replaced what scratch objects remember of earlier ones. */
async function settledBytes(): ReturnType<typeof reachableBytes> {
  tinyChat(MIXED_SHAPES[1]!);
  return reachableBytes();
}

/** Measures how much the requests of a few users add to the real memory, and to the meters. */
async function growthOf(shape: Shape): Promise<Growth> {
  const chat = new MeteredChat(shape, 80, { history: SMALL_HISTORY, namesPerText: 40 });
  const before = await settledBytes();
  const meteredBefore = sumOf(chat.meters);
  makeEveryRequest(chat);
  const after = await settledBytes();
  return {
    shape: describeShape(shape),
    realBytes: after.heap + after.buffers - before.heap - before.buffers,
    meteredBytes: sumOf(chat.meters) - meteredBefore,
  };
}

/** With this size, the crowd and eve's conversations take up to a third of the limit. */
const LIMIT_BYTES_PER_SIZE = 8_000;

/** Repeats the floods until they stop adding to the chat. New accounts then take what the rules leave. */
function fill(shape: Shape, limitBytes: number, scale: number): MeteredChat {
  const size = Math.floor(limitBytes / LIMIT_BYTES_PER_SIZE);
  const chat = new MeteredChat(shape, size, {
    // Small pages, because a scan of interleaved conversations reads one for each line.
    history: {
      slabBytes: SLAB_BYTES,
      warmBytes: 2 ** 24 * scale,
      pageBytes: 512,
      cachedPages: 4_096 * scale,
    },
    limits: { stateBytes: limitBytes },
    // Each block takes time in proportion to the earlier ones.
    conversationLimits: { blocked: Math.ceil(DEFAULT_CONVERSATION_LIMITS.blocked * scale) },
  });

  const { hostile, machine, history } = chat;
  const used = (): number => machine.memoryUse().usedBytes;
  for (let before = 0; used() > before + limitBytes / 1_000; history.raw.settle()) {
    before = used();
    for (const flood of shape.floods) hostile.flood(flood, size);
  }

  // Near the limit, the rules delete history to make space. That must not replace a flood with accounts.
  const flooded = machine.counts().messages;
  const isFloodDisplaced = (): boolean => flooded > 4 * size && machine.counts().messages < 0.99 * flooded;
  for (let at = 0; !isFloodDisplaced(); at++) if (!addAccount(chat, `n${at}`)) break;
  return chat;
}

/** Returns false if the chat is full. One with guests has no open registration, so an operator adds it. */
function addAccount({ hostile: { chat } }: MeteredChat, name: string): boolean {
  const { kind } = chat.do(chat.connect(), create(name));
  if (kind !== 'refused') return kind !== 'full';

  const command = { kind: 'add', name, passwordHash: 'hash', forMs: 1 } as const;
  return chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command }).kind !== 'full';
}

/** Returns only the machine, so that the memory of the test's own records is freed. */
function filledAndQueried(shape: Shape, limitBytes: number, scale: number): ChatMachine {
  const chat = fill(shape, limitBytes, scale);
  for (const meter of chat.meters) if (meter.name !== 'history pages') meter.limitBytes *= scale;
  makeEveryRequest(chat);
  return chat.machine;
}

/** Loads a snapshot next to the chat, as a node does that has fallen behind. Measures the whole heap. */
async function withSnapshot(shape: Shape, limitBytes: number, scale: number): Promise<AtLimit> {
  const machine = filledAndQueried(shape, limitBytes, scale);
  const { usedBytes } = machine.memoryUse();
  const pieces = machine.takeSnapshot();
  const restoring = machine.beginRestore();
  for (let next = pieces.next(); next.done !== true; next = pieces.next()) restoring.add(next.value.slice());
  while (restoring.derive?.() === 'more');
  const { heap } = await reachableBytes();
  restoring.finish();
  return { shape: describeShape(shape), usedBytes, heapBytes: heap };
}

/** Measures a full chat, and subtracts the heap that this program takes by itself. */
async function atLimit(shape: Shape, limitBytes: number, scale: number): Promise<AtLimit> {
  const before = await settledBytes();
  const result = await withSnapshot(shape, limitBytes, scale);
  // Optimized code can keep an earlier chat alive for a while, so the lower value is the program's own heap.
  const after = await settledBytes();
  return { ...result, heapBytes: result.heapBytes - Math.min(before.heap, after.heap) };
}

const probe = JSON.parse(process.argv[2]!) as Probe;
// V8 discards optimized code when the last object of a class that it handles is collected. These chats stay
// alive, so that the code is not compiled again for each shape.
if (probe.kind === 'limit') Object.assign(globalThis, { keptChats: MIXED_SHAPES.map(tinyChat) });

// The first run compiles the code, which also takes memory.
if (probe.kind === 'meters') await growthOf(MIXED_SHAPES[1]!);
else await withSnapshot(MIXED_SHAPES[1]!, 2 ** 21, 1 / 64);
for (const shape of probe.shapes) {
  const result =
    probe.kind === 'meters' ? await growthOf(shape) : await atLimit(shape, probe.limitBytes, probe.scale);
  process.stdout.write(`${JSON.stringify(result)}\n`);
}
