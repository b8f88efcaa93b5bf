import { nodeId } from '../../../../src/base/ordered-log.ts';
import { logIndex } from '../../../../src/raft/core/ids.ts';
import { seededRandom } from '../../../../src/raft/core/random.ts';
import { ClusterNode, type RaftSettings } from '../../../../src/raft/driver/cluster-node.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import type { OpenedFolder } from '../../../../src/raft/storage/open-folder.ts';
import { addressesOf } from './memory-cluster.ts';
import { RecordingMachine } from './recording-machine.ts';

/** A state machine that keeps only its latest commands, up to about `maxBytes`. */
export class BoundedMachine extends RecordingMachine {
  readonly #maxBytes: number;

  constructor(maxBytes: number) {
    super();
    this.#maxBytes = maxBytes;
  }

  override apply(command: Parameters<RecordingMachine['apply']>[0]): number {
    const result = super.apply(command);
    const [{ length: bytes } = { length: 1 }] = this.bodies;
    if (this.bodies.length * bytes > this.#maxBytes) this.bodies.shift();
    return result;
  }
}

/** A single-node cluster on a real storage layer. It runs only when the test calls `turn` or `node.tick`. */
export class LoneNode {
  readonly node: ClusterNode<number>;
  readonly events: RaftEvent[] = [];
  readonly #machine: RecordingMachine;
  #wantsTurn = false;

  constructor(folder: OpenedFolder, settings: RaftSettings, machine = new RecordingMachine()) {
    const id = nodeId('n1');
    const { folderId, forgotCluster } = folder;
    const random = seededRandom(1);
    const schedule = (): void => void (this.#wantsTurn = true);
    this.#machine = machine;
    this.node = new ClusterNode<number>(
      {
        ...folder,
        self: { id, folderId, nodes: [addressesOf(id)], joining: false, forgotCluster },
        machine,
        genesis: new Uint8Array(),
        network: { send: () => undefined, setPeers: () => undefined },
        observer: (event) => this.events.push(event),
        settings,
        random,
        randomBytes: (count) => Uint8Array.from({ length: count }, () => random.below(256)),
        schedule,
        scheduleLater: schedule,
        nowMs: () => 0,
      },
      () => machine,
    );
  }

  get acceptsCommands(): boolean {
    return this.node.status().incarnation !== null;
  }

  get isIdle(): boolean {
    return !this.#wantsTurn;
  }

  /** The number of applied commands. */
  get applied(): number {
    return this.#machine.resultCount;
  }

  /** Bytes of the log that the newest snapshot does not cover. */
  get logAfterSnapshot(): number {
    const { snapshot, lastIndex } = this.node.status();
    return this.node.core?.log.bytesBetween(logIndex(snapshot?.index ?? 0), logIndex(lastIndex)) ?? 0;
  }

  submit(command: Uint8Array): void {
    const answer = this.node.submit(command);
    if (answer.kind === 'refused') throw new Error(`refused: ${answer.reason}`);
  }

  turn(): void {
    if (!this.#wantsTurn) return;
    this.#wantsTurn = false;
    this.node.turn();
  }
}
