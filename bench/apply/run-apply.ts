import { tmpdir } from 'node:os';
import type { ChatLimits } from '../../src/chat/state/records.ts';
import { openHistoryFile } from '../../src/node/history/node-history.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { encodeGenesis } from '../../src/chat/command-codec.ts';
import { sealEntry } from '../../src/raft/codec/entries-and-messages.ts';
import type { Entry, EntryKind } from '../../src/raft/core/entry.ts';
import { logIndex, term } from '../../src/raft/core/ids.ts';
import { Applier, type ApplyVisitor } from '../../src/raft/driver/applier.ts';
import { BatchPieces, CommandPool } from '../../src/raft/driver/submitter.ts';
import { encodeCommandBatch } from '../../src/raft/driver/command-batch.ts';
import { encodeIncarnation, nonceOf } from '../../src/raft/driver/incarnation-payload.ts';
import { encodeMembers } from '../../src/raft/driver/members-payload.ts';
import { encodeVersions } from '../../src/raft/driver/versions.ts';
import { nodeId, submissionId } from '../../src/base/ordered-log.ts';
import { CollectorWatch } from './collector-watch.ts';
import { ApplyScript, type ApplyKind } from './apply-script.ts';

export interface ApplyResult {
  readonly kind: ApplyKind;
  /** For each run, the CPU time of all threads per message, in microseconds. */
  readonly costsUs: readonly number[];
  /** Major garbage collections in all runs. */
  readonly majorCollections: number;
  readonly stateHash: string;
}

const NODE = nodeId('n1');
const BATCH = 64;
const MESSAGES_PER_RUN = 25_600;
const LIMIT = 10_000_000;
const LIMITS: ChatLimits = {
  mailboxMessages: LIMIT,
  storedMessages: LIMIT,
  accounts: LIMIT,
  clientsPerAccount: 8,
  clientsWithoutAccount: LIMIT,
  outstandingPerClient: 1_024,
  stateBytes: Number.MAX_SAFE_INTEGER,
};
const NO_OP_VISITOR: ApplyVisitor<unknown> = {
  command: () => undefined,
  incarnationChanged: () => undefined,
  versionRaised: () => undefined,
};

/**
 * Applies entries as a replica does, without network, disk and connections: `runs` times the same number of
 * messages.
 */
export async function runApply(kind: ApplyKind, runs: number): Promise<ApplyResult> {
  // The loop below never yields, so after the first 32 slabs the file is written within the measured time.
  const cold = openHistoryFile(tmpdir(), () => undefined);
  const machine = new ChatMachine({ cold });
  const replica = new Replica(machine);
  const script = new ApplyScript(kind);
  replica.applyAll(replica.batched(script.opening()));
  replica.applyAll(replica.batched(script.messages(MESSAGES_PER_RUN)));
  const collector = new CollectorWatch();
  const costsUs: number[] = [];
  for (let run = 0; run < runs; run += 1) {
    const entries = replica.batched(script.messages(MESSAGES_PER_RUN));
    const beganAtMs = performance.now();
    const before = process.cpuUsage();
    replica.applyAll(entries);
    const { user, system } = process.cpuUsage(before);
    costsUs.push((user + system) / MESSAGES_PER_RUN);
    collector.span(beganAtMs, performance.now());
  }
  const majorCollections = await collector.majorCollections();
  await cold.close();
  return { kind, costsUs, majorCollections, stateHash: machine.stateHash() };
}

/** Applies commands of n1 under the newest rules of the program. */
export class Replica {
  readonly applier: Applier<unknown>;
  #index = 0;
  #timeMs = 0;
  #seq = 1;

  constructor(machine: ChatMachine, program = THIS_RELEASE.program, limits = LIMITS) {
    this.applier = new Applier(machine, program);
    const genesis = encodeGenesis(limits);
    const clusterId = '0'.repeat(32);
    this.applyAll([
      this.#entry('members', encodeMembers({ clusterId, members: [], genesis })),
      this.#entry(
        'incarnation',
        encodeIncarnation({ node: NODE, replaces: 0, nonce: nonceOf(new Uint8Array(8).fill(1)) }),
      ),
      this.#entry('version', encodeVersions({ writes: program.reads.highest, behaviour: program.behaviour })),
    ]);
  }

  batched(commands: Iterable<Uint8Array>): Entry[] {
    const entries: Entry[] = [];
    let batch: Uint8Array[] = [];
    const seal = (): void => {
      const pool = new CommandPool();
      const pieces = new BatchPieces();
      for (const command of batch) pieces.add(pool.store(submissionId(1), command));
      const { payload } = encodeCommandBatch(NODE, 1, this.#seq, batch.length, pieces.finish());
      entries.push(this.#entry('commands', payload));
      this.#seq += batch.length;
      batch = [];
    };
    for (const command of commands) if (batch.push(command) === BATCH) seal();
    if (batch.length > 0) seal();
    return entries;
  }

  applyAll(entries: readonly Entry[]): void {
    for (const entry of entries) this.applier.apply(entry, NO_OP_VISITOR);
  }

  #entry(kind: EntryKind, payload: Uint8Array): Entry {
    this.#index += 1;
    // Time does not advance for the version entry. Earlier releases ran this benchmark without it, and their
    // hashes are compared.
    if (kind !== 'version') this.#timeMs += 1;
    return sealEntry(term(1), logIndex(this.#index), { kind, clusterTimeMs: this.#timeMs, payload });
  }
}
