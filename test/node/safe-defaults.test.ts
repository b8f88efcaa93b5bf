/* The chat is real. `Cluster` stands in for the log, and decides when each node's commands arrive. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../src/base/units.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { MAX_AUDIT_ENTRIES } from '../../src/chat/state/people.ts';
import { MAX_SHARED } from '../../src/chat/state/settings-and-hooks.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { defaultsNotices, operate } from '../../src/node/default-changes.ts';
import { SafeDefaults } from '../../src/node/safe-defaults.ts';
import { limitsAuditEntry } from '../../src/transport/http/admin/audit-notes.ts';
import type { TaskDone } from '../../src/transport/pipe/submissions.ts';
import { Chat, chatWithNextRules } from '../chat/harness.ts';
import { SEED } from '../support/seed.ts';
import { randomRuns } from '../support/test-depth.ts';

const NOW_MS = Date.UTC(2027, 0, 5);
const IDS = ['n1', 'n2', 'n3'].map(nodeId);
const OLD = {
  registration: 'open',
  whenFull: 'delete-oldest',
  historyDays: 365,
  historyLines: 20_000,
  storedMessages: 2_000_000,
} as const;
const SAFE = {
  registration: 'invited',
  whenFull: 'refuse',
  historyDays: 36_500,
  historyLines: 1_000_000,
  storedMessages: 50_000_000,
} as const;
type Name = keyof typeof OLD;
const NAMES = Object.keys(OLD) as Name[];

const configWith = (keys: object) =>
  resolveConfig(
    JSON.stringify({
      nodes: [{ id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:8001' }],
      secretFile: 'secret.json',
      ...keys,
    }),
    '/x/cluster.config.json',
  );
const PLAIN = configWith({});
const TRIAL = configWith({ secretFile: null });
const WITH_INVITATION = configWith({
  firstInvitationHash: 'a'.repeat(32),
  limits: { historyDays: 30, rooms: 7 },
});

/** A file that spells out these old defaults. */
const configChoosing = (names: readonly Name[]) =>
  configWith({
    ...(names.includes('registration') && { signUp: 'open' }),
    limits: Object.fromEntries(names.filter((it) => it !== 'registration').map((it) => [it, OLD[it]])),
  });

interface Node {
  readonly defaults: SafeDefaults;
  /** Its commands that have not reached the log. A restart voids them. */
  readonly inFlight: { readonly body: CommandBody; readonly done: TaskDone | null }[];
}

class Cluster {
  readonly chat: Chat;
  readonly nodes: Node[] = [];
  leader = 0;
  #nowMs = 0;

  constructor(newChat = (limits: object) => new Chat(limits), age: 'new' | 'in use' = 'in use') {
    this.chat = newChat({ storedMessages: OLD.storedMessages });
    this.#apply(0, { kind: 'clock', wallTimeMs: NOW_MS });
    if (age === 'in use') this.chat.createUser('ann');
  }

  get values() {
    const { machine } = this.chat;
    const { historyDays, historyLines } = machine.conversations().limits;
    const { storedMessages } = machine.limits;
    const { registration } = machine.people();
    return { registration, whenFull: machine.whenFull, historyDays, historyLines, storedMessages };
  }

  start(index: number, config = PLAIN): void {
    const self = IDS[index]!;
    this.chat.restart(self);
    const inFlight: Node['inFlight'] = [];
    const defaults = new SafeDefaults({
      self,
      config,
      machine: this.chat.machine,
      incarnation: () => this.chat.incarnations.get(self)!,
      isLeader: () => this.leader === index,
      wallTimeMs: () => NOW_MS,
      submit: (bodies, done) =>
        void inFlight.push(...bodies.map((body) => ({ body, done: body === bodies.at(-1) ? done : null }))),
      onDone: () => undefined,
    });
    this.nodes[index] = { defaults, inFlight };
  }

  /** Applies the node's oldest command, if it has one, and lets it act. */
  step(index: number): void {
    const node = this.nodes[index];
    const next = node?.inFlight.shift();
    if (next !== undefined) this.#apply(index, next.body);
    next?.done?.('done');
    node?.defaults.poll((this.#nowMs += 400));
  }

  /** Runs the nodes until all of them serve. */
  settle(): this {
    for (let round = 0; round < 100; round++) for (const index of IDS.keys()) this.step(index);
    expect(this.nodes.filter(({ defaults }) => defaults.isPending)).toEqual([]);
    return this;
  }

  run(config = PLAIN): this {
    for (const index of IDS.keys()) this.start(index, config);
    return this.settle();
  }

  /** Sets an old default as an operator's command would. */
  choose(name: Name, index = 0): void {
    if (name === 'registration')
      return this.#apply(index, operate('root', { kind: 'registration', registration: 'open' }));

    const limits = { ...this.chat.machine.conversations().limits, [name]: OLD[name] };
    const unchanged = { memoryMB: null, accounts: null, mailboxMessages: null };
    if (name === 'whenFull') this.#apply(index, { kind: 'when-full', mode: OLD[name] });
    else if (name === 'storedMessages')
      this.#apply(index, { kind: 'limit-chat', ...unchanged, [name]: OLD[name] });
    else this.#apply(index, { kind: 'configure', limits });

    const { operator, command } = limitsAuditEntry('root', `${name}=${OLD[name]}`);
    this.#apply(index, operate(operator, command));
  }

  forgetAuditLog(): void {
    for (let count = 0; count < MAX_AUDIT_ENTRIES; count++)
      this.#apply(0, operate('root', { kind: 'settings', values: [] }));
  }

  #apply(index: number, body: CommandBody): void {
    this.chat.do({ node: IDS[index]!, number: 0 }, body);
  }
}

const anyNode = fc.nat(IDS.length - 1);
const someNames = fc.subarray(NAMES, { maxLength: 2 });
const anyEvent = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('step'), node: anyNode, times: fc.nat(8) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('restart', 'lead'), node: anyNode }) },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('choose'), node: anyNode, name: fc.constantFrom(...NAMES) }),
  },
);
const anySchedule = fc.array(anyEvent, { maxLength: 60, size: 'max' });

describe.each([
  ['newest', (limits: object) => new Chat(limits)],
  ['next', chatWithNextRules],
])('the safe defaults under the %s rules', (_, newChat) => {
  it("replace exactly the unchosen values, however late a node's commands arrive", async () => {
    const property = fc.property(someNames, someNames, anySchedule, (inAuditLog, inFile, schedule) => {
      const cluster = new Cluster(newChat);
      const chosen = new Set(inAuditLog);
      for (const name of chosen) cluster.choose(name);

      const start = (index: number) => cluster.start(index, index === 2 ? configChoosing(inFile) : PLAIN);
      for (const index of IDS.keys()) start(index);

      for (const event of schedule) {
        const isServing = !cluster.nodes[event.node]!.defaults.isPending;
        if (event.kind === 'restart') start(event.node);
        if (event.kind === 'lead') cluster.leader = event.node;
        if (event.kind === 'step') for (let count = 0; count < event.times; count++) cluster.step(event.node);

        // n3 is an operator too while it applies its file, and two operators can overwrite each other.
        const isRacing = inFile.length > 0 && cluster.nodes[2]!.defaults.isPending;
        if (event.kind === 'choose' && isServing && !isRacing) {
          cluster.choose(event.name, event.node);
          chosen.add(event.name);
        }

        const isAnyServing = cluster.nodes.some(({ defaults }) => !defaults.isPending);
        for (const name of NAMES) {
          if (chosen.has(name)) expect(cluster.values[name]).toBe(OLD[name]);
          else if (isAnyServing && !inFile.includes(name)) expect(cluster.values[name]).toBe(SAFE[name]);
        }
      }

      const kept = [...chosen, ...inFile].map((name) => [name, OLD[name]]);
      expect(cluster.settle().values).toEqual({ ...SAFE, ...Object.fromEntries(kept) });
    });
    await fc.assert(property, { seed: SEED, numRuns: randomRuns(1_200) });
  });

  it("give a new chat one invitation and its file's limits, whenever nodes die", async () => {
    const property = fc.property(anySchedule, (schedule) => {
      const cluster = new Cluster(newChat, 'new');
      for (const index of IDS.keys()) cluster.start(index, WITH_INVITATION);
      for (const event of schedule)
        if (event.kind === 'step') for (let count = 0; count < event.times; count++) cluster.step(event.node);
        else cluster.start(event.node, WITH_INVITATION);

      const { machine } = cluster.settle().chat;
      expect(cluster.values).toEqual({ ...SAFE, historyDays: 30 });
      expect([machine.people().invitations.length, machine.conversations().limits.rooms]).toEqual([1, 7]);
      expect(defaultsNotices(machine)).toEqual([]);
    });
    await fc.assert(property, { seed: SEED, numRuns: randomRuns(600) });
  });
});

describe('the safe defaults', () => {
  it('are not set again after the audit log has forgotten the choices', () => {
    const cluster = new Cluster().run();
    for (const name of NAMES) cluster.choose(name);
    cluster.forgetAuditLog();
    expect(cluster.run().values).toEqual(OLD);
  });

  it('are not set after a choice has left the file', () => {
    expect(new Cluster().run(configChoosing(NAMES)).run().values).toEqual(OLD);
  });

  it('let every node serve if the shared settings have no room for the markers', () => {
    const cluster = new Cluster();
    const values = Array.from({ length: MAX_SHARED }, (_, index) => ({
      name: `n${index}.publicUrl`,
      value: '""',
    }));
    cluster.chat.do({ node: IDS[0]!, number: 0 }, operate('root', { kind: 'settings', values }));
    expect(cluster.chat.machine.people().sharedSettings.size).toBe(MAX_SHARED);
    expect(cluster.run().values).toEqual(SAFE);
  });

  it('leave a trial open until it gains a secret', () => {
    const cluster = new Cluster().run(TRIAL);
    expect(cluster.values).toEqual({ ...SAFE, registration: 'open' });
    expect(cluster.run().values).toEqual(SAFE);
  });

  it('replace the old numbers that a joining node wrote to its file', () => {
    const joined = { ...configChoosing(['historyDays', 'historyLines']), origin: 'joined' } as const;
    expect(new Cluster().run(joined).values).toEqual(SAFE);
  });

  it('can be undone for 30 days, as the notices say', () => {
    const cluster = new Cluster().run();
    cluster.chat.advanceTime(29 * DAY_MS);
    cluster.choose('historyLines');
    expect(defaultsNotices(cluster.chat.machine)).toEqual([
      expect.stringMatching(/users registration open$/),
      expect.stringMatching(/limits whenFull=delete-oldest historyDays=365 storedMessages=2000000$/),
      expect.stringMatching(/^historyLines=20000 deletes nothing/),
    ]);

    cluster.chat.advanceTime(2 * DAY_MS);
    expect(cluster.run(configChoosing(NAMES)).values).toEqual({ ...SAFE, historyLines: 20_000 });
    expect(defaultsNotices(cluster.chat.machine)).toEqual([]);
  });
});
