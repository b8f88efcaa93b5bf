/*
 * Sends one email over SMTP (`Mailer`), and classifies a failure as final, temporary or in doubt
 * (`failureOf`). Queuing and retries are up to the caller.
 */

import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { Readable } from 'node:stream';
import type SMTPConnection from 'nodemailer/lib/smtp-connection';
import type { MailServer } from '../../chat/state/login-and-mail.ts';
import { isLoopback } from '../../config/ip-address.ts';

/** A plain-text email. */
export interface Email {
  readonly to: string;
  readonly subject: string;
  readonly text: string;
  /** For the Message-ID. Retries keep it, so that mail programs can hide duplicates. */
  readonly id?: string;
  /** The unsubscribe URL. */
  readonly unsubscribeUrl?: string;
}

export interface SendOptions {
  /** Runs when the server has accepted the recipient and waits for the text. False cancels the email. */
  readonly claim?: () => Promise<boolean>;
  /**
   * One timeout for the whole exchange, for a caller who waits for the result. Without it, the steps before
   * the text and the reply to the text each have a long timeout of their own.
   */
  readonly withinMs?: number;
}

/** The connect timeout for each IP address of the server except the last. */
const CONNECT_ATTEMPT_MS = 2_000;
/**
 * The timeout from connecting until the server accepts DATA. It is long because servers delay their greeting,
 * and verify recipients elsewhere.
 */
const ENVELOPE_TIMEOUT_MS = 120_000;
/** The timeout for the reply to the text, which may pass a spam filter first (RFC 5321 §4.5.3.2.6). */
const DATA_REPLY_TIMEOUT_MS = 600_000;
/** The timeout of `check`. The `doctor` command waits a little longer than this. */
export const CHECK_MS = 25_000;

/** Submits emails to the operator's mail server. */
export class Mailer {
  readonly #ca: string | undefined;
  readonly #site: () => string | null;
  readonly #teamName: () => string;

  /**
   * @param ca the authority of the server's certificate, in tests.
   * @param site this node's `publicUrl`.
   * @param teamName the team's name, or an empty text. Every email has it as its sender and in its subject.
   */
  constructor(ca?: string, site: () => string | null = () => null, teamName: () => string = () => '') {
    this.#ca = ca;
    this.#site = site;
    this.#teamName = teamName;
  }

  /** Resolves when the server has accepted the email. `failureOf` classifies the error. */
  async send(server: MailServer, email: Email, { claim, withinMs }: SendOptions = {}): Promise<void> {
    const message = await compose(server.from, this.#teamName(), email);

    // `failureOf` needs to know whether an error came after the text had left.
    let isTransmitted = false;
    await this.#withSmtpSession(server, withinMs ?? ENVELOPE_TIMEOUT_MS, (smtp, done, setDeadline) => {
      // The library starts to read this stream when the server has accepted DATA.
      async function* text(): AsyncGenerator<Buffer> {
        if ((await claim?.()) === false) throw new Error('canceled before sending');
        if (withinMs === undefined) setDeadline(DATA_REPLY_TIMEOUT_MS);
        isTransmitted = true;
        yield message;
      }
      smtp.send({ from: server.from, to: [email.to] }, Readable.from(text()), done);
    }).catch((error: Error) => {
      throw Object.assign(error, { isTransmitted });
    });
  }

  /** Resolves if the server accepts the connection and the password. */
  check(server: MailServer): Promise<void> {
    return this.#withSmtpSession(server, CHECK_MS, (_smtp, done) => done());
  }

  /**
   * Connects, logs in, and runs `action`, which ends the session by calling `done`. The session fails after
   * `withinMs`, unless `action` restarts that timer with `setDeadline`.
   */
  async #withSmtpSession(server: MailServer, withinMs: number, action: SmtpAction): Promise<void> {
    // Loaded on demand, because most nodes never need it.
    const { default: Connection } = await import('nodemailer/lib/smtp-connection');

    // Unlike the library, Node resolves names as other programs on the machine do.
    const { host, port, secure } = endpointOf(server);
    const socket = connect({
      host,
      port,
      autoSelectFamily: true,
      autoSelectFamilyAttemptTimeout: CONNECT_ATTEMPT_MS,
    });

    let timer: NodeJS.Timeout | undefined;
    let smtp: SMTPConnection | undefined;
    try {
      // The first call of `done` ends the exchange, whether it comes from `action`, an error or the deadline.
      await new Promise<void>((resolve, reject) => {
        const done: Done = (error) => (error ? reject(firstCause(error)) : resolve());
        const setDeadline = (ms: number): void => {
          clearTimeout(timer);
          if (!socket.destroyed)
            timer = setTimeout(() => done(new Error(`no response for ${ms / 1_000} s`)), ms).unref();
        };

        setDeadline(withinMs);
        socket.on('error', done).once('connect', () => {
          const session = new Connection(this.#sessionOptions(server, socket, host, secure));
          smtp = session;
          session.on('error', done);
          greetAndLogIn(session, server, (error) =>
            error ? done(error) : action(session, done, setDeadline),
          );
        });
      });

      // Servers log a connection that ends without QUIT as lost.
      smtp?.quit();
      await once(socket, 'close', { signal: AbortSignal.timeout(QUIT_MS) }).catch(() => undefined);
    } finally {
      clearTimeout(timer);
      smtp?.close();
      socket.destroy();
    }
  }

  /** The library's options for a session over a connected socket. */
  #sessionOptions(
    { from, user }: MailServer,
    socket: Socket,
    host: string,
    secure: boolean,
  ): SMTPConnection.Options {
    const isLocal = isLoopback(socket.remoteAddress ?? '');
    return {
      connection: socket,
      host,
      secure,
      name: greetingName(this.#site(), from),
      // Passwords and emails never cross a network unencrypted.
      requireTLS: !isLocal,
      greetingTimeout: ENVELOPE_TIMEOUT_MS,
      socketTimeout: 2 * DATA_REPLY_TIMEOUT_MS,
      tls: {
        // A local server without a login may have any certificate, because Debian installs Postfix with a
        // self-signed one.
        rejectUnauthorized: !isLocal || user !== '',
        ...(isIP(host) === 0 && { servername: host }),
        ...(this.#ca !== undefined && { ca: this.#ca }),
      },
    };
  }
}

/** Ends a step, with an error if it failed. */
type Done = (error?: Error | null) => void;

/** What to do in a session once it is logged in. */
type SmtpAction = (smtp: SMTPConnection, done: Done, setDeadline: (ms: number) => void) => void;

/**
 * Parses the server's URL. With `smtps:`, the connection is `secure`, which means TLS from its first byte.
 */
function endpointOf({ server }: MailServer): { host: string; port: number; secure: boolean } {
  const { protocol, hostname, port } = new URL(server);
  const secure = protocol === 'smtps:';
  const defaultPort = secure ? 465 : 587;
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) || defaultPort, secure };
}

/** Begins a session. It logs in only if a user is configured, and the server offers that. */
function greetAndLogIn(session: SMTPConnection, { user, password }: MailServer, done: Done): void {
  session.connect((error) => {
    if (error || user === '' || !session.allowsAuth) done(error);
    else session.login({ user, pass: password }, done);
  });
}

const QUIT_MS = 1_000;

/**
 * Unwraps the `AggregateError` that Node throws when all addresses of a name fail, because it has no message
 * of its own.
 */
const firstCause = (error: Error): Error =>
  error instanceof AggregateError ? ((error.errors[0] as Error | undefined) ?? error) : error;

const domainOf = (address: string): string => address.slice(address.lastIndexOf('@') + 1);

/** The name in EHLO. Relays reject names that are not fully qualified, such as those of containers. */
function greetingName(site: string | null, from: string): string {
  const host = site === null ? '' : new URL(site).hostname;
  return host.includes('.') && isIP(host) === 0 ? host : domainOf(from);
}

/** The library quotes or encodes the sender's name and the subject, so neither can add a header. */
async function compose(from: string, teamName: string, email: Email): Promise<Buffer> {
  const { to, subject, text, id, unsubscribeUrl } = email;
  const { default: Composer } = await import('nodemailer/lib/mail-composer');

  const headers = {
    // Suppresses out-of-office replies.
    'Auto-Submitted': 'auto-generated',
    ...(unsubscribeUrl !== undefined && { 'List-Unsubscribe': `<${unsubscribeUrl}>` }),
    // One-click unsubscribe requires HTTPS (RFC 8058 §3.1).
    ...(unsubscribeUrl?.startsWith('https:') === true && {
      'List-Unsubscribe-Post': 'List-Unsubscribe=One-Click',
    }),
  };

  return new Composer({
    from: { name: teamName || 'Conclave', address: from },
    to: { name: '', address: to },
    ...(id !== undefined && { messageId: `<${id}@${domainOf(from)}>` }),
    subject: teamName === '' ? subject : `[${teamName}] ${subject}`,
    text,
    headers,
    disableFileAccess: true,
    disableUrlAccess: true,
  })
    .compile()
    .build();
}

interface SmtpError extends Error {
  readonly responseCode?: number;
  readonly response?: string;
  /** The command that failed. */
  readonly command?: string;
  readonly code?: string;
  /** The text of the email was written to the socket. */
  readonly isTransmitted?: boolean;
}

/**
 * `final`: the server will never accept this email, but may accept others. `temporary`: it may accept it
 * later, perhaps after an operator has fixed a setting. `in-doubt`: it got the text and did not reply, so it
 * may deliver the email.
 */
export type Failure = 'final' | 'temporary' | 'in-doubt';

/**
 * Matches the enhanced status codes (RFC 3463) that make a failure final. They concern the recipient's
 * address (5.1.x) or mailbox (5.2.x), or the email's size (5.3.4) or content (5.6.x). 5.1.7 and 5.1.8 are
 * excluded, because they concern the sender.
 */
const FINAL_CODE = /^5\.(?:1\.(?![78]$)\d+|2\.\d+|3\.4|6\.\d+)$/;
/**
 * Matches replies that blame the sender, which an operator can fix, even if their code looks final. Postfix
 * rejects an unknown sender with 5.1.0, Exchange a forbidden one with 5.2.x, and Amazon SES an unverified one
 * after DATA.
 */
const SENDER_PROBLEM = /sender|SendAs|not verified|not allowed to send|sending (?:paused|suspended)/i;
/**
 * Matches the limits for sending or receiving that pass with time, even if their code looks final. Exchange
 * reports the sender's daily limit with 5.1.90 or 5.2.2, and Gmail a recipient's rate with 5.2.1.
 */
const PASSING_LIMIT =
  /(?:daily|hourly|sending|submission|receive) (?:\w+ )?(?:quota|limit)|rate limit|at a rate|too quickly|throttl/i;
/**
 * Matches Exchange's failures to submit an email from the sender's mailbox, which may be full, over its quota
 * or blocked. Their code is 5.2.x, as for a recipient's mailbox. The exceptions concern only this email.
 */
const SENDER_MAILBOX_PROBLEM =
  /STOREDRV\.Submission\.Exception:(?!InvalidRecipients|MessageSubmissionExceeded|CorruptData)/i;
/**
 * Matches replies that blame a server policy and not the recipient. Exim sends no enhanced codes, so only the
 * text shows that.
 */
const POLICY_PROBLEM = /relay|auth|helo|ehlo|encrypt|tls|limit|too many|block|listed|prohibit|policy/i;

/** Whether the server has replied to this email's recipient or text. Other emails may then still succeed. */
export const isAboutEmail = ({ command }: SmtpError): boolean => command === 'RCPT TO' || command === 'DATA';

/**
 * Classifies an error of `Mailer.send`. A failure is final only if it concerns this recipient or this email.
 */
export function failureOf(error: Error): Failure {
  const { responseCode = 0, response = error.message, command, code, isTransmitted }: SmtpError = error;

  // The server sent no reply. `EENVELOPE` from `API` means that the library itself rejected an address.
  if (responseCode === 0) {
    if (isTransmitted === true) return 'in-doubt';
    return code === 'EENVELOPE' && command === 'API' ? 'final' : 'temporary';
  }

  // A 4xx reply asks for a retry. A failure of the greeting, login or sender is not about this email.
  const isAboutSession = command !== undefined && !isAboutEmail(error);
  if (responseCode < 500 || isAboutSession) return 'temporary';

  // A 5xx reply to the recipient or the text. Its enhanced code decides, or without one its wording.
  const reply = response.slice(0, 1_000);
  // Ignore addresses and URLs, because they may contain any of the keywords.
  const words = reply
    .split(/\s/)
    .filter((word) => !/@|:\/\//.test(word))
    .join(' ');

  // In `550 5.1.1 No such user`, the enhanced code is `5.1.1`.
  const enhanced = /^\d{3}[ -]#?([45]\.\d{1,3}\.\d{1,3})\b/.exec(reply)?.[1];
  const isFinal =
    enhanced === undefined ? responseCode >= 550 && !POLICY_PROBLEM.test(words) : FINAL_CODE.test(enhanced);
  const mayPass = [SENDER_PROBLEM, SENDER_MAILBOX_PROBLEM, PASSING_LIMIT].some((it) => it.test(words));
  return isFinal && !mayPass ? 'final' : 'temporary';
}
