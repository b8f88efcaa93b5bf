/* The entry of the process that plays plans. `player-process.ts` bundles and starts it. */

// oxlint-disable-next-line import/no-unassigned-import -- It must run before the product is loaded.
import './host/install.ts';
import { withClock } from './host/clock.ts';
import { EndedError, currentProcess } from './host/hosted-process.ts';
import { UNIT_TEMPLATE } from './machine.ts';
import type { Plan } from './plan.ts';
import { play } from './play.ts';
import type { Ports } from './site-node.ts';

export interface PlayRequest {
  readonly plan: Plan;
  readonly folder: string;
  readonly ports: readonly Ports[];
}

let onCrash: (error: unknown) => void = () => undefined;

// The code of a killed process runs on into errors, which a real process would never have seen.
for (const event of ['uncaughtException', 'unhandledRejection'])
  process.on(event, (error: unknown) => {
    if (currentProcess()?.hasEnded !== true && !(error instanceof EndedError)) onCrash(error);
  });

Object.assign(process.env, { CONCLAVE_UNIT: UNIT_TEMPLATE, CONCLAVE_COMMAND: 'conclave' });
process.on('disconnect', () => process.exit());
process.on('message', ({ plan, folder, ports }: PlayRequest) => {
  const crashed = new Promise<never>((_resolve, reject) => (onCrash = reject));
  void withClock(() => play(plan, folder, ports, crashed)).then((played) => process.send?.(played));
});
