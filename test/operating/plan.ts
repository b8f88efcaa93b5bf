/*
 * What a run does, and the generator of its rounds. A run is a series of rounds on one chat. In each round, a
 * user posts, troubles begin, the user posts again, and the operator runs a command until it succeeds.
 *
 * A number that picks a node or a post is taken modulo the number of candidates, so every plan is valid.
 */

import * as fc from 'fast-check';

/** What a user does. */
export type Traffic =
  | { readonly kind: 'message' }
  | { readonly kind: 'file'; readonly bytes: number }
  | { readonly kind: 'deletion'; readonly post: number };

export const DAMAGES = ['changed', 'cut-off', 'emptied', 'extended', 'removed'] as const;
/** `rotted` is like `changed`, but keeps the file's modification time. Only a recipe chooses it. */
export type Damage = (typeof DAMAGES)[number] | 'rotted';

/** A damage to one part of a backup. `file` picks the uploaded file, if that is the part. */
export interface BackupDamage {
  readonly part: 'snapshot' | 'file' | 'folder' | 'note';
  readonly file: number;
  readonly damage: Damage;
}

/**
 * A condition that begins before the command. The operator ends it after the command has failed.
 * - `node-down`: a node is killed, and stays down.
 * - `node-behind`: a node is killed, misses some posts, and starts again just before the command.
 * - `node-cut-off`: a node loses contact with the others, and misses some posts. Commands reach both sides.
 * - `leader-deposed`: a leader is cut off, and goes on writing. Its log is longer, but of an older term.
 * - `machine-cut-off`: a machine loses its network. A command there sees only a stale minority.
 * - `uneven-snapshots`: one node has a snapshot of its whole log, and the others have older ones or none.
 * - `low-disk`, `full-disk`, `slow-disk`: see `host/disks.ts`.
 * - `damaged-copies`: some or all nodes' copies of a file are damaged. This is never undone.
 * - `unreadable-copy`: a node cannot read its copy of a file, and the others have lost theirs.
 * - `last-copy-down`: the only node that has a file is down.
 * - `last-copy-unapplied`: like `unreadable-copy`, on a follower that commits entries but applies none.
 * - `running-snapshot`: all nodes are writing a snapshot, which lacks the latest message.
 * - `foreign-node`: at a member's address runs a node that has founded its own cluster.
 * - `clock-ahead`, `clock-behind`: a machine's clock jumps by a year, and jumps back when the trouble ends.
 * - `no-ssh`: no machine can log in to another.
 * - `mistyped-folder`: a node's configuration names another data folder than the one in use.
 */
export type TroubleKind =
  | 'node-down'
  | 'node-behind'
  | 'node-cut-off'
  | 'leader-deposed'
  | 'machine-cut-off'
  | 'uneven-snapshots'
  | 'low-disk'
  | 'full-disk'
  | 'slow-disk'
  | 'damaged-copies'
  | 'unreadable-copy'
  | 'last-copy-down'
  | 'last-copy-unapplied'
  | 'running-snapshot'
  | 'foreign-node'
  | 'clock-ahead'
  | 'clock-behind'
  | 'no-ssh'
  | 'mistyped-folder';

export interface Trouble {
  readonly kind: TroubleKind;
  /** Picks the node. Null means the one that the command is about, such as the node to replace. */
  readonly node: number | null;
  readonly file: number;
  readonly damage: Damage;
  /** How many copies of the file are spared. */
  readonly spared: number;
}

/**
 * What happens in the middle of a command.
 * - `disk-fills`: the disk that the command writes to is full from this write on.
 * - `no-room`: only this write finds no room, as when a large file does not fit but small ones do.
 * - `disk-error`: this change on the disk fails.
 * - `command-killed`: the command gets SIGKILL.
 * - `node-killed`: a node gets SIGKILL, and systemd restarts it.
 * - `output-stalls`, `output-fills`: the reader of the standard output pauses, or its disk is full.
 * - `traffic`: a user acts before the command goes on.
 */
export type InterruptionKind =
  | 'disk-fills'
  | 'no-room'
  | 'disk-error'
  | 'command-killed'
  | 'node-killed'
  | 'output-stalls'
  | 'output-fills'
  | 'traffic';

/** Each interruption has an attempt of its own. `gap` decides at which step it strikes; see `Operator`. */
export interface Interruption {
  readonly kind: InterruptionKind;
  readonly gap: number;
  readonly node: number;
  readonly traffic: Traffic;
}

/** Two names, so that backups replace older ones, and share files with their neighbor. */
const backupName = fc.constantFrom('mon', 'tue');
const pick = fc.nat(11);
const damage = fc.constantFrom(...DAMAGES);

const backupDamage: fc.Arbitrary<BackupDamage> = fc.record({
  part: fc.constantFrom('file', 'file', 'file', 'snapshot', 'snapshot', 'folder', 'note'),
  file: pick,
  damage,
});

const listOf = <Item>(item: fc.Arbitrary<Item>, minLength: number, maxLength: number) =>
  fc.array(item, { minLength, maxLength, size: 'max' });

/** What the operator chooses for each command. The file of its procedure explains the fields. */
const CHOICES = {
  backup: fc.record({ name: backupName, asks: fc.boolean(), damages: listOf(backupDamage, 0, 3) }),
  'backup --verify': fc.record({ name: backupName, damages: listOf(backupDamage, 8, 16) }),
  'backup --nightly': fc.record({ jumpDays: fc.constantFrom(365, 8, -365) }),
  restore: fc.record({ name: backupName, namesNode: fc.boolean(), damages: listOf(backupDamage, 0, 2) }),
  recover: fc.record({
    namesNode: fc.boolean(),
    isSudden: fc.boolean(),
    isKilledAtRenames: fc.boolean(),
    bystander: fc.constantFrom('dead', 'running', 'emptied'),
  }),
  join: fc.record({
    purpose: fc.constantFrom('replace', 'replace', 'add', 'reinstall'),
    hasFiles: fc.boolean(),
    namesNode: fc.boolean(),
    mistake: fc.constantFrom('none', 'own-cluster'),
  }),
  'members replace': fc.record({
    startsLate: fc.boolean(),
    staysOnMachine: fc.boolean(),
    mistake: fc.constantFrom('none', 'own-cluster'),
  }),
  'members remove': fc.record({ asks: fc.boolean() }),
  restart: fc.record({ isEverywhere: fc.boolean() }),
  snapshot: fc.constant<object>({}),
  import: fc.record({ isComplete: fc.boolean(), damage: fc.constantFrom('none', 'text', 'file', 'end') }),
  export: fc.record({ name: backupName, damages: listOf(backupDamage, 0, 2) }),
  'users export': fc.record({ savesFiles: fc.constantFrom(true, true, false) }),
} as const;

export type CommandName = keyof typeof CHOICES;
export type Choices<Name extends CommandName> =
  (typeof CHOICES)[Name] extends fc.Arbitrary<infer Value> ? Value : never;

/** What can happen to a command. */
interface Hazards {
  readonly troubles: readonly TroubleKind[];
  readonly interruptions: readonly InterruptionKind[];
  /** The most interruptions in a round, and the most steps between two. Together they span the command. */
  readonly maxInterruptions: number;
  readonly maxGap: number;
}

const ON_DISK = ['disk-fills', 'no-room', 'disk-error', 'command-killed'] as const;
const ON_NETWORK = ['command-killed', 'node-killed', 'traffic'] as const;
const ON_BOTH = [...new Set([...ON_DISK, ...ON_NETWORK])];
const ON_OUTPUT = ['output-stalls', 'output-fills'] as const;
const OF_CLOCKS = ['clock-ahead', 'clock-behind'] as const;
const PARTITIONS = ['node-cut-off', 'leader-deposed', 'machine-cut-off'] as const;
const OF_NODES = [
  'node-down',
  'node-behind',
  'full-disk',
  'running-snapshot',
  'foreign-node',
  ...PARTITIONS,
] as const;
const OF_FILES = ['low-disk', 'slow-disk', 'damaged-copies', 'unreadable-copy', 'last-copy-down'] as const;

export const HAZARDS: Readonly<Record<CommandName, Hazards>> = {
  backup: {
    troubles: [...OF_NODES, ...OF_FILES, 'uneven-snapshots'],
    interruptions: ON_BOTH,
    maxInterruptions: 8,
    maxGap: 6,
  },
  // The troubles strike the backup that is made first.
  'backup --verify': {
    troubles: [...OF_NODES, ...OF_FILES],
    interruptions: [],
    maxInterruptions: 0,
    maxGap: 0,
  },
  'backup --nightly': {
    troubles: ['node-down', 'last-copy-down'],
    interruptions: ON_DISK,
    maxInterruptions: 2,
    maxGap: 25,
  },
  restore: {
    troubles: ['damaged-copies', 'leader-deposed'],
    interruptions: ON_DISK,
    maxInterruptions: 12,
    maxGap: 9,
  },
  recover: {
    troubles: [
      'node-down',
      'low-disk',
      'damaged-copies',
      'last-copy-down',
      'running-snapshot',
      'uneven-snapshots',
      ...PARTITIONS,
    ],
    interruptions: ON_DISK,
    maxInterruptions: 12,
    maxGap: 7,
  },
  join: {
    troubles: [...OF_NODES, ...OF_FILES, 'no-ssh'],
    interruptions: ON_BOTH,
    maxInterruptions: 6,
    maxGap: 6,
  },
  'members replace': {
    troubles: [...OF_NODES, ...OF_FILES],
    interruptions: ON_NETWORK,
    maxInterruptions: 2,
    maxGap: 2,
  },
  'members remove': {
    troubles: [...OF_NODES, ...OF_FILES],
    interruptions: ON_NETWORK,
    maxInterruptions: 1,
    maxGap: 1,
  },
  restart: {
    troubles: [...OF_NODES, 'mistyped-folder'],
    interruptions: ON_NETWORK,
    maxInterruptions: 2,
    maxGap: 2,
  },
  snapshot: {
    troubles: ['running-snapshot', 'uneven-snapshots', 'leader-deposed'],
    interruptions: ['node-killed', 'traffic'],
    maxInterruptions: 1,
    maxGap: 2,
  },
  import: {
    troubles: [
      'node-down',
      'node-behind',
      'node-cut-off',
      'low-disk',
      'full-disk',
      'slow-disk',
      ...OF_CLOCKS,
    ],
    interruptions: [...ON_BOTH, ...ON_OUTPUT],
    maxInterruptions: 4,
    maxGap: 6,
  },
  export: {
    troubles: ['damaged-copies'],
    interruptions: [...ON_DISK, ...ON_OUTPUT],
    maxInterruptions: 6,
    maxGap: 4,
  },
  'users export': {
    troubles: [
      'node-down',
      'node-behind',
      'node-cut-off',
      'damaged-copies',
      'unreadable-copy',
      'last-copy-down',
      ...OF_CLOCKS,
    ],
    interruptions: [...ON_BOTH, ...ON_OUTPUT],
    maxInterruptions: 3,
    maxGap: 4,
  },
};

export const COMMAND_NAMES = Object.keys(CHOICES) as readonly CommandName[];

export interface Round<Name extends CommandName = CommandName> {
  readonly command: Name;
  readonly choices: Choices<Name>;
  /** Picks the node that the command is about. */
  readonly node: number;
  readonly traffic: readonly Traffic[];
  readonly troubles: readonly Trouble[];
  /** What users do once the troubles have begun. */
  readonly laterTraffic: readonly Traffic[];
  readonly interruptions: readonly Interruption[];
}

/** The machine of each node at the start. In `aba`, the first and the third node share one. */
export type Layout = 'a' | 'abc' | 'aba' | 'aaa';

export const SHARED_LAYOUTS: readonly Layout[] = ['aaa', 'aba'];

/** A cluster of this size grows no further, because each node makes all later rounds more expensive. */
export const MAX_MEMBERS = 4;

export interface Plan {
  /** Decides all random values of the nodes and commands. */
  readonly seed: number;
  readonly layout: Layout;
  readonly rounds: readonly Round[];
}

/** More than a stream reads at once, so that such a file is written in several steps. */
const LARGE_FILE_BYTES = 100_000;

const traffic: fc.Arbitrary<Traffic> = fc.oneof(
  fc.constant({ kind: 'message' as const }),
  fc.record({ kind: fc.constant('file' as const), bytes: fc.constantFrom(2, 700, 3_000, LARGE_FILE_BYTES) }),
  fc.record({ kind: fc.constant('deletion' as const), post: pick }),
);

/** The troubles that cannot occur in each layout. */
const IMPOSSIBLE: Readonly<Record<Layout, readonly TroubleKind[]>> = {
  a: [...PARTITIONS, 'foreign-node'],
  aaa: ['machine-cut-off', 'foreign-node', 'mistyped-folder'],
  aba: [],
  abc: [],
};

export const isPartition = (kind: string): boolean => PARTITIONS.some((partition) => partition === kind);

const hasOnePartitionAtMost = (troubles: readonly Trouble[]): boolean =>
  troubles.filter(({ kind }) => isPartition(kind)).length <= 1;

export function roundOf(command: CommandName, layout: Layout): fc.Arbitrary<Round> {
  const { troubles, interruptions, maxInterruptions, maxGap } = HAZARDS[command];
  const trouble = fc.record({
    kind: fc.constantFrom(...troubles.filter((kind) => !IMPOSSIBLE[layout].includes(kind))),
    node: fc.option(pick, { freq: 2 }),
    file: pick,
    damage,
    spared: fc.nat(2),
  });
  const interruption = () =>
    fc.record({ kind: fc.constantFrom(...interruptions), gap: fc.nat(maxGap), node: pick, traffic });

  return fc.record({
    command: fc.constant(command),
    choices: CHOICES[command] as fc.Arbitrary<Choices<CommandName>>,
    node: pick,
    traffic: listOf(traffic, 0, 2),
    troubles: listOf(trouble, 0, 2).filter(hasOnePartitionAtMost),
    laterTraffic: listOf(traffic, 0, 2),
    interruptions: maxInterruptions === 0 ? fc.constant([]) : listOf(interruption(), 0, maxInterruptions),
  });
}
