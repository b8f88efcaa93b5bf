/*
 * The records about users: `Person` (everything about an account besides its name, password and mailbox), app
 * passwords, invitations and the audit log. `PeopleTables` holds them, `UnreadBySender` counts unread
 * messages for the quotas, and the functions at the end find accounts by name or ID.
 *
 * In `record`, `item` and `fact` are the type's codes in snapshots and in the state's hash, and `bytes`
 * estimates its memory use. `addedWithDefault` marks a field that older snapshots lack. "Cluster time" is the
 * replicated monotonic clock.
 */

import {
  account,
  accountOrNone,
  conversation,
  digest,
  flag,
  messageOrNone,
  optional,
  text,
  whole,
  word,
  type Field,
  type ValueOf,
} from '../schema/field.ts';
import { FIRST_ADDED_CODE, added, group, addedWithDefault } from '../schema/group.ts';
import { basic } from '../schema/layout.ts';
import { initially, record } from '../schema/record.ts';
import { NO_MESSAGE, type AccountIndex, type ConversationIndex } from '../ids.ts';
import { VERSION_WITH } from '../version-table.ts';
import { idOfName, nameOfId } from '../text/account-ids.ts';
import { isMailAddress } from '../text/mail-addresses.ts';
import type { StoredTables } from './containers/stored-tables.ts';
import { copyIntoLarger } from '../../base/memory.ts';
import type { ChatState } from './chat-state.ts';
import { slackIdOf } from './origins.ts';
import type { Account } from './records.ts';
import { storedSignIn } from './sign-ins.ts';

const loginCodeFields = group('loginCode', {
  /** A digest of the login code, computed like that of an invitation code. */
  key: digest,
  /** The expiry, in cluster time. */
  untilMs: whole,
});
type LoginCode = ValueOf<typeof loginCodeFields>;

/**
 * An optional login code. An absent one takes no bytes. The reader tells by the next byte: a login code
 * begins with 0 or 1, and each later field with a code of at least `FIRST_ADDED_CODE`.
 */
const optionalLoginCode: Field<LoginCode | null> = {
  layout: { kind: 'omissible', of: loginCodeFields.layout },
  write: (writer, value) => value !== null && loginCodeFields.write(writer, value),
  read: (reader) =>
    (reader.nextByte ?? FIRST_ADDED_CODE) < FIRST_ADDED_CODE ? loginCodeFields.read(reader) : null,
  hash: (digest, value) => value !== null && loginCodeFields.hash(digest, value),
};

/** A time or null. Null is written as 0, and a time as its value plus 1. */
const timeOrNone: Field<number | null> = {
  layout: basic('time'),
  write: (writer, value) => writer.whole(value === null ? 0 : value + 1),
  read: (reader) => {
    const value = reader.whole();
    return value === 0 ? null : value - 1;
  },
  hash: (digest, value) => digest.whole(value === null ? 0 : value + 1),
};

/** What the cluster stores about the owner of an account, besides the account itself. Immutable. */
export type Person = ValueOf<typeof Person>;
export const Person = record(
  'person',
  { item: 23, fact: 30, bytes: 200 },
  {
    account,
    /** When the account was created, in wall-clock time; 0: before the cluster recorded this. */
    createdMs: initially(0, whole),
    /** The time of the last login; 0: none recorded. */
    loginMs: initially(0, whole),
    /**
     * The cluster time at which the one-time password from an operator expires; null: the user chose the
     * password.
     */
    oneTimePasswordUntilMs: initially(null, timeOrNone),
    /** Why the account is banned; null: it is not. */
    ban: initially(null, optional(text)),
    /** A one-time login code. Any login revokes it, and so does anything that ends the account's logins. */
    loginCode: initially(null, optionalLoginCode),
    /** The display name, which may have any letters. */
    displayName: addedWithDefault('', text),
    status: addedWithDefault('', text),
    /** The away message; empty: not away. */
    away: addedWithDefault('', text),
    isBot: addedWithDefault(false, flag),
    /** Notifications and emails are paused until this wall-clock time; 0: not paused. */
    quietUntilMs: addedWithDefault(0, whole),
    /**
     * The user's single sign-on identity: 32 hex digits of a SHA-256 of issuer and subject. Empty: none. It
     * stays when the account is unlinked, so only `isLinked` tells whether it opens the account.
     */
    ssoIdentity: addedWithDefault('', digest),
    /** The cluster time of the last single sign-on. */
    ssoLoginMs: addedWithDefault(0, whole),
    mail: addedWithDefault('', text),
    /**
     * True if an operator or an import set the address. A single sign-on then finds the account by its
     * address (`isFoundByAddress`).
     */
    isMailFromOperator: addedWithDefault(false, flag),
    /**
     * Missed messages up to this one were emailed, and the user has not been back since; 0: no such email.
     */
    mailedUpTo: addedWithDefault(0, messageOrNone),
    /** The user in the export for whom an import created the account; empty: not imported. */
    origin: addedWithDefault('', text),
    /** The user has opted out of emails about missed messages. */
    isUnsubscribed: addedWithDefault(false, flag),
    /** When the status expires, in wall-clock time; 0: never. */
    statusUntilMs: addedWithDefault(0, whole),
    /**
     * When notifications pause every day, such as `22:00-07:00 Europe/Berlin`; empty: never. Only nodes
     * evaluate it.
     */
    quietHours: addedWithDefault('', text),
    /** The user whose invitation created the account; 0: none. */
    invitedBy: addedWithDefault<AccountIndex | 0>(0, accountOrNone),
    /** Whether the user may send `administer`. */
    isAdministrator: addedWithDefault(false, flag),
    /** Whether an administrator set `ban`, and not an operator. Only then may an administrator lift it. */
    isBanByAdministrator: addedWithDefault(false, flag),
    /**
     * How often a ban of this user was lifted, or they became a guest. Their invitations to rooms store this
     * count, so that one from before a ban stays void after the ban is lifted (`membershipIn`).
     */
    liftedBans: addedWithDefault(0, whole),
    /** The generation of links in which `ssoIdentity` was linked (`sso-links.ts`). */
    ssoGeneration: addedWithDefault(0, whole),
    /** Whether an operator has unlinked this one account from `ssoIdentity`. */
    isSsoUnlinked: addedWithDefault(false, flag),
    /** Whether `mail` is the address that the provider last reported. Recorded from version 9 on. */
    isMailFromProvider: addedWithDefault(false, flag),
    /** The number of the invitation with which the user signed up; 0: none, or before version 9. */
    usedInvitation: addedWithDefault(0, whole),
    /** The checksum of that invitation's address (`invited-addresses.ts`); 0 unless it was for one person. */
    invitedAs: addedWithDefault(0, whole),
    /** The sign-in that `loginCode` passes on. It means nothing without that. */
    loginCodeSignIn: storedSignIn,
    /**
     * Set from an operator's removal of the second factor until an enrolment or a later reset. Meanwhile
     * the email address opens nothing, because the lost phone may read the user's mail.
     */
    hasLostFactor: addedWithDefault(false, flag),
    /** How many items the user has ever added to Later. */
    laterItemsEver: addedWithDefault(0, whole),
    /** Whether the user sees only their own rooms, and the people in them (`guests.ts`). */
    isGuest: addedWithDefault(false, flag),
  },
);

/** A deleted account that has not left all of its rooms yet. It leaves a bounded number per command. */
export type Departure = ValueOf<typeof Departure>;
export const Departure = record('departure', { item: 35, fact: 43, bytes: 100 }, { account, name: text });

/** A password with which a client can log in as the user, but not manage the account. */
export type AppPassword = ValueOf<typeof AppPassword>;
export const AppPassword = record(
  'appPassword',
  { item: 32, fact: 40, bytes: 400 },
  {
    account,
    /** The user's label for it. Unique within the account, ignoring case. */
    name: text,
    /** A digest of the password, computed like that of an invitation code. */
    key: digest,
    /** Wall-clock time. */
    createdMs: whole,
  },
);

/** The maximum number of app passwords per account. */
export const MAX_APPS = 10;

export const appKey = ({ account, name }: Pick<AppPassword, 'account' | 'name'>): string =>
  `${account} ${nameKey(name)}`;

/** A person's profile. */
export type Profile = Partial<Pick<Person, 'displayName' | 'status' | 'statusUntilMs' | 'away' | 'isBot'>>;

/** Who may create an account: everyone, people with an invitation, or only operators. */
export const REGISTRATIONS = ['open', 'invited', 'closed'] as const;
export type Registration = (typeof REGISTRATIONS)[number];

/** The cluster-wide values that concern users. */
export type PeopleScalars = ValueOf<typeof PeopleScalars>;
export const PeopleScalars = record(
  'people',
  { item: 22, fact: 33, bytes: 0 },
  {
    /**
     * From this message on, unread messages count against their sender's quota; 0: the cluster's rules have
     * no `Person` records yet.
     */
    countedFrom: whole,
    registration: word(...REGISTRATIONS),
    /** How many invitations, and how many audit entries, were ever created. */
    invitationsEver: whole,
    auditEntryCount: whole,
    /** The account that sends reminders; 0: no timer has needed it yet. */
    builtInAccount: addedWithDefault<AccountIndex | 0>(0, accountOrNone),
  },
);

/** A secret code that lets people create accounts while registration is by invitation. */
export type Invitation = ValueOf<typeof Invitation>;
export const Invitation = record(
  'invitation',
  { item: 24, fact: 31, bytes: 250 },
  {
    /** The invitation's sequence number, from 1. */
    number: whole,
    /** The first 32 hex digits of the SHA-256 of the secret invitation code. */
    key: digest,
    /** How many more accounts it can create. */
    uses: whole,
    /** The expiry, in cluster time. */
    untilMs: whole,
    /** A note by the operator who created it. */
    note: text,
    /** The user who created it; 0: an operator. */
    inviter: addedWithDefault<AccountIndex | 0>(0, accountOrNone),
    /** The one address for which `invite-team` created it. */
    mail: added(text),
    /** The ID of the sending that has claimed its email. No other sending may deliver that. */
    emailClaim: added(text),
    /** Set once the mail server has accepted its email. */
    isEmailed: added(flag),
    /** The addresses for which `invite` created it (`invited-addresses.ts`). They all have the same code. */
    recipients: added(text),
    /** Set if it had more uses than `recipients`, so that they could pass the code on. */
    hasSpareUses: added(flag),
    /** Set if email was on when it was created, so that its `recipients` may have got one. */
    wasEmailOn: added(flag),
    /** Set if it creates a guest, who joins this room. */
    guestRoom: added(conversation),
  },
);

/**
 * The kinds of operator commands, as the audit log stores them. Append new kinds at the end, because a kind's
 * index is its stored code. `unsay` purges an account's messages.
 */
export const AUDIT_KINDS = [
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
  'remove-picture',
  'grant-admin',
  'revoke-admin',
  'owner',
  'require-sso',
  'delete-messages',
  'invite-team',
  'restore-room',
  'delete-room',
  'purge',
  'unlink-sso',
  'renew-secret',
  'add-bot',
  'sso-signature',
  'sso-factor',
  'make-guest',
  'make-member',
] as const;
export type AuditKind = (typeof AUDIT_KINDS)[number];

/** An entry of the audit log, which records what operators and administrators did, and used invitations. */
export type AuditEntry = ValueOf<typeof AuditEntry>;
export const AuditEntry = record(
  'auditEntry',
  { item: 25, fact: 32, bytes: 300 },
  {
    /** The entry's number, counted from 1. */
    number: whole,
    /** Wall-clock time. */
    atMs: whole,
    /** The name of the operator or administrator. */
    by: text,
    /** The kind of action. */
    what: word(...AUDIT_KINDS),
    /** The account or other object of the action. */
    subject: text,
    note: text,
    /** The administrator's account; undefined for an operator. */
    administrator: added(account),
    /** Set for a sign-up. `by` is then the new account, and `subject` the invitation's number. */
    isSignUp: added(flag),
    /** Set if `add` or `revoke` is about a member of the user group that `note` names. */
    isUserGroup: added(flag),
    /** The name of the room, if `invite` has invited a guest. */
    guestRoom: added(text),
  },
);

/** The name or address of the user whom an entry's note is about; null if the note is not personal. */
function personInNote({ what, subject, note }: AuditEntry): string | null {
  if (note === '') return null;
  if (what === 'ban' || what === 'address') return subject;
  return what === 'invite' && isMailAddress(note) ? mailKey(note) : null;
}

/** An audit entry displaces only those of its own class, so that routine cannot push an action out. */
function auditClassOf({ isSignUp, what, by }: AuditEntry, rules: number): 'action' | 'sign-up' | 'backup' {
  if (isSignUp === true) return 'sign-up';

  // A backup is stored as an invitation (`views/audit-entries.ts`), also one from before the upgrade.
  const isBackup = what === 'invite' && by.endsWith(', backup');
  return isBackup && rules >= VERSION_WITH.backupAuditClass ? 'backup' : 'action';
}

/** How many classes of audit entries a version of the rules has. */
export function auditClassCount(rules: number): number {
  if (rules >= VERSION_WITH.backupAuditClass) return 3;
  return rules >= VERSION_WITH.teamInvitations ? 2 : 1;
}

/** How many audit entries are kept of each class. */
export const MAX_AUDIT_ENTRIES = 1_000;
/** How many invitations are kept. */
export const MAX_INVITATIONS = 1_000;

/** The tables of users, invitations and the audit log, and the data derived from them. */
export class PeopleTables implements PeopleScalars {
  countedFrom = NO_MESSAGE;
  registration: Registration = 'open';
  invitationsEver = 0;
  auditEntryCount = 0;
  builtInAccount: AccountIndex | 0 = 0;
  readonly persons;
  /** People by their single sign-on identity, if they have one. */
  readonly bySsoIdentity;
  /** People with such an identity by `ssoGeneration`, except those who were unlinked by name. */
  readonly bySsoGeneration;
  /** People by the `mailKey` of their email address, if they have one. */
  readonly byMail;
  /** Banned people by their `invitedAs`, if they have one. */
  readonly bannedInvitees;
  /** People who were imported from Slack, by their ID there. */
  readonly bySlackId;
  /** The administrators, all under the key 0. */
  readonly administrators;
  /** The guests, each under its own account. */
  readonly guests;
  readonly invitations;
  /** Invitations by the user who created them. */
  readonly invitationsBy;
  /** Invitations for guests, by their room. */
  readonly invitationsToRoom;
  /** The newest entries of the audit log. */
  readonly auditLog;
  /** The entries of the audit log by their administrator. */
  readonly auditEntriesBy;
  readonly departures;
  /** The entries of the audit log that have a personal note, by `personInNote`. */
  readonly #personalNotes;

  /** Derived: each sender's unread messages, for the quota. */
  readonly unreadBySender = new UnreadBySender();

  constructor(tables: StoredTables) {
    this.persons = tables.ownedByAccount(Person);
    this.bySsoIdentity = this.persons.indexedBy((it) => (it.ssoIdentity === '' ? null : it.ssoIdentity));
    this.bySsoGeneration = this.persons.indexedBy((it) =>
      it.ssoIdentity === '' || it.isSsoUnlinked ? null : it.ssoGeneration,
    );
    this.byMail = this.persons.indexedBy((it) => (it.mail === '' ? null : mailKey(it.mail)));
    this.bannedInvitees = this.persons.indexedBy((it) =>
      it.ban === null || it.invitedAs === 0 ? null : it.invitedAs,
    );
    this.bySlackId = this.persons.indexedBy((it) => slackIdOf(it.origin));
    this.administrators = this.persons.indexedBy((it) => (it.isAdministrator ? 0 : null));
    this.guests = this.persons.indexedBy((it) => (it.isGuest ? it.account : null));

    // The operator command `invite` does not check that its `inviter` exists, so released rules can store an
    // orphan. It is harmless, because `register` refuses an invitation whose inviter is gone.
    this.invitations = tables.of(Invitation, (it) => it.number);
    this.invitationsBy = this.invitations.indexedByOwner((it) => (it.inviter === 0 ? null : it.inviter), {
      allowsOrphans: true,
    });
    this.invitationsToRoom = this.invitations.indexedBy((it) => it.guestRoom ?? null);

    this.auditLog = tables.of(AuditEntry, (it) => it.number);
    this.auditEntriesBy = this.auditLog.indexedBy((it) => it.administrator ?? null);
    this.#personalNotes = this.auditLog.indexedBy(personInNote);
    this.departures = tables.of(Departure, (it) => it.account);
  }

  /** The person who owns an account, or an empty record. */
  personOf(account: AccountIndex): Person {
    return this.persons.get(account) ?? Person.create({ account });
  }

  /** The people who have a single sign-on identity, sorted by account. */
  withSsoIdentity(): readonly Person[] {
    const found = Array.from(this.persons.values()).filter(({ ssoIdentity }) => ssoIdentity !== '');
    return found.sort((a, b) => a.account - b.account);
  }

  /** Appends an entry to the audit log, and drops the oldest one of its class beyond the limit. */
  appendAudit(entry: AuditEntry, rules: number): void {
    if (this.auditLog.size >= MAX_AUDIT_ENTRIES) this.#makeSpaceFor(entry, rules);
    this.auditLog.set(entry);
    this.auditEntryCount = entry.number;
  }

  #makeSpaceFor(entry: AuditEntry, rules: number): void {
    const ownClass = auditClassOf(entry, rules);
    const isAlike = (it: AuditEntry): boolean => auditClassOf(it, rules) === ownClass;
    const alike = [...this.auditLog.values()].filter(isAlike).map(({ number }) => number);
    if (alike.length >= MAX_AUDIT_ENTRIES) this.auditLog.delete(Math.min(...alike));
  }

  /** Removes an account's addresses and ban reasons from the audit log. The entries themselves stay. */
  forgetNotesAbout({ index, name }: Readonly<Account>): void {
    const keys = [name, mailKey(this.personOf(index).mail)];
    const entries = keys.flatMap((key) => this.#personalNotes.of(key));
    for (const entry of entries) this.auditLog.set({ ...entry, note: '' });
  }

  freeze(): PeopleScalars {
    return PeopleScalars.copy(this);
  }
}

const INITIAL_CAPACITY = 4_096;

/**
 * Counts the unread messages that each account has sent, in total and per recipient. Derived from the
 * messages.
 */
class UnreadBySender {
  /** Unread messages of each sender. */
  #messages = new Uint32Array(INITIAL_CAPACITY);
  #bytes = new Float64Array(INITIAL_CAPACITY);
  /** Unread messages in each conversation: two numbers, as either side may be the sender. */
  #inConversation = new Uint32Array(INITIAL_CAPACITY);

  /** Counts a message that waits for its recipient. */
  begin(sender: AccountIndex, recipient: AccountIndex, conversation: ConversationIndex, bytes: number): void {
    const slot = counterIndex(sender, recipient, conversation);
    this.#reserve(sender, slot);
    this.#messages[sender] = this.messagesOf(sender) + 1;
    this.#bytes[sender] = this.bytesOf(sender) + bytes;
    this.#inConversation[slot] = (this.#inConversation[slot] ?? 0) + 1;
  }

  /** Stops counting a message that no longer waits for its recipient. */
  end(sender: AccountIndex, recipient: AccountIndex, conversation: ConversationIndex, bytes: number): void {
    const slot = counterIndex(sender, recipient, conversation);
    this.#messages[sender] = this.messagesOf(sender) - 1;
    this.#bytes[sender] = this.bytesOf(sender) - bytes;
    this.#inConversation[slot] = (this.#inConversation[slot] ?? 0) - 1;
  }

  messagesOf(sender: AccountIndex): number {
    return this.#messages[sender] ?? 0;
  }

  bytesOf(sender: AccountIndex): number {
    return this.#bytes[sender] ?? 0;
  }

  /** Messages of this sender that wait for this recipient. */
  messagesTo(sender: AccountIndex, recipient: AccountIndex, conversation: ConversationIndex): number {
    return this.#inConversation[counterIndex(sender, recipient, conversation)] ?? 0;
  }

  #reserve(sender: number, slot: number): void {
    if (sender >= this.#messages.length) {
      this.#messages = copyIntoLarger(this.#messages, new Uint32Array(2 * sender));
      this.#bytes = copyIntoLarger(this.#bytes, new Float64Array(2 * sender));
    }
    if (slot >= this.#inConversation.length)
      this.#inConversation = copyIntoLarger(this.#inConversation, new Uint32Array(2 * slot));
  }
}

/**
 * The position in `#inConversation`. Conversation n has the counter 2n for the messages of the account with
 * the lower index, and 2n + 1 for those of the other.
 */
const counterIndex = (
  sender: AccountIndex,
  recipient: AccountIndex,
  conversation: ConversationIndex,
): number => 2 * conversation + (sender > recipient ? 1 : 0);

/**
 * The maximum size of the cache of lookups by name. Its keys are the accounts' own strings, so it is small.
 */
const NAME_CACHE_SIZE = 4_096;

/**
 * The lookup key of a name or ID. Only ASCII letters are lowercased, because a name can contain no other
 * letters.
 */
export function nameKey(name: string): string {
  return /[A-Z]/.test(name) ? name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()) : name;
}

/**
 * The lookup key of an email address. Mail servers may be case-sensitive, but none is in practice. Only ASCII
 * letters are lowercased.
 */
export const mailKey = (address: string): string => nameKey(address);

/** The account with this ID, ignoring case. An ID is the name followed by `123`, such as `ann123`. */
export function accountWithId(state: ChatState, id: string): Readonly<Account> | undefined {
  const key = nameKey(id);
  const name = nameOfId(key);
  const isId = name !== key;
  return isId ? accountAt(state, state.accountByNameKey.get(name)) : undefined;
}

/**
 * The account with this name or ID, ignoring case. Names and IDs share one namespace, so at most one account
 * matches. A name refers to the same account for as long as that exists, so recent lookups can be cached.
 */
export function findAccount(state: ChatState, nameOrId: string): Readonly<Account> | undefined {
  const { nameCache } = state;
  const cached = accountAt(state, nameCache.get(nameOrId));
  if (cached !== undefined) return cached;

  const account =
    accountAt(state, state.accountByNameKey.get(nameKey(nameOrId))) ?? accountWithId(state, nameOrId);

  if (nameCache.size >= NAME_CACHE_SIZE) nameCache.clear();
  if (account?.name === nameOrId) nameCache.set(account.name, account.index);
  return account;
}

export const isUserGroup = (state: ChatState, name: string): boolean =>
  state.userGroupsByName.count(nameKey(name)) > 0;

/** Whether an account or a user group has taken the name, or its ID. */
export function isTaken(state: ChatState, name: string): boolean {
  if (isUserGroup(state, name) || isUserGroup(state, idOfName(name))) return true;
  return findAccount(state, name) !== undefined || state.accountByNameKey.has(nameKey(idOfName(name)));
}

function accountAt(state: ChatState, index: AccountIndex | undefined): Readonly<Account> | undefined {
  return index === undefined ? undefined : state.accounts.get(index);
}
