/** The files of a node that can stall separately. `next-segment` is the log file being preallocated. */
export type StalledFile = 'log' | 'next-segment' | 'snapshot' | 'history';

/** Every call that changes a file is a write: also a sync, a rename and a removal. */
export type Access = 'reads' | 'writes';

/**
 * Holds back the calls on some files of one machine, while those on its other files complete. Blocking calls
 * are not held, because that would only pause the process.
 */
export class FileStalls {
  readonly #untilUs = new Map<`${StalledFile} ${Access}`, number>();
  readonly #nowUs: () => number;
  readonly #onHeld: () => void;

  constructor(nowUs: () => number, onHeld: () => void) {
    this.#nowUs = nowUs;
    this.#onHeld = onHeld;
  }

  stall(file: StalledFile, access: Access, forUs: number): void {
    this.#untilUs.set(`${file} ${access}`, this.#nowUs() + Math.max(forUs, this.#leftUs(file, access)));
  }

  isStalled(file: StalledFile, access: Access): boolean {
    return this.#leftUs(file, access) > 0;
  }

  /** Called when a call is about to complete. Returns how much longer it must wait, or 0. */
  hold(file: StalledFile, access: Access): number {
    const leftUs = this.#leftUs(file, access);
    if (leftUs > 0) this.#onHeld();
    return leftUs;
  }

  /** Ends all stalls. Calls that are already held still wait for their time. */
  end(): void {
    this.#untilUs.clear();
  }

  #leftUs(file: StalledFile, access: Access): number {
    return Math.max(0, (this.#untilUs.get(`${file} ${access}`) ?? 0) - this.#nowUs());
  }
}
