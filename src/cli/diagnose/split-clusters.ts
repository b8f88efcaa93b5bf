/*
 * What `status` and `doctor` say if the nodes belong to several clusters, whose chats can never be merged. A
 * *side* is the running nodes of one of those clusters. All functions are pure.
 */

import { countWithNoun } from '../../base/count-with-noun.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { findLeader } from '../../status/verdict.ts';

interface Counts extends Pick<NodeStatus, 'accounts' | 'messages'> {
  /** The node has yet to apply a part of its log, so the chat may have more. */
  readonly isPartial: boolean;
}

interface Side {
  readonly clusterId: string;
  readonly nodes: readonly string[];
  readonly leader: NodeStatus | null;
  /** Null if they are unknown. */
  readonly counts: Counts | null;
}

/** Returns advice if users may be writing in the wrong cluster, or else null. */
export function splitClusterAdvice(up: readonly NodeStatus[]): string | null {
  const sides = sidesOf(up);
  const leaders = sides.flatMap(({ leader }) => leader?.node ?? []);

  // A side without a leader is usually a node that a restore has left behind, and the cluster works without
  // it. But if the side that works is empty, the chat may be on that node.
  const isChatLeftBehind =
    sides.some(({ leader, counts }) => leader !== null && counts?.messages === 0) &&
    sides.some(({ leader, counts }) => leader === null && counts?.messages !== 0);
  if (leaders.length < 2 && !isChatLeftBehind) return null;

  const problem = `there are ${sides.length} clusters, led by ${joinWithAnd(leaders)}`;
  const kept = sideToKeep(sides);
  if (kept === undefined)
    return `${problem}. ${sides.map(sentenceAbout).join(' ')} Find out which has your chat, and change nothing there. Back up each (${backupCommands(sides)}). Then stop all nodes of the other, move their data folders away, and start them`;

  const others = sides.filter((side) => side !== kept);
  const backups = backupCommands(others);
  return [
    `${problem}. Keep that of ${joinWithAnd(kept.nodes)}, which has ${countsText(kept.counts)}, and change nothing there.`,
    ...others.map(sentenceAbout),
    ...(backups === '' ? [] : [`Back up the other (${backups}).`]),
    rejoinAdvice(others.flatMap(({ nodes }) => nodes)),
  ].join(' ');
}

/** Warns about nodes of different clusters, whether or not those have leaders. */
export function differentClusters(up: readonly NodeStatus[]): readonly string[] {
  const sides = sidesOf(up);
  if (sides.length < 2) return [];

  const groups = sides.map(({ nodes, counts }) => `${joinWithAnd(nodes)}: ${countsText(counts)}`);
  return [
    `the nodes belong to different clusters (${groups.join('; ')}). A data folder is misplaced, or predates a recover or restore`,
  ];
}

function sidesOf(up: readonly NodeStatus[]): readonly Side[] {
  const clusterIds = new Set(up.flatMap(({ clusterId }) => clusterId ?? []));
  return Array.from(clusterIds, (clusterId) => {
    const statuses = up.filter((status) => status.clusterId === clusterId);
    const nodes = statuses.map(({ node }) => node);
    return { clusterId, nodes, leader: findLeader(statuses), counts: countsOf(statuses) };
  });
}

/** The counts of the node that has applied the most; null if they say nothing about its chat. */
export function countsOf(statuses: readonly NodeStatus[]): Counts | null {
  const [newest] = statuses
    .filter(({ accounts, messages }) => Number.isInteger(accounts) && Number.isInteger(messages))
    .toSorted((a, b) => b.appliedIndex - a.appliedIndex);
  if (newest === undefined) return null;

  // A node that has restarted applies its log only once it has a leader, and may look empty until then.
  const { accounts, messages, appliedIndex, lastIndex, files } = newest;
  const isPartial = appliedIndex < lastIndex && (appliedIndex === 0 || files.isCatchingUp === true);
  return isPartial && messages === 0 ? null : { accounts, messages, isPartial };
}

/**
 * The side that has at least as many accounts and messages as each other one. Undefined if there is none, or
 * if counts are unknown. One count alone would mislead, because strangers can sign up in an empty chat.
 */
function sideToKeep(sides: readonly Side[]): Side | undefined {
  const hasAtLeast = ({ counts: one }: Side, { counts: other }: Side): boolean => {
    if (one === null || other === null || other.isPartial) return false;
    return one.accounts >= other.accounts && one.messages >= other.messages;
  };

  // Among equals, keep the one with the most nodes, and then go by ID. Every machine must choose the same.
  return sides
    .toSorted((a, b) => b.nodes.length - a.nodes.length || (a.clusterId < b.clusterId ? -1 : 1))
    .find((side) => sides.every((other) => other === side || hasAtLeast(side, other)));
}

export function countsText(counts: Counts | null): string {
  if (counts === null) return 'an unknown number of accounts and messages';

  const text = `${countWithNoun(counts.accounts, 'account')} and ${countWithNoun(counts.messages, 'message')}`;
  return counts.isPartial ? `at least ${text}` : text;
}

const sentenceAbout = ({ nodes, leader, counts }: Side): string =>
  `That of ${joinWithAnd(nodes)} has ${countsText(counts)}${leader === null ? ', but no leader' : ''}.`;

/** A side is backed up through the HTTP address of its leader. One without a leader cannot be. */
function backupCommands(sides: readonly Side[]): string {
  const commands = sides.flatMap(({ leader }) => {
    if (leader === null) return [];
    const address = leader.members.find(({ id }) => id === leader.node)?.http ?? 'ADDRESS';
    return conclaveCommand('backup', [`${leader.node}.backup`], { ask: address });
  });
  return commands.join('; ');
}

/** All of the nodes must stop first, or one that starts empty could copy the wrong chat from the next. */
const rejoinAdvice = (nodes: readonly string[]): string =>
  nodes.length === 1
    ? `Then, on the machine of ${nodes.join()}, stop the node, move its data folder away, and start it`
    : `Then, on the machines of ${joinWithAnd(nodes)}, stop the node, and move its data folder away. Start them only after that`;
