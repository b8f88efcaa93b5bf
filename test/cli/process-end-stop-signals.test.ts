/* `onStopSignals` turns signals into a graceful stop, or an immediate one if the user insists. */

import { afterEach, expect, it, vi } from 'vitest';
import { onStopSignals } from '../../src/cli/process-end.ts';

let stopListening = (): void => undefined;

afterEach(() => {
  stopListening();
  vi.unstubAllEnvs();
});

/**
 * Subscribes to the stop signals. `signal` emits one at the given fake time, and `calls` logs the reactions.
 */
function listenForSignals(): {
  readonly calls: string[];
  readonly signal: (name: NodeJS.Signals, atMs: number) => void;
} {
  const calls: string[] = [];
  let nowMs = 0;
  stopListening = onStopSignals(
    { stop: (signal) => calls.push(`stop ${signal}`), stopNow: (signal) => calls.push(`stop now ${signal}`) },
    () => nowMs,
  );
  return {
    calls,
    signal: (name, atMs) => {
      nowMs = atMs;
      process.emit(name, name);
    },
  };
}

it('treats several signals within a second as one request for a graceful stop', () => {
  const { calls, signal } = listenForSignals();
  signal('SIGINT', 0);
  signal('SIGINT', 3);
  signal('SIGTERM', 900);
  expect(calls).toEqual(['stop SIGINT']);
});

it('stops immediately on a second signal one second later', () => {
  const { calls, signal } = listenForSignals();
  signal('SIGTERM', 0);
  signal('SIGTERM', 1_000);
  expect(calls).toEqual(['stop SIGTERM', 'stop now SIGTERM']);
});

it('ignores SIGHUP under nohup, but still stops on SIGTERM', () => {
  vi.stubEnv('_', '/usr/bin/nohup');
  const { calls, signal } = listenForSignals();
  signal('SIGHUP', 0);
  expect(calls).toEqual([]);
  signal('SIGTERM', 5_000);
  expect(calls).toEqual(['stop SIGTERM']);
});

it('removes its signal listeners when unsubscribed', () => {
  const before = process.listenerCount('SIGINT');
  listenForSignals();
  stopListening();
  expect(process.listenerCount('SIGINT')).toBe(before);
});
