/* The situations that the runs must reach. A run records those that it has reached in `World.reached`. */

import { IS_DEEP } from '../support/test-depth.ts';
import {
  COMMAND_NAMES,
  HAZARDS,
  SHARED_LAYOUTS,
  isPartition,
  type CommandName,
  type Damage,
  type Layout,
  type Round,
  type TroubleKind,
} from './plan.ts';

/** Stands for whichever command at the start of a situation. */
export const ANY_COMMAND = 'any command';

/** The options that no run passes, and why that loses nothing. */
const UNUSED_OPTIONS: Readonly<Record<string, string>> = {
  '--config': 'every command gets it',
  '--data': 'it only replaces dataDir',
  'backup --prune': 'it contacts no node, and has tests of its own',
  'backup --copied-elsewhere': 'it only changes a warning of doctor',
  'recover --before': 'it needs a bug in the rules, which its own tests plant',
  'join --tls-name': 'the nodes have no certificates',
  'snapshot --ask': 'it finds the nodes as for backup',
  'users --ask': 'it finds the nodes as for backup',
  'import --ask': 'it finds the nodes as for backup',
  'restore --accept-loss': 'only a run that loses a file passes it, as backup-files.ci.test.ts always does',
  'recover --accept-loss':
    'only a run that loses a file passes it, as file-recovery.deep.test.ts always does',
  'import --complete': 'it has no effect',
  'export --accept-loss': 'it only changes the exit code, which complete-transfers.ci.test.ts covers',
  'import --same': 'it only changes the plan, which test/import-export covers',
  'import --guests': 'it only changes the plan',
  'import --as-guests': 'it only marks the new accounts, which import-guests.ci.test.ts covers',
  'import --open': 'it only changes the plan',
  'import --take-names': 'it only changes the plan',
  'import --keep-access': 'the exports revoke nothing',
  'import --restrict': 'the exports revoke nothing',
  'import --no-files': 'the exports have no links',
  'import --read-mb': 'the exports are small',
};

/** Each option of the generated commands, as in `join --replace`, according to the command line's grammar. */
async function declaredOptions(): Promise<readonly string[]> {
  const { buildProgram } = await import('../../src/cli/commands.ts');
  const { exportPerson } = await import('../../src/chat/operator/export.ts');
  const program = buildProgram(async () => undefined, [exportPerson]);

  return COMMAND_NAMES.flatMap((name) => {
    const [first = '', second] = name.split(' ');
    const parent = program.commands.find((command) => command.name() === first)!;
    const { options } = parent.commands.find((command) => command.name() === second) ?? parent;
    return options.flatMap(({ long = '' }) => (long in UNUSED_OPTIONS ? [] : `${first} ${long}`));
  }).filter((option) => !(option in UNUSED_OPTIONS));
}

/** What makes a situation likely. The troubles begin in this order, and strike the round's member. */
interface Recipe {
  readonly layouts: readonly Layout[];
  readonly troubles: readonly TroubleKind[];
  readonly choices?: object;
  readonly damage?: Damage;
}

/** The situations that need a combination of troubles and choices, which chance alone rarely draws. */
const RECIPES: Readonly<Record<string, Recipe>> = {
  'backup passes over a stale node': {
    layouts: ['abc', ...SHARED_LAYOUTS],
    troubles: ['leader-deposed'],
    choices: { asks: true },
  },
  'backup reaches only a stale node': { layouts: ['abc'], troubles: ['machine-cut-off'] },
  'backup waits for a last copy': { layouts: ['abc', ...SHARED_LAYOUTS], troubles: ['last-copy-down'] },
  'backup waits for a node that has not applied a file': {
    layouts: ['abc', ...SHARED_LAYOUTS],
    troubles: ['last-copy-unapplied'],
  },
  'backup lacks a lost file': { layouts: ['a'], troubles: ['damaged-copies'] },
  'recover passes over a longer log of an older term': {
    layouts: SHARED_LAYOUTS,
    troubles: ['leader-deposed'],
    choices: { namesNode: false },
  },
  'recover passes over an older log with a later snapshot': {
    layouts: SHARED_LAYOUTS,
    troubles: ['node-cut-off', 'uneven-snapshots'],
    choices: { namesNode: true },
  },
  'recover finds a file only in another folder': {
    layouts: SHARED_LAYOUTS,
    troubles: ['last-copy-down'],
    choices: { namesNode: false, isSudden: true, isKilledAtRenames: true },
  },
  'recover finds a snapshot without later entries': {
    layouts: SHARED_LAYOUTS,
    troubles: ['uneven-snapshots'],
    choices: { isSudden: false },
  },
  'recover cannot reach a working majority': { layouts: ['abc'], troubles: ['machine-cut-off'] },
  'recover finds a leader that is not configured': { layouts: ['abc'], troubles: ['leader-deposed'] },
  'members replace waits for a last copy': { layouts: ['abc', 'aba'], troubles: ['last-copy-down'] },
  'members remove warns about a last copy': {
    layouts: ['abc', ...SHARED_LAYOUTS],
    troubles: ['last-copy-down'],
  },
  'backup --nightly follows a jump forward': {
    layouts: ['a', 'aaa'],
    troubles: [],
    choices: { jumpDays: 365 },
  },
  'backup --nightly follows a jump back': {
    layouts: ['a', 'abc'],
    troubles: [],
    choices: { jumpDays: -365 },
  },
  'import finds a damaged file': {
    layouts: ['aaa', 'aba'],
    troubles: ['node-down'],
    choices: { damage: 'file', isComplete: true },
  },
  'import finds a damaged text': {
    layouts: ['a'],
    troubles: ['low-disk'],
    choices: { damage: 'text', isComplete: false },
  },
  'export finds a damaged file': {
    layouts: ['a', 'abc'],
    troubles: [],
    choices: { damages: [{ part: 'file', file: 0, damage: 'changed' }] },
  },
  'users export finds a damaged file': {
    layouts: ['a', 'aba'],
    troubles: ['damaged-copies'],
    choices: { savesFiles: true },
    // A node notices any other damage itself, and then sends nothing.
    damage: 'rotted',
  },
};

const OTHER_SITUATIONS = [
  'recover is interrupted between its renames',
  'recover passes over a shorter log of the same term',
  'recover is given a node with a newer neighbor',
  'recover starts from a stale folder',
  'recover finds a running node with data',
  'recover finds a running node without data',
  'restore is left unfinished',
  'restart takes all nodes in turn',
];

/** The last match is the longest, such as `backup --verify` after `backup`. */
const commandAtStart = (situation: string): CommandName | undefined =>
  COMMAND_NAMES.findLast((name) => situation.startsWith(name));

/** Returns the first of these situations that has a recipe for this command and layout. */
export const firstWithRecipe = (
  situations: readonly string[],
  command: CommandName,
  layout: Layout,
): string | undefined =>
  situations.find((it) => commandAtStart(it) === command && RECIPES[it]?.layouts.includes(layout));

/** Gives a round the troubles and choices of a situation's recipe. The rest stays random. */
export function aimAt(situation: string, round: Round): Round {
  const { file = 0, damage: drawnDamage = 'changed' } = round.troubles[0] ?? {};
  const { troubles, choices, damage = drawnDamage } = RECIPES[situation]!;
  return {
    ...round,
    choices: { ...round.choices, ...choices },
    troubles: troubles.map((kind) => ({ kind, node: null, file, damage, spared: 0 })),
  };
}

/** Each of these commands must meet every partition at any depth. */
const READING_HISTORIES: readonly CommandName[] = ['backup', 'recover'];

/** By default, most hazards must strike some command. In a deep run, they must strike each that they can. */
export async function requiredSituations(): Promise<readonly string[]> {
  const ofCommands = COMMAND_NAMES.flatMap((command) => {
    const { troubles, interruptions } = HAZARDS[command];
    const hazards = [...troubles, ...interruptions].map((kind) => {
      const isSpecific =
        IS_DEEP || kind === 'leader-deposed' || (isPartition(kind) && READING_HISTORIES.includes(command));
      return `${isSpecific ? command : ANY_COMMAND} meets ${kind}`;
    });
    const sites = ['with 1 node', 'with 3 nodes', 'with a shared machine'].map(
      (site) => `${command} runs ${site}`,
    );
    // `snapshot` meets no trouble that makes it fail.
    const failure = command === 'snapshot' ? [] : [`${command} fails`];
    return [...hazards, ...sites, ...failure, `${command} succeeds`];
  });
  return [
    ...new Set([...ofCommands, ...Object.keys(RECIPES), ...OTHER_SITUATIONS, ...(await declaredOptions())]),
  ];
}

/** The commands whose rounds can reach these situations. */
export function commandsFor(situations: readonly string[]): readonly CommandName[] {
  const commandOf = (situation: string): CommandName | undefined =>
    commandAtStart(situation) ??
    COMMAND_NAMES.find((name) => {
      const { troubles, interruptions } = HAZARDS[name];
      return [...troubles, ...interruptions].some((kind) => situation.endsWith(` meets ${kind}`));
    });
  return [...new Set(situations.flatMap((situation) => commandOf(situation) ?? COMMAND_NAMES))];
}

export function stillMissing(required: readonly string[], reached: readonly string[]): readonly string[] {
  const generalized = reached.map((situation) => situation.replace(/^.*(?= meets )/, ANY_COMMAND));
  return required.filter((situation) => !reached.includes(situation) && !generalized.includes(situation));
}
