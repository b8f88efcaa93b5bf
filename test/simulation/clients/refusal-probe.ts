import type { NodeId } from '../../../src/base/ordered-log.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';

/** Reply codes that a node without a majority may return. */
const REFUSALS: ReadonlySet<string> = new Set(['unavailable', 'unknown', 'busy']);
/** Round-trip allowance, on top of the command timeout. */
const TRAVEL_MS = 300;
const REQUESTS = ['1|petitioner', '2'] as const;

/**
 * Sends one node a write and a read while there is no majority. Both must be refused explicitly and in time.
 */
export function expectRefusals(world: World, number: number, node: NodeId): void {
  const replyCodes = new Map<string, string>();
  let text = '';
  let isClosed = false;
  const socket = world.sockets.connect(number, node, 'lines', {
    connected: () => undefined,
    bytes: (bytes) => {
      text += new TextDecoder().decode(bytes);
      for (const [, tag = '', code = ''] of text.matchAll(/^#(\w+)\|([a-z-]+)\|.*\n/gm))
        replyCodes.set(tag, code);
    },
    closed: () => {
      isClosed = true;
    },
  });
  for (const [index, line] of REQUESTS.entries()) socket.write(`#${index}|${line}\n`);
  // The timeouts add up, because the read waits for the reply to the write.
  const withinMs = REQUESTS.length * world.settings.pipe.commandTimeoutMs + TRAVEL_MS;
  world.in(withinMs * MS, () => {
    socket.destroy();
    const answers = REQUESTS.map(
      (line, index) => `"${line}": ${replyCodes.get(String(index)) ?? 'no answer'}`,
    ).join(', ');
    const isRefused = REQUESTS.every((_, index) => REFUSALS.has(replyCodes.get(String(index)) ?? ''));
    if (!isClosed && !isRefused)
      throw new BrokenInvariant(
        'A Clear Refusal',
        `${node} was asked without a majority, and within ${withinMs} ms it said ${answers}`,
      );
  });
}
