import { plantedByUs, type Mutant } from '../mutant.ts';

/** Planted bugs in bootstrapping a new cluster. */
export const bootstrapBugs: readonly Mutant[] = [
  {
    name: 'founded-without-all',
    origin: plantedByUs,
    breaks:
      'Bootstrap proceeds with one node missing, so two wiped disks look like a first start and create a new cluster.',
    file: 'src/raft/driver/bootstrap.ts',
    find: '  if (missing.length > 0)\n',
    replace: '  if (missing.length > 1)\n',
  },
  {
    name: 'everybody-founds',
    origin: plantedByUs,
    breaks: 'Every node acts as the bootstrap node, so each creates its own cluster.',
    file: 'src/raft/driver/bootstrap.ts',
    find: '  if (bootstrapNode !== self.id) return',
    replace: '  if (bootstrapNode === undefined) return',
  },
  {
    name: 'frames-of-another-cluster-accepted',
    origin: plantedByUs,
    breaks: 'A connection that a node admitted while it was empty carries the log of another cluster.',
    file: 'src/raft/driver/cluster-node.ts',
    find: '      if (this.#peers.isForeignSender(from)) return this.#foreignCallers.record(from);\n',
    replace: '',
  },
  {
    name: 'other-cluster-refused-silently',
    origin: plantedByUs,
    breaks: 'A node that dials nobody never reports that another cluster dials it.',
    file: 'src/raft/driver/cluster-node.ts',
    find: '    if (this.#peers.isOtherCluster(greeting.clusterId)) this.#foreignCallers.record(greeting.from);\n',
    replace: '',
  },
  {
    name: 'born-before-durable',
    origin: plantedByUs,
    breaks: 'A node starts running before the first entry of its new log is on disk.',
    file: 'src/raft/driver/cluster-node.ts',
    find: '    this.#parts.store.append({ hardState, reset: null, truncateFrom: null, entries }, () => {\n',
    replace:
      '    const components = (born: () => void): void => {\n      this.#parts.store.append({ hardState, reset: null, truncateFrom: null, entries }, () => undefined);\n      born();\n    };\n    components(() => {\n',
  },
];
