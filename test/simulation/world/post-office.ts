import type { AccountIndex, MessageId } from '../../../src/chat/ids.ts';
import type { Order } from '../../../src/chat/operator/index.ts';
import type { OutsideCommand } from '../../../src/transport/pipe/submissions.ts';
import { Asker } from './asker.ts';
import type { Stream } from './dice.ts';
import type { NodeHost } from './node-host.ts';
import type { NodeProcess } from './node-process.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

const LOOKS_EVERY_MS = 12;
/** Who is away for so long, and has missed something, is mailed. */
const WAITS_MS = 20;
/** For the mail server. */
const TAKES_MS = 30;

const OWNERS = ['w0', 'w1', 'w2', 'w3', 'w4', 'd0', 'd1', 'eva'] as const;

const SERVER = { server: 'smtp://mail.example.com', from: 'chat@example.com', user: '', password: '' };
const PROVIDER = {
  issuer: 'https://login.example.com',
  client: 'chat',
  secret: 'secret',
  name: 'Example',
  only: '',
  mail: 'verified',
} as const;

/** What a leader remembers of somebody who has missed something. */
interface Absent {
  mailAtUs: number;
  /** What the letter tells of, once the mail server has it. */
  mailedUpTo: MessageId | null;
}

/**
 * What nodes do about mail and logins at a company: the leader mails people what they have missed, and logs out who has not signed in for too long. `LoginsAndMail`
 * does the same with a real clock and a real mail server. And what people do with the links in their mails.
 */
export class PostOffice {
  readonly #world: World;
  readonly #stream: Stream;
  /** Of each process that leads. */
  readonly #absent = new WeakMap<NodeProcess, Map<AccountIndex, Absent>>();
  /** Who has a letter with a link that ends such mail. */
  readonly #letters: AccountIndex[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#stream = world.dice.of('post office');
  }

  begin(): void {
    this.#world.in(this.#stream.skewed(LOOKS_EVERY_MS * MS), () => {
      if (!this.#world.isStormy) return;
      if (this.#world.knowsMargins) this.#look();
      this.begin();
    });
  }

  #look(): void {
    for (const host of this.#world.hosts) {
      if (host.process === null || host.health.isElsewhere || host.isPaused) continue;
      if (host.process.node.core?.role === 'leader') this.#lead(host, host.process);
      else this.#absent.delete(host.process);
    }
    if (this.#stream.chance(0.1)) this.#order();
    if (this.#stream.chance(0.15)) this.#open();
  }

  #lead(host: NodeHost, process: NodeProcess): void {
    const people = process.machine.people();
    if (people === null) return;
    if (people.mailServer !== null) this.#remind(host, process, people.emailCandidates(this.#wallTimeMs));
    if (people.provider !== null && people.hasExpiredSsoLogins) submit(host, { kind: 'rest' });
  }

  get #wallTimeMs(): number {
    return 1_800_000_000_000 + Math.floor(this.#world.nowUs / MS);
  }

  /** The letter goes out first. That it did is noted again and again, until the node finds it in its own copy. */
  #remind(host: NodeHost, process: NodeProcess, away: readonly AccountIndex[]): void {
    const { nowUs, checker } = this.#world;
    const before = this.#absent.get(process);
    const absent = new Map<AccountIndex, Absent>();
    this.#absent.set(process, absent);
    for (const account of away) {
      const chats = process.machine.conversations()?.chats(account) ?? [];
      const upTo = chats.find(({ unread }) => unread > 0)?.last ?? 0;
      if (upTo === 0) continue;
      const it = before?.get(account) ?? { mailAtUs: nowUs + WAITS_MS * MS, mailedUpTo: null };
      absent.set(account, it);
      if (it.mailedUpTo !== null) submit(host, { kind: 'mailed', account, upTo: it.mailedUpTo });
      if (nowUs < it.mailAtUs) continue;
      it.mailAtUs = Infinity;
      checker.reference.promises.reminded(account, checker.appliedBy(host));
      this.#world.tell({ kind: 'operator', what: `account ${account} is mailed what it has missed` });
      this.#letters.push(account);
      // By then somebody else may lead, and the reader be there.
      host.later(this.#stream.skewed(TAKES_MS * MS), ({ service }) => {
        it.mailedUpTo = upTo;
        service.nodeCommands.submit({ kind: 'mailed', account, upTo }, () => undefined);
      });
    }
  }

  /** An operator turns mail and the company's provider on and off. Days do not pass here: logins are good for many, or for none. */
  #order(): void {
    const days = this.#stream.pick([30, 30, 0]);
    const order: Order = this.#stream.chance(0.5)
      ? { kind: 'mail', mail: this.#stream.chance(0.9) ? 'on' : 'off', ...SERVER }
      : { kind: 'login', login: 'on', ...PROVIDER, days };
    const { host } = new Asker(this.#world, this.#stream);
    this.#world.tell({ kind: 'operator', what: `orders at ${host?.id}: ${JSON.stringify(order)}` });
    host?.act(({ service }) => service.nodeCommands.operate('postmaster', order, () => undefined));
  }

  /** Somebody opens a link in a mail, and presses the button there until a node says that it is done. */
  #open(): void {
    const asker = new Asker(this.#world, this.#stream);
    const account = this.#stream.chance(0.3)
      ? this.#letters.at(-1)
      : asker.host?.process?.machine.credentialById(`${this.#stream.pick(OWNERS)}123`)?.account;
    if (account === undefined) return;
    const ends = this.#letters.includes(account) && this.#stream.chance(0.5);
    const mail = `${this.#stream.pick(OWNERS)}@example.com`;
    this.#world.tell({
      kind: 'operator',
      what: ends ? `account ${account} wants no more mail` : `account ${account} confirms ${mail}`,
    });
    asker.ask(
      ends ? { kind: 'mailed', account, upTo: 0 } : { kind: 'set-mail', account, mail },
      () => undefined,
    );
  }
}

/** As nodes submit what they do by themselves: nobody waits for the answer. */
const submit = (host: NodeHost, body: OutsideCommand): void =>
  host.act(({ service }) => service.nodeCommands.submit(body, () => undefined));
