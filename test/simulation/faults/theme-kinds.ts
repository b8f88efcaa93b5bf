import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Stream } from '../world/dice.ts';
import { kindOf, type Drawn, type Kind } from './kinds.ts';

/**
 * Defines a fault for a theme. Compared with those of random runs, these are often longer, shorter or more
 * frequent.
 */
export const kind = (
  name: Kind['name'],
  perSecond: number,
  draw: (stream: Stream, ids: readonly NodeId[]) => Drawn,
): Kind => ({ name, inRuns: 1, perSecond, draw });

/** A fault of the random runs, changed to occur in every run of the theme. */
export const always = (name: Kind['name']): Kind => ({ ...kindOf(name), inRuns: 1 });

export const joined = kind('members', 4, (s) => ({ kind: 'members', change: 'add', luck: s.below(1_000) }));

export const backlog = kind('backlog', 3, (s, ids) => ({
  kind: 'backlog',
  node: s.chance(0.6) ? 'leader' : s.pick(ids),
  stalls: s.chance(0.3),
  forMs: s.between(20, 400),
}));

export const shrunk = kind('shrink', 0.1, (s) => ({ kind: 'shrink', luck: s.below(1_000) }));

/** A follower receives nothing for a while. Its clients' commands are committed without its knowledge. */
export const deaf = kind('cut', 3, (s, ids) => {
  const node = s.pick(ids);
  const others = ids.filter((id) => id !== node);
  return { kind: 'cut', from: others, to: [node], directions: 'one', forMs: s.between(20, 250) };
});

export const gone = kind('absence', 2, (s, ids) => ({
  kind: 'crash',
  node: s.pick(ids),
  moment: 'at-once',
  loss: { of: 'process', keep: 100 },
  downMs: s.between(50, 400),
}));

export const overtaken = kind('leader', 2, (s) => ({
  kind: 'leader',
  suffers: 'overtaken',
  forMs: s.between(20, 200),
}));

/**
 * Isolates leaders long enough for several to be cut off in turn, or for one to find that it was replaced.
 */
export const cutOff = kind('leader', 3, (s) => ({
  kind: 'leader',
  suffers: s.pick(['in-turn', 'in-turn', 'isolation']),
  forMs: s.between(150, 500),
}));

/** The leader's last commands reach the log only after those of its successor. */
export const brieflyIsolated = kind('leader', 5, (s) => ({
  kind: 'leader',
  suffers: 'isolation',
  forMs: s.between(80, 200),
}));

/** A leadership transfer to a specific node, which may be down. */
export const handedToOne = kind('transfer', 6, (s, ids) => ({
  kind: 'transfer',
  node: s.pick(ids),
  to: s.pick(ids),
}));

/** Leadership transfers, which change terms faster than election timeouts do. */
export const handedOver = kind('transfer', 4, (s, ids) => ({ kind: 'transfer', node: s.pick(ids) }));

/** A quick restart, possibly just after the node truncated its log. */
export const startsAgain = kind('crash', 1, (s, ids) => ({
  kind: 'crash',
  node: s.pick(ids),
  moment: 'at-once',
  loss: { of: s.pick(['process', 'power']), keep: 100 },
  downMs: s.between(1, 60),
}));

/** The leader's process dies and returns soon, so followers that noticed its death may follow it again. */
export const leaderIsGone = kind('leader', 4, (s) => ({
  kind: 'leader',
  suffers: s.pick(['crash', 'half-heard', 'transfer']),
  forMs: s.between(1, 30),
}));

/**
 * Only one follower receives the leader's last entries, and all soon notice its death. Most candidates then
 * have a shorter log than that follower.
 */
export const lastWords = kind('leader', 6, (s) => ({
  kind: 'leader',
  suffers: 'half-heard',
  forMs: s.between(1, 30),
}));

/** A slow disk widens the gap between issuing a write and its being durable. */
export const slow = kind('slow-disk', 3, (s, ids) => ({
  kind: 'slow-disk',
  node: s.pick(ids),
  factor: s.between(5, 40),
  forMs: s.between(20, 100),
}));

/** Entries are committed faster than the node can apply them. */
export const shortTurns = kind('short-turns', 2, (s, ids) => ({
  kind: 'short-turns',
  node: s.pick(ids),
  everyMs: s.between(10, 40),
  forMs: s.between(300, 900),
}));

/** The power fails in mid-batch after the disk confirmed it: the mark survives, and the batch does not. */
export const cutInBatch = kind('crash', 4, (s, ids) => ({
  kind: 'crash',
  node: s.pick(ids),
  moment: 'sync-issued',
  loss: { of: 'power-and-batch', keep: s.pick([30, 70]) },
  downMs: s.between(1, 60),
}));

/** The power fails between any two disk calls. The node must truncate the torn write and continue. */
export const powerCut = kind('crash', 8, (s, ids) => ({
  kind: 'crash',
  node: s.pick(ids),
  moment: s.pick(['write-issued', 'write-done', 'sync-issued', 'sync-done']),
  loss: { of: 'power', keep: s.pick([0, 30, 70]) },
  downMs: s.between(1, 40),
}));

/** The power fails while a damaged folder is being repaired. */
export const cutWhileRepaired = kind('cut-start', 4, (s, ids) => ({
  kind: 'cut-start',
  node: s.pick(ids),
  call: s.between(1, 14),
  keep: s.pick([0, 50, 100]),
  downMs: s.between(1, 60),
}));

export const leaderDies = kind('leader', 2, (s) => ({
  kind: 'leader',
  suffers: 'crash',
  forMs: s.between(20, 200),
}));

/** A node crashes at its next step in taking, sending or installing a snapshot. */
export const diesOverSnapshot = kind('crash', 5, (s, ids) => ({
  kind: 'crash',
  node: s.pick(ids),
  moment: s.pick([
    'snapshot-taken',
    'snapshot-sent',
    'snapshot-arrives',
    'snapshot-half-way',
    'snapshot-received',
    'snapshot-installed',
  ]),
  loss: { of: s.pick(['process', 'power']), keep: s.pick([0, 50, 100]) },
  downMs: s.between(1, 100),
}));

/** A short pause, after which the node gets all queued input at once. */
export const stopped = kind('pause', 4, (s, ids) => ({
  kind: 'pause',
  node: s.pick(ids),
  forMs: s.between(10, 60),
}));

/** A pause long enough for several candidates to request its vote, each in a different term. */
export const stoppedForLong = kind('pause', 4, (s, ids) => ({
  kind: 'pause',
  node: s.pick(ids),
  forMs: s.between(40, 250),
}));

/** A slow disk, so that the log grows while a snapshot is being written. */
export const slowForLong = kind('slow-disk', 3, (s, ids) => ({
  kind: 'slow-disk',
  node: s.pick(ids),
  factor: s.between(5, 60),
  forMs: s.between(50, 400),
}));

/** A disk so slow that entries are truncated before they have been written. */
export const slowForLonger = kind('slow-disk', 4, (s, ids) => ({
  kind: 'slow-disk',
  node: s.pick(ids),
  factor: s.between(20, 120),
  forMs: s.between(200, 800),
}));

export const newcomers = kind('newcomers', 1.2, (s) => ({
  kind: 'newcomers',
  forMs: s.between(40, 150),
  fate: s.pick(['together', 'unheard']),
}));

/** A disk that is full long enough for a segment to fill up, and for the other nodes to hold an election. */
export const full = kind('full-disk', 1, (s, ids) => ({
  kind: 'full-disk',
  node: s.pick(ids),
  forMs: s.between(200, 1_000),
}));

/** A full copy-on-write disk, on which even overwriting fails. */
export const fullAndCopying = kind('full-disk', 3, (s, ids) => ({
  kind: 'full-disk',
  node: s.pick(ids),
  forMs: s.between(20, 400),
  copies: true,
}));

/** A sync fails, and the disk afterwards shows data that it never stored. */
export const syncFails = kind('fail-disk', 4, (s, ids) => ({
  kind: 'fail-disk',
  node: s.pick(ids),
  operation: 'sync',
  downMs: s.between(1, 60),
}));

export const goesBack = kind('goes-back', 5, (s, ids) => ({
  kind: 'goes-back',
  node: s.pick(ids),
  what: s.pick(['segment', 'folder']),
  byMs: s.between(5, 150),
  downMs: s.between(1, 60),
}));

/** Damage to the log, a snapshot or the whole folder, which is only found at the next start. */
export const spoiled = kind('damage', 4, (s, ids) => ({
  kind: 'damage',
  node: s.pick(ids),
  how: s.pick([
    'flip',
    'flip-end',
    'flip-snapshot',
    'flip-snapshot',
    'flip-mark',
    'cut',
    'cut-short',
    'unmarked',
    'unmarked',
    'wipe',
  ]),
  downMs: s.between(1, 60),
}));

/** A node gets another node's folder or log. */
export const mixedUp = kind('damage', 5, (s, ids) => ({
  kind: 'damage',
  node: s.pick(ids),
  how: 'misplaced',
  downMs: s.between(1, 60),
}));

export const historyMisread = kind('history-misread', 2, (s, ids) => ({
  kind: 'history-misread',
  node: s.pick(ids),
  how: s.pick(['error', 'flipped-bit', 'stale', 'misdirected'] as const),
}));

export const historyFull = kind('history-full', 2, (s, ids) => ({
  kind: 'history-full',
  node: s.pick(ids),
  forMs: s.between(20, 600),
}));

export const purged = kind('purge-log', 8, (s, ids) => ({
  kind: 'purge-log',
  node: s.pick(ids),
  afterMs: s.skewed(100),
}));

export const stalledReads = kind('stall-reads', 2, (s, ids) => ({
  kind: 'stall-reads',
  node: s.chance(0.6) ? 'leader' : s.pick(ids),
  how: s.pick(['fail', 'hang'] as const),
  restarts: s.chance(0.5),
  forMs: s.between(50, 800),
}));

export const unreadableEntry = kind('unreadable-entry', 4, (s) => ({
  kind: 'unreadable-entry',
  luck: s.below(1_000),
}));

/** A node's log writes stall, while it applies entries and takes snapshots beyond them. */
export const stalledLogWrites = kind('stall-file', 3, (s, ids) => ({
  kind: 'stall-file',
  node: s.pick(ids),
  file: 'log',
  access: ['writes'],
  forMs: s.between(50, 400),
}));

/** A node cannot read its backlog. It applies nothing, but still follows, votes and leads. */
export const stalledBacklog = kind('stall-file', 1, (s, ids) => ({
  kind: 'stall-file',
  node: s.chance(0.6) ? 'leader' : s.pick(ids),
  file: 'log',
  access: ['reads'],
  forMs: s.between(300, 900),
}));

export const comeback = kind('leader', 1, (s) => ({
  kind: 'leader',
  suffers: 'comeback',
  forMs: s.between(80, 200),
}));

/** Messages are deleted and written while a slab is on its way to or from the history file. */
export const stalledHistory = kind('stall-file', 20, (s, ids) => ({
  kind: 'stall-file',
  node: s.pick(ids),
  file: 'history',
  access: [s.pick(['reads', 'reads', 'writes'] as const)],
  forMs: s.between(20, 250),
}));

/** A node is back so soon with less of its log, or none, that it finds the same leader. */
export const backWithLess = kind('damage', 6, (s, ids) => ({
  kind: 'damage',
  node: s.pick(ids),
  how: s.pick(['cut-short', 'cut', 'flip', 'wipe']),
  downMs: s.between(1, 10),
}));
