/* A public type. It has its own file, so that the library's package needs no declarations of the links. */

import type { NodeId } from '../../base/ordered-log.ts';

/**
 * Events of the links between nodes, for logs and tests. Connects and disconnects are also reported to the
 * listener.
 */
export type PeerLinkEvent =
  /** An outgoing connection to this peer was established. */
  | { readonly kind: 'connected'; readonly peer: NodeId }
  /** The outgoing connection has ended, and will be redialled. */
  | { readonly kind: 'disconnected'; readonly peer: NodeId; readonly why: string }
  /** The peer's process seems to have exited. The listener receives `unreachable`. */
  | { readonly kind: 'gone'; readonly peer: NodeId }
  /**
   * The peer is unreachable at this and all other known addresses. Reported once for each new reason, not at
   * each attempt.
   */
  | { readonly kind: 'unreachable'; readonly peer: NodeId; readonly at: string; readonly why: string }
  /** The peer refused us. Reported once for each new reason. */
  | { readonly kind: 'refused-by'; readonly peer: NodeId; readonly why: string }
  /**
   * We refused the node that answered at the peer's address, or that connected. Reported once for each new
   * reason.
   */
  | { readonly kind: 'refused'; readonly peer: NodeId; readonly why: string }
  /** An incoming connection from this peer was admitted. */
  | { readonly kind: 'accepted'; readonly peer: NodeId }
  /** We closed an incoming connection. `peer` is null if it had not identified itself. */
  | {
      readonly kind: 'closed-incoming';
      readonly peer: NodeId | null;
      readonly remote: string;
      readonly why: string;
    }
  /** Frames were dropped because the queue is full. Not reported again until the queue has drained. */
  | { readonly kind: 'queue-full'; readonly peer: NodeId };
