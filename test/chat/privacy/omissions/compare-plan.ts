/* Plays a plan, and then its twin, which omits what the observer may not know. */

import { firstDifference } from '../compare-twins.ts';
import { formatStep, type Step } from '../run.ts';
import { Twin, type Observation } from '../twin.ts';
import { Acquaintances } from './acquaintances.ts';
import { Conversations } from './conversations.ts';
import { Omissions } from './omissions.ts';
import { isGuest, type Plan } from './plan.ts';
import { Script } from './script.ts';
import { Stage } from './stage.ts';

export interface PlanComparison {
  /** Describes the first output that differs, and lists the steps. Null if there is none. */
  readonly leak: string | null;
  readonly steps: readonly Step[];
  readonly observations: readonly Observation[];
  /** The ways in which the second twin differs. */
  readonly differences: readonly string[];
  /** The steps that aim at a conversation in which the twins differ. */
  readonly aimedSteps: readonly Step[];
  /** The accounts that the second twin has renamed. */
  readonly strangers: readonly string[];
  /** Whether the observer has sent a request while a deleted room still had lines. */
  readonly hasSeenUnfinishedDeletion: boolean;
}

/** The views whose results no guest gets. */
const UNCOMPARED_VIEWS = [
  // Only the node, IRC and webhooks use these.
  'needsTrimming',
  'hasDepartures',
  'hasSpaceToFree',
  'onlineCount',
  'isOnline',
  'accountName',
  'hasAccount',
  'hook',
  // Their queries refuse guests.
  'outsiders',
  'hooks',
  // It only lists the indexes for `chat`, which then hides the rooms that the guest is banned from.
  'conversationsOf',
  // Its cursor stays in the node, and devices receive its lines.
  'linesAfter',
].map((it) => `view ${it}`);

export async function comparePlan(plan: Plan): Promise<PlanComparison> {
  const settings = {
    storage: 'memory',
    slabBytes: 4_000,
    firstRules: plan.rules,
    variation: 'blank',
    hasSlowDeletions: true,
  } as const;
  const [first, second] = [new Twin(settings), new Twin(settings)];

  try {
    const conversations = new Conversations(first.machine);
    const omissions = new Omissions(first, conversations, plan.observer);
    const people = isGuest(plan.observer) ? new Acquaintances(first.machine, conversations) : null;
    const routes = plan.observer.kind === 'holder' ? await first.holder.routes() : [];
    const stage = new Stage(first, conversations, plan.observer);

    const steps: Step[] = [];
    const targets: Stage['focus'][] = [];
    let hasSeenUnfinishedDeletion = false;
    for (const step of new Script(stage, plan, routes).steps()) {
      await first.play([step]);
      omissions.note(step);
      people?.note(step);
      steps.push(step);
      targets.push(stage.focus);
      hasSeenUnfinishedDeletion ||= step.kind === 'line' && first.machine.conversations().needsTrimming;
    }

    const differences: string[] = [];
    const report = (it: string): void => void differences.push(it);
    const keptSteps = omissions.secondTwin(report);
    const secondSteps = people?.secondTwin(keptSteps, report) ?? keptSteps;
    for (const step of secondSteps) await second.play([step]);

    // The outcomes of the commands are compared too, except of those that the second twin omits.
    const observations = first.observations.filter(
      ({ channel, step }) => channel !== 'outcome' || secondSteps[step]!.kind !== 'gap',
    );
    const comparable = (all: readonly Observation[]) =>
      people?.withTypedNames(all.filter(({ channel }) => !UNCOMPARED_VIEWS.includes(channel))) ?? all;
    const difference =
      people?.intrusion ??
      firstDifference(steps, comparable(observations), comparable(second.observations)) ??
      people?.firstNamedStranger(steps, observations) ??
      null;
    const leak = difference && `${difference}\n\n${formatSteps(steps, secondSteps)}`;
    const aimedSteps = steps.filter(
      (_, at) => targets[at] !== undefined && omissions.isDifferent(targets[at], at),
    );
    const strangers = people?.strangers ?? [];
    return { leak, steps, observations, differences, aimedSteps, strangers, hasSeenUnfinishedDeletion };
  } finally {
    await Promise.all([first.close(), second.close()]);
  }
}

function formatSteps(first: readonly Step[], second: readonly Step[]): string {
  const lines = first.map((step, at) => {
    const isSame = JSON.stringify(step) === JSON.stringify(second[at]);
    const mark = isSame ? ' ' : second[at]!.kind === 'gap' ? '-' : '~';
    return `${mark} ${at}. ${formatStep(step)}`;
  });
  return ['The second twin omits the steps with "-", and varies those with "~".', ...lines].join('\n');
}
