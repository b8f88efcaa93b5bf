/*
 * What the checks in this folder share. Each watches one process of a node from outside its Raft driver, and
 * ends with that process. The invariants in `../../invariants` watch the core, across processes.
 */

import type { NodeId } from '../../../../src/base/ordered-log.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { Frame } from '../../../../src/raft/driver/frames.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import { BrokenInvariant } from '../../invariants/invariant.ts';
import type { NodeHost } from '../../world/node-host.ts';
import type { NodeProcess } from '../../world/node-process.ts';
import type { World } from '../../world/world.ts';

/** A property of one process. Each hook throws `BrokenInvariant` if the property is violated. */
export interface DriverCheck {
  /** The driver has reported an event to its observer. */
  onEvent?(event: RaftEvent): void;
  /** The core is about to process an input. */
  onInput?(input: Input, core: Raft): void;
  onFrameSent?(to: NodeId, frame: Frame): void;
  afterTurn?(core: Raft): void;
  /** What the process has yet to do, or null. After the faults, this must become null on every member. */
  unfinished?(): string | null;
}

/** The process that a check watches, and the progress that several checks need. */
export class Watched {
  readonly world: World;
  readonly host: NodeHost;
  /** It is still being constructed when the checks are, so their constructors must not use it. */
  readonly process: NodeProcess;
  /** The ticks that its core has processed. */
  ticks = 0;
  /** The last applied index, according to the driver's events. */
  appliedIndex = 0;

  constructor(world: World, host: NodeHost, process: NodeProcess) {
    this.world = world;
    this.host = host;
    this.process = process;
  }

  /** The run's counters of rare situations. */
  get counts() {
    return this.world.checker.census.counts;
  }

  get settings() {
    return this.world.settings.raft;
  }

  /** Ends the run. `what` continues a sentence that begins with the node's name. */
  fail(invariant: string, what: string): never {
    throw new BrokenInvariant(invariant, `${this.host.id} ${what}`);
  }
}
