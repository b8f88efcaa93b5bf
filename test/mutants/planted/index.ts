import type { Mutant } from '../mutant.ts';
import { boundsBugs } from './bounds.ts';
import { chatBugs } from './chat.ts';
import { commitBugs } from './commit.ts';
import { conversationBugs } from './conversations.ts';
import { durabilityBugs } from './durability.ts';
import { electionBugs } from './election.ts';
import { fileBugs } from './files.ts';
import { foundingBugs } from './founding.ts';
import { hintBugs } from './hint.ts';
import { historyBugs } from './history.ts';
import { hookBugs } from './hooks.ts';
import { ircBugs } from './irc.ts';
import { loginBugs } from './logins.ts';
import { logOnDiskBugs } from './log-on-disk.ts';
import { marginBugs } from './margins.ts';
import { membershipBugs } from './membership.ts';
import { peopleBugs } from './people.ts';
import { clientBugs, pipeBugs } from './pipe-and-client.ts';
import { preVoteBugs } from './pre-vote.ts';
import { rankBugs } from './ranks.ts';
import { readBugs } from './reads.ts';
import { orderBugs } from './order.ts';
import { outsideBugs } from './outside.ts';
import { repairBugs } from './repair.ts';
import { replicationBugs } from './replication.ts';
import { sessionBugs } from './sessions.ts';
import { snapshotFileBugs } from './snapshots-on-disk.ts';
import { snapshotBugs } from './snapshots.ts';
import { serverBugs } from './servers.ts';
import { transferBugs } from './transfer.ts';
import { version6Bugs } from './version-6.ts';
import { versionBugs } from './versions.ts';

/** All planted bugs, in the order in which they are listed and looked for. */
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
  ...serverBugs,
  ...repairBugs,
  ...readBugs,
  ...transferBugs,
  ...sessionBugs,
  ...foundingBugs,
  ...versionBugs,
  ...boundsBugs,
  ...hintBugs,
  ...chatBugs,
  ...conversationBugs,
  ...marginBugs,
  ...historyBugs,
  ...rankBugs,
  ...orderBugs,
  ...version6Bugs,
  ...hookBugs,
  ...fileBugs,
  ...peopleBugs,
  ...loginBugs,
  ...outsideBugs,
  ...pipeBugs,
  ...clientBugs,
  ...ircBugs,
];
