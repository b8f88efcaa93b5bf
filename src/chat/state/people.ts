import {
  account,
  accountOrNone,
  digest,
  flag,
  messageOrNone,
  optional,
  text,
  whole,
  word,
  type Field,
  type ValueOf,
} from '../declare/field.ts';
import { FIRST_LATER, group, later } from '../declare/group.ts';
import { initially, record } from '../declare/record.ts';
import type { AccountIndex, ConversationIndex } from '../ids.ts';
import type { StoredTables } from './containers/stored-tables.ts';
import { grown } from '../../base/memory.ts';
import type { ChatState } from './chat-state.ts';
import type { Account } from './records.ts';

const passFields = group('pass', {
  /** A digest of its code, as of an invitation's. */
  key: digest,
  /** Cluster time. */
  untilMs: whole,
});
type Pass = ValueOf<typeof passFields>;

/** Takes no bytes if there is none. What follows then begins with the code of a later field. */
const pass: Field<Pass | null> = {
  write: (writer, value) => value !== null && passFields.write(writer, value),
  read: (reader) => ((reader.nextByte ?? FIRST_LATER) < FIRST_LATER ? passFields.read(reader) : null),
  hash: (digest, value) => value !== null && passFields.hash(digest, value),
};

/** A time, or null, which is written as 0. */
const timeOrNone: Field<number | null> = {
  write: (writer, value) => writer.whole(value === null ? 0 : value + 1),
  read: (reader) => {
    const value = reader.whole();
    return value === 0 ? null : value - 1;
  },
  hash: (digest, value) => digest.whole(value === null ? 0 : value + 1),
};

/** What the cluster stores about the owner of an account, besides the account itself. Never changed: replaced. */
export type Person = ValueOf<typeof Person>;
export const Person = record(
  'person',
  { item: 23, fact: 30, bytes: 200 },
  {
    account,
    /** When the account was created, as it is shown to people; 0: before the cluster kept this. */
    createdMs: initially(0, whole),
    /** The last login; 0: none since the cluster keeps this. */
    loginMs: initially(0, whole),
    /** Its password was made by an operator, and lets its owner choose one until this cluster time; null: it is the owner's own. */
    chooseUntilMs: initially(null, timeOrNone),
    /** Why the account is banned; null: it is not. */
    ban: initially(null, optional(text)),
    /** A one-time login code. It ends with any login, and with whatever ends logins. */
    pass: initially(null, pass),
    /** The display name, which may have any letters. */
    displayName: later('', text),
    status: later('', text),
    /** The away message; empty: not away. */
    away: later('', text),
    isBot: later(false, flag),
    /** No notices or mails go out before this time, as it is shown to people; 0: they do. */
    quietUntilMs: later(0, whole),
    /** Who they are at the company's provider: 32 hex digits of a SHA-256 of issuer and subject. Empty: not known there. */
    company: later('', digest),
    /** The cluster time of their last company login. */
    companyMs: later(0, whole),
    mail: later('', text),
    /** An operator or an import gave the address: a company login with the same one finds the account. Otherwise its owner did. */
    isMailGiven: later(false, flag),
    /** What they missed up to this message was mailed, and they were not here since; 0: nothing was. */
    mailedUpTo: later(0, messageOrNone),
    /** Whom an import brought the account for; empty: nobody. */
    origin: later('', text),
    /** They want no mail about what they missed. */
    isMailEnded: later(false, flag),
    /** When the status expires, as it is shown to people; 0: never. */
    statusUntilMs: later(0, whole),
    /** When notifications pause every day, such as `22:00-07:00 Europe/Berlin`; empty: never. Only nodes evaluate it. */
    quietHours: later('', text),
    /** The user whose invitation created the account; 0: none. */
    invitedBy: later<AccountIndex | 0>(0, accountOrNone),
  },
);

/** A deleted account that still has places in rooms. It leaves them in bounded steps. */
export type Departure = ValueOf<typeof Departure>;
export const Departure = record('departure', { item: 35, fact: 43, bytes: 100 }, { account, name: text });

/** A password with which a program logs in as its owner, and can do nothing else to the account. */
export type AppPassword = ValueOf<typeof AppPassword>;
export const AppPassword = record(
  'appPassword',
  { item: 32, fact: 40, bytes: 400 },
  {
    account,
    /** What its owner calls it. No two of an account are the same, in any case. */
    name: text,
    /** A digest of it, as of an invitation's code. */
    key: digest,
    /** As it is shown to people. */
    createdMs: whole,
  },
);

/** How many of them an account may have. */
export const MAX_APPS = 10;

export const appKey = ({ account, name }: Pick<AppPassword, 'account' | 'name'>): string =>
  `${account} ${nameKey(name)}`;

/** A person's profile. */
export type Profile = Partial<Pick<Person, 'displayName' | 'status' | 'statusUntilMs' | 'away' | 'isBot'>>;

/** Who may create an account: everyone, people with an invitation, or only operators. */
export const REGISTRATIONS = ['open', 'invited', 'closed'] as const;
export type Registration = (typeof REGISTRATIONS)[number];

/** What there is once for all people. */
export type PeopleScalars = ValueOf<typeof PeopleScalars>;
export const PeopleScalars = record(
  'people',
  { item: 22, fact: 33, bytes: 0 },
  {
    /** From this message on, unread messages count for their senders; 0: the cluster does not store people yet. */
    countedFrom: whole,
    registration: word(...REGISTRATIONS),
    invitationsEver: whole,
    deedsEver: whole,
  },
);

/** Lets people create accounts while registration is by invitation. */
export type Invitation = ValueOf<typeof Invitation>;
export const Invitation = record(
  'invitation',
  { item: 24, fact: 31, bytes: 250 },
  {
    /** Counts the invitations that there ever were, from 1. */
    number: whole,
    /** What is stored of its code, which is a secret: the first 32 hex digits of its SHA-256. */
    key: digest,
    /** How many more accounts it can create. */
    uses: whole,
    /** Cluster time. */
    untilMs: whole,
    /** A note of its operator. */
    note: text,
    /** The user who asked for it; 0: an operator. */
    inviter: later<AccountIndex | 0>(0, accountOrNone),
  },
);

/** New ones go to the end: their places are their codes. */
export const DEED_KINDS = [
  'add',
  'reset',
  'log-out',
  'ban',
  'unban',
  'delete',
  'clear',
  'registration',
  'invite',
  'revoke',
  'export',
  'welcome',
  'hook',
  'unhook',
  'push',
  'push-services',
  'unsay',
  'login',
  'mail',
  'address',
  'settings',
] as const;
export type DeedKind = (typeof DEED_KINDS)[number];

/** An entry of the operators' journal. */
export type Deed = ValueOf<typeof Deed>;
export const Deed = record(
  'deed',
  { item: 25, fact: 32, bytes: 300 },
  {
    /** The entry's number, counted from 1. */
    number: whole,
    /** As it is shown to people. */
    atMs: whole,
    by: text,
    what: word(...DEED_KINDS),
    /** The account that it was about, or what else it was. */
    subject: text,
    note: text,
  },
);

/** How many of each kind are kept. */
export const MAX_DEEDS = 1_000;
export const MAX_INVITATIONS = 1_000;

/** All people of the state, and what is derived from them. */
export class PeopleTables implements PeopleScalars {
  countedFrom = 0;
  registration: Registration = 'open';
  invitationsEver = 0;
  deedsEver = 0;
  readonly persons;
  /** By who they are at the company's provider, for those who are known there. */
  readonly byCompany;
  /** People with a mail address, by its key. */
  readonly byMail;
  readonly invitations;
  /** The newest entries of the journal. */
  readonly journal;
  readonly departures;

  /** Derived. */
  readonly shares = new SenderShares();

  constructor(tables: StoredTables) {
    this.persons = tables.of(Person, (it) => it.account);
    this.byCompany = this.persons.indexedBy((it) => (it.company === '' ? null : it.company));
    this.byMail = this.persons.indexedBy((it) => (it.mail === '' ? null : mailKey(it.mail)));
    this.invitations = tables.of(Invitation, (it) => it.number);
    this.journal = tables.of(Deed, (it) => it.number);
    this.departures = tables.of(Departure, (it) => it.account);
  }

  /** The person who owns an account, or an empty record. */
  personOf(account: AccountIndex): Person {
    return this.persons.get(account) ?? Person.create({ account });
  }

  /** Those who are known at the company's provider, in the order of their accounts. */
  ofCompany(): readonly Person[] {
    const found = Array.from(this.persons.values()).filter(({ company }) => company !== '');
    return found.sort((a, b) => a.account - b.account);
  }

  note(deed: Deed): void {
    this.journal.delete(deed.number - MAX_DEEDS);
    this.journal.set(deed);
    this.deedsEver = deed.number;
  }

  freeze(): PeopleScalars {
    return PeopleScalars.copy(this);
  }
}

const FIRST_SIZE = 4_096;

/** Counts each account's unread messages, in total and per recipient. Derived from the messages. */
class SenderShares {
  /** Unread messages of each sender. */
  #messages = new Uint32Array(FIRST_SIZE);
  #bytes = new Float64Array(FIRST_SIZE);
  /** Unread messages in each conversation: two numbers, as either side may be the sender. */
  #inConversation = new Uint32Array(FIRST_SIZE);

  /** Counts a message that waits for its recipient. */
  begin(sender: AccountIndex, recipient: AccountIndex, conversation: ConversationIndex, bytes: number): void {
    const place = placeOf(sender, recipient, conversation);
    this.#reserve(sender, place);
    this.#messages[sender] = this.messagesOf(sender) + 1;
    this.#bytes[sender] = this.bytesOf(sender) + bytes;
    this.#inConversation[place] = (this.#inConversation[place] ?? 0) + 1;
  }

  /** Counts it no longer. */
  end(sender: AccountIndex, recipient: AccountIndex, conversation: ConversationIndex, bytes: number): void {
    const place = placeOf(sender, recipient, conversation);
    this.#messages[sender] = this.messagesOf(sender) - 1;
    this.#bytes[sender] = this.bytesOf(sender) - bytes;
    this.#inConversation[place] = (this.#inConversation[place] ?? 0) - 1;
  }

  messagesOf(sender: AccountIndex): number {
    return this.#messages[sender] ?? 0;
  }

  bytesOf(sender: AccountIndex): number {
    return this.#bytes[sender] ?? 0;
  }

  /** Messages of this sender that wait for this recipient. */
  messagesTo(sender: AccountIndex, recipient: AccountIndex, conversation: ConversationIndex): number {
    return this.#inConversation[placeOf(sender, recipient, conversation)] ?? 0;
  }

  #reserve(sender: number, place: number): void {
    if (sender >= this.#messages.length) {
      this.#messages = grown(this.#messages, new Uint32Array(2 * sender));
      this.#bytes = grown(this.#bytes, new Float64Array(2 * sender));
    }
    if (place >= this.#inConversation.length)
      this.#inConversation = grown(this.#inConversation, new Uint32Array(2 * place));
  }
}

const placeOf = (sender: AccountIndex, recipient: AccountIndex, conversation: ConversationIndex): number =>
  2 * conversation + (sender > recipient ? 1 : 0);

const ID_SUFFIX = '123';
/** The size of the cache of lookups. */
const CALLED_LATELY = 4_096;

/** The ID of the account with this name. */
export const idOfName = (name: string): string => name + ID_SUFFIX;

/** Names and IDs are found under their key: ASCII letters in lower case, and nothing else changed, as no other letter can be in a name. */
export function nameKey(name: string): string {
  return /[A-Z]/.test(name) ? name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()) : name;
}

/** Mail servers may tell capitals apart, but none does. Other letters than those of ASCII stay as they are. */
export const mailKey = (address: string): string => nameKey(address);

/** The account with this ID, without regard to case. */
export function accountWithId(state: ChatState, id: string): Readonly<Account> | undefined {
  const key = nameKey(id);
  return key.endsWith(ID_SUFFIX)
    ? accountAt(state, state.accountByNameKey.get(key.slice(0, -ID_SUFFIX.length)))
    : undefined;
}

/**
 * The account with this name or ID, without regard to case. Never two: they share one namespace. As long as an account exists, its name means no other one,
 * so recent lookups can be cached.
 */
export function accountCalled(state: ChatState, nameOrId: string): Readonly<Account> | undefined {
  const lately = state.calledLately.get(nameOrId);
  if (lately !== undefined) {
    const account = state.accounts.get(lately);
    if (account !== undefined) return account;
  }
  const account =
    accountAt(state, state.accountByNameKey.get(nameKey(nameOrId))) ?? accountWithId(state, nameOrId);
  if (account !== undefined) noteCalled(state, nameOrId, account);
  return account;
}

/** Whether the name, or its ID, is taken. */
export function isTaken(state: ChatState, name: string): boolean {
  return accountCalled(state, name) !== undefined || state.accountByNameKey.has(nameKey(idOfName(name)));
}

function noteCalled({ calledLately }: ChatState, nameOrId: string, { index }: Readonly<Account>): void {
  if (calledLately.size >= CALLED_LATELY) calledLately.clear();
  calledLately.set(nameOrId, index);
}

function accountAt(state: ChatState, index: AccountIndex | undefined): Readonly<Account> | undefined {
  return index === undefined ? undefined : state.accounts.get(index);
}
