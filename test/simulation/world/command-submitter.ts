import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import type { Stream } from './dice.ts';
import type { NodeHost } from './node-host.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

/** How long to wait for a reply before trying the next node. */
const TIMEOUT_MS = 250;
const RETRY_AFTER_MS = 10;
const TRAVEL_MS = 2;

/**
 * Submits commands from outside, as `conclave import` and browsers do. It uses one node until that stops
 * replying.
 */
export class CommandSubmitter {
  readonly #world: World;
  readonly #stream: Stream;
  #hostIndex: number;

  constructor(world: World, stream: Stream) {
    this.#world = world;
    this.#stream = stream;
    this.#hostIndex = stream.below(world.hosts.length);
  }

  /** The node in use; null if none is serving. */
  get host(): NodeHost | null {
    const { hosts, servingHosts } = this.#world;
    for (let tries = 0; tries < hosts.length; tries += 1) {
      const host = hosts[this.#hostIndex % hosts.length];
      if (host !== undefined && servingHosts.includes(host) && !host.health.isForeign) return host;
      this.#hostIndex += 1;
    }
    return null;
  }

  useNextHost(): void {
    this.#hostIndex += 1;
  }

  /**
   * Retries until the command is committed or `isAwaited` returns false. Earlier attempts may still take
   * effect later.
   */
  submit(body: ExternalCommand, done: (result: ChatResult) => void, isAwaited = (): boolean => true): void {
    let isOver = false;
    const askNext = (): void => {
      if (isOver) return;
      isOver = true;
      this.useNextHost();
      this.#world.in(this.#stream.skewed(RETRY_AFTER_MS * MS), () => {
        if (isAwaited()) this.submit(body, done, isAwaited);
      });
    };

    this.#world.in(TIMEOUT_MS * MS, askNext);
    this.host?.act(({ service }) =>
      service.nodeCommands.submit(body, (outcome, result) => {
        // The reply is delayed, so the node has finished its turn by then.
        this.#world.in(this.#stream.skewed(TRAVEL_MS * MS), () => {
          if (isOver) return;
          if (outcome !== 'done' || result === undefined) return askNext();
          isOver = true;
          done(result);
        });
      }),
    );
  }
}
