import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { invitationKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import { accountIndex, type AccountIndex } from '../../../src/chat/ids.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import { administrationCommand } from '../clients/administration-workload.ts';
import { webhookCommand } from '../clients/webhook-workload.ts';
import { INVITATION_CODE, ONE_TIME_PASSWORD } from '../clients/workload.ts';
import type { Stream } from './dice.ts';
import { deletionCommands, removalCommands } from '../../../src/node/history/purge-messages.ts';
import type { NodeHost } from './node-host.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

const EVERY_MS = 30;
const DAY_MS = 86_400_000;
/** The shared accounts, which any client may use. */
const ACCOUNTS = ['w0', 'w1', 'w2', 'w3', 'w4'] as const;

/** The imported room `#old` arrives in this many batches. */
const OLD_PARTS = 3;
const LINES_OF_PART = 3;
const OLD_LINE_MS = 1_000;
const OLD_BEGAN_MS = 1_500_000_000_000;
/** The time of the last imported line before each part. The final element is for the whole import. */
const OLD_TIMES = Array.from({ length: OLD_PARTS + 1 }, (_, part) =>
  part === 0 ? 0 : OLD_BEGAN_MS + (part * LINES_OF_PART - 1) * OLD_LINE_MS,
);

/** One batch of an imported room. The last batch adds the members. */
function importBatch(part: number, accounts: readonly AccountIndex[]): ExternalCommand {
  const after = OLD_TIMES[part] ?? 0;
  const lines = Array.from({ length: LINES_OF_PART }, (_, index) => ({
    by: 0,
    laterMs: after === 0 && index === 0 ? OLD_BEGAN_MS : OLD_LINE_MS,
    answersBeforeMs: 0,
    kind: 'text' as const,
    text: `old ${part} ${index}`,
    reactions: [],
    file: null,
    isPinned: false,
  }));
  const members = accounts.map((account) => ({ account, rank: 'member' as const }));
  return {
    kind: 'bring',
    origin: 'old room',
    beginning: { kind: 'room', name: '#old', topic: 'from elsewhere', aside: '' },
    after,
    authors: [{ account: accountIndex(0), name: 'gone~' }],
    lines,
    opening:
      part < OLD_PARTS - 1 ? null : { members, entry: 'invited', shows: 'all', writes: 'all', topics: 'all' },
  };
}

/**
 * A simulated operator who manages accounts during a run, at random nodes and without waiting for replies.
 */
export class AccountOperator {
  readonly #world: World;
  readonly #stream: Stream;
  /** The time of the last imported line, from the latest reply. */
  #importedUpToMs = 0;

  constructor(world: World) {
    this.#world = world;
    this.#stream = world.dice.of('keeper');
  }

  begin(): void {
    this.#world.in(this.#stream.skewed(EVERY_MS * MS), () => {
      if (!this.#world.isFaultPhase) return;
      this.#act();
      this.begin();
    });
  }

  #act(): void {
    const { servingHosts } = this.#world;
    if (servingHosts.length === 0) return;

    const host = this.#stream.pick(servingHosts);
    if (this.#world.plan.refuses === true) this.#switchWhenFull(host);
    if (this.#world.plan.guided !== undefined && this.#stream.chance(0.99)) return this.#actGuided(host);
    if (this.#stream.chance(0.04)) return this.#deleteOld(host);
    if (this.#stream.chance(0.1)) return this.#purge(host);
    if (this.#stream.chance(0.05)) return this.#limit(host);
    if (this.#stream.chance(0.25)) return this.#importBatch(host);
    if (this.#unlink(host)) return;
    if (this.#stream.chance(0.2)) return this.#operate(host, settingOrPictureCommand(this.#stream));
    this.#operate(host, (this.#stream.chance(0.1) ? ssoCommand : accountCommand)(this.#stream));
  }

  /** Acts less often than the clients, or it would undo their sequences halfway. */
  #actGuided(host: NodeHost): void {
    const stream = this.#stream;
    if (stream.chance(0.85)) return;
    const { plan, model } = this.#world;
    if (plan.guided === 'webhooks') return this.#operate(host, webhookCommand(stream, model));
    if (this.#unlink(host)) return;
    this.#operate(host, stream.chance(0.1) ? ssoCommand(stream) : administrationCommand(stream, model));
  }

  #operate(host: NodeHost, command: OperatorCommand): void {
    this.#world.record({ kind: 'operator', what: `orders at ${host.id}: ${JSON.stringify(command)}` });
    host.act(({ service }) => service.nodeCommands.operate('keeper', command, () => undefined));
  }

  /** Now and then unlinks accounts from single sign-on, while their users log in. Returns whether it did. */
  #unlink(host: NodeHost): boolean {
    if (!this.#stream.chance(0.05)) return false;

    const name = this.#stream.pick(ACCOUNTS);
    const passwordHash = `simulated$${ONE_TIME_PASSWORD}`;
    const command = this.#stream.pick<OperatorCommand>([
      { kind: 'unlink-sso', name, all: false },
      { kind: 'unlink-sso', name: '', all: true },
      { kind: 'reset', name, passwordHash, forMs: DAY_MS, revokesAll: true },
    ]);
    this.#operate(host, command);
    return true;
  }

  /** Imports the next batch of a room, or repeats an earlier one. */
  #importBatch(host: NodeHost): void {
    const part = this.#stream.chance(0.2)
      ? this.#stream.below(OLD_PARTS)
      : OLD_TIMES.findIndex((atMs) => atMs === this.#importedUpToMs);
    if (part < 0 || part >= OLD_PARTS) return;
    this.#world.record({ kind: 'operator', what: `brings part ${part} of a room at ${host.id}` });
    host.act(({ machine, service }) => {
      const accounts = ['d0', 'd1'].flatMap((name) => machine.credentialById(`${name}123`)?.account ?? []);
      service.nodeCommands.submit(importBatch(part, accounts), (_outcome, result) => {
        if (result?.kind === 'done') this.#importedUpToMs = result.wallTimeMs;
      });
    });
  }

  /** Usually sets `refuse`. A moment of `delete-oldest` leaves unfinished trimming. */
  #switchWhenFull(host: NodeHost): void {
    const mode = this.#stream.chance(0.03) ? 'delete-oldest' : 'refuse';
    host.act(({ machine, service }) => {
      if (machine.whenFull === mode) return;
      this.#world.record({ kind: 'operator', what: `sets whenFull at ${host.id} to ${mode}` });
      service.nodeCommands.submit({ kind: 'when-full', mode }, () => undefined);
    });
  }

  /** Raises or lowers the mailbox limit, sometimes below current use. */
  #limit(host: NodeHost): void {
    const mailboxMessages = this.#stream.pick([2, 8, 16, 10_000]);
    this.#world.record({ kind: 'operator', what: `limits mailboxes at ${host.id} to ${mailboxMessages}` });
    const others = { memoryMB: null, storedMessages: null, accounts: null };
    const body = { kind: 'limit-chat', mailboxMessages, ...others } as const;
    host.act(({ service }) => service.nodeCommands.submit(body, () => undefined));
  }

  /** Deletes the messages from before a random one. The steps also name newer ones, which must stay. */
  #deleteOld(host: NodeHost): void {
    this.#world.record({ kind: 'operator', what: `deletes old messages at ${host.id}` });
    host.act(({ machine, service }) => {
      const people = machine.people();
      const times = Array.from(machine.freeze().messages.values(), ({ wallTimeMs }) => wallTimeMs);
      if (times.length === 0) return;
      const beforeMs = times.sort((a, b) => a - b)[this.#stream.below(Math.ceil(times.length / 2))]!;
      service.nodeCommands.operate(
        'keeper',
        { kind: 'delete-messages', beforeMs, found: 0 },
        () => undefined,
      );
      const found = withoutYielding(people.writtenBy({ beforeMs: beforeMs + 100 }));
      for (const command of deletionCommands(beforeMs, found))
        service.nodeCommands.submit(command, () => undefined);
    });
  }

  /**
   * Purges a user's messages as found in one node's replica, which may be stale or overlap with another
   * purge.
   */
  #purge(host: NodeHost): void {
    const name = this.#stream.pick([...ACCOUNTS, 'd0', 'd1']);
    this.#world.record({ kind: 'operator', what: `removes at ${host.id} what ${name} said` });
    host.act(({ machine, service }) => {
      const people = machine.people();
      const account = people.byName(name)?.account;
      if (account === undefined) return;
      const search = people.writtenBy({ name, room: '', sinceMs: 0 });
      let step = search.next();
      while (step.done !== true) step = search.next();
      for (const command of removalCommands(account, step.value, { last: machine.conversations().last }))
        service.nodeCommands.submit(command, () => undefined);
    });
  }
}

/** Shared settings, including the move from a node's file, and the removal of pictures. */
function settingOrPictureCommand(stream: Stream): OperatorCommand {
  if (stream.chance(0.4))
    return { kind: 'remove-picture', name: stream.pick([...ACCOUNTS, 'd0', 'd0', 'd1', 'd1']) };
  const limit = { name: 'invitationsPerUser', value: stream.pick(['1', '2', '2', null]) };
  return {
    kind: 'settings',
    values: [limit, ...(stream.chance(0.2) ? [{ name: 'movedFrom', value: '"n1"' }] : [])],
  };
}

/** A command that configures single sign-on, or sets an account's email address. */
function ssoCommand(stream: Stream): OperatorCommand {
  const name = stream.pick(ACCOUNTS);
  if (stream.chance(0.5))
    return { kind: 'address', name, mail: stream.chance(0.8) ? `${stream.pick(ACCOUNTS)}@example.com` : '' };
  const provider = {
    client: 'chat',
    secret: 'secret',
    name: 'Example',
    only: 'groups=chat',
    mail: 'verified',
    days: 30,
  } as const;
  return stream.chance(0.8)
    ? { kind: 'login', login: 'on', issuer: 'https://login.example.com', ...provider }
    : { kind: 'login', login: 'off', issuer: '', ...provider };
}

/** A random operator command on a shared account, or an invitation. */
function accountCommand(stream: Stream): OperatorCommand {
  const name = stream.pick(ACCOUNTS);
  const roll = stream.next();
  const passwordHash = `simulated$${ONE_TIME_PASSWORD}`;
  // Some passwords and invitations expire at once.
  const forMs = stream.chance(0.1) ? 1 : DAY_MS;
  if (roll < 0.15) return { kind: 'add', name, passwordHash, forMs };
  if (roll < 0.35) return { kind: 'reset', name, passwordHash, forMs };
  if (roll < 0.5) return { kind: 'delete', name };
  if (roll < 0.6) return { kind: 'log-out', name };
  if (roll < 0.65) return { kind: 'ban', name, note: 'spam' };
  if (roll < 0.8) return { kind: 'unban', name };
  if (roll < 0.88) return { kind: 'clear', name, mail: 'kept' };
  if (roll < 0.92) return { kind: 'export', name };
  return {
    kind: 'invite',
    key: invitationKeyOf(INVITATION_CODE),
    uses: stream.between(1, 3),
    forMs,
    note: '',
  };
}
