import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { NEXT } from '../../support/next-rules.ts';
import { ABILITIES } from '../world/abilities.ts';
import { Dice, type Stream } from '../world/dice.ts';
import { drawSettings, NEVER, type WorldSettings } from '../world/settings.ts';
import { REAL_SETTINGS } from '../world/real-settings.ts';
import { DAMAGES, downMs, KINDS, type Kind } from './kinds.ts';
import type { Budget, Fault, Plan, Weather } from './plan.ts';
import { themeNamed, THEMES, type Theme } from './themes.ts';
import { CALM } from '../world/peer-mesh.ts';

export interface PlanOptions {
  readonly nodes: 1 | 3 | 5 | null;
  readonly steps: number | null;
  /** null: the seed decides. */
  readonly budget: Budget | null;
  /**
   * `paper` leaves out what Figure 2 of the Raft paper lacks: snapshots, membership changes and disk damage.
   */
  readonly scope?: 'all' | 'paper';
  /**
   * The name of a theme. The run then has only that theme's faults, within the budget. By default the seed
   * decides.
   */
  readonly theme?: string | null;
}

/** The share of runs that destroy more disks than a cluster can survive. */
const OVER_BUDGET_SHARE = 0.12;

/** The share of runs that start with a single node. */
const SINGLE_NODE_SHARE = 0.06;

/** The share of runs that have a theme: a few kinds of faults on an otherwise reliable network. */
const THEMED_SHARE = 0.4;

/** The share of runs with rooms that start with the next release. Most do while it has real new rules. */
const BORN_UPGRADED_SHARE = NEXT > FLOOR ? 0.6 : 0.1;

/** The share of the other runs with rooms that get a rolling upgrade. */
const UPGRADED_LATER_SHARE = 0.2;

/** The share of runs with a guest, among those of the themes that allow one. */
const GUEST_SHARE = 0.6;

const THEMES_OF_SEVERAL = THEMES.filter(({ nodes, inRuns }) => nodes === undefined && inRuns === undefined);

/**
 * Generates the plan of a run from its seed: cluster size, settings, clients, network conditions and faults.
 */
export function drawPlan(seed: number, options: PlanOptions): Plan {
  const plan = drawWhole(seed, options);
  return options.scope === 'paper' ? withinThePaper(plan) : plan;
}

function withinThePaper(plan: Plan): Plan {
  const { raft } = plan.settings;
  const snapshots = { ...raft.snapshots, everyLogBytes: NEVER, everyApplyMs: NEVER };
  return {
    ...plan,
    budget: 'within',
    spares: 0,
    settings: { ...plan.settings, raft: { ...raft, snapshots } },
    faults: plan.faults.filter(isInThePaper),
  };
}

/** Whether the fault needs only Figure 2 of the Raft paper and leaves no disk in doubt. */
function isInThePaper(fault: Fault): boolean {
  if (BEYOND_THE_PAPER.has(fault.kind)) return false;
  // The nodes that overtake a leader take snapshots meanwhile.
  if (fault.kind === 'leader' && fault.suffers === 'overtaken') return false;
  return !('loss' in fault && fault.loss.of === 'power-and-batch');
}

const BEYOND_THE_PAPER: ReadonlySet<Fault['kind']> = new Set([
  'damage',
  'damage-non-voter',
  'misread',
  'unreadable-entry',
  'goes-back',
  'cut-start',
  'members',
  'newcomers',
  'take-snapshot',
  'release',
  'roll',
]);

function drawWhole(seed: number, options: PlanOptions): Plan {
  const dice = new Dice(seed);
  const shape = dice.of('plan');
  const several = shape.chance(0.75) ? 3 : 5;
  const theme = typeof options.theme === 'string' ? themeNamed(options.theme) : null;
  const nodes =
    options.nodes ??
    theme?.nodes ??
    (theme === null && dice.of('size').chance(SINGLE_NODE_SHARE) ? 1 : several);
  const forMs = shape.between(600, 2_500);
  const ids = nodeIds(nodes);
  const budget =
    options.budget ?? (theme === null && dice.of('budget').chance(OVER_BUDGET_SHARE) ? 'over' : 'within');

  const plan: Plan = {
    seed,
    drawnWith: [
      ...(theme === null ? [] : [`--theme '${theme.name}'`]),
      ...(options.scope === 'paper' ? ['--paper'] : []),
    ],
    nodes,
    spares: dice.of('spares').pick([0, 1, 1, 2]),
    forMs,
    steps: options.steps,
    budget,
    // A cluster that is still bootstrapping could bootstrap a second time if its disks were wiped.
    birth: budget === 'within' && dice.of('birth').chance(0.2) ? 'stormy' : 'calm',
    certainClients: shape.between(1, 3),
    wildClients: shape.between(0, 2),
    people: shape.between(1, 6),
    ...(budget === 'within' && { operatorKnowsDisks: true }),
    ...(dice.of('names folders').chance(0.5) && { namesFolders: true }),
    thinkMs: shape.pick([8, 25, 80]),
    weather: { ...drawWeather(dice.of('weather'), nodes), slowTurns: drawSlowTurns(dice.of('slow turns')) },
    settings: drawSettings(dice),
    faults: inOrder([
      ...drawFaults(KINDS, dice, ids, forMs),
      ...(budget === 'over' ? drawMajorityDamage(dice, ids, forMs) : []),
    ]),
  };

  if (theme !== null) return withTheme(plan, theme, dice);
  const mayBeThemed = budget === 'within' && nodes > 1 && options.scope !== 'paper';
  const drawn = mayBeThemed ? drawTheme(dice) : null;
  return drawn === null ? plan : withTheme(plan, drawn, dice);
}

/** Themes with their own share of the runs get the first chance. Null: the run has no theme. */
function drawTheme(dice: Dice): Theme | null {
  const independent = THEMES.find(({ name, inRuns = 0 }) => dice.of('theme', 'apart', name).chance(inRuns));
  if (independent !== undefined) return independent;
  return dice.of('theme').chance(THEMED_SHARE) ? dice.of('theme', 'which').pick(THEMES_OF_SEVERAL) : null;
}

function withTheme(drawn: Plan, theme: Theme, dice: Dice): Plan {
  const settings: WorldSettings = theme.hasRealSettings
    ? { ...drawn.settings, ...REAL_SETTINGS, sizes: 'usual' }
    : drawn.settings;
  const plan = { ...drawn, settings, ...theme.plan };
  const { raft } = plan.settings;
  const stream = dice.of('theme', theme.name);
  const snapshots = { ...raft.snapshots, ...theme.snapshots(stream) };
  return {
    ...plan,
    birth: 'calm',
    thinkMs: stream.pick(theme.thinkMs),
    spares: theme.spares ?? plan.spares,
    people: theme.people ?? plan.people,
    ...(theme.devices === undefined ? {} : { devices: stream.pick(theme.devices) }),
    ...(theme.devices !== undefined && theme.guided === undefined && !plan.timers && { outside: true }),
    ...(theme.devices !== undefined && drawUpgrade(dice.of('upgrade'), plan.forMs)),
    ...(theme.allowsGuest && dice.of('guest').chance(GUEST_SHARE) && { hasGuest: true }),
    ...(theme.retention && { retention: true }),
    ...(theme.refuses && { refuses: true }),
    ...(theme.departures && { departures: true, wildClients: 2 }),
    ...(theme.guided && { guided: theme.guided, wildClients: 5, certainClients: 1 }),
    weather: { ...CALM, clockRates: plan.weather.clockRates, ...theme.weather },
    settings: {
      ...plan.settings,
      segmentBytes: theme.segmentBytes ?? plan.settings.segmentBytes,
      raft: { ...raft, ...theme.raft, snapshots },
      ...(theme.gate && { gate: theme.gate }),
      ...(theme.historyFiles && { historyFiles: true }),
      // History is trimmed when it uses half of the limit.
      ...(theme.devices === undefined
        ? {}
        : {
            chat: {
              ...plan.settings.chat,
              storedMessages: stream.pick(
                theme.storedMessages ?? (theme.retention ? [100] : [150, 1_000_000]),
              ),
            },
            pipe: { ...plan.settings.pipe, maxLinesBehind: stream.pick([6, 1_000]) },
          }),
    },
    faults: inOrder(drawFaults(theme.kinds, dice, nodeIds(plan.nodes), plan.forMs)),
  };
}

function drawUpgrade(stream: Stream, forMs: number): Pick<Plan, 'upgrade'> {
  if (stream.chance(BORN_UPGRADED_SHARE)) return { upgrade: 'at-birth' };
  return stream.chance(UPGRADED_LATER_SHARE) ? { upgrade: { afterMs: stream.below(forMs) } } : {};
}

export function nodeIds(count: number): readonly NodeId[] {
  return Array.from({ length: count }, (_, index) => nodeId(`n${index + 1}`));
}

/** Uses its own random stream, so that it does not affect the other draws of a seed. */
const drawSlowTurns = (stream: Stream): number => (stream.chance(0.15) ? stream.next() : 0);

function drawWeather(stream: Stream, nodes: number): Omit<Weather, 'slowTurns'> {
  const rateUpTo = (max: number): number => (stream.chance(0.5) ? 0 : stream.next() * max);
  const skewed = stream.chance(0.4);
  return {
    // In some runs, so many frames are lost that leaders rarely last.
    loss: rateUpTo(stream.chance(0.2) ? 0.5 : 0.15),
    duplicate: rateUpTo(0.15),
    lateDuplicate: rateUpTo(0.03),
    ghosts: rateUpTo(0.5),
    straggler: rateUpTo(0.15),
    stragglerMs: stream.pick([5, 30, 200]),
    latencyMs: stream.pick([0.2, 1, 5]),
    clockRates: Array.from({ length: nodes }, () => (skewed ? 0.75 + stream.next() * 0.6 : 1)),
    clientReset: rateUpTo(0.02),
  };
}

/** Draws how often each kind of fault occurs in this run, which is often never, and then the faults. */
function drawFaults(
  kinds: readonly Kind[],
  dice: Dice,
  ids: readonly NodeId[],
  forMs: number,
): readonly Fault[] {
  const faults: Fault[] = [];
  for (const kind of kinds) {
    if (kind.needs !== undefined && !ABILITIES[kind.needs]) continue;
    const stream = dice.of('faults', kind.name);
    if (!stream.chance(kind.inRuns)) continue;
    const count =
      1 + stream.below(Math.max(1, Math.round((FAULT_RATE_FACTOR * kind.perSecond * forMs) / 1_000)));
    for (let n = 0; n < count; n += 1) {
      const id = faults.length + 1;
      const atMs = kind.atMs ?? stream.below(forMs);
      faults.push({ id, atMs, ...kind.draw(stream, ids) });
    }
  }
  return faults;
}

/** Damages all disks but one, either in quick succession or over the whole run. */
function drawMajorityDamage(dice: Dice, ids: readonly NodeId[], forMs: number): readonly Fault[] {
  const stream = dice.of('ruin');
  const spared = stream.pick(ids);
  const others = ids.filter((id) => id !== spared);
  const atMs = stream.below(forMs);
  const withinMs = stream.chance(0.5) ? 50 : forMs;
  return others.map((node, index) => ({
    id: MAJORITY_DAMAGE_FIRST_ID + index,
    atMs: Math.min(forMs - 1, atMs + stream.below(withinMs)),
    kind: 'damage',
    node,
    how: stream.pick(DAMAGES),
    downMs: downMs(stream),
  }));
}

const inOrder = (faults: readonly Fault[]): readonly Fault[] =>
  faults.toSorted((a, b) => a.atMs - b.atMs || a.id - b.id);

/** Multiplies all fault rates. An election takes about 50 ms here, so a simulated second is long. */
const FAULT_RATE_FACTOR = 2.5;
/** Far above all other fault IDs, because an ID selects the fault's random stream. */
const MAJORITY_DAMAGE_FIRST_ID = 100_000;
