/*
 * Watches a process while it leads. It shows each appended entry to `LogSessions`, and checks its timestamp.
 * It also checks when the leader ends the incarnations of other nodes: not while they follow it, and soon
 * after they have died or left.
 */

import type { NodeId } from '../../../../src/base/ordered-log.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import { logIndex } from '../../../../src/raft/core/ids.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import { WHOLE_TURN_MS } from '../../world/host-clock.ts';
import type { DriverCheck, Watched } from './driver-check.ts';

const ONLY_SILENT = 'Only Silent Nodes Lose Their Incarnations';
/** A dead node's last messages may still be queued, so the leader gets this many times `silenceTicks`. */
const SILENCE_TOLERANCE = 2;
/** Timestamps are rounded down, and a clock may jump once between the stamp and the append. */
const STAMP_TOLERANCE_MS = 1 + WHOLE_TURN_MS;

/** One term in which this process has led. */
interface Leadership {
  readonly sinceTick: number;
  /** The index of its first entry, which is its no-op. */
  readonly firstIndex: number;
  /** The index of its last entry of commands, or 0. */
  lastCommandsIndex: number;
  isTruncated: boolean;
  /** Cluster time minus the node's clock, at its first entry of commands. */
  clockOffsetMs: number | null;
}

export class Leaderships implements DriverCheck {
  readonly #watched: Watched;
  #latest: Leadership | null = null;
  readonly #heardAtTick = new Map<NodeId, number>();
  /** For each dead node with a live incarnation, the ticks in which this leader could have ended that. */
  readonly #ticksDead = new Map<NodeId, number>();

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  onEvent(event: RaftEvent): void {
    switch (event.kind) {
      case 'role-changed':
        if (event.role === 'leader') this.#onElected();
        return;
      case 'persist':
        return this.#onPersist(event);
      case 'received':
        if (event.message.kind !== 'pre-vote') this.#heardAtTick.set(event.from, this.#watched.ticks);
        return;
      case 'node-silent':
        return this.#assertSilent(event.node);
      default:
        return;
    }
  }

  onInput(input: Input, core: Raft): void {
    if (input.kind !== 'tick' || core.role !== 'leader') return;
    const { world, process, appliedIndex, settings } = this.#watched;

    // A leader may be unable to append while it is behind, hands over, or lacks disk space.
    const isAble =
      appliedIndex === core.log.lastIndex &&
      core.transferTarget === null &&
      process.store.lacks === 'nothing';
    if (!isAble) return;

    for (const [node, { isLive }] of world.checker.sessions.committed) {
      const isDead = isLive && world.host(node).process === null;
      const ticks = isDead ? (this.#ticksDead.get(node) ?? 0) + 1 : 0;
      this.#ticksDead.set(node, ticks);
      if (ticks > SILENCE_TOLERANCE * settings.silenceTicks)
        this.#watched.fail(
          'A Dead Node Loses Its Incarnation',
          `has kept that of ${node} for ${ticks} ticks`,
        );
    }
  }

  unfinished(): string | null {
    const { world, process } = this.#watched;
    if (process.node.core?.role !== 'leader') return null;

    const { memberIds } = world.operator;
    const sessions = [...world.checker.sessions.committed];
    const [removed] = sessions.find(([node, { isLive }]) => isLive && !memberIds.includes(node)) ?? [];
    return removed === undefined ? null : `the live incarnation of the removed ${removed}`;
  }

  #onElected(): void {
    const { process, ticks, appliedIndex, counts } = this.#watched;
    const before = this.#latest;
    if (before?.isTruncated === true) {
      counts.returnsAfterTruncation += 1;
      if (appliedIndex <= before.firstIndex) counts.returnsBeforeCommit += 1;
    }

    const firstIndex = process.node.core?.log.lastIndex ?? 0;
    this.#latest = {
      sinceTick: ticks,
      firstIndex,
      lastCommandsIndex: 0,
      isTruncated: false,
      clockOffsetMs: null,
    };
    this.#ticksDead.clear();
  }

  #onPersist({ entries, truncateFrom }: Extract<RaftEvent, { kind: 'persist' }>): void {
    const { process, world, host } = this.#watched;
    const { core } = process.node;
    const latest = this.#latest;
    if (latest !== null && truncateFrom !== null && truncateFrom <= latest.lastCommandsIndex)
      latest.isTruncated = true;
    if (core?.role !== 'leader') return;

    for (const entry of entries) {
      world.checker.sessions.onAppended(host.id, entry, core.log.termAt(logIndex(entry.index - 1)));
      if (latest !== null && entry.kind === 'commands') this.#onCommands(latest, entry);
    }
  }

  /** Within a term, cluster time passes as the leader's own clock does. */
  #onCommands(leadership: Leadership, { index, clusterTimeMs }: Entry): void {
    const offsetMs = clusterTimeMs - this.#watched.host.clock.nowMs;
    leadership.lastCommandsIndex = index;
    leadership.clockOffsetMs ??= offsetMs;

    const driftMs = offsetMs - leadership.clockOffsetMs;
    if (Math.abs(driftMs) > STAMP_TOLERANCE_MS)
      this.#watched.fail(
        "Cluster Time Follows The Leader's Clock",
        `stamps entry ${index} ${driftMs} ms off`,
      );
  }

  /** A member is silent if it has sent nothing for `silenceTicks` of this term, or its log has stalled. */
  #assertSilent(node: NodeId): void {
    const { process, ticks, settings, counts } = this.#watched;
    const { core } = process.node;
    if (core === null || !core.membership.members.some(({ id }) => id === node)) return;
    counts.silentNodes += 1;

    const ledTicks = ticks - (this.#latest?.sinceTick ?? 0);
    if (ledTicks < settings.silenceTicks)
      this.#watched.fail(ONLY_SILENT, `ends that of ${node} after leading for only ${ledTicks} ticks`);

    const isHeard = ticks - (this.#heardAtTick.get(node) ?? -Infinity) < settings.silenceTicks;
    const matchIndex = [...core.guests, ...core.peers].find(({ id }) => id === node)?.matchIndex ?? 0;
    if (isHeard && matchIndex >= core.commitIndex && matchIndex > 0)
      this.#watched.fail(ONLY_SILENT, `ends that of ${node}, which responds and has all committed entries`);
  }
}
