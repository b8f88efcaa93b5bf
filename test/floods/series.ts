/* Plays floods one after another against the same node, and remembers what they have reached. */

import { createBystanders } from './bystanders.ts';
import type { Flood } from './flood.ts';
import type { Reading } from './node/reading.ts';
import { Play } from './play.ts';
import { Stage } from './stage.ts';

/** A node, with its readings before the first flood and after the latest one. */
interface Running {
  readonly stage: Stage;
  readonly idle: Reading;
  latest: Reading;
}

export class Series {
  /** The HTTP entry points at which a request has succeeded. */
  readonly accepted = new Set<string>();
  readonly #program: string;
  #running: Running | null = null;

  /** @param program the file that `buildNode` has returned. */
  constructor(program: string) {
    this.#program = program;
  }

  /** The stage of the next flood. */
  async stage(): Promise<Stage> {
    return (await this.#start()).stage;
  }

  /** After a failure, the next flood gets a new node. */
  async play(flood: Flood): Promise<void> {
    const running = await this.#start();
    const play = new Play(running.stage, flood);
    try {
      running.latest = await play.run(running.idle, running.latest);
    } catch (error) {
      await this.close();
      throw error;
    } finally {
      for (const entry of play.readings.flatMap(({ accepted }) => accepted)) this.accepted.add(entry);
    }
  }

  async close(): Promise<void> {
    await this.#running?.stage.close();
    this.#running = null;
  }

  async #start(): Promise<Running> {
    if (this.#running !== null) return this.#running;

    const stage = await Stage.open(this.#program);
    try {
      await stage.populate();
      await createBystanders(stage);
      const idle = await stage.node.call('read', 'exact');
      return (this.#running = { stage, idle, latest: idle });
    } catch (error) {
      await stage.close();
      throw error;
    }
  }
}
