import type { ProcessEvents } from './node-process.ts';

const nothing = (): void => undefined;

/**
 * Ignores all events. Used for a node with another cluster's folder, to which this cluster's invariants do
 * not apply.
 */
export const UNWATCHED: ProcessEvents = {
  recovered: nothing,
  issued: nothing,
  durable: nothing,
  raft: nothing,
  readAsked: nothing,
  readSafe: nothing,
  commandApplied: nothing,
  incarnationApplied: nothing,
  behaviourApplied: nothing,
};
