import type { OperatorCommand } from '../../../../src/chat/operator/index.ts';
import { refusalIn } from '../../../../src/chat/text/refusals.ts';
import { RULES } from '../../../../src/chat/versions.ts';
import type { PipeContext } from '../../../../src/transport/pipe/pipe-context.ts';
import { clientKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { SEED, STEP_MS, codeAt } from '../../../support/authenticator.ts';
import { NEXT_RULES } from '../../../support/next-rules.ts';
import { AdministeredChat } from '../administered-chat.ts';
import type { SimulatedConnection } from '../pipe-harness.ts';

export const ANN = '0|ann123|secret';
/** The seed of ann's next phone. */
export const NEW_SEED = 'N'.repeat(32);
export const LOGIN_CODE = 'a-login-code-of-ann';
export const pushLine = (browser: string) =>
  `push|https://push.example/${browser}|BA${'k'.repeat(85)}|${'a'.repeat(22)}`;

const START_MS = 1.8e12;

/** One connection, which tags its requests with consecutive numbers. */
export class Caller {
  connection: SimulatedConnection;
  readonly clientId: string;
  /** All lines of the last reply. */
  reply = '';
  #number = 0;

  constructor(connection: SimulatedConnection, clientId: string) {
    this.connection = connection;
    this.clientId = clientId;
  }

  /** Returns the reason of a refusal, or else the reply's code, such as `ok`. */
  ask(line: string): string {
    const tag = `#${(this.#number += 1)}|`;
    const lines = this.connection.send(tag + line).filter((it) => it.startsWith(tag));
    this.reply = lines.join('\n');

    const [, code = 'no reply', ...text] = (lines.at(-1) ?? '').split('|');
    return code === 'ok' ? code : (refusalIn(text.join('|'))?.reason ?? code);
  }

  /** Sends lines that must succeed. */
  must(...lines: readonly string[]): this {
    for (const line of lines) if (this.ask(line) !== 'ok') throw new Error(`${line}: ${this.reply}`);
    return this;
  }

  /** Continues on the connection of a caller with the same client ID. */
  reconnect({ connection }: Caller): void {
    this.connection = connection;
  }

  signIns() {
    const rows = this.must('sign-ins').reply.split('\n').slice(0, -1);
    return rows.map((row) => {
      const [id = '', facts = '', label = ''] = row.split('|').slice(-3);
      return { id, facts, label };
    });
  }

  /** The ID of the sign-in that this login comes from. */
  get ownSignIn(): string {
    return this.signIns().find(({ facts }) => facts.includes('own=yes'))!.id;
  }

  get isLoggedIn(): boolean {
    return this.ask('apps') === 'ok';
  }
}

/** A chat with email, push and single sign-on, whose time a test moves. ann has a password and an address. */
export class GuardedChat {
  readonly events: string[] = [];
  /** How far the wall clocks of all nodes are ahead. */
  clockErrorMs = 0;
  isDateSettled = true;
  readonly #chat: AdministeredChat;
  #passedMs = 0;
  #clients = 0;

  constructor(version = RULES.length, extras: Partial<PipeContext> = {}, firstVersion = version) {
    const clock = {
      nowMs: () => this.#passedMs,
      wallTimeMs: () => START_MS + this.#passedMs + this.clockErrorMs,
      latestTimeMs: (): number =>
        Math.max(clock.wallTimeMs(), clock.settledTimeMs() ?? START_MS + this.#passedMs),
      settledTimeMs: (): number | null => (this.isDateSettled ? clock.wallTimeMs() : null),
    };
    // A ticket is the user's name at the provider. With the code `old`, its first minute is over. With
    // `reused`, the provider has asked the user nothing.
    const verifyLoginTicket = (name: string, code: string, extraMs = 0) =>
      code === 'old' && extraMs === 0
        ? null
        : {
            company: name.padEnd(32, '0'),
            mail: `${name}@example.com`,
            name,
            displayName: '',
            ...(code === 'reused' && { isSessionReused: true as const }),
          };

    const rules = NEXT_RULES.slice(0, version);
    const services = { clock, sso: { verifyLoginTicket }, ...extras };
    this.#chat = new AdministeredChat(
      ['ann'],
      rules,
      ({ kind }) => this.events.push(kind),
      services,
      firstVersion,
    );
    this.#chat.turnOnEmail();
    this.#chat.turnOnSso();
    this.operate({ kind: 'push', push: 'on', contact: 'mailto:root@example.com' });
    this.operate({ kind: 'address', name: 'ann', mail: 'ann@example.com' });
  }

  get base(): AdministeredChat {
    return this.#chat;
  }

  /** The true time. */
  get nowMs(): number {
    return START_MS + this.#passedMs;
  }

  get machine() {
    return this.#chat.harness.cluster.machine;
  }

  operate(command: OperatorCommand): void {
    const outcome = this.#chat.operate(command);
    if (outcome !== 'ordered') throw new Error(`${command.kind}: ${outcome}`);
  }

  set(name: string, value: string | number): void {
    this.operate({ kind: 'settings', values: [{ name, value: JSON.stringify(value) }] });
  }

  /** Gives ann the one-time password `once`. */
  reset(flags: { revokesAll?: true; removesFactor?: true } = {}): void {
    this.operate({ kind: 'reset', name: 'ann', passwordHash: 'hash of once', forMs: 1e9, ...flags });
  }

  /** Lets time pass. The nodes do no periodic work. */
  wait(ms: number): void {
    this.#passedMs += ms;
    this.#chat.harness.cluster.timeMs += ms;
  }

  /** Lets time pass, and the leader submit what is then due. */
  waitWithUpkeep(ms: number): void {
    this.wait(ms);
    for (const { service } of this.#chat.harness.nodes) {
      service.nodeCommands.recurring.submitDue('every-second');
      this.#chat.harness.settle();
      service.nodeCommands.recurring.submitDue('with-upkeep');
      this.#chat.harness.settle();
    }
  }

  /** Consecutive callers use different nodes. */
  caller(kind: 'device' | 'program' | 'nc' | 'irc' = 'device', clientId?: string, label?: string): Caller {
    this.#clients += 1;
    const id = clientId ?? `${this.#clients}`.padStart(22, 'c');
    const connection = this.#chat.harness.nodes[this.#clients % 2]!.connect(
      kind === 'irc' ? { by: 'irc' } : {},
    );
    if (label !== undefined) connection.send(`agent|${label}`);
    if (kind === 'device') connection.send(`hello|${id}|1|device`);
    if (kind === 'program') connection.send(`hello|${id}|1`);
    return new Caller(connection, id);
  }

  /** A device whose program has this name. */
  device(label?: string, clientId?: string): Caller {
    return this.caller('device', clientId, label);
  }

  /** Sends one line from a new device. */
  attempt(line: string): string {
    return this.caller().ask(line);
  }

  /** The code that ann's phone shows, or will show after so many steps. */
  code(steps = 0, seed = SEED): string {
    return codeAt(this.nowMs + steps * STEP_MS, seed);
  }

  /** Turns ann's factor on, and waits for codes that she has not used. */
  enrol(caller = this.caller()): Caller {
    caller.must(`enrol|${SEED}|${this.code()}|${ANN}`);
    this.wait(2 * STEP_MS);
    return caller;
  }

  /** Requests an email, and returns the ticket of its link. Without a login, that resets ann's password. */
  async emailedTicket(caller = this.caller('nc'), address = 'ann@example.com'): Promise<string> {
    caller.must(`mail|${address}`);
    await new Promise((resolve) => setImmediate(resolve));
    return /eyJ[\w-]+\.[\w-]+/.exec(JSON.stringify(this.#chat.emails.pop()))![0];
  }

  opensFiles({ clientId }: Caller): boolean {
    return this.machine.files().loggedInClients(1).includes(clientKeyOf(clientId));
  }

  pushesTo(browser: string): boolean {
    return this.machine
      .integrations()
      .subscriptions(1 as never)
      .some(({ address }) => address.endsWith(`/${browser}`));
  }
}
