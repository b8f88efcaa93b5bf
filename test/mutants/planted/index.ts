import type { Mutant } from '../mutant.ts';
import { accountBugs } from './accounts.ts';
import { activityBuildBugs } from './activity-build.ts';
import { addedMemberBugs } from './added-members.ts';
import { administratorBugs } from './administrators.ts';
import { bootstrapBugs } from './bootstrap.ts';
import { boundaryBugs } from './boundaries.ts';
import { cacheBugs } from './caches.ts';
import { chatBugs } from './chat.ts';
import { chatBoundBugs } from './chat-bounds.ts';
import { commitBugs } from './commit.ts';
import { connectionBugs } from './connections.ts';
import { conversationBugs } from './conversations.ts';
import { driverBugs } from './driver.ts';
import { durabilityBugs } from './durability.ts';
import { electionBugs } from './election.ts';
import { fairnessBugs } from './fairness.ts';
import { floodBugs } from './floods.ts';
import { followAndPauseBugs } from './follows-and-pauses.ts';
import { historyBugs } from './history.ts';
import { integrationBugs } from './integrations.ts';
import { repeatedImportBugs } from './repeated-imports.ts';
import { ircBugs } from './irc.ts';
import { leaderSuspicionBugs } from './leader-suspicion.ts';
import { logOnDiskBugs } from './log-on-disk.ts';
import { loginBugs } from './logins.ts';
import { outgoingBugs } from './outgoing.ts';
import { membershipBugs } from './membership.ts';
import { messageMetadataBugs } from './message-metadata.ts';
import { moderationAndImportBugs } from './moderation-and-imports.ts';
import { operatingBugs } from './operating.ts';
import { openPageBugs } from './open-page.ts';
import { clientBugs, pipeBugs } from './pipe-and-client.ts';
import { observerBugs } from './observers.ts';
import { preVoteBugs } from './pre-vote.ts';
import { privacyBugs } from './privacy.ts';
import { queueBugs } from './queues.ts';
import { rankBugs } from './ranks.ts';
import { receiptBugs } from './receipts.ts';
import { readBugs } from './reads.ts';
import { repairBugs } from './repair.ts';
import { replicationBugs } from './replication.ts';
import { resourceLimitBugs } from './resource-limits.ts';
import { retentionBugs } from './retention.ts';
import { oldNameBugs } from './old-names.ts';
import { lookAlikeBugs } from './look-alikes.ts';
import { webhookPostBugs } from './webhook-posts.ts';
import { webhookShareBugs } from './webhook-shares.ts';
import { searchBugs } from './search.ts';
import { serverIdentityBugs } from './server-identity.ts';
import { sessionBugs } from './sessions.ts';
import { slackTextBugs } from './slack-text.ts';
import { snapshotBugs } from './snapshots.ts';
import { snapshotFileBugs } from './snapshots-on-disk.ts';
import { threadRoomAndProfileBugs } from './threads-rooms-and-profiles.ts';
import { teamBugs } from './team.ts';
import { transferBugs } from './transfer.ts';
import { uploadBugs } from './uploads.ts';
import { versionBugs } from './versions.ts';
import { webhookAndPushBugs } from './webhooks-and-push.ts';
import { whenFullBugs } from './when-full.ts';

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
  ...serverIdentityBugs,
  ...repairBugs,
  ...readBugs,
  ...transferBugs,
  ...sessionBugs,
  ...bootstrapBugs,
  ...versionBugs,
  ...resourceLimitBugs,
  ...leaderSuspicionBugs,
  ...driverBugs,
  ...chatBugs,
  ...conversationBugs,
  ...messageMetadataBugs,
  ...historyBugs,
  ...retentionBugs,
  ...webhookShareBugs,
  ...webhookPostBugs,
  ...lookAlikeBugs,
  ...oldNameBugs,
  ...cacheBugs,
  ...activityBuildBugs,
  ...queueBugs,
  ...connectionBugs,
  ...rankBugs,
  ...chatBoundBugs,
  ...whenFullBugs,
  ...addedMemberBugs,
  ...moderationAndImportBugs,
  ...threadRoomAndProfileBugs,
  ...followAndPauseBugs,
  ...webhookAndPushBugs,
  ...uploadBugs,
  ...operatingBugs,
  ...accountBugs,
  ...loginBugs,
  ...outgoingBugs,
  ...administratorBugs,
  ...teamBugs,
  ...integrationBugs,
  ...repeatedImportBugs,
  ...slackTextBugs,
  ...pipeBugs,
  ...clientBugs,
  ...receiptBugs,
  ...ircBugs,
  ...searchBugs,
  ...privacyBugs,
  ...observerBugs,
  ...fairnessBugs,
  ...floodBugs,
  ...boundaryBugs,
  ...openPageBugs,
];
