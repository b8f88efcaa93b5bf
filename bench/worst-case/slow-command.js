/*
 * Preloaded into the node. Adds a command that burns 60 ms of processor time, to prove that
 * run-worst-case.ts detects slow turns.
 */
import { readFileSync } from 'node:fs';
import { Socket } from 'node:net';

const SLOW_MS = 60;

const workedMs = () =>
  Number(readFileSync(`/proc/self/task/${process.pid}/schedstat`, 'latin1').split(' ')[0]) / 1e6;

const emit = Reflect.get(Socket.prototype, 'emit');
Socket.prototype.emit = function (event, ...args) {
  if (event === 'data' && args[0].length < 64 && args[0].includes('planted-slow-command'))
    for (const beganMs = workedMs(); workedMs() - beganMs < SLOW_MS;);
  return emit.call(this, event, ...args);
};
