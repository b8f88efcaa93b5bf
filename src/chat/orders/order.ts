import { changeNothing, refuse, type Decision, type Origin } from '../decide/command.ts';
import type { Codecs, ValuesOf } from '../declare/group.ts';
import type { Change } from '../state/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { accountCalled, type DeedKind } from '../state/people.ts';
import type { PeopleViews } from '../views/people-views.ts';
import type { Account } from '../state/records.ts';

/** What an order did. It is noted in the journal. */
export interface Deed {
  /** The account that it was about, or what else it changed. */
  readonly subject: string;
  readonly changes: readonly Change[];
  readonly note?: string;
  /** How many, where it was about several. */
  readonly count?: number;
}

/** A value that an operator gives with an order: over HTTP in the body, and to `conclave people` as an argument or option. */
export interface Given<Value> {
  readonly type: 'new-name' | 'note' | 'addresses' | 'number' | 'word' | 'time' | 'secret';
  /** Taken if none is given. */
  readonly usual?: Value;
  /** The highest value of a number. */
  readonly most?: number;
  readonly words?: readonly Value[];
  /** What `conclave people` says of it. */
  readonly about: string;
  /** What `conclave people` calls it, if not by its name. */
  readonly called?: string;
}

/** The name of an account that there may be. */
export const newName: Given<string> = { type: 'new-name', about: '' };
export const note = (about: string): Given<string> => ({ type: 'note', usual: '', about });
/** A text that must be given. */
export const words = (about: string): Given<string> => ({ type: 'note', about });
/** A secret of another program. `conclave people` reads it from a file, as command lines are seen by others. */
export const secretInFile = (about: string): Given<string> => ({ type: 'secret', usual: '', about });
/** A whole number from 1 to `most`. */
export const number = (most: number, usual: number, about: string): Given<number> => ({
  type: 'number',
  most,
  usual,
  about,
});
/** A day or time, in milliseconds as it is shown to people; 0: none was given. */
export const time = (about: string): Given<number> => ({ type: 'time', usual: 0, about });
export const oneOfWords = <const Word extends string>(
  words: readonly Word[],
  about: string,
): Given<Word> => ({ type: 'word', words, about });

type Givens = Readonly<Record<string, Given<never> | Given<unknown>>>;

/** Parts of a path such as `/people/:name/ban`. */
type PartsOf<Path extends string> = Path extends `${string}:${infer Part}/${infer Rest}`
  ? Part | PartsOf<Rest>
  : Path extends `${string}:${infer Part}`
    ? Part
    : never;

type GivenTo<Path extends string, G> = { readonly [Part in PartsOf<Path>]: string } & {
  readonly [Name in keyof G]: G[Name] extends Given<infer Value> ? Value : never;
};

interface Declared<F extends Codecs, Path extends string, G extends Givens> {
  /** The fields in the log, in their order there. */
  readonly fields: F;
  readonly decide: (state: ChatState, order: ValuesOf<F>, from: Origin, by: string) => Deed | Decision<never>;

  /** The version of the rules that began with it, if that was not the one that began with orders. Operators are not offered it before its release. */
  readonly since?: number;
  readonly method: 'POST' | 'DELETE';
  /** Over HTTP. */
  readonly path: Path;
  /** As it is given to `conclave people`. What is given and not named here is an option. Empty: it has a command and a route of its own. */
  readonly words: string;
  /** What `conclave people` says of it. */
  readonly help: string;
  readonly given?: G;
  /** The node makes a secret, shows it once, and stores only what this names. */
  readonly secret?: 'password' | 'code' | 'hook';
  /** How long it may take, if that is more than seconds. */
  readonly withinMs?: number;
  /** The answer has `count` in it, for programs. */
  readonly counts?: true;
  /** Why a node does not submit it, as the end of a sentence; null: it does. For what released rules take, and should not. */
  readonly objection?: (order: ValuesOf<F>, views: PeopleViews) => string | null;
  /** Makes the fields of what was given. `stored`: what is stored of the secret. */
  readonly from: (given: GivenTo<Path, G>, stored: string) => ValuesOf<F>;
  /** What the operator is told. `page`: the address of the web page, if there is one. */
  readonly says: (
    done: {
      readonly subject: string;
      readonly count: number;
      readonly secret: string;
      readonly page: string | null;
      /** The addresses of the page on all nodes, each once. */
      readonly pages: readonly string[];
      /** Webhooks that the subject has made. */
      readonly webhooks: readonly { readonly room: string; readonly name: string }[];
    },
    given: GivenTo<Path, G>,
  ) => string;
}

const FIRST_SINCE = 3;

/** An order that operators may give. */
export interface OrderKind<Kind extends DeedKind = DeedKind, F extends Codecs = Codecs> extends Omit<
  Declared<F, string, Givens>,
  'decide' | 'from' | 'says' | 'fields' | 'objection' | 'since'
> {
  readonly kind: Kind;
  readonly since: number;
  readonly fields: F;
  readonly decide: (state: ChatState, order: never, from: Origin, by: string) => Deed | Decision<never>;
  readonly objection?: (order: never, views: PeopleViews) => string | null;
  readonly from: (given: never, stored: string) => ValuesOf<F>;
  readonly says: (done: never, given: never) => string;
}

/** Declares an order. */
export const order = <
  const Kind extends DeedKind,
  F extends Codecs,
  const Path extends string,
  G extends Givens,
>(
  kind: Kind,
  declared: Declared<F, Path, G>,
): OrderKind<Kind, F> => ({ kind, since: FIRST_SINCE, ...declared });

/** For an order that names an account: refused if there is none. */
export const aboutAccount =
  <Order extends { readonly name: string }>(
    decide: (
      state: ChatState,
      account: Readonly<Account>,
      order: Order,
      from: Origin,
    ) => Omit<Deed, 'subject'> | Decision<never>,
  ) =>
  (state: ChatState, order: Order, from: Origin): Deed | Decision<never> => {
    const account = accountCalled(state, order.name);
    if (account === undefined) return refuse('no-person', order.name);
    return { subject: account.name, ...decide(state, account, order, from) };
  };

/** Gives an order the same outcome as a command. */
export const ofDecision = (
  { result, changes }: Decision,
  subject: string,
  note: string,
): Deed | Decision<never> => (result.kind === 'done' ? { subject, changes, note } : changeNothing(result));

/** A reminder about the webhooks of a person who leaves but still knows their codes. */
export const toReplace = (
  subject: string,
  webhooks: readonly { readonly room: string; readonly name: string }[],
): string =>
  webhooks.length === 0
    ? ''
    : `\n${subject} knows the URLs of webhooks that still work. Change each URL, then update the programs that use it:` +
      webhooks.map(({ room, name }) => `\n  npx --no conclave people hook ${room.slice(1)} ${name}`).join('');

/** How the owner of an account uses a password that was made for them. */
export const howToChoose = (name: string, secret: string, days: number): string =>
  `One-time password for ${name}, valid for ${days} days: ${secret}. With nc: 0|${name}123|${secret}|NEW PASSWORD`;

/** How long such a password is valid by default. */
export const passwordDays = number(365, 7, 'how many days the one-time password is valid');

export const DAY_MS = 86_400_000;
