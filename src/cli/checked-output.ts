/*
 * The output of a command that ends by itself is its result, so it succeeds only if all of that is written.
 * The output of a server is a log, which must never hold it up, and is not checked.
 */

import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { diskErrorCode, systemCode } from '../disk/disk.ts';
import { EXIT, printError } from './output.ts';
import { untilWritten } from './process-end.ts';

/** How a pipe or socket reports that its reader has closed it, as after `| head -1`. */
const READER_GONE: ReadonlySet<string> = new Set(['EPIPE', 'ECONNRESET', 'ENOTCONN']);

/**
 * Runs a command, and waits for its output for as long as the reader takes.
 * @returns the command's exit code. Success becomes failure if some output could not be written.
 */
export async function withCheckedOutput(command: () => Promise<number>): Promise<number> {
  const streams = [process.stdout, process.stderr];
  let failure: Error | undefined;
  for (const stream of streams) {
    completeShortWrites(stream);
    stream.on('error', (error: Error) => {
      if (!READER_GONE.has(systemCode(error))) failure ??= error;
    });
  }

  const exitCode = await command();
  await Promise.all(streams.map(untilWritten));
  // A stream emits its error only after the failed write has returned.
  await nextTurn();
  if (failure === undefined) return exitCode;

  const fix = diskErrorCode(failure) === 'no-space' ? 'Free up space, or redirect' : 'Redirect';
  printError(
    `conclave: cannot write the output (${failure.message}). ${fix} it elsewhere. Any changes that the command has made remain in effect.`,
  );
  await untilWritten(process.stderr);
  return exitCode === EXIT.ok ? EXIT.failed : exitCode;
}

/**
 * A disk that fills up takes a part of a write without an error, and Node.js drops the rest if the output is
 * a file. `writeFileSync` also writes the rest, and so gets the error.
 */
function completeShortWrites(stream: Writable & { readonly fd: number }): void {
  const isPipeOrTerminal = stream instanceof Socket;
  if (isPipeOrTerminal) return;

  stream._write = (chunk: Buffer, _encoding, done): void => {
    try {
      writeFileSync(stream.fd, chunk);
    } catch (error) {
      return done(error as Error);
    }
    done();
  };
}
