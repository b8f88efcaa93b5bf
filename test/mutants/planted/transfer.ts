import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in leadership transfer (dissertation §3.10). */
export const transferBugs: readonly Mutant[] = [
  {
    name: 'transfer-keeps-accepting',
    origin: shippedBy('hashicorp/raft', '#581'),
    breaks: 'A leader accepts proposals during a transfer, so under load its successor never catches up.',
    file: 'src/raft/core/replication-leader.ts',
    find: '  if (role.transfer !== null) {\n',
    replace: '  if (role.transfer !== null && role.term < 0) {\n',
    theme: 'refused proposals',
  },
  {
    name: 'transfer-never-ends',
    origin: shippedBy('openraft', '#2088'),
    breaks:
      'A transfer never times out, so a leader whose successor is unreachable refuses proposals forever.',
    file: 'src/raft/core/transfer.ts',
    find: 'if (role.transfer.elapsedTicks >= state.options.electionTicks) role.transfer = null;',
    replace: 'if (role.transfer.elapsedTicks >= state.options.electionTicks * 1e9) role.transfer = null;',
    theme: 'absent successors',
  },
  {
    name: 'transfer-to-a-second',
    origin: plantedByUs,
    breaks:
      'A leader switches successors after sending TimeoutNow, so two nodes campaign and split the vote.',
    file: 'src/raft/core/transfer.ts',
    find: '  if (transfer.wished === null && !hasWholeLog(transfer.target))\n',
    replace: '  if (transfer.wished === null)\n',
    heldBy: 'test/raft/core/leadership-transfer.test.ts',
  },
  {
    name: 'transfer-to-a-starting-node',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks:
      'A leader hands over although no other node is ready, so leadership rotates while all nodes apply their logs.',
    file: 'src/raft/driver/leader-duties.ts',
    find: ' && this.#readyNodes.size > 0',
    replace: '',
    heldBy: 'test/raft/driver/long-log-start.test.ts',
  },
];
