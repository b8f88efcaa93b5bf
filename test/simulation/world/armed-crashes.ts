import type { Loss, Moment } from '../faults/plan.ts';

/** A crash that is triggered by a specific event of its node. */
export interface ArmedCrash {
  readonly moment: Moment;
  readonly loss: Loss;
  readonly downMs: number;
  readonly id: number;
}

/** The pending crashes of one node. */
export class ArmedCrashes {
  #armed: ArmedCrash[] = [];
  #struck: ArmedCrash | null = null;

  arm(crash: ArmedCrash): void {
    this.#armed.push(crash);
  }

  disarm(): void {
    this.#armed = [];
  }

  /** Whether one of them may leave the log suspect. */
  get areDangerous(): boolean {
    return this.#armed.some(({ loss }) => loss.of === 'power-and-batch');
  }

  /** Triggers a crash that waits for this moment. It takes effect after the current event. */
  strike(moment: Moment): void {
    const index = this.#armed.findIndex((crash) => crash.moment === moment);
    if (index >= 0) [this.#struck = null] = this.#armed.splice(index, 1);
  }

  /** Returns and clears the triggered crash. */
  takeStruck(): ArmedCrash | null {
    const struck = this.#struck;
    this.#struck = null;
    return struck;
  }
}
