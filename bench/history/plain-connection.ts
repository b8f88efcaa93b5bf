/* A connection to a node that has one request in flight. */

import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { NodeConfig } from '../../src/config/cluster-config.ts';

export interface PlainConnection {
  /** Returns the lines of the reply. Repeats a request that is refused as `busy`, and throws on others. */
  readonly ask: (request: string) => Promise<readonly string[]>;
  readonly close: () => void;
}

export function connectTo({ client }: NodeConfig): PlainConnection {
  const socket = connect(client.port, client.host);
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]();
  const ask = async (request: string, tries = 5): Promise<readonly string[]> => {
    socket.write(`#q|${request}\n`);
    const answer: string[] = [];
    for (let next = await lines.next(); next.done !== true; next = await lines.next()) {
      if (!next.value.startsWith('#q|')) continue;
      answer.push(next.value);
      if (next.value.startsWith('#q|ok|')) return answer;
      if (next.value.startsWith('#q|busy|') && tries > 1) return ask(request, tries - 1);
      if (!next.value.startsWith('#q|+|')) break;
    }
    throw new Error(`${request} failed: ${answer.at(-1)}`);
  };
  return { ask, close: () => void socket.destroy() };
}
