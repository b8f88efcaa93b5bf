import { startMemoryCluster, TEST_SETTINGS } from '../../raft/driver/support/memory-cluster.ts';

/**
 * Runs an in-memory cluster through a failover with a lagging voter, a snapshot installation, a read, a
 * transfer and a removal. Returns each process's recording. Tests bundle this file with a planted bug, so it
 * asserts nothing, and returns what it has if a node stops.
 */
export function recordEventfulRun(): readonly string[] {
  const cluster = startMemoryCluster(3, { settings: { ...TEST_SETTINGS, maxAppendBytes: 200 } });
  const old = cluster.leader!;
  const [lagging, other] = cluster.nodes.filter((node) => node !== old);
  const recordings: string[] = [];
  const submit = (): void => {
    for (let count = 0; count < 5; count += 1) {
      cluster.submit(cluster.leader!, 'command');
      cluster.settle();
    }
  };
  try {
    cluster.shouldDeliver = ({ to }) => to !== lagging!.id;
    submit();
    cluster.runTicks(2);
    recordings.push(old.node.recording!);
    cluster.kill(old);
    cluster.shouldDeliver = () => true;
    for (const { node } of [lagging!, other!]) node.unreachable(old.id);
    cluster.runTicks(60);
    submit();
    cluster.leader!.node.administer({ kind: 'take-snapshot' }, () => undefined);
    cluster.runTicks(5);
    cluster.start(old);
    cluster.runTicks(30);
    for (const { node } of cluster.nodes) node.read();
    cluster.leader!.node.transfer(old.id);
    cluster.runTicks(10);
    cluster.leader!.node.administer({ kind: 'remove-member', id: other!.id }, () => undefined);
    cluster.runTicks(30);
  } catch {
    // The planted bug has stopped a node, or left the cluster without a leader.
  }
  return [...recordings, ...cluster.running.map(({ node, recording }) => recording ?? node.recording!)];
}
