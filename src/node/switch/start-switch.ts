/* Connects `RulesSwitch` to a node: to its replica, its data folder, the other members, and a timer. */

import type { DiskStall } from '../../disk/stall-watch.ts';
import { z } from 'zod';
import { nodeId } from '../../base/ordered-log.ts';
import { isUpgradeHeld } from '../../config/upgrade-hold.ts';
import type { SwitchStatus } from '../../status/rules-switch.ts';
import { OWN_CLOCKS } from '../clocks.ts';
import type { NodeParts } from '../route-sources.ts';
import { RulesSwitch, type SwitchReplica } from './rules-switch.ts';
import { SwitchBackup } from './switch-backup.ts';
import { switchNoteIn } from './switch-note.ts';

/** The route on the peer port at which a node reports its countdown. Release 1.2.0 answers it with 404. */
const REPORT_PATH = '/rules-switch';
const Report = z.object({ version: z.int(), waitMs: z.int().min(0) });

const POLL_EVERY_MS = 2_000;

type SwitchNode = Pick<NodeParts, 'self' | 'config' | 'logger' | 'release' | 'replication' | 'files'> & {
  readonly folderPath: string;
  readonly diskStall: DiskStall;
  readonly folder: { readonly folderId: string };
};

export interface RunningSwitch {
  status(): SwitchStatus;
  close(): Promise<void>;
}

/** @param httpAddress this node's own. It is first called once the node has caught up. */
export function startSwitch(node: SwitchNode, httpAddress: () => string): RunningSwitch {
  const { self, config, logger, replication, files, folderPath, folder } = node;
  // Versions are numbered from 1, so this is the release's newest.
  const version = node.release.rules.length;

  const backup = new SwitchBackup({
    nodeFolder: folderPath,
    address: httpAddress,
    secretFile: config.secretFile ?? null,
    snapshotBytes: () => replication.node.status().snapshot?.bytes ?? 0,
  });
  const rulesSwitch = new RulesSwitch({
    self,
    version,
    monotonicMs: OWN_CLOCKS.monotonicMs,
    replica: replicaReader(replication),
    catchUp: () => replication.isCurrentWithin(config.timings.commandTimeoutMs),
    ask: (member) =>
      files.peers
        .query(nodeId(member), REPORT_PATH)
        .then((body) => Report.parse(JSON.parse(body)))
        .catch(() => null),
    raiseVersion: () =>
      new Promise((resolve) => replication.node.administer({ kind: 'raise-version' }, resolve)),
    note: switchNoteIn(folderPath, folder.folderId, version),
    backup,
    logger,
  });
  files.peerServer.queryHandlers.set(REPORT_PATH, () => JSON.stringify(Report.parse(rulesSwitch.status)));

  const poll = (): void => {
    // Saving the note blocks, so on a disk that hangs it would freeze the node.
    if (node.diskStall.isOverdue) return;
    rulesSwitch
      .poll()
      .catch((error: unknown) => replication.service.exceptions.report(error, 'the switch of the rules'));
  };
  const timer = setInterval(poll, POLL_EVERY_MS).unref();

  return {
    status: () => rulesSwitch.status,
    async close() {
      clearInterval(timer);
      backup.close();
      rulesSwitch.saveCounts();
    },
  };
}

function replicaReader({ node, machine, service }: SwitchNode['replication']): () => SwitchReplica {
  let hasCaughtUp = false;
  return () => {
    // A node has caught up once the log has given it an incarnation (run number), and it serves the rules in
    // use. A long pause briefly makes `incarnation` null again. `||=` keeps that from stopping the countdown.
    const { incarnation, role, members } = node.status();
    hasCaughtUp ||= incarnation !== null && !service.isBelowFloor;

    return {
      hasCaughtUp,
      isLeader: role === 'leader',
      versionInUse: machine.rulesVersion,
      isHeld: hasCaughtUp && isUpgradeHeld(machine.people().sharedSettings, machine.rulesVersion),
      members: members.map(({ id }) => id),
    };
  };
}
