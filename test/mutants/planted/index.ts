import type { Mutant } from '../mutant.ts';
import { chatBugs } from './chat.ts';
import { commitBugs } from './commit.ts';
import { dataFolderBugs } from './data-folders.ts';
import { driverBugs } from './driver.ts';
import { durabilityBugs } from './durability.ts';
import { electionBugs } from './election.ts';
import { floodBugs } from './floods.ts';
import { linkBugs } from './links.ts';
import { logOnDiskBugs } from './log-on-disk.ts';
import { membershipBugs } from './membership.ts';
import { openPageBugs } from './open-page.ts';
import { operatingBugs } from './operating.ts';
import { pipeAndClientBugs } from './pipe-and-client.ts';
import { preVoteBugs } from './pre-vote.ts';
import { privacyBugs } from './privacy.ts';
import { guestBugs } from './guests.ts';
import { queueBugs } from './queues.ts';
import { readBugs } from './reads.ts';
import { replicationBugs } from './replication.ts';
import { resourceLimitBugs } from './resource-limits.ts';
import { secondRoundBugs } from './second-rounds.ts';
import { sessionBugs } from './sessions.ts';
import { snapshotBugs } from './snapshots.ts';
import { snapshotFileBugs } from './snapshots-on-disk.ts';
import { transferBugs } from './transfer.ts';
import { uploadBugs } from './uploads.ts';

/** All planted bugs, in the order in which `npm run mutants` lists and runs them. */
export const MUTANTS: readonly Mutant[] = [
  ...electionBugs,
  ...preVoteBugs,
  ...replicationBugs,
  ...commitBugs,
  ...durabilityBugs,
  ...logOnDiskBugs,
  ...snapshotBugs,
  ...snapshotFileBugs,
  ...membershipBugs,
  ...dataFolderBugs,
  ...readBugs,
  ...transferBugs,
  ...sessionBugs,
  ...resourceLimitBugs,
  ...driverBugs,
  ...linkBugs,
  ...chatBugs,
  ...secondRoundBugs,
  ...pipeAndClientBugs,
  ...uploadBugs,
  ...queueBugs,
  ...privacyBugs,
  ...guestBugs,
  ...openPageBugs,
  ...operatingBugs,
  ...floodBugs,
];
