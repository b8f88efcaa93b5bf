import type { Mutant } from './mutant.ts';

/**
 * Planted bugs by the simulator theme (a family of fault scenarios) that triggers them. These bugs are
 * searched for only in runs of that theme, and all others in any run.
 */
const BUGS_OF_THEME: Readonly<Record<string, readonly string[]>> = {
  overtaken: [
    'conflicting-tail-kept-at-start',
    'reset-not-written-at-start',
    'install-keeps-conflicting-tail',
  ],
  'left behind': ['own-command-behind-the-jump-lost'],
  'dies over snapshots': [
    'snapshot-offset-not-reset',
    'snapshot-given-up-for-ever',
    'previous-snapshot-removed-first',
    'own-snapshot-removed-first',
    'uncovered-segments-dropped',
  ],
  quiet: [
    'request-answered-by-running-snapshot',
    'cluster-time-dropped-with-the-log',
    'restored-connections-not-looked-at',
  ],
  'members come and go': [
    'config-not-rolled-back',
    'restart-forgets-uncommitted-config',
    'learner-counted',
    'learner-acceptance-counted',
    'learner-refuses-to-vote',
    'learner-campaigns',
    'removed-leader-counts-itself',
    'new-member-sent-nothing',
    'replaced-never-removed',
    'change-before-own-term-commit',
  ],
  'disks that forget': [
    'any-folder-counts',
    'returned-in-one-step',
    'returned-never-votes',
    'folder-id-kept-after-damage',
    'segments-behind-damage-deleted',
    'cut-not-made',
    'lost-mark-not-noticed',
    'snapshot-not-verified',
    'lost-log-starts-empty',
  ],
  administrators: [
    'admin-role-not-checked',
    'admin-role-with-app-password',
    'admin-role-survives-ban',
    'admin-role-without-password',
    'admin-acts-on-administrator',
    'admin-lifts-operator-ban',
    'admin-replaces-active-owner',
    'owner-outside-the-room',
    'required-sso-ignored',
    'invitation-survives-removal',
    'invitation-revived-by-unban',
  ],
  webhooks: [
    'hook-room-added-by-stranger',
    'hook-shared-code-replaced-by-moderator',
    'hook-unhook-ends-all-rooms',
    'hook-last-room-becomes-first',
    'hook-posts-to-any-room',
    'hook-thread-in-another-room',
    'hook-posts-upload-of-another',
    'hook-posts-too-many-files',
  ],
  'webhook floods': ['share-for-each-webhook'],
  retention: [
    'retention-pin-protects-one-file',
    'retention-flood-deletes-others',
    'retention-deletion-ignores-the-day',
  ],
  suspected: ['hint-never-cleared'],
  // Three of five nodes must lack entries that the leader sent to the fourth just before it died.
  'last words': ['hint-forgets-the-log'],
  // A message must arrive between two pieces of a snapshot that is being written.
  'turns too short': ['frozen-mailbox-grows', 'inputs-left-over-forgotten'],
  // These need a longer log that ends in an earlier term, late or duplicate votes, two elections within one
  // turn, or truncated logs that are soon read again.
  contested: [
    'vote-ignores-term-of-log',
    'vote-refuses-either',
    'votes-counted-twice',
    'stale-vote-counted',
    'commit-past-verified-prefix',
    'hard-state-of-turn-lost',
    'truncation-not-written',
    'replay-ignores-truncation',
  ],
  'power cuts': ['append-behind-torn-tail', 'segment-header-not-synced', 'earlier-incarnation-taken'],
  'restless people': [
    'password-of-an-earlier-account',
    'pushes-held-back-for-ever',
    'mail-put-back-out-of-order',
  ],
  // A disk write must be pending while one leader after another is partitioned.
  'late disks': ['storage-ack-aba', 'pre-vote-promised-before-the-leader'],
  // The target of a leadership transfer must be unreachable for longer than the leader waits.
  'absent successors': ['transfer-never-ends'],
  'disks mixed up': ['folder-of-another-node', 'log-of-another-folder'],
  alone: ['damage-taken-for-torn-tail'],
  'grown from one': ['repaired-by-configuration'],
  upgraded: [
    'version-raised-without-the-absent',
    'version-raised-without-all',
    'versions-not-in-snapshot',
    'behaviour-not-in-snapshot',
    'installed-versions-not-taken',
  ],
  rooms: [
    'mark-skips-what-was-not-shown',
    'echo-lost-after-a-jump',
    'echo-wakes-nobody',
    'room-shown-to-who-left',
    'joining-shows-the-past',
    'old-password-good-after-reset',
    'ban-forgotten-by-snapshots',
    'people-brought-twice',
    'revocation-keeps-the-owner',
    'unfinished-import-stays',
    'webhook-outlives-its-import',
    'rests-up-to-the-first-absent',
    'address-taken-from-its-owner',
    'reminded-once-and-never-again',
    'no-more-mail-ignored',
  ],
  history: [
    'history-checksum-ignored',
    'history-failed-read-goes-on',
    'history-dropped-on-a-full-disk',
    'history-in-use-is-released',
    'history-erases-what-is-stored',
  ],
  'long logs': ['members-in-the-reused-file-buffer'],
  'stalled files': ['released-before-durable', 'freed-while-being-written'],
  // A node must lose uncommitted entries and then lead, all before it has applied its backlog.
  'stalled backlogs': ['sessions-of-uncommitted-entries'],
  'stalled history': ['erased-slab-replaces-its-successor', 'read-ahead-lends-reused-memory'],
  'overtaken in mid-entry': ['snapshot-keeps-half-an-entry'],
  'repeated heartbeats': ['heartbeat-repeated-to-a-new-folder'],
  departures: ['departure-is-forgotten'],
  'no room': ['full-disk-takes-commands', 'room-never-found-again', 'nothing-kept-for-votes'],
};

const THEMES = new Map(
  Object.entries(BUGS_OF_THEME).flatMap(([theme, bugs]) => bugs.map((bug) => [bug, theme] as const)),
);

/** The names of the bugs that have a theme. */
export const THEMED_BUGS: readonly string[] = [...THEMES.keys()];

/** The theme in which to search for a bug, or null for any run. */
export const themeOf = ({ name }: Mutant): string | null => THEMES.get(name) ?? null;
