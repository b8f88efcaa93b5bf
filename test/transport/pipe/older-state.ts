/* Gives a chat the state that an older cluster would have stored, without serving under its rules. */

import { expect, vi } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { decodeCommand, encodeCommand } from '../../../src/chat/command-codec.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import type { PipeHarness } from './pipe-harness.ts';

type Entry = Parameters<ChatMachine['apply']>[0];
const isCommand = (entry: object): entry is Entry => 'start' in entry;

/**
 * The prototype that defines the machine's methods. `every-chat-in-a-file.ts` exports a subclass instead, and
 * a module that an earlier test file has loaded may hold another one.
 */
const prototype = Object.hasOwn(ChatMachine.prototype, 'genesis')
  ? ChatMachine.prototype
  : (Object.getPrototypeOf(ChatMachine.prototype) as ChatMachine);

/**
 * Runs `build`, which creates a chat and uses it. Then replays that chat's log under an older version of the
 * rules, raises the result to the newest version, and hands it to the nodes as a snapshot.
 */
export function storedUnder<Built>(
  version: number,
  build: () => Built,
  harnessOf: (built: Built) => PipeHarness,
): Built {
  const older = new ChatMachine();
  const genesis = vi.spyOn(prototype, 'genesis');
  const commands = vi.spyOn(prototype, 'apply');
  const incarnations = vi.spyOn(prototype, 'incarnationChanged');

  const built = build();
  const [limits] = genesis.mock.lastCall!;
  const entries = [...commands.mock.calls, ...incarnations.mock.calls].map(([entry]) => entry);
  for (const spy of [genesis, commands, incarnations]) spy.mockRestore();

  older.genesis(limits);
  older.behaviourChanged(version);
  for (const entry of entries.toSorted((a, b) => a.index - b.index)) {
    if (isCommand(entry)) expect(older.apply(withOwnProof(older, entry)).kind).not.toBe('unreadable');
    else older.incarnationChanged(entry);
  }
  older.behaviourChanged(NEWEST);

  const harness = harnessOf(built);
  const restore = harness.cluster.machine.beginRestore();
  const snapshot = older.takeSnapshot();
  for (let next = snapshot.next(); next.done !== true; next = snapshot.next())
    restore.add(next.value.slice());
  restore.finish();

  for (const { log } of harness.nodes) log.runUnseen();
  harness.settle();
  return built;
}

/** A login names the version of the credential that was checked. Older rules raise that less often. */
function withOwnProof(older: ChatMachine, entry: Entry): Entry {
  const command = decodeCommand(entry.bytes, entry.start, entry.end)!;
  const { body } = command;
  if (body.kind !== 'login' || body.proof.kind !== 'checked') return entry;

  const proof = { ...body.proof, credentialVersion: older.credentialById(body.id)!.credentialVersion };
  const bytes = encodeCommand({ ...command, body: { ...body, proof } });
  return { ...entry, bytes, start: 0, end: bytes.length };
}
