/*
 * The operator of one round, who runs a command until it succeeds. There are three stages:
 * 1. One attempt for each of the round's interruptions. Most strike at later and later steps.
 * 2. An attempt without an interruption, while the round's troubles last.
 * 3. If that has failed, an attempt after all troubles have ended. It must succeed.
 *
 * A failure must name a cause that exists. The procedures in `procedures/` check everything else.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { check, checkNone, lostFrom, picked, treeOf } from './claims.ts';
import { disks } from './host/disks.ts';
import type { DiskFault, HostedProcess, Step } from './host/hosted-process.ts';
import type { SiteNode } from './site-node.ts';
import type { Interruption, InterruptionKind, Round } from './plan.ts';
import { DISK_ERROR, FULL_DISK, TROUBLES, absenceOf, type ActiveTrouble } from './troubles.ts';
import type { Outcome, World } from './world.ts';

export interface Attempt extends Outcome {
  /** The interruption that has struck, if any. */
  readonly interruption: InterruptionKind | null;
}

/** Whether the operator's goal is reached. `again` asks for further attempts although the last succeeded. */
export type Verdict = 'done' | 'not-done' | 'again';

/** A command that is to succeed. */
export interface Task {
  /** The command runs on the machine of this node. */
  readonly node: SiteNode;
  readonly args: readonly string[];
  /** The folder that the command writes to. By default, it is the machine's. */
  readonly disk?: string;
  /** Matches a further reason to fail that is true now, if there is one. */
  readonly ownCause?: () => RegExp | null;
  /** Called before each attempt. Resolves with the function that checks the attempt. */
  readonly prepare: () => Promise<(attempt: Attempt) => Promise<Verdict> | Verdict>;
}

/** The steps at which each kind of interruption can strike. */
const STEPS_OF: Readonly<Record<InterruptionKind, readonly Step[]>> = {
  'disk-fills': ['write'],
  'no-room': ['write'],
  'disk-error': ['write', 'rename', 'change'],
  'command-killed': ['write', 'rename', 'change', 'request', 'program', 'pause', 'output'],
  'node-killed': ['request', 'program', 'pause'],
  'output-stalls': ['output'],
  'output-fills': ['output'],
  traffic: ['request', 'pause'],
};

/** `RestartSec` of the shipped unit. */
const RESTART_MS = 2_000;

/**
 * How long, on the clock of `host/clock.ts`, a command keeps its normal pace while a trouble may block it.
 * This is enough for a replacement. Waiting out its 75 seconds would cost hundreds of TLS handshakes.
 */
const PATIENCE_MS = 7_000;

/** How long a command waits for the user. It is shorter than the command's timeout for a connection. */
const MAX_DELAY_MS = 500;

/** An interruption that has struck. */
interface Strike {
  /** The error with which the step fails. */
  readonly fault?: DiskFault;
  readonly cause?: RegExp;
  /** Resolves when its consequences are over. Called after the command has ended. */
  readonly end?: () => unknown;
}

export class Operator {
  readonly world: World;
  /** The member that the round's command is about. */
  readonly subject: SiteNode;
  /** Whether an interruption has killed a node in this round. */
  hasKilledNode = false;
  /** Whether `conclave backup` has run in this round. */
  hasBackedUp = false;
  #wasInterrupted = false;
  readonly #round: Round;
  readonly #troubles: ActiveTrouble[] = [];
  /** What has gone wrong in this round. A killed node may still be catching up in a later attempt. */
  readonly #causes: RegExp[] = [];

  constructor(world: World, round: Round) {
    this.world = world;
    this.#round = round;
    this.subject = picked(world.site.members, round.node)!;
  }

  /** Whether anything has gone wrong in this round. */
  get isDisturbed(): boolean {
    return this.#causes.length > 0 || this.#wasInterrupted;
  }

  /** Whether the round's troubles put the only copy of a file out of reach. */
  get isLastCopyAtRisk(): boolean {
    return this.#round.troubles.some(({ kind }) => kind === 'last-copy-down' || kind === 'unreadable-copy');
  }

  /** Begins the round's troubles, and lets the user act under them. */
  async beginTroubles(newcomer?: SiteNode): Promise<void> {
    const { world, subject } = this;
    const { command, troubles, laterTraffic } = this.#round;

    for (const trouble of troubles) {
      world.recordStored();
      const active = await TROUBLES[trouble.kind](world, trouble, { subject, ...(newcomer && { newcomer }) });
      if (active === null) continue;

      this.#troubles.push(active);
      if (active.cause !== undefined) this.#causes.push(active.cause);
      world.reached.add(`${command} meets ${trouble.kind}`);
    }

    for (const traffic of laterTraffic) await world.user.act(traffic);
    for (const { beforeCommand } of this.#troubles) await beforeCommand?.();
  }

  /** Ends the troubles, except that nodes which are down stay down. */
  async endTroubles(): Promise<void> {
    for (const { end } of this.#troubles.splice(0)) await end?.();
  }

  /** Runs a command that must refuse for this reason, and must not lose or add a file in `folder`. */
  async expectRefusal(node: SiteNode, args: readonly string[], reason: RegExp, folder?: string) {
    const before = folder === undefined ? new Map() : treeOf(folder);
    const outcome = await this.world.conclave(node, args);

    check(outcome.code !== 0, `the command succeeded, but should have refused with ${reason}`);
    check(reason.test(complaintOf(outcome)), `the command should have refused with ${reason}`);

    const after = folder === undefined ? new Map() : treeOf(folder);
    checkNone([...lostFrom(before, after), ...lostFrom(after, before)], 'the command refused, but changed');
    this.world.reached.add(`${this.#round.command} refuses`);
    return outcome;
  }

  /**
   * Runs the three stages.
   * @param repair starts the nodes that the last attempt needs.
   */
  async persist(task: Task, repair: () => Promise<unknown>): Promise<void> {
    let step = 0;
    for (const interruption of this.#round.interruptions) {
      // Requests are few, and most come early. An interruption that needs one would miss them if it moved on.
      step += interruption.gap;
      const gap = STEPS_OF[interruption.kind].includes('write') ? step : interruption.gap;
      const { verdict, hasStruck } = await this.attempt(task, { ...interruption, gap });
      if (verdict === 'done') return;

      // A command that has failed by itself would only do so again.
      if (!hasStruck && verdict === 'not-done') return this.#repairAndFinish(task, repair);
    }

    const { verdict } = await this.attempt(task);
    if (verdict === 'not-done') await this.#repairAndFinish(task, repair);
  }

  async #repairAndFinish(task: Task, repair: () => Promise<unknown>): Promise<void> {
    this.world.note('(all troubles end)');
    await this.endTroubles();
    await repair();

    const { verdict } = await this.attempt(task);
    check(verdict !== 'not-done', 'the command fails although nothing is wrong any more');
  }

  /**
   * Kills the command before its first rename, then before its second, and so on while `goesOn` is true.
   * Renames are where a command's work takes effect, and random steps rarely fall between two of them.
   */
  async killAtEachRename(task: Task, goesOn: () => boolean): Promise<void> {
    for (let gap = 0; goesOn(); gap += 1) {
      const kill = { kind: 'command-killed', gap, node: 0, traffic: { kind: 'message' } } as const;
      const { hasStruck } = await this.attempt(task, kill, 'rename');
      if (!hasStruck) return;
    }
  }

  /**
   * Runs the command once, and checks the result.
   * @param interruption strikes at the first suitable step after `gap` steps.
   * @param onlyStep the only kind of step that counts; by default, all do.
   */
  async attempt(
    task: Task,
    interruption?: Interruption,
    onlyStep?: Step,
  ): Promise<{ verdict: Verdict; hasStruck: boolean }> {
    const { world } = this;
    const checkAttempt = await task.prepare();

    const strikes: Strike[] = [];
    const outcome = await world.conclave(task.node, task.args, (command) => {
      if (this.#troubles.some(({ cause }) => cause))
        command.impatientFromMs = performance.now() + PATIENCE_MS;

      let steps = 0;
      command.onStep = (step) => {
        if (onlyStep !== undefined && step !== onlyStep) return null;
        steps += 1;
        if (interruption === undefined || strikes.length > 0) return null;
        if (steps <= interruption.gap || !STEPS_OF[interruption.kind].includes(step)) return null;

        world.note(`    (${interruption.kind} at step ${steps}, a ${step})`);
        this.#wasInterrupted = true;
        strikes.push(this.#strike(interruption, command, task));
        return strikes[0]?.fault ?? null;
      };
    });

    const [strike] = strikes;
    const struckBy = strike === undefined ? null : interruption!.kind;
    this.#checkCause(outcome, [strike?.cause, task.ownCause?.()]);
    const verdict = await checkAttempt({ ...outcome, interruption: struckBy });
    await strike?.end?.();
    // The files that the command has left open are closed before the next timer fires.
    await sleep(2);

    // The round of any command may take a backup on the way.
    this.hasBackedUp ||= task.args[0] === 'backup';
    const isPlainBackup = task.args[0] === 'backup' && !task.args.includes('--nightly');
    const command = isPlainBackup ? 'backup' : this.#round.command;
    if (struckBy !== null) world.reached.add(`${command} meets ${struckBy}`);
    if (outcome.code !== null) world.reached.add(`${command} ${outcome.code === 0 ? 'succeeds' : 'fails'}`);
    return { verdict, hasStruck: strike !== undefined };
  }

  #checkCause(outcome: Outcome, ownCauses: readonly (RegExp | null | undefined)[]): void {
    if (outcome.code === 0 || outcome.code === null) return;

    const causes = [...this.#causes, ...ownCauses.flatMap((cause) => cause ?? [])];
    check(causes.length > 0, 'the command fails although nothing is wrong');
    const isNamed = causes.some((cause) => cause.test(complaintOf(outcome)));
    check(isNamed, `the message names none of the causes: ${causes.join(' ')}`);
  }

  #strike({ kind, node, traffic }: Interruption, command: HostedProcess, task: Task): Strike {
    switch (kind) {
      case 'disk-fills':
        return fillDisk(task.disk ?? task.node.machine.root);
      case 'no-room':
        return { fault: 'ENOSPC', cause: FULL_DISK };
      case 'disk-error':
        return { fault: 'EIO', cause: DISK_ERROR };
      case 'command-killed':
        command.end();
        return {};
      case 'node-killed':
        return this.#killNode(node);
      case 'output-stalls':
        command.reader = 'stalled';
        return {};
      case 'output-fills':
        command.reader = 'full';
        return { cause: /cannot write the output/ };
      case 'traffic': {
        const action = this.world.user.act(traffic);
        command.delay = Promise.race([action, sleep(MAX_DELAY_MS)]);
        return { end: () => action };
      }
      default:
        return kind satisfies never;
    }
  }

  #killNode(number: number): Strike {
    const running = this.world.site.nodes.filter(({ isRunning }) => isRunning);
    const victim = picked(running, number);
    if (victim === undefined) return {};

    this.world.note(`    (${victim.id} is killed)`);
    this.world.site.crash(victim);
    this.hasKilledNode = true;
    this.#causes.push(absenceOf(victim));

    const restarted = sleep(RESTART_MS).then(() => victim.start());
    return { end: () => restarted };
  }
}

function fillDisk(folder: string): Strike {
  const before = disks.space.get(folder);
  disks.space.set(folder, 'full');
  return { cause: FULL_DISK, end: () => disks.space.set(folder, before ?? 'ample') };
}

/** The output in which a failed command explains itself. Lines about its progress do not count. */
function complaintOf({ stdout, stderr }: Outcome): string {
  const hasError = stderr.split('\n').some((line) => line !== '' && !line.startsWith('warning: '));
  return hasError ? stderr : stdout;
}
