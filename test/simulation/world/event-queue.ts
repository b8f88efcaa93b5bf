/** An action scheduled for a moment of simulated time. */
export interface SimEvent {
  readonly atUs: number;
  readonly order: number;
  readonly run: () => void;
}

/** A binary heap of events, ordered by time and then by insertion. */
export class EventQueue {
  readonly #heap: SimEvent[] = [];
  #planned = 0;

  get size(): number {
    return this.#heap.length;
  }

  push(atUs: number, run: () => void): void {
    this.#planned += 1;
    const event = { atUs, order: this.#planned, run };
    let index = this.#heap.push(event) - 1;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      const above = this.#heap[parent];
      if (above === undefined || isBefore(above, event)) break;
      this.#heap[index] = above;
      index = parent;
    }
    this.#heap[index] = event;
  }

  pop(): SimEvent | undefined {
    const first = this.#heap[0];
    const last = this.#heap.pop();
    if (first === undefined || last === undefined || first === last) return first;
    this.#sink(last);
    return first;
  }

  #sink(event: SimEvent): void {
    const heap = this.#heap;
    let index = 0;
    for (;;) {
      const left = 2 * index + 1;
      const right = left + 1;
      let smallest = event;
      let child = index;
      const leftEvent = heap[left];
      if (leftEvent !== undefined && isBefore(leftEvent, smallest)) {
        smallest = leftEvent;
        child = left;
      }
      const rightEvent = heap[right];
      if (rightEvent !== undefined && isBefore(rightEvent, smallest)) {
        smallest = rightEvent;
        child = right;
      }
      heap[index] = smallest;
      if (child === index) return;
      index = child;
    }
  }
}

function isBefore(a: SimEvent, b: SimEvent): boolean {
  return a.atUs < b.atUs || (a.atUs === b.atUs && a.order < b.order);
}
