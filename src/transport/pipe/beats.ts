/*
 * The node's part in detecting a silent machine; the client's is in `client/silence-watch.ts`. A "beat" is a
 * line that shows that the node is running, and whether it is cut off. Neither request here uses the
 * replicated log, so an election does not interrupt the beats.
 */

import { BEAT_EVERY_MS } from '../../chat/text/beats.ts';
import { BEAT_NOTICE, CUT_OFF_BEAT_NOTICE, oneLine, type Reply } from '../../chat/protocol/replies.ts';
import { wait, type Connection, type PendingRequest, type Steps } from './connection.ts';
import type { PipeService } from './pipe-service.ts';

/** Sends beats to the connections that have requested them. */
export class Beats {
  readonly #service: PipeService;
  readonly #receivers = new Set<Connection>();
  #dueAtMs = 0;

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** The time until `tick` has to run; Infinity if no connection gets beats. */
  get dueInMs(): number {
    if (this.#receivers.size === 0) return Infinity;
    return Math.max(0, this.#dueAtMs - this.#service.context.clock.nowMs());
  }

  /** Handles `beats`. The reply names this node, which a client behind a proxy cannot know otherwise. */
  configure(connection: Connection, { isOn }: { readonly isOn: boolean }): Reply {
    if (isOn) this.#receivers.add(connection);
    else this.forget(connection);
    return oneLine('ok', this.#service.context.node);
  }

  forget(connection: Connection): void {
    this.#receivers.delete(connection);
  }

  tick(): void {
    if (this.dueInMs > 0) return;
    this.#dueAtMs = this.#service.context.clock.nowMs() + BEAT_EVERY_MS;

    const beat = this.#service.contact.isLost ? CUT_OFF_BEAT_NOTICE : BEAT_NOTICE;
    for (const connection of this.#receivers) {
      // Output that is still on its way serves as a beat.
      const isWriting = connection.isMidReply || connection.outbox.bufferedBytes > 0;
      if (connection.phase.kind === 'open' && !isWriting) this.#service.writes.write(connection, beat);
    }
  }
}

/** Handles `reach`, which checks whether the node `target` responds to this one. */
export function* reach({ context, flow }: PipeService, pending: PendingRequest, target: string): Steps {
  const { node, reachPeer } = context;
  if (target === node) return oneLine('ok', 'yes');
  if (reachPeer === undefined) return oneLine('ok', 'no');

  pending.progress = { kind: 'preparing' };
  const isReached = yield* wait<boolean>((done) =>
    reachPeer(target, (outcome) => {
      done(outcome);
      flow.advance(pending.connection);
    }),
  );
  return oneLine('ok', isReached ? 'yes' : 'no');
}
