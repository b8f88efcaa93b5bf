/*
 * What counts as a fault, and what administrators read about it. Each node judges its own status, and the
 * leader turns these reports into findings for the command `alarm`. All functions are pure.
 *
 * A text's first sentence is also the subject of its email. Each begins with "Alarm", unlike any reminder.
 */

import { z } from 'zod';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { MIB } from '../../base/units.ts';
import type { Alarm, Finding } from '../../chat/state/alarms.ts';
import { MAX_BACKUP_AGE_MS } from '../../status/nightly-backup.ts';
import type { NodeStatus, StatusSource } from '../../status/node-status.ts';
import { LOG_RESERVE_BYTES } from '../../uploads/file-folder.ts';

/** Uploads stop at the reserve, and on all nodes at about the same time. So the alarm comes earlier. */
const LOW_FREE_BYTES = 2 * LOG_RESERVE_BYTES;
/** An alarm ends only above this, because free space moves up and down with each snapshot. */
const ENOUGH_FREE_BYTES = 1.25 * LOW_FREE_BYTES;
const MAX_CAUSE_LENGTH = 400;
/** The `node` of an alarm that concerns no single node. */
const WHOLE_CLUSTER = '';
/** Without `npx`, because only the command line can adapt that to how Conclave was installed. */
const DOCTOR = 'conclave doctor';

/** `unknown` neither raises nor ends an alarm. An object is a fault, with its cause and the next step. */
const Check = z.union([z.enum(['well', 'unknown']), z.object({ detail: z.string() })]);
type Check = z.output<typeof Check>;

export const HealthReport = z.object({ down: Check, disk: Check, backup: Check, renewal: Check });
export type HealthReport = z.output<typeof HealthReport>;

type Readiness = ReturnType<StatusSource['ready']>;

export const healthOf = (status: NodeStatus, readiness: Readiness): HealthReport => ({
  down: checkService(status, readiness),
  disk: checkDisk(status),
  backup: checkBackup(status),
  renewal: status.renewalFailure === undefined ? 'well' : { detail: asSentence(status.renewalFailure) },
});

function checkService({ diskStalled, diskFull }: NodeStatus, { ready, why }: Readiness): Check {
  if (diskStalled === true) return { detail: 'Its disk hangs. Check that disk, and the log of its kernel.' };

  // A full disk has an alarm of its own.
  if (ready || diskFull) return 'well';
  return { detail: `It runs, but is not ready: ${asSentence(why)} Run: ${DOCTOR}` };
}

function checkDisk({ disk, diskFull, diskStalled }: NodeStatus): Check {
  const nextStep = `Free up space until it has ${ENOUGH_FREE_BYTES / MIB} MB, or use a larger disk.`;
  if (diskFull) return { detail: `A write has failed, so the node stores no messages. ${nextStep}` };
  if (diskStalled === true) return 'unknown';

  // Some file systems report no size.
  if (disk === null || disk.freeBytes >= ENOUGH_FREE_BYTES) return 'well';
  if (disk.freeBytes >= LOW_FREE_BYTES) return 'unknown';

  const freeMB = Math.floor(disk.freeBytes / MIB);
  const limit = `Below ${LOG_RESERVE_BYTES / MIB} MB, the node refuses pictures and files.`;
  return { detail: `It has only ${freeMB} MB free. ${limit} ${nextStep}` };
}

function checkBackup({ node, nightlyBackup, time, isDateSettled, wrongClocks }: NodeStatus): Check {
  if (nightlyBackup === null) return 'well';
  const { outcome, folder, wasKilled, at } = nightlyBackup;
  const failure = (cause: string): Check => ({
    detail: `${cause} Then run on that machine: systemctl start conclave-backup`,
  });

  if (wasKilled === true) return failure('It was killed. Check whether memory ran out.');
  if (outcome === 'no-space') return failure(`Its disk has too little space. Free some up for ${folder}.`);
  if (outcome === 'no-folder')
    return failure(`${folder} is missing or not writable. Mount its disk, or create it for the node's user.`);
  if (outcome === 'failed') return failure('Fix the cause that "journalctl -u conclave-backup" shows.');

  if (Date.parse(time) - Date.parse(at) < MAX_BACKUP_AGE_MS) return 'well';

  // The machine's own clock has dated the last run, so a wrong clock can make it look old.
  if (!isDateSettled || wrongClocks.some((it) => it.node === node)) return 'unknown';
  return failure('It has not run for two days. Check "systemctl status conclave-backup.timer".');
}

/** Puts a text from elsewhere on one line of bounded length, with a full stop. */
function asSentence(text: string): string {
  const line = text.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim();
  return `${line.slice(0, MAX_CAUSE_LENGTH).replace(/\.$/, '')}.`;
}

const SILENT: HealthReport = {
  down: {
    detail: `It does not answer the leader. Start it, or check its machine and network. To learn more, run: ${DOCTOR}`,
  },
  disk: 'unknown',
  backup: 'unknown',
  renewal: 'unknown',
};

/** For each fault, the first sentence when its alarm is raised, and when it is over. */
const HEADLINES: Readonly<Record<Alarm['fault'], (node: string) => readonly [string, string]>> = {
  down: (node) => [`node ${node} has been down for ten minutes`, `node ${node} is up again`],
  disk: (node) => [`the disk of ${node} is nearly full`, `the disk of ${node} has enough space again`],
  backup: (node) => [
    `the nightly backup of ${node} has failed`,
    `the nightly backup of ${node} no longer fails`,
  ],
  renewal: () => [
    'renewing the certificate has failed for three days',
    'renewing the certificate no longer fails',
  ],
};

/**
 * @param reports one for each member, which is null if it is silent.
 * @param known the stored alarms. Those of former members end.
 */
export function findingsOf(
  reports: ReadonlyMap<string, HealthReport | null>,
  known: readonly Alarm[],
): readonly Finding[] {
  const members = [...reports].map(([node, report]) => ({ node, ...(report ?? SILENT) }));

  const ofMembers = members.flatMap((it) =>
    (['down', 'disk', 'backup'] as const).map((fault) => findingOf(fault, it.node, it[fault])),
  );
  const ofRemoved = known
    .filter(({ node }) => node !== WHOLE_CLUSTER && !reports.has(node))
    .map(({ fault, node }): Finding => {
      const text = `Alarm over: ${node} is no longer a member. The alarm was that ${HEADLINES[fault](node)[0]}.`;
      return { fault, node, verdict: 'removed', text };
    });

  return [...ofMembers, ...ofRemoved, findingOf('renewal', WHOLE_CLUSTER, checkRenewal(members))];
}

/** Any node may be the only one that knows of the failure, so the renewal is well only if all say so. */
function checkRenewal(members: readonly (HealthReport & { readonly node: string })[]): Check {
  const failures = members.flatMap(({ node, renewal }) =>
    typeof renewal === 'string' ? [] : { node, detail: renewal.detail },
  );

  const [first] = failures;
  if (first === undefined) return members.every(({ renewal }) => renewal === 'well') ? 'well' : 'unknown';

  const nodes = joinWithAnd(failures.map(({ node }) => node));
  return {
    detail: `Reported by ${nodes}: ${first.detail} Fix that before it expires. For the date, run: ${DOCTOR}`,
  };
}

function findingOf(fault: Alarm['fault'], node: string, check: Check): Finding {
  const [raised, over] = HEADLINES[fault](node);
  if (check === 'unknown') return { fault, node, verdict: 'unknown', text: '' };
  if (check === 'well') return { fault, node, verdict: 'well', text: `Alarm over: ${over}.` };
  return { fault, node, verdict: 'faulty', text: `Alarm: ${raised}. ${check.detail}` };
}
