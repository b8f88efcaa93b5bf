import { DAY_MS } from '../../../src/base/units.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import { CommandSubmitter } from './command-submitter.ts';
import type { Stream } from './dice.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

const POLL_EVERY_MS = 40;

/**
 * Simulates `AlarmWatch` on every node that believes it leads, so that old and new leaders submit the same
 * commands. No minute passes in a run, so an alarm ends only by the removal of its node.
 */
export class AlarmJobs {
  readonly #world: World;
  readonly #stream: Stream;

  constructor(world: World) {
    this.#world = world;
    this.#stream = world.dice.of('alarms');
  }

  begin(): void {
    this.#world.in(this.#stream.skewed(POLL_EVERY_MS * MS), () => {
      if (!this.#world.isFaultPhase) return;
      if (this.#world.hasReachedFloor) this.#poll();
      this.begin();
    });
  }

  #poll(): void {
    const stream = this.#stream;
    if (stream.chance(0.5)) {
      const name = stream.pick(['chief', 'deputy']);
      const command = stream.pick<OperatorCommand>([
        { kind: 'add', name, passwordHash: 'hash', forMs: DAY_MS },
        { kind: 'grant-admin', name },
        { kind: stream.chance(0.3) ? 'revoke-admin' : 'grant-admin', name },
      ]);
      const { host } = new CommandSubmitter(this.#world, stream);
      host?.act(({ service }) => service.nodeCommands.operate('root', command, () => undefined));
    }

    const verdict = stream.pick(['faulty', 'faulty', 'well', 'unknown', 'removed'] as const);
    const finding = { fault: 'disk', node: 'n9', verdict, text: `Alarm: the disk is ${verdict}.` } as const;
    for (const host of this.#world.servingHosts) {
      if (host.health.isForeign || host.isPaused || host.process?.node.core?.role !== 'leader') continue;

      const { nextRecipients } = host.process.machine.people().alarms;
      const bodies: readonly ExternalCommand[] = [
        { kind: 'alarm', ...finding },
        ...nextRecipients.map((account) => ({ kind: 'alarm-message', account }) as const),
      ];
      for (const body of bodies)
        host.act(({ service }) => service.nodeCommands.submit(body, () => undefined));
    }
  }
}
