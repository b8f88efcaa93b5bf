import { HiddenContent, type Varied } from './hidden-content.ts';
import { formatStep, type Run, type Step } from './run.ts';
import { CHAT_LIMITS, Twin, type Observation } from './twin.ts';

export interface Comparison {
  /** Describes the first output that differs between the twins. Null if there is none. */
  readonly leak: string | null;
  readonly observations: readonly Observation[];
  readonly varied: readonly Varied[];
}

/** Plays a run, and then its twin, in which the content that is hidden from the observer differs. */
export async function compareTwins(run: Run): Promise<Comparison> {
  const hidden = new HiddenContent(CHAT_LIMITS, run.firstRules, run.hasPreviews === true);
  const observations = await new Twin(run, hidden).play(run.steps);
  const varied: Varied[] = [];
  const twin = hidden.twinOf(run, (it) => varied.push(it));
  const others = await new Twin(twin).play(twin.steps);
  return { leak: firstDifference(run.steps, observations, others), observations, varied };
}

/** Describes the first output that differs, or returns null. `steps` are those of the first twin. */
export function firstDifference(
  steps: readonly Step[],
  first: readonly Observation[],
  second: readonly Observation[],
): string | null {
  for (let at = 0; at < Math.max(first.length, second.length); at += 1) {
    const pair = [first[at], second[at]];
    if (JSON.stringify(pair[0]) === JSON.stringify(pair[1])) continue;
    // One twin may have received something in a step in which the other received nothing.
    const { step, channel, request } = pair
      .filter((it) => it !== undefined)
      .sort((a, b) => a.step - b.step)[0]!;
    const [one = [], other = []] = pair.map((it) => (it?.step === step ? it.lines : []));
    const line = Math.max(
      0,
      [...one, ''].findIndex((it, index) => it !== other[index]),
    );
    return [
      `The twins differ on "${channel}" in step ${step}, ${formatStep(steps[step]!)}`,
      ...(request === '' ? [] : [`request:     ${request}`]),
      `first twin:  ${one[line] ?? '(nothing)'}`,
      `second twin: ${other[line] ?? '(nothing)'}`,
    ].join('\n');
  }
  return null;
}
