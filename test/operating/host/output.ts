/* Gives each hosted process its own `stdout` and `stderr`. They are pipes, whose reader can stall or fail. */

import { Socket } from 'node:net';
import { systemError } from './disks.ts';
import { currentProcess, type HostedProcess } from './hosted-process.ts';

type StreamName = 'stdout' | 'stderr';
type Done = (error?: Error) => void;

/** About as long as it takes to type a passphrase for `gpg`. */
const STALL_MS = 15_000;

function pipeOf(owner: HostedProcess, name: StreamName): Socket {
  const deliver = (text: string, done: Done): void => {
    const reader = name === 'stdout' ? owner.reader : 'ready';
    if (reader === 'full') {
      owner.hasLostOutput = true;
      done(systemError('ENOSPC', 'write', ''));
    } else if (reader === 'stalled') {
      owner.reader = 'ready';
      setTimeout(() => deliver(text, done), STALL_MS);
    } else {
      owner[name] += text;
      done();
    }
  };

  // The product treats only a socket as a pipe. This one has no connection.
  const pipe = new Socket();
  const write = pipe.write.bind(pipe);
  return Object.assign(pipe, {
    _write: (text: unknown, _encoding: string, done: Done) => deliver(String(text), done),
    _writev: undefined,
    write(text: string, done?: () => void) {
      owner.step('output');
      return write(text, done);
    },
  });
}

export function installOutput(): void {
  for (const name of ['stdout', 'stderr'] as const) {
    const real = process[name];
    const pipes = new WeakMap<HostedProcess, Socket>();

    const get = (): Socket => {
      const owner = currentProcess();
      if (owner === undefined) return real;

      if (!pipes.has(owner)) pipes.set(owner, pipeOf(owner, name));
      return pipes.get(owner)!;
    };
    Object.defineProperty(process, name, { get });
  }
}
