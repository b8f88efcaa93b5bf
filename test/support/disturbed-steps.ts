/*
 * Plays a short exchange of messages once without faults, and then again for each of its messages (*steps*)
 * and each way to disturb it. The exchange builds its own parts, passes every message through `Steps`, and
 * checks what its caller was promised. It must be deterministic up to the disturbed step.
 */

/** A delayed message arrives at the next `release`. A repeated one arrives at once, and again then. */
const FAULTS = ['lose', 'delay', 'repeat'] as const;
/** Of the messages that have the step's name, from the step on: the first, every second one, or all. */
const FREQUENCIES = ['once', 'every other time', 'every time'] as const;
/** A message that is repeated every time arrives this often at once. */
const MANY_COPIES = 4;

export interface Disturbance {
  /** The position of the first disturbed message among all messages, from 0. */
  readonly step: number;
  readonly name: string;
  /** Its position among the messages with that name, from 1. */
  readonly occurrence: number;
  readonly fault: (typeof FAULTS)[number];
  readonly frequency: (typeof FREQUENCIES)[number];
}

/** The messages of one play of an exchange. */
export class Steps {
  /** Null in the play without faults. */
  readonly disturbance: Disturbance | null;
  /** The names of the messages before `stop`. */
  readonly names: string[] = [];
  /** How many messages were disturbed. */
  hits = 0;
  /** Called after the first disturbed message, for another event at that step, such as a change of leader. */
  onFirstHit = (): void => undefined;
  #matches = 0;
  #held: (() => void)[] = [];
  #isStopped = false;

  constructor(disturbance: Disturbance | null) {
    this.disturbance = disturbance;
  }

  /** Passes a message on, or disturbs it. A resent message must have the same `name` as the original. */
  pass(name: string, deliver: () => void): void {
    const fault = this.#isStopped ? null : this.#faultFor(name);
    if (fault === null) return deliver();

    if (fault !== 'lose') this.#held.push(deliver);
    if (fault === 'repeat') {
      const times = this.disturbance?.frequency === 'every time' ? MANY_COPIES : 1;
      for (let copy = 0; copy < times; copy += 1) deliver();
    }
    this.hits += 1;
    if (this.hits === 1) this.onFirstHit();
  }

  /** Delivers the delayed messages and the copies, oldest first. */
  release(): void {
    for (const deliver of this.#held.splice(0)) deliver();
  }

  /** Ends the faults. Later messages are not steps. Held ones still wait for `release`. */
  stop(): void {
    this.#isStopped = true;
  }

  #faultFor(name: string): Disturbance['fault'] | null {
    const step = this.names.push(name) - 1;
    const { disturbance } = this;
    if (disturbance === null || step < disturbance.step || name !== disturbance.name) return null;

    this.#matches += 1;
    if (disturbance.frequency === 'once' && this.#matches > 1) return null;
    if (disturbance.frequency === 'every other time' && this.#matches % 2 === 0) return null;
    return disturbance.fault;
  }
}

/**
 * Plays the exchange with every disturbance that `applies` to it. Returns all plays, the one without faults
 * first, so that the test can check its coverage.
 * @throws the first failure, with the name of its disturbance. A play that misses its step is a failure.
 */
export async function disturbEachStep(
  play: (steps: Steps) => void | Promise<void>,
  applies: (disturbance: Disturbance) => boolean = () => true,
): Promise<readonly [Steps, ...Steps[]]> {
  const undisturbed = new Steps(null);
  await play(undisturbed);

  const disturbances = undisturbed.names.flatMap((name, step, names) => {
    const occurrence = names.slice(0, step + 1).filter((other) => other === name).length;
    return FAULTS.flatMap((fault) =>
      FREQUENCIES.map((frequency) => ({ step, name, occurrence, fault, frequency })),
    );
  });
  const plays: [Steps, ...Steps[]] = [undisturbed];
  for (const disturbance of disturbances.filter(applies)) {
    const { step, name, fault, frequency } = disturbance;
    const steps = new Steps(disturbance);
    try {
      await play(steps);
      if (steps.names[step] !== name) throw new Error('the exchange did not reach this step');
    } catch (cause) {
      throw new Error(`${fault} step ${step} (${name}) ${frequency}: ${String(cause)}`, { cause });
    }
    plays.push(steps);
  }
  return plays;
}
