import { GREETING } from '../../../src/chat/protocol/replies.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import type { PipeOutput } from '../../../src/transport/pipe/pipe-context.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';

export const NOTHING_BELOW_THE_FLOOR = 'Nothing Is Served Below The Floor';

/** The lines that do not depend on the chat's state. */
const STATELESS_LINES: readonly RegExp[] = [
  /^$/,
  // Notices about the cluster.
  /^!(?:nodes|leader|shutdown)\|/,
  // Refusals that a client retries, and those of a request's syntax.
  /^(?:[#!]\w+\|[a-z]+\|)?(?:The service is unavailable|Please give a valid input)/,
  // The replies to `bye`, and to the requests that prepare a `hello`. They concern only the connection.
  /^(?:Goodbye|\[hello uses this\]|\[hello checks the account\])$/,
];

const isStateless = (line: string): boolean =>
  line === GREETING || STATELESS_LINES.some((it) => it.test(line));

/** Wraps a node's output, to check what it writes to clients while its rules are below the floor. */
export function checkedBelowFloor(output: PipeOutput, rulesVersion: () => number): PipeOutput {
  return {
    ...output,
    write: (socket, text, bytes) => {
      const version = rulesVersion();
      const served = version < FLOOR ? text.split('\n').find((line) => !isStateless(line)) : undefined;
      if (served !== undefined)
        throw new BrokenInvariant(
          NOTHING_BELOW_THE_FLOOR,
          `"${served}" was written under version ${version}`,
        );

      output.write(socket, text, bytes);
    },
  };
}
