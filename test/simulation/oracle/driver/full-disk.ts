/*
 * Checks what a node does while its log lacks disk space. After an election timeout it reports that, and
 * tells its peers. A leader then hands over, if the other voters could do better.
 */

import type { NodeId } from '../../../../src/base/ordered-log.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { Frame } from '../../../../src/raft/driver/frames.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import type { DriverCheck, Watched } from './driver-check.ts';

const REPORTED = 'A Full Disk Is Reported';
/**
 * A leader waits one timeout before it acts, and an earlier transfer may take another. The third is a margin.
 */
const HAND_OVER_TIMEOUTS = 3;
/** With fewer voters, the others are no majority. */
const MIN_VOTERS = 3;

export class FullDisk implements DriverCheck {
  readonly #watched: Watched;
  #ticksFull = 0;
  #isReported = false;
  /** The peers that this turn must tell of the full disk. */
  readonly #untold = new Set<NodeId>();
  /** For how long this leader could have handed over, and has not tried. */
  #ticksHoldingOn = 0;

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  onInput({ kind }: Input, core: Raft): void {
    if (kind === 'transfer') this.#ticksHoldingOn = 0;
    if (kind !== 'tick') return;

    const isFull = this.#watched.process.store.lacks === 'space';
    this.#ticksFull = isFull ? this.#ticksFull + 1 : 0;
    this.#ticksHoldingOn =
      isFull && core.role === 'leader' && this.#couldOthersLead ? this.#ticksHoldingOn + 1 : 0;
  }

  onEvent(event: RaftEvent): void {
    const { host, process } = this.#watched;
    if (event.kind !== 'disk-room' || event.node !== host.id) return;

    this.#isReported = event.room === 'short';
    for (const { id, connected } of process.node.status().peers) if (connected) this.#untold.add(id);
  }

  onFrameSent(to: NodeId, { kind }: Frame): void {
    if (kind === 'room') this.#untold.delete(to);
  }

  afterTurn(): void {
    const { settings, world, host } = this.#watched;
    if (this.#ticksFull >= settings.electionTicks && !this.#isReported)
      this.#watched.fail(REPORTED, `has lacked space for ${this.#ticksFull} ticks, and has not reported it`);

    for (const peer of this.#untold)
      if (world.mesh.isOpen(host.id, peer)) this.#watched.fail(REPORTED, `has not told ${peer} of its disk`);
    this.#untold.clear();

    if (this.#ticksHoldingOn > HAND_OVER_TIMEOUTS * settings.electionTicks)
      this.#watched.fail(
        'A Leader With A Full Disk Hands Over',
        `has not tried for ${this.#ticksHoldingOn} ticks`,
      );
  }

  /** Whether all other voters are connected and have space, as far as this node knows. */
  get #couldOthersLead(): boolean {
    const { members, peers, shortOfRoom } = this.#watched.process.node.status();
    const voters = members.filter(({ role }) => role === 'voter').map(({ id }) => id);
    const otherVoters = peers.filter(({ id }) => voters.includes(id));
    return (
      voters.length >= MIN_VOTERS &&
      otherVoters.every(({ id, connected }) => connected && !shortOfRoom.includes(id))
    );
  }
}
