/*
 * Replays one node's recording, which holds the recent inputs of its Raft core. The core is deterministic, so
 * running it again on those inputs reproduces each step. A recording consists of segments, each with the
 * core's state at its start, a tape of inputs, and the state at its end.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import {
  observedStateOf,
  captureCoreStart,
  type ObservedState,
  type CoreStart,
  type CoreStep,
} from '../../raft/checker/observed-state.ts';
import { RaftInvariantError } from '../../raft/core/errors.ts';
import type { Input } from '../../raft/core/input.ts';
import type { Raft } from '../../raft/core/raft.ts';
import { restoreCore } from '../../raft/core/restore-core.ts';
import type { Recording, Segment } from '../../raft/driver/flight-recorder.ts';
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
}

/** A node's consecutive steps, without a gap in the recording. */
export interface Stretch {
  readonly node: NodeId;
  readonly start: CoreStart;
  readonly steps: Step[];
}

/** The result of replaying a recording. */
export interface ReplayedRecording {
  readonly node: NodeId;
  readonly server: NodeId;
  /**
   * The steps of the segments that reached their recorded end state. Other segments do not show what really
   * happened.
   */
  readonly stretches: readonly Stretch[];
  readonly segments: number;
  /** An error message for each segment that was not reproduced. */
  readonly disagreements: readonly string[];
  /**
   * The error that stopped the node, and the input that made the core throw it again in the replay. Null if
   * the node did not fail.
   */
  readonly failure: { readonly error: string; readonly input: Input | null } | null;
}

/** Runs the real Raft core on the recorded inputs, segment by segment. */
export function replayRecording(recording: Recording): ReplayedRecording {
  const { server, segments, error } = recording;
  const node = nodeOf(server);
  const stretches: Stretch[] = [];
  const disagreements: string[] = [];
  let player: Player | null = null;
  for (const [index, segment] of segments.entries()) {
    try {
      // A segment that starts in the previous one's end state runs on the same core, and extends its stretch.
      const continues: boolean = player !== null && segments[index - 1]?.end === segment.start;
      if (player === null || !continues) player = new Player(recording, segment);
      const steps = player.play(segment);
      if (continues) stretches.at(-1)?.steps.push(...steps);
      else stretches.push({ node, start: player.start, steps });
    } catch (thrown) {
      player = null;
      disagreements.push(`segment ${segment.number}: ${(thrown as Error).message}`);
    }
  }
  const failure = error === null ? null : { error, input: player?.fatalInput ?? null };
  return { node, server, stretches, segments: segments.length, disagreements, failure };
}

/** Restores a core from a segment's start state, and plays consecutive segments on it. */
class Player {
  readonly start: CoreStart;
  fatalInput: Input | null = null;
  readonly #recording: Recording;
  readonly #core: Raft;
  /** The tape being played. It is set only during a step. */
  #tape: TapeReader | null = null;

  constructor(recording: Recording, { start }: Segment) {
    // The tape also holds the random numbers and measurements that the core requested during each step.
    const nextRecordedNumber = (): number => this.#tape?.number() ?? 0;
    this.#recording = recording;
    this.#core = restoreCore(start, {
      random: { below: nextRecordedNumber },
      measured: nextRecordedNumber,
      // `seal` turns a proposal into a log entry. A replay writes nothing, so it needs no encoding.
      seal: (term, index, proposal) => ({ ...proposal, term, index, bytes: proposal.payload }),
      readMembership: readRecordedMembership,
    });
    this.start = captureCoreStart(this.#core, 'running');
  }

  /** Throws if the core does not do what was recorded. */
  play({ tape: recorded, end }: Segment): Step[] {
    const { server, clockMs, error } = this.#recording;
    const tape = new TapeReader(recorded);
    const steps: Step[] = [];
    let before = observedStateOf(this.#core);
    while (!tape.isAtEnd) {
      const input = tape.input();
      this.#tape = tape;
      try {
        const effects = this.#core.step(input);
        const after = observedStateOf(this.#core);
        const { lastTerm } = this.#core.log;
        steps.push({
          node: nodeOf(server),
          atMs: clockMs + tape.atMs,
          input,
          effects,
          before,
          after,
          lastTerm,
        });
        before = after;
      } catch (thrown) {
        // The only expected error is the one that stopped the node, at the last input of the tape.
        if (!(thrown instanceof RaftInvariantError && thrown.message === error && tape.isAtEnd)) throw thrown;
        this.fatalInput = input;
      } finally {
        this.#tape = null;
      }
    }
    // `copy` serializes the core's state.
    if (this.#core.copy() !== end) throw new Error('the core did not reach the recorded state');
    return steps;
  }
}
