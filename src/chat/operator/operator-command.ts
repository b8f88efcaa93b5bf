/*
 * How operator commands are declared, and helpers that the declarations share. An operator of the cluster
 * runs such a command on the command line, or over HTTP. The node turns its parameters into log fields
 * (`toFields`), every replica runs its rule (`decide`), and the node formats the result (`formatReply`). See
 * `ban.ts` for an example.
 */

import { conclaveCommand } from '../../base/shell-command.ts';
import { changeNothing, refuse, type Decision, type CommandSource } from '../rules/command.ts';
import type { Codecs, ValuesOf } from '../schema/group.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { findAccount, type AuditKind } from '../state/people.ts';
import { idOfName } from '../text/account-ids.ts';
import type { OwnedRooms, PeopleViews } from '../views/people-views.ts';
import type { Account } from '../state/records.ts';
import { VERSION_WITH, type Feature } from '../version-table.ts';
import { isBuiltIn } from '../state/posting-bots.ts';

/** The outcome of a successful operator command. It is recorded in the audit log. */
export interface OperatorOutcome {
  /** The account or other thing that the command changed. */
  readonly subject: string;
  readonly changes: readonly Change[];
  /** Details for the audit entry. */
  readonly note?: string;
  /** How many items the command affected. */
  readonly count?: number;
  /** The name of the room to which the command has invited a guest. */
  readonly guestRoom?: string | undefined;
}

/**
 * A parameter of an operator command. It is passed in the HTTP body, or on the command line as an argument or
 * option.
 */
export interface Parameter<Value> {
  /**
   * How the value is parsed. `note` is any text, `word` is one of `words`, and `addresses` is a list of email
   * addresses. A `hook-code` replaces the secret that the node would generate. A `room` is a name that may be
   * missing, but not empty.
   */
  readonly type:
    'new-name' | 'note' | 'addresses' | 'number' | 'word' | 'time' | 'secret' | 'hook-code' | 'flag' | 'room';
  /** The default value. */
  readonly defaultValue?: Value;
  /** The highest value of a number. */
  readonly max?: number;
  /** The allowed values, if the type is `word`. */
  readonly words?: readonly Value[];
  /** The help text on the command line. */
  readonly description: string;
  /** The name shown on the command line, if it differs from the key. */
  readonly displayName?: string;
  /** Set if a feature above the floor adds it to an older command. It is offered once that is released. */
  readonly feature?: Feature;
}

/** A valid name for a new account. */
export const newName: Parameter<string> = { type: 'new-name', description: '' };
/** An optional text. Defaults to the empty text. */
export const optionalText = (description: string): Parameter<string> => ({
  type: 'note',
  defaultValue: '',
  description,
});
/** An option without a value. The key `revokeAll` becomes `--revoke-all`. */
export const optionalFlag = (description: string): Parameter<boolean> => ({
  type: 'flag',
  defaultValue: false,
  description,
});
/** A required text. */
export const requiredText = (description: string): Parameter<string> => ({ type: 'note', description });
/**
 * A secret for another service. `conclave` reads it from a file, because other users can see command
 * lines.
 */
export const secretInFile = (description: string): Parameter<string> => ({
  type: 'secret',
  defaultValue: '',
  description,
});
/** A whole number from 1 to `max`. */
export const number = (max: number, defaultValue: number, description: string): Parameter<number> => ({
  type: 'number',
  max,
  defaultValue,
  description,
});
/** A date or time, in wall-clock milliseconds. Defaults to 0. */
export const time = (description: string): Parameter<number> => ({
  type: 'time',
  defaultValue: 0,
  description,
});
export const oneOfWords = <const Word extends string>(
  words: readonly Word[],
  description: string,
): Parameter<Word> => ({ type: 'word', words, description });

type ParameterTable = Readonly<Record<string, Parameter<never> | Parameter<unknown>>>;

/** The parameter names in a path such as `/people/:name/ban`. */
type PathParameters<Path extends string> = Path extends `${string}:${infer Part}/${infer Rest}`
  ? Part | PathParameters<Rest>
  : Path extends `${string}:${infer Part}`
    ? Part
    : never;

/** The values passed to an operator command, from its path and its declared parameters. */
type ArgumentsOf<Path extends string, Params> = {
  readonly [Part in PathParameters<Path>]: Part extends 'number' ? number : string;
} & {
  readonly [Name in keyof Params]: Params[Name] extends Parameter<infer Value> ? Value : never;
};

/**
 * The declaration of an operator command. It defines the log encoding, the rule, the HTTP route and the
 * command line.
 */
interface OperatorCommandSpec<F extends Codecs, Path extends string, Params extends ParameterTable> {
  /** The fields in the log, in their order there. */
  readonly fields: F;
  /**
   * The rule, which every replica runs. `operator` is the operator's name. It returns a `Decision` for a
   * refusal, which gets no audit entry.
   */
  readonly decide: (
    state: ChatState,
    command: ValuesOf<F>,
    source: CommandSource,
    operator: string,
  ) => OperatorOutcome | Decision<never>;

  /**
   * The version of the rules that introduced the command. Defaults to the first with operator commands.
   * Operators are not offered the command before that version is released.
   */
  readonly sinceVersion?: number;
  /** The HTTP method of the command's route. */
  readonly method: 'POST' | 'DELETE';
  /** The HTTP route. A parameter named `:number` is a whole number from 1, and any other is a text. */
  readonly path: Path;
  /**
   * The noun, verb and arguments on the command line. Parameters that are not named here become options.
   * Empty if the command has a subcommand and route of its own.
   */
  readonly usage: string;
  /**
   * Adds the verbs `on` and `off`, with these help texts. Each runs the command with its own word as the
   * first argument, so `sso off` is like `sso setup off`. They have the command's options only if `usage` has
   * no verb.
   */
  readonly switches?: { readonly on: string; readonly off: string };
  /** The help text on the command line. */
  readonly help: string;
  /** The parameters, by name. Those in `path` need no declaration. */
  readonly parameters?: Params;
  /** The kind of secret that the node generates. It is shown once, and only its hash is stored. */
  readonly secret?: 'password' | 'code' | 'hook' | 'app';
  /** The timeout, for a command that takes longer than a few seconds. */
  readonly timeoutMs?: number;
  /** Whether the response includes `count`, for scripts. */
  readonly returnsCount?: true;
  /**
   * Checks the command before the node submits it, for input that released rules wrongly accept. Returns the
   * reason as the end of a sentence, or null.
   */
  readonly validate?: (command: ValuesOf<F>, views: PeopleViews) => string | null;
  /** Builds the log fields from the parameters. `secretHash` is the hash of the generated secret. */
  readonly toFields: (args: ArgumentsOf<Path, Params>, secretHash: string) => ValuesOf<F>;
  /** Builds the message for the operator. `page` is the web page's URL, if there is one. */
  readonly formatReply: (
    done: {
      readonly subject: string;
      readonly count: number;
      readonly secret: string;
      readonly page: string | null;
      /** The distinct URLs of the page on all nodes. */
      readonly pages: readonly string[];
      /** The webhooks that the affected user has created. */
      readonly webhooks: readonly { readonly room: string; readonly name: string }[];
      /** The rooms that a banned or deleted user owned, with their present owners. */
      readonly ownedRooms: OwnedRooms;
      /** The stored name of the single sign-on provider. Undefined while single sign-on is off. */
      readonly provider: string | undefined;
    },
    args: ArgumentsOf<Path, Params>,
  ) => string;
}

/**
 * A declared operator command. Its argument types are erased, so that different commands fit in one table.
 */
export interface DeclaredOperatorCommand<
  Kind extends AuditKind = AuditKind,
  F extends Codecs = Codecs,
> extends Omit<
  OperatorCommandSpec<F, string, ParameterTable>,
  'decide' | 'toFields' | 'formatReply' | 'fields' | 'validate' | 'sinceVersion'
> {
  readonly kind: Kind;
  readonly sinceVersion: number;
  readonly fields: F;
  readonly decide: (
    state: ChatState,
    command: never,
    source: CommandSource,
    operator: string,
  ) => OperatorOutcome | Decision<never>;
  readonly validate?: (command: never, views: PeopleViews) => string | null;
  readonly toFields: (args: never, secretHash: string) => ValuesOf<F>;
  readonly formatReply: (done: never, args: never) => string;
}

/** Declares an operator command. */
export const defineOperatorCommand = <
  const Kind extends AuditKind,
  F extends Codecs,
  const Path extends string,
  Params extends ParameterTable,
>(
  kind: Kind,
  declared: OperatorCommandSpec<F, Path, Params>,
): DeclaredOperatorCommand<Kind, F> => ({ kind, sinceVersion: VERSION_WITH.operatorCommands, ...declared });

/**
 * Wraps the rule of an operator command that names an account, and refuses the command if the account does
 * not exist.
 */
export const withAccount =
  <Body extends { readonly name: string }>(
    decide: (
      state: ChatState,
      account: Readonly<Account>,
      command: Body,
      source: CommandSource,
    ) => Omit<OperatorOutcome, 'subject'> | Decision<never>,
  ) =>
  (state: ChatState, command: Body, source: CommandSource): OperatorOutcome | Decision<never> => {
    const account = findAccount(state, command.name);
    if (account === undefined) return refuse('no-person', command.name);
    if (isBuiltIn(state, account.index)) return refuse('built-in-account', account.name);

    // A refusal keeps its `result`, by which the caller recognizes it. The added `subject` is then ignored.
    return { subject: account.name, ...decide(state, account, command, source) };
  };

/** Converts the decision of a user's command to the outcome of an operator command. */
export const toOperatorOutcome = (
  { result, changes }: Decision,
  subject: string,
  note: string,
): OperatorOutcome | Decision<never> =>
  result.kind === 'done' ? { subject, changes, note } : changeNothing(result);

/** A reminder about the webhooks of a person who leaves but still knows their codes. */
export const webhookReminder = (
  subject: string,
  webhooks: readonly { readonly room: string; readonly name: string }[],
): string =>
  webhooks.length === 0
    ? ''
    : `\n${subject} knows the URLs of webhooks that still work. Change each URL, then update the programs that use it:` +
      // One command changes the URL for all rooms of a webhook.
      // The map keeps one entry for each name.
      [...new Map(webhooks.map((it) => [it.name, it])).values()]
        .map(({ room, name }) => `\n  ${conclaveCommand('webhooks create', [room.slice(1), name])}`)
        .join('');

/** Lists the rooms below a heading, each with the text that `describe` returns. Empty if there are none. */
export function listOwnedRooms(
  heading: string,
  { count, first }: OwnedRooms,
  describe: (room: OwnedRooms['first'][number]) => string,
): string {
  if (count === 0) return '';
  const more = count > first.length ? [`and ${count - first.length} more: npx --no conclave rooms list`] : [];
  return `\n${[heading, ...first.map(describe), ...more].join('\n  ')}`;
}

/**
 * The instructions for using a one-time password. The example is a login line, in which the account ID is the
 * name followed by `123`.
 */
export const passwordInstructions = (name: string, secret: string, days: number): string =>
  `One-time password for ${name}, valid for ${days} days: ${secret}. With nc: 0|${idOfName(name)}|${secret}|NEW PASSWORD`;

/** How many days a one-time password is valid. */
export const passwordDays = number(365, 7, 'how many days the one-time password is valid');
