import { TraceChecker } from '../../raft/checker/trace-checker.ts';
import { TraceRejected } from '../../raft/checker/trace-file.ts';
import { Tracer } from '../../raft/checker/tracer.ts';
import { readRecordedMembership } from '../../raft/driver/tape.ts';
import type { ReplayedRecording, Step } from './replay-recording.ts';

/**
 * The result of checking the replayed steps of the nodes' Raft cores. A step is one recorded input, with its
 * effects and the core's state before and after.
 */
export interface CheckResult {
  /** The steps that follow the rules, without those of unverified recordings. */
  readonly legal: ReadonlySet<Step>;
  /**
   * The violations. A stretch (a node's consecutive steps) has at most one, because its later steps are not
   * checked. `step` is null if the stretch's initial state is illegal.
   */
  readonly illegal: readonly { readonly node: string; readonly step: Step | null; readonly why: string }[];
}

/** Checks every step against the rules of the Raft paper. The result does not depend on the nodes' clocks. */
export function checkSteps(replays: readonly ReplayedRecording[]): CheckResult {
  // The tracer translates steps into the checker's terms. The trace is `partial`, because a recording holds
  // only recent steps.
  const tracer = new Tracer(readRecordedMembership);
  const checker = new TraceChecker('partial');
  const legal = new Set<Step>();
  const illegal: CheckResult['illegal'][number][] = [];

  for (const { node, server, verdict, stretches } of replays)
    for (const { start, steps } of stretches) {
      // The checker throws at the first violation. This tells the `catch` where; null is the initial state.
      let currentStep: Step | null = null;
      try {
        checker.checkStep(tracer.start(server, start));
        for (const step of steps) {
          currentStep = step;
          const traced = tracer.step(server, step);
          if (traced !== null) checker.checkStep(traced);
          if (verdict !== 'unverified') legal.add(step);
        }
      } catch (error) {
        if (!(error instanceof TraceRejected)) throw error;
        illegal.push({ node, step: currentStep, why: error.why });
      }
    }

  return { legal, illegal };
}
