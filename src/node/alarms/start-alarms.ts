/* Connects `AlarmWatch` to a node: to its replica, its status, the other members, email, and a timer. */

import { nodeId } from '../../base/ordered-log.ts';
import { hasFeature } from '../../chat/version-table.ts';
import type { StatusSource } from '../../status/node-status.ts';
import { outcomeWithin, withCallbackTimeout } from '../../transport/callback-timeouts.ts';
import { OWN_CLOCKS } from '../clocks.ts';
import type { NodeParts } from '../route-sources.ts';
import { AlarmWatch } from './alarm-watch.ts';
import { HealthReport, healthOf } from './findings.ts';

/** The route on the peer port at which a node reports its health. All nodes with version 13 have it. */
const HEALTH_PATH = '/health-report';

const POLL_EVERY_MS = 2_000;
const ANSWER_WITHIN_MS = 5_000;

export function startAlarms(
  { self, replication, files }: Pick<NodeParts, 'self' | 'replication' | 'files'>,
  source: StatusSource,
): { close(): Promise<void> } {
  const { node, machine, service, ssoAndMail } = replication;

  const ownHealth = (): HealthReport => healthOf(source.status(), source.ready('ok'));
  files.peerServer.queryHandlers.set(HEALTH_PATH, () => JSON.stringify(ownHealth()));

  const askPeer = (member: string): Promise<HealthReport | null> =>
    withCallbackTimeout<HealthReport | null>(ANSWER_WITHIN_MS, null, (answer) => {
      files.peers
        .query(nodeId(member), HEALTH_PATH)
        .then((body) => HealthReport.parse(JSON.parse(body)))
        .then(answer, () => answer(null));
    });

  const watch = new AlarmWatch({
    alarms: () => machine.people().alarms,
    members: () => node.status().members.map(({ id }) => id),
    ask: async (member) => (member === self ? ownHealth() : askPeer(member)),
    async submit(body) {
      const [, result] = await outcomeWithin(ANSWER_WITHIN_MS, (done) =>
        service.nodeCommands.submit(body, done),
      );
      return result;
    },
    send: (email, isWanted) => ssoAndMail.accountMail.sendOnce(email, isWanted, "an alarm's email"),
    monotonicMs: OWN_CLOCKS.monotonicMs,
  });

  const poll = (): void => {
    if (node.leader() !== self || !hasFeature(machine.rulesVersion, 'alarms')) return;
    if (!replication.isCurrent) return;

    watch.poll().catch((error: unknown) => service.exceptions.report(error, 'the alarms'));
  };
  const timer = setInterval(poll, POLL_EVERY_MS).unref();

  return { close: async () => clearInterval(timer) };
}
