/*
 * A load of *direct commands*, which go straight to a node's ordered log, without a connection. They fill the
 * driver's queues and make applying take time, which the few chat clients cannot do. The chat cannot decode
 * them, so they leave its state unchanged.
 */

import type { CommittedCommand, NodeId, SubmissionId } from '../../../src/base/ordered-log.ts';
import type { Stream } from '../world/dice.ts';
import type { NodeHost } from '../world/node-host.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';

/** Commands that are submitted at the same moment. */
export interface Burst {
  readonly commands: number;
  /** The size of each. */
  readonly bytes: number;
  /** How long each takes to apply, on every node. */
  readonly applyMs: number;
}

export interface Load extends Burst {
  readonly node: NodeId | 'leader';
  /** The time between two bursts. */
  readonly everyMs: number;
  readonly forMs: number;
}

/** A direct command is this byte, its `applyMs` as a byte, its serial number as a u32, and padding. */
const MARKER = 0xff;
const SERIAL_OFFSET = 2;
/** The share of bursts of several commands in which one is withdrawn again. */
const WITHDRAWING_SHARE = 0.5;

type CommandBytes = Pick<CommittedCommand, 'bytes' | 'start'>;

/** How long this command takes to apply. The chat's own commands take no time. */
export const applyMsOf = ({ bytes, start }: CommandBytes): number =>
  bytes[start] === MARKER ? (bytes[start + 1] ?? 0) : 0;

/** The number that identifies a direct command within its run. Null for the chat's commands. */
export const serialOf = ({ bytes, start }: CommandBytes): number | null =>
  bytes[start] === MARKER
    ? new DataView(bytes.buffer, bytes.byteOffset).getUint32(start + SERIAL_OFFSET)
    : null;

export class DirectLoad {
  readonly #world: World;
  #lastSerial = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Submits a burst now, and further ones until the load or the fault phase ends. */
  begin(load: Load, stream: Stream): void {
    const world = this.#world;
    if (!world.isFaultPhase || load.forMs <= 0) return;

    const host = load.node === 'leader' ? world.operator.leader : world.host(load.node);
    if (host !== undefined) this.submit(host, load, stream);
    world.in(load.everyMs * MS, () => this.begin({ ...load, forMs: load.forMs - load.everyMs }, stream));
  }

  /** Submits one burst and a read. `oracle/driver/submissions.ts` checks their outcomes. */
  submit(host: NodeHost, burst: Burst, stream: Stream): void {
    host.act(({ log }) => {
      const accepted: SubmissionId[] = [];
      for (let n = 0; n < burst.commands; n += 1) {
        const answer = log.submit(this.#nextCommand(burst));
        if (answer.kind === 'accepted') accepted.push(answer.id);
      }
      log.read();

      // By the time of its withdrawal, the command may still wait, be on its way, or be applied.
      if (accepted.length < 2 || !stream.chance(WITHDRAWING_SHARE)) return;
      const id = stream.pick(accepted);
      host.later(stream.skewed(10 * MS), () => log.withdraw(id));
    });
  }

  #nextCommand({ bytes, applyMs }: Burst): Uint8Array {
    this.#lastSerial += 1;
    const command = new Uint8Array(bytes).fill(this.#lastSerial);
    command.set([MARKER, applyMs]);
    new DataView(command.buffer).setUint32(SERIAL_OFFSET, this.#lastSerial);
    return command;
  }
}
