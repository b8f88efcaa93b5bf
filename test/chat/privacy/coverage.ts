import type { Comparison } from './compare-twins.ts';
import type { Run } from './run.ts';

/** Collects the situations and the kinds of output that runs have reached. */
export class Coverage {
  readonly #reached = new Set<string>();

  has(label: string): boolean {
    return this.#reached.has(label);
  }

  add({ storage }: Run, { observations, varied }: Comparison): void {
    const reached = this.#reached;
    for (const { role, command } of varied)
      reached.add(role).add(storage).add(`${role}, ${storage}`).add(`hidden ${command}`);
    for (const { channel, lines } of observations) {
      reached.add(channel);
      if (channel === 'view hasDepartures' && lines[0] === 'true') reached.add('unfinished departure');
      if (channel === 'IRC' && lines.some((line) => line.includes(' PRIVMSG '))) reached.add('IRC message');
      const [, query] = /^(\S+) \((?:program|direct|late)\)$/.exec(channel) ?? [];
      if (query === undefined) continue;
      const last = lines.at(-1)!.replace('#q|ok|', '');
      if (last.startsWith('more')) reached.add(`cursor of ${query}`);
      if (lines.length > 1 || ONE_LINE_RESULTS[query]?.test(last) === true)
        reached.add(`results of ${query}`);
    }
  }
}

/** Other queries list their results before their last line. */
const ONE_LINE_RESULTS: Readonly<Record<string, RegExp>> = { list: /,/, upload: /ticket=/ };
