import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { RULES, type Rules } from '../../../src/chat/versions.ts';
import { AccountMail, type Email, type MailParts } from '../../../src/transport/mail/mail.ts';
import type { Reporter } from '../../../src/transport/pipe/reports.ts';
import { PipeHarness } from './pipe-harness.ts';
import type { PipeContext } from '../../../src/transport/pipe/pipe-context.ts';

export const APP_PASSWORD = 'a-code-that-nobody-can-guess';
export const SITE = 'https://chat.example.com';

/**
 * A chat on two simulated nodes, whose users all have the password `secret`. Their login lines are
 * `0|ann123|secret`. A single sign-on's ticket is the user's name.
 */
export class AdministeredChat {
  readonly harness: PipeHarness;
  readonly emails: Email[] = [];
  readonly accountMail: AccountMail;
  readonly #connections = new Map<string, ReturnType<PipeHarness['connect']>>();

  constructor(
    names: readonly string[],
    rules: readonly Rules[] = RULES,
    report?: Reporter,
    services: Partial<PipeContext> = {},
    firstVersion = rules.length,
  ) {
    this.accountMail = this.newAccountMail();

    const sso = {
      verifyLoginTicket: (name: string) => ({
        company: name.padEnd(32, '0'),
        mail: '',
        name,
        displayName: '',
      }),
    };

    const extras = { accountMail: this.accountMail, sso, ...services };
    this.harness = new PipeHarness(
      { freeGuesses: Infinity },
      {},
      rules,
      report,
      undefined,
      extras,
      undefined,
      firstVersion,
    );
    for (const name of names) this.open(name, `1|${name}|secret`);
  }

  /** The email service of one node. By default, its mail server accepts everything into `emails`. */
  newAccountMail(parts: Partial<MailParts> = {}): AccountMail {
    const views = () => this.harness.cluster.machine;
    return new AccountMail({
      views: { people: () => views().people(), credentialById: (id) => views().credentialById(id) },
      server: () => views().people().mailServer ?? null,
      key: () => 'a key of all nodes',
      site: () => SITE,
      mailer: {
        send: async (_server, email, options) => {
          if (options?.claim !== undefined && !(await options.claim()))
            throw new Error('canceled before sending');
          this.emails.push(email);
        },
      },
      nowMs: () => 1.7e12,
      warn: (why) => {
        throw new Error(why);
      },
      ...parts,
    });
  }

  /** Gives the user a new connection, and returns the reply to its first line. */
  open(name: string, line = `0|${name}123|secret`): string {
    this.#connections.set(name, this.harness.connect());
    return this.type(name, line);
  }

  /** Types the lines, and returns the last line of the last reply. */
  type(name: string, ...lines: readonly string[]): string {
    return lines.map((line) => this.list(name, line).at(-1) ?? '').at(-1) ?? '';
  }

  /** Types a line, and returns its whole reply. */
  list(name: string, line: string): readonly string[] {
    const connection = this.#connections.get(name)!;
    connection.read();
    return connection.send(line);
  }

  /** Runs an operator command. Returns `ordered` for success, and otherwise the reason. */
  operate(command: OperatorCommand): string {
    let result: ChatResult | undefined;
    this.harness.n1.service.nodeCommands.operate('root', command, (_outcome, it) => (result = it));
    this.harness.settle();
    return result?.kind === 'refused' ? result.why : `${result?.kind}`;
  }

  /** Configures a mail server. Sent emails collect in `emails`. */
  turnOnEmail(): void {
    const server = { server: 'smtp://mail.example.com', from: 'chat@example.com', user: '', password: '' };
    this.operate({ kind: 'mail', mail: 'on', ...server });
  }

  /** Configures a provider for single sign-on, or removes it with `off`. */
  turnOnSso(login: 'on' | 'off' = 'on', only = 'groups=chat'): void {
    const provider = { issuer: 'https://login.example.com', client: 'chat', secret: 's', name: 'Example' };
    this.operate({ kind: 'login', login, ...provider, only, mail: 'verified', days: 30 });
  }
}
