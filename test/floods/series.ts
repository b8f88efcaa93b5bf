/* Plays floods one after another against a node, and remembers what they have reached. */

import { createBystanders } from './bystanders.ts';
import type { Flood } from './flood.ts';
import type { Reading } from './node/reading.ts';
import { Play } from './play.ts';
import { INVITED_DOMAIN } from './population.ts';
import { Stage } from './stage.ts';

/** Small leaks add up over this many floods. Repeating a failure never takes more of them. */
const FLOODS_PER_NODE = 55;

/** A node, with its readings before the first flood and after the latest one. */
interface Running {
  readonly stage: Stage;
  readonly idle: Reading;
  latest: Reading;
  floods: number;
}

export class Series {
  /** The HTTP entry points at which a request has succeeded. */
  readonly accepted = new Set<string>();
  /** For each meter of the node, whether a flood has put anything into it. */
  readonly loadedMeters = new Map<string, boolean>();
  /** The invitations that the mail server has received. */
  invitations = 0;
  readonly #program: string;
  readonly #options: Parameters<typeof Stage.open>[1];
  #running: Running | null = null;

  /** @param program the file that `buildNode` has returned. */
  constructor(program: string, options?: Parameters<typeof Stage.open>[1]) {
    this.#program = program;
    this.#options = options;
  }

  /** The stage of the next flood. */
  async stage(): Promise<Stage> {
    return (await this.#start()).stage;
  }

  /** Resolves with the flood's readings. After a failure, the next flood gets a new node. */
  async play(flood: Flood): Promise<readonly Reading[]> {
    const running = await this.#start();
    const play = new Play(running.stage, flood);
    try {
      running.latest = await play.run(running.idle, running.latest);
    } catch (error) {
      await this.close();
      throw error;
    } finally {
      for (const reading of play.readings) this.#note(reading);
      this.invitations += play.recipientsAt(INVITED_DOMAIN).length;
    }

    running.floods += 1;
    if (running.floods === FLOODS_PER_NODE) await this.close();
    return play.readings;
  }

  #note({ accepted, queues, connections }: Reading): void {
    for (const entry of accepted) this.accepted.add(entry);

    for (const [name, meter] of Object.entries({ ...queues, ...connections })) {
      const isLoaded = ('bytes' in meter ? meter.bytes : meter.open) + meter.dropped > 0;
      this.loadedMeters.set(name, isLoaded || this.loadedMeters.get(name) === true);
    }
  }

  async close(): Promise<void> {
    await this.#running?.stage.close();
    this.#running = null;
  }

  async #start(): Promise<Running> {
    if (this.#running !== null) return this.#running;

    const stage = await Stage.open(this.#program, this.#options);
    try {
      await stage.populate();
      await createBystanders(stage);
      const idle = await stage.node.call('read', 'exact');
      return (this.#running = { stage, idle, latest: idle, floods: 0 });
    } catch (error) {
      await stage.close();
      throw error;
    }
  }
}
