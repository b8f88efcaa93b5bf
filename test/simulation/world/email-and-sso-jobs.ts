import type { AccountIndex, MessageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import { blocking } from '../../chat/views/blocking-views.ts';
import { CommandSubmitter } from './command-submitter.ts';
import type { Stream } from './dice.ts';
import type { NodeHost } from './node-host.ts';
import type { NodeProcess } from './node-process.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

const POLL_EVERY_MS = 12;
/** How long a user with unread messages is offline before getting an email. */
const WAITS_MS = 20;
/** The longest time that the mail server takes. */
const TAKES_MS = 30;

const OWNERS = ['w0', 'w1', 'w2', 'w3', 'w4', 'd0', 'd1', 'eva'] as const;

const SERVER = { server: 'smtp://mail.example.com', from: 'chat@example.com', user: '', password: '' };
const PROVIDER = {
  issuer: 'https://login.example.com',
  client: 'chat',
  secret: 'secret',
  name: 'Example',
  only: 'groups=chat',
  mail: 'verified',
} as const;

/** What a leader remembers about an offline user with unread messages. */
interface Absent {
  /** When the email is due; `Infinity` once it was sent. */
  mailAtUs: number;
  /** The last message that the email covers, once the mail server has accepted it. */
  mailedUpTo: MessageId | null;
}

/**
 * Simulates the leader's periodic jobs: emailing users about missed messages, and expiring single sign-on
 * logins. `SsoAndMail` does the same with a real clock and mail server. Also simulates users who open the
 * links in their emails.
 */
export class EmailAndSsoJobs {
  readonly #world: World;
  readonly #stream: Stream;
  /** For each leader process. */
  readonly #absent = new WeakMap<NodeProcess, Map<AccountIndex, Absent>>();
  /** Accounts that received an email with an unsubscribe link. */
  readonly #emailed: AccountIndex[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#stream = world.dice.of('post office');
  }

  begin(): void {
    this.#world.in(this.#stream.skewed(POLL_EVERY_MS * MS), () => {
      if (!this.#world.isFaultPhase) return;
      if (this.#world.hasReachedFloor) this.#poll();
      this.begin();
    });
  }

  #poll(): void {
    for (const host of this.#world.servingHosts) {
      if (host.process === null || host.health.isForeign || host.isPaused) continue;
      if (host.process.node.core?.role === 'leader') this.#runLeaderJobs(host, host.process);
      else this.#absent.delete(host.process);
    }
    if (this.#stream.chance(0.1)) this.#reconfigure();
    if (this.#stream.chance(0.15)) this.#openLink();
  }

  #runLeaderJobs(host: NodeHost, process: NodeProcess): void {
    const people = process.machine.people();
    if (people.mailServer !== null) this.#remind(host, process, people.emailCandidates(this.#wallTimeMs));
    if (people.provider !== null && people.hasExpiredSsoLogins) submit(host, { kind: 'rest' });
  }

  get #wallTimeMs(): number {
    return 1_800_000_000_000 + Math.floor(this.#world.nowUs / MS);
  }

  /**
   * Sends the email first. Then records that in the log repeatedly, until the node's own replica shows it.
   */
  #remind(host: NodeHost, process: NodeProcess, away: readonly AccountIndex[]): void {
    const { nowUs, checker } = this.#world;
    const before = this.#absent.get(process);
    const absent = new Map<AccountIndex, Absent>();
    this.#absent.set(process, absent);
    for (const account of away) {
      const chats = blocking(process.machine.conversations()).chats(account);
      const upTo = chats.find(({ unread }) => unread > 0)?.last ?? 0;
      if (upTo === 0) continue;

      // A user who was already absent at the last poll keeps the time that was set then.
      const it = before?.get(account) ?? { mailAtUs: nowUs + WAITS_MS * MS, mailedUpTo: null };
      absent.set(account, it);
      if (it.mailedUpTo !== null) submit(host, { kind: 'mailed', account, upTo: it.mailedUpTo });
      if (nowUs < it.mailAtUs) continue;

      // The email is due, and is sent only once.
      it.mailAtUs = Infinity;
      checker.reference.importAndEmail.reminded(account, checker.appliedBy(host));
      this.#world.record({ kind: 'operator', what: `account ${account} is mailed what it has missed` });
      this.#emailed.push(account);
      // By then the leader may have changed, and the user may be online.
      host.later(this.#stream.skewed(TAKES_MS * MS), ({ service }) => {
        it.mailedUpTo = upTo;
        service.nodeCommands.submit({ kind: 'mailed', account, upTo }, () => undefined);
      });
    }
  }

  /**
   * An operator turns email on or off, or enables single sign-on. No day passes in a run, so logins last 30
   * days or 0.
   */
  #reconfigure(): void {
    const days = this.#stream.pick([30, 30, 0]);
    const command: OperatorCommand = this.#stream.chance(0.5)
      ? { kind: 'mail', mail: this.#stream.chance(0.9) ? 'on' : 'off', ...SERVER }
      : { kind: 'login', login: 'on', ...PROVIDER, days };
    const { host } = new CommandSubmitter(this.#world, this.#stream);
    this.#world.record({ kind: 'operator', what: `orders at ${host?.id}: ${JSON.stringify(command)}` });
    host?.act(({ service }) => service.nodeCommands.operate('postmaster', command, () => undefined));
  }

  /** A user opens an unsubscribe or confirmation link, and retries until it succeeds. */
  #openLink(): void {
    const submitter = new CommandSubmitter(this.#world, this.#stream);
    const account = this.#stream.chance(0.3)
      ? this.#emailed.at(-1)
      : submitter.host?.process?.machine.credentialById(`${this.#stream.pick(OWNERS)}123`)?.account;
    if (account === undefined) return;
    // A link may also be from an email before the run.
    const unsubscribes = this.#stream.chance(this.#emailed.includes(account) ? 0.5 : 0.15);
    const mail = `${this.#stream.pick(OWNERS)}@example.com`;
    this.#world.record({
      kind: 'operator',
      what: unsubscribes ? `account ${account} wants no more mail` : `account ${account} confirms ${mail}`,
    });
    // `mailed` with `upTo: 0` is the command that unsubscribes.
    submitter.submit(
      unsubscribes ? { kind: 'mailed', account, upTo: 0 } : { kind: 'set-mail', account, mail },
      () => undefined,
    );
  }
}

/** Submits a node's own command without waiting for the result. */
const submit = (host: NodeHost, body: ExternalCommand): void =>
  host.act(({ service }) => service.nodeCommands.submit(body, () => undefined));
