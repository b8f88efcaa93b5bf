/* All checks of one process's Raft driver. `driver-check.ts` describes their hooks. */

import type { NodeId } from '../../../../src/base/ordered-log.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { Frame } from '../../../../src/raft/driver/frames.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import { SimulatedGate } from '../../world/gate.ts';
import { AdminRequests } from './admin-requests.ts';
import type { DriverCheck, Watched } from './driver-check.ts';
import { FolderUpkeep } from './folder-upkeep.ts';
import { FullDisk } from './full-disk.ts';
import { GracefulStop } from './graceful-stop.ts';
import { Leaderships } from './leaderships.ts';
import { MembershipEntries } from './membership-entries.ts';
import { Notices } from './notices.ts';
import { Resends } from './resends.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { SnapshotSchedule } from './snapshot-schedule.ts';
import { Submissions } from './submissions.ts';

export class DriverChecks implements Required<DriverCheck> {
  // These are public because they wrap the driver's interfaces, or need more than the common hooks.
  readonly gate: SimulatedGate | null;
  readonly submissions: Submissions;
  readonly notices: Notices;
  readonly requests: AdminRequests;
  readonly snapshotFiles: SnapshotFiles;
  readonly upkeep: FolderUpkeep;
  readonly resends: Resends;
  readonly stop: GracefulStop;
  readonly #watched: Watched;
  readonly #all: readonly DriverCheck[];

  constructor(watched: Watched) {
    const { world } = watched;
    this.#watched = watched;
    this.gate = world.settings.gate === undefined ? null : new SimulatedGate(world, world.settings.gate);
    this.submissions = new Submissions(watched);
    this.notices = new Notices(watched);
    this.requests = new AdminRequests(watched);
    this.snapshotFiles = new SnapshotFiles(watched);
    this.upkeep = new FolderUpkeep(watched);
    this.resends = new Resends(watched, this);
    this.stop = new GracefulStop(watched, this.notices);

    this.#all = [
      this.submissions,
      this.notices,
      this.requests,
      this.snapshotFiles,
      this.upkeep,
      this.resends,
      this.stop,
      new FullDisk(watched),
      new Leaderships(watched),
      new MembershipEntries(watched, this),
      new SnapshotSchedule(watched, this),
    ];
  }

  onEvent(event: RaftEvent): void {
    for (const check of this.#all) check.onEvent?.(event);
    if (event.kind === 'applied') this.#watched.appliedIndex = event.to;
    if (event.kind === 'snapshot-installed') this.#watched.appliedIndex = event.index;
  }

  onInput(input: Input, core: Raft): void {
    if (input.kind === 'tick') this.#watched.ticks += 1;
    for (const check of this.#all) check.onInput?.(input, core);
  }

  onFrameSent(to: NodeId, frame: Frame): void {
    for (const check of this.#all) check.onFrameSent?.(to, frame);
  }

  afterTurn(core: Raft): void {
    for (const check of this.#all) check.afterTurn?.(core);
  }

  unfinished(): string | null {
    const all = this.#all.flatMap((check) => check.unfinished?.() ?? []);
    return all.length === 0 ? null : all.join(', ');
  }
}
