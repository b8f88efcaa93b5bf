import type { ClientLimits, ClientNode } from './client-types.ts';
import type { LineDecoder } from './server-line.ts';

/**
 * The state of the client's single connection to a node. `attempt` distinguishes it from earlier ones, and
 * `untilMs` is when the state times out. Times use the clock passed to `ClientMachine.handle`.
 */
export type Link =
  /** Not started, or logged off with `bye`. Connects when there is something to send. */
  | { readonly kind: 'resting' }
  /** Backing off before the next attempt. */
  | { readonly kind: 'waiting'; readonly untilMs: number }
  | {
      readonly kind: 'connecting';
      readonly attempt: number;
      readonly node: ClientNode;
      readonly untilMs: number;
    }
  | GreetingLink
  | ReadyLink
  | { readonly kind: 'stopped' };

/** Connected, and waiting for the reply to `hello`, the line that identifies the client. */
export interface GreetingLink {
  readonly kind: 'greeting';
  readonly attempt: number;
  readonly node: ClientNode;
  readonly splitter: LineDecoder;
  readonly untilMs: number;
}

/** Hello was answered, and commands can be sent. Mutated in place. */
export interface ReadyLink {
  readonly kind: 'ready';
  readonly attempt: number;
  readonly node: ClientNode;
  readonly splitter: LineDecoder;
  /** When the link became ready. */
  readonly sinceMs: number;
  /** Whether a later `hello`, which also serves as a ping, is unanswered. */
  helloPending: 'yes' | 'no';
  /** When the node last replied. Pushed lines do not count, because they test only one direction. */
  lastReplyMs: number;
  /** When the reply timeout started. That is the time of the last reply, or of the first request after it. */
  silentSinceMs: number;
}

/** The attempt number of the open or opening connection; null if there is none. */
export function attemptOf(link: Link): number | null {
  return link.kind === 'connecting' || link.kind === 'greeting' || link.kind === 'ready'
    ? link.attempt
    : null;
}

/** The link's next deadline; Infinity if none. */
export function dueAtMs(
  link: Link,
  awaitsReply: boolean,
  { silenceMs, pingMs }: Pick<ClientLimits, 'silenceMs' | 'pingMs'>,
): number {
  switch (link.kind) {
    case 'waiting':
    case 'connecting':
    case 'greeting':
      return link.untilMs;
    case 'ready':
      return awaitsReply ? link.silentSinceMs + silenceMs : link.lastReplyMs + pingMs;
    case 'resting':
    case 'stopped':
      return Infinity;
    default:
      return link satisfies never;
  }
}
