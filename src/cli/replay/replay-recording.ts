/*
 * Replays one node's recording, which holds the recent inputs of its Raft core. The core is deterministic, so
 * running it again on those inputs reproduces each step. A recording consists of segments, each with the
 * core's state at its start, a tape of inputs, and the state at its end. The checksums of the
 * effects prove that the node did the same as the core that runs here.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import {
  observedStateOf,
  captureCoreStart,
  type ObservedState,
  type CoreStart,
  type CoreStep,
} from '../../raft/checker/observed-state.ts';
import { jsonReviver } from '../../raft/core/copy.ts';
import type { Effect } from '../../raft/core/effect.ts';
import type { Input } from '../../raft/core/input.ts';
import type { Raft } from '../../raft/core/raft.ts';
import { restoreCore } from '../../raft/core/restore-core.ts';
import type { RaftState, StateCopy } from '../../raft/core/state.ts';
import { hasLiveLeader } from '../../raft/core/stickiness.ts';
import { EffectsChecksum } from '../../raft/driver/effects-checksum.ts';
import { CORE_RELEASE, type Recording, type Segment } from '../../raft/driver/flight-recorder.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import { TapeReader, readRecordedMembership } from '../../raft/driver/tape.ts';

/**
 * One step of a node's core: an input, its effects, and the state before and after. The inherited fields use
 * server IDs, which add a data folder's ID to the node ID (`n1@0c1f…`). `node` is the plain node ID.
 */
export interface Step extends CoreStep {
  readonly node: NodeId;
  /** The time on this node's wall clock. */
  readonly atMs: number;
  readonly before: ObservedState;
  /** The term of the log's last entry after the step. */
  readonly lastTerm: number;
  /** For a request for a vote or pre-vote, whether the node still had a live leader. Otherwise false. */
  readonly hasLiveLeader: boolean;
}

/** A node's consecutive steps, without a gap in the recording. */
export interface Stretch {
  readonly node: NodeId;
  readonly start: CoreStart;
  readonly steps: Step[];
}

/** The first point in a segment at which the node and the replayed core differ. */
export interface Divergence {
  /** The time on the node's wall clock. */
  readonly atMs: number;
  /** What differs, as the end of a sentence. */
  readonly why: string;
  /** The input, and the replayed core's effects (null if it threw). Null if no single step is to blame. */
  readonly step: { readonly input: Input; readonly effects: readonly Effect[] | null } | null;
}

/** The result of replaying a recording. */
export interface ReplayedRecording {
  readonly node: NodeId;
  readonly server: NodeId;
  readonly release: string;
  /**
   * - `verified`: every checksum and state matches, whatever the release.
   * - `mismatch`: the node differs from the core of its own release.
   * - `unverified`: the node differs from the core of another release.
   */
  readonly verdict: 'verified' | 'mismatch' | 'unverified';
  /** The steps that the node is not known to have taken differently. They end at a `mismatch`. */
  readonly stretches: readonly Stretch[];
  readonly divergences: readonly Divergence[];
  /** The error that stopped the node, or null. `step` is set if the core threw it again in the replay. */
  readonly failure: { readonly error: string; readonly step: Step | null } | null;
}

/** Runs the real Raft core on the recorded inputs, segment by segment. */
export function replayRecording(recording: Recording): ReplayedRecording {
  const { server, release, segments, error, isErrorOutsideCore = false } = recording;
  const node = nodeOf(server);
  // `CORE_RELEASE` is the release of the core that runs here. Another release may rightly behave differently.
  const mustMatch = release === CORE_RELEASE;

  const stretches: Stretch[] = [];
  const divergences: Divergence[] = [];
  let player: Player | null = null;
  for (const [index, segment] of segments.entries()) {
    try {
      // A segment that starts in the previous one's end state runs on the same core, and extends its stretch.
      const followsGap = segments[index - 1]?.end !== segment.start;
      if (player === null || followsGap) {
        player = new Player(recording, segment);
        stretches.push(player.stretch);
      }

      // Only the very last input can have made the core throw.
      const mayEndInError = segment === segments.at(-1) && !isErrorOutsideCore;
      const divergence = player.play(segment, mayEndInError ? error : null);
      if (divergence === null) continue;
      divergences.push(divergence);
    } catch (thrown) {
      const why = `segment ${segment.number} of its recording is damaged (${(thrown as Error).message})`;
      const lastStep = stretches.at(-1)?.steps.at(-1);
      divergences.push({ atMs: lastStep?.atMs ?? NaN, why, step: null });
    }

    // The segment has diverged, so this core is of no further use. A node that had to match is faulty, and
    // its replay ends here. Any other continues from the next segment's start state.
    player = null;
    if (mustMatch) break;
  }

  let verdict: ReplayedRecording['verdict'] = 'verified';
  if (divergences.length > 0) verdict = mustMatch ? 'mismatch' : 'unverified';

  const failure = error === null ? null : { error, step: player?.fatalStep ?? null };
  const reproduced = stretches.filter(({ steps }) => steps.length > 0);
  return { node, server, release, verdict, stretches: reproduced, divergences, failure };
}

/** Restores a core from a segment's start state, and plays consecutive segments on it. */
class Player {
  readonly stretch: Stretch;
  /** The step in which the core threw the error that stopped the node. It has no effects. */
  fatalStep: Step | null = null;
  readonly #clockMs: number;
  readonly #core: Raft;
  /** The tape from which the core's callbacks read their recorded numbers. It is set only during a step. */
  #tape: TapeReader | null = null;
  /** The checksum of the segment being played. */
  #checksum: EffectsChecksum | null = null;

  constructor({ server, clockMs }: Recording, { start }: Segment) {
    // The tape also holds the random numbers and measurements that the core requested during each step.
    const nextRecordedNumber = (): number => this.#tape?.number() ?? 0;
    this.#clockMs = clockMs;
    this.#core = restoreCore(start, {
      random: {
        below: (bound) => {
          this.#checksum?.addRandomRange(bound);
          return nextRecordedNumber();
        },
      },
      measured: nextRecordedNumber,
      // `seal` turns a proposal into a log entry. A replay writes nothing, so it needs no encoding.
      seal: (term, index, proposal) => ({ ...proposal, term, index, bytes: proposal.payload }),
      readMembership: readRecordedMembership,
    });
    this.stretch = { node: nodeOf(server), start: captureCoreStart(this.#core, 'running'), steps: [] };
  }

  /**
   * Adds the segment's steps to the stretch, up to the divergence that it returns. `lastError` is what the
   * node's core threw at the last input. Throws if the tape cannot be decoded.
   */
  play({ tape: recorded, checksums, end }: Segment, lastError: string | null): Divergence | null {
    const tape = new TapeReader(recorded);
    const { steps, divergence } = this.#playTape(tape, checksums, lastError);

    // The checksums prove that the node took the steps before the divergence.
    if (divergence !== null) {
      this.#keep(steps);
      return divergence;
    }

    // No single step has differed, so compare the states at the segment's end. A difference there may have
    // its cause in any step, so none is kept then.
    const why =
      checksums.length > steps.length
        ? 'it has checksums for more steps than its tape holds'
        : stateDifference(end, this.#core.copy());
    if (why !== null) return { atMs: this.#clockMs + tape.atMs, why, step: null };

    this.#keep(steps);
    return null;
  }

  #keep(steps: readonly Step[]): void {
    for (const step of steps) this.stretch.steps.push(step);
  }

  /** Runs the inputs until the tape ends or a step differs. Returns the steps before that. */
  #playTape(
    tape: TapeReader,
    checksums: Segment['checksums'],
    lastError: string | null,
  ): { readonly steps: readonly Step[]; readonly divergence: Divergence | null } {
    const checksum = new EffectsChecksum(this.#core.log.lastIndex);
    this.#checksum = checksum;

    const steps: Step[] = [];
    while (!tape.isAtEnd) {
      const before = steps.at(-1)?.after ?? observedStateOf(this.#core);
      const { step, error } = this.#step(tape, before);
      const { atMs, input, effects } = step;

      // Both cores must throw the same error, or none. If neither throws, they must have done the same.
      const recordedError = tape.isAtEnd ? lastError : null;
      let why = errorDifference(recordedError, error);
      if (why === null && error === null) {
        if (checksums[steps.length] !== checksum.addStep(effects)) why = 'its effects have another checksum';
        else if (tape.hasUnreadNumbers) why = 'it used more random numbers or sizes than the core';
      }
      if (why !== null)
        return {
          steps,
          divergence: { atMs, why, step: { input, effects: error === null ? effects : null } },
        };

      if (error === null) steps.push(step);
      else this.fatalStep = step;
    }
    return { steps, divergence: null };
  }

  /** Runs the tape's next input. `error` is the message of what the core threw. */
  #step(tape: TapeReader, before: ObservedState): { readonly step: Step; readonly error: string | null } {
    const input = tape.input();
    const hasLiveLeader = this.#hasLiveLeader(input);

    let effects: readonly Effect[] = [];
    let error: string | null = null;
    this.#tape = tape;
    try {
      effects = this.#core.step(input);
    } catch (thrown) {
      error = (thrown as Error).message;
    }
    this.#tape = null;

    const after = error === null ? observedStateOf(this.#core) : before;
    const { node } = this.stretch;
    const { lastTerm } = this.#core.log;
    const atMs = this.#clockMs + tape.atMs;
    return { step: { node, atMs, input, effects, before, after, lastTerm, hasLiveLeader }, error };
  }

  /**
   * Whether this input asks for a vote or pre-vote while the node still has a live leader. The core's state
   * is private, so its own rule is applied to a copy.
   */
  #hasLiveLeader(input: Input): boolean {
    if (input.kind !== 'receive' || !['pre-vote', 'request-vote'].includes(input.message.kind)) return false;
    const { role, suspectedLeader, settings } = JSON.parse(this.#core.copy(), jsonReviver) as StateCopy;
    return hasLiveLeader({ role, suspectedLeader, options: settings } as RaftState, input.from);
  }
}

/** Compares what the node's core and the replayed one threw in a step. Null if they agree. */
function errorDifference(recorded: string | null, replayed: string | null): string | null {
  if (recorded === replayed) return null;
  const node = recorded === null ? 'it went on' : `it stopped with "${recorded}"`;
  return `${node}, but the core ${replayed === null ? 'goes on' : `stops with "${replayed}"`}`;
}

/** Compares two results of `Raft.copy`, and names the parts that differ. Null if they are equal. */
function stateDifference(recorded: string, replayed: string): string | null {
  if (recorded === replayed) return null;

  const node = JSON.parse(recorded) as Record<string, unknown>;
  const core = JSON.parse(replayed) as Record<string, unknown>;
  const parts = Object.keys({ ...node, ...core }).filter(
    (key) => JSON.stringify(node[key]) !== JSON.stringify(core[key]),
  );
  return `its state differs from the core's at the end of a segment (${parts.join(', ')})`;
}
