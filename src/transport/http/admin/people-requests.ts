/*
 * What the operators' routes that change accounts, rooms and settings have in common. A change is an operator
 * command, which goes through the Raft log.
 * "The rules" are the versioned code that decides commands. A command is refused until the cluster runs its
 * `sinceVersion` of them.
 */

import type { Readable } from 'node:stream';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { runOperatorCommand } from '../../../chat/commands/administration/run-operator-command.ts';
import { OPERATOR_COMMANDS, type OperatorCommand } from '../../../chat/operator/index.ts';
import type { DeclaredOperatorCommand } from '../../../chat/operator/operator-command.ts';
import { addressesIn } from '../../../chat/text/mail-addresses.ts';
import type { ChatResult } from '../../../chat/state/result.ts';
import type { WebhookSummary } from '../../../chat/views/people-views.ts';
import { withCallbackTimeout } from '../../callback-timeouts.ts';
import { invitationEmail } from '../../mail/invitation-email.ts';
import { ADMIN_TIMEOUT_MS, withKeepAlive } from '../timeouts.ts';
import { badRequest } from './admin-bodies.ts';
import { NO_MAJORITY, OUTCOME_UNKNOWN, refusalOf, send, type AdminReply } from './admin-replies.ts';
import type { AdminSource, OperatorDone, PeopleSource } from './admin-source.ts';
import { BUG_REFUSAL, markSubmitted, refuseOnException } from '../route-exceptions.ts';

/** A success response, with a message for people and details for programs. */
export interface PeopleDone {
  readonly code: 'done';
  readonly message: string;
  /** A new password or code, which is shown only once. */
  readonly secret?: string;
  readonly count?: number;
  /** After a ban, a deletion or `make-guest`, the lines of `message` about invitations, if it has any. */
  readonly invitationNotes?: readonly string[];
}

export const done = (message: string, more: Omit<PeopleDone, 'code' | 'message'> = {}): PeopleDone => ({
  code: 'done',
  message,
  ...more,
});

/** The result of a successful operator command. `ordered` is its stored kind. */
export type CommandResult = Extract<ChatResult, { readonly kind: 'ordered' }>;

const RULES_TOO_OLD: AdminReply = {
  code: 'refused',
  needsUpgrade: true,
  message:
    'The cluster cannot do this yet. If it has just started, try again in a moment. After an update, run npx --no conclave upgrade once all nodes run this version.',
};

/** Validates operators' requests about users, and submits them as operator commands. */
export class PeopleRequests {
  readonly #source: PeopleSource;
  readonly #admin: Pick<AdminSource, 'logRequest'>;

  constructor(source: PeopleSource, admin: Pick<AdminSource, 'logRequest'>) {
    this.#source = source;
    this.#admin = admin;
  }

  /**
   * Validates the body, submits the operator command that `buildCommand` returns, and responds with the
   * result of `respondWith` or with a refusal.
   */
  async handleCommand<Body>(
    request: FastifyRequest,
    reply: FastifyReply,
    schema: z.ZodType<Body>,
    buildCommand: (body: Body) => OperatorCommand | Promise<OperatorCommand>,
    respondWith: (result: CommandResult, body: Body) => PeopleDone | Promise<PeopleDone | Readable>,
  ): Promise<FastifyReply> {
    refuseOnException(request);
    const body = schema.safeParse(request.body ?? {});
    if (!body.success) {
      send(reply, badRequest(body.error));
      return reply;
    }

    const { operator } = request;
    this.#admin.logRequest(operator, `${request.method} ${request.url}`);
    const command = await buildCommand(body.data);

    // The declaration has the version of the rules that the command needs, and may have a check that refuses
    // it before it is submitted. `views.rules` is the cluster's version.
    const { validate: validateCommand, sinceVersion }: DeclaredOperatorCommand =
      OPERATOR_COMMANDS[command.kind];
    const views = this.#source.views();
    const usesNewerField = runOperatorCommand.extensions.some(
      (it) => it.sinceVersion > views.rules && it.isUsedBy({ kind: 'operate', operator, command }),
    );
    if (sinceVersion > views.rules || usesNewerField) {
      send(reply, RULES_TOO_OLD);
      return reply;
    }

    const problem = validateCommand?.(command as never, views) ?? null;
    const result: CommandResult | AdminReply =
      problem === null
        ? await withKeepAlive(reply, () => this.submit(operator, command, request))
        : { code: 'refused', message: `Nothing was done: ${problem}.` };

    // A result with a `code` is an error reply.
    if ('code' in result) send(reply, result);
    else void reply.code(200).send(await respondWith(result, body.data));
    return reply;
  }

  /**
   * Returns the webhooks that an account created. Its user knows their secret codes, which matters when the
   * account is closed.
   */
  webhooksOf(name: string): readonly WebhookSummary[] {
    return this.#source.views().webhooksBy(name);
  }

  /**
   * Emails an invitation to the addresses in `to`. Without a `link` to a chat page, the email's text is the
   * operator's `message`.
   * @returns text to append to that message.
   */
  emailInvitation(
    { to = '', days }: { readonly to?: string; readonly days: number },
    link: string | null,
    message: string,
  ): string {
    const addresses = addressesIn(to);
    if (addresses.length === 0) return '';

    const { teamName } = this.#source.views();
    const { subject, text } =
      link === null
        ? { subject: 'An invitation to the chat', text: message }
        : invitationEmail(to, { sender: null, days, link, teamName });

    const outcomes = addresses.map((address) => this.#source.mail?.(address, subject, text) ?? 'off');
    if (outcomes.includes('off'))
      return '\nIt was not emailed, because no mail server is configured. Set one with npx --no conclave email setup.';

    const queued = addresses.filter((_, i) => outcomes[i] === 'sent').join(', ');
    const dropped = addresses.filter((_, i) => outcomes[i] !== 'sent').join(', ');
    return (
      (queued && `\nIt is on its way to ${queued}. If it does not arrive, send it yourself.`) +
      (dropped &&
        `\nIt was not emailed to ${dropped}, because too many emails are waiting. Send it yourself.`)
    );
  }

  /** Submits an operator command, and returns its result or an error reply. */
  async submit(
    operator: string,
    command: OperatorCommand,
    request?: FastifyRequest,
  ): Promise<CommandResult | AdminReply> {
    const { timeoutMs = ADMIN_TIMEOUT_MS }: DeclaredOperatorCommand = OPERATOR_COMMANDS[command.kind];
    const [outcome, result] = await withCallbackTimeout<Parameters<OperatorDone>>(
      timeoutMs,
      ['in-doubt'],
      (callback) => {
        this.#source.operate(operator, command, (...answer) => callback(answer));
        if (request !== undefined) markSubmitted(request);
      },
    );

    // The outcome says whether the cluster ran the command, and the result whether the chat accepted it.
    if (outcome === 'threw') return { code: 'bad-request', message: BUG_REFUSAL };
    if (outcome === 'refused') return NO_MAJORITY;
    if (outcome === 'in-doubt' || result === undefined) return OUTCOME_UNKNOWN;
    return result.kind === 'ordered' ? result : refusalOf(result);
  }
}
