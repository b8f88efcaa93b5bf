import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult, Message } from '../../../src/chat/state/result.ts';
import type { ReferenceQuotas } from './reference-accounts.ts';
import type { ReferenceCleanup } from './reference-cleanup.ts';
import type { ReferenceConversations } from './reference-conversations.ts';
import { ReferenceNames } from './reference-names.ts';
import type { ReferenceTimers } from './reference-timers.ts';

/**
 * An account in the reference model. The model uses plain objects in plain maps: nothing is hashed, frozen or
 * shared.
 */
export interface RefAccount {
  readonly index: number;
  readonly name: string;
  passwordHash: string | null;
  /** How many passwords it has had. */
  credentialVersion: number;
  mailbox: number[];
  /** In flight to connections, or held by clients' replies. */
  outstanding: number;
  session: RefSession | null;
  /** App password keys, by lowercase app name. */
  readonly apps: Map<string, string>;
  /** Its ID in the export that it was imported from; empty if none. */
  origin: string;
  /** Whether its owner has logged in by single sign-on. */
  usesSso: boolean;
  /** An operator has removed its link. `usesSso` stays until a reset. */
  isUnlinked?: boolean;
  isAdministrator: boolean;
  bannedBy: 'operator' | 'administrator' | null;
}

export type RefSession =
  { readonly kind: 'connection'; readonly at: string } | { readonly kind: 'client'; readonly key: string };

/** A message in flight to a connection: pushed, or in the reply to a read of the mailbox (`collect`). */
export interface RefFlight {
  readonly ordinal: number;
  readonly by: 'push' | 'collect';
  readonly message: number;
  readonly account: number;
}

export interface RefConnection {
  readonly key: string;
  readonly node: string;
  readonly number: number;
  status: 'plain' | 'client' | 'replaced' | 'forgotten' | 'expired';
  client: string | null;
  account: number | null;
  /** The name of the app password that it logged in with; empty if none. */
  app: string;
  lastOrdinal: number;
  flight: RefFlight[];
}

export interface RefClient {
  readonly key: string;
  /** The client was evicted from its account, and only its key is remembered. */
  readonly isExpired: boolean;
  /** For a device, the message up to which it has received everything. Null for other clients. */
  received: number | null;
  /** The lowest request number that the client may still use. Results below it are forgotten. */
  floor: number;
  /** The account whose limit of clients it counts against, even while it is logged out. */
  boundTo: number | null;
  account: number | null;
  /** The name of the app password that it logged in with; empty if none. */
  app: string;
  connection: string | null;
  lastUse: number;
  readonly results: Map<number, { readonly fingerprint: string; readonly result: unknown }>;
  /** By request number, the messages in replies that the client has not confirmed yet. */
  readonly held: Map<number, { readonly account: number; readonly messages: readonly number[] }>;
}

export interface RefMessage extends Message {
  /** Creation index of the account that it is for. */
  readonly account: number;
}

/** The whole state of the model. */
export class ReferenceState {
  limits: ChatLimits;
  readonly accounts = new Map<number, RefAccount>();
  readonly connections = new Map<string, RefConnection>();
  readonly clients = new Map<string, RefClient>();
  /** Every message ever sent. */
  readonly messages: RefMessage[] = [];
  /** IDs of the undelivered messages. */
  readonly stored = new Set<number>();
  /**
   * IDs of messages that an operator removed before delivery. A client may still receive one that was in
   * flight.
   */
  readonly removed = new Set<number>();
  /** The clients that a purge has expired, because they had many stored results. */
  readonly purgedClients = new Set<string>();
  readonly reservedNames = new ReferenceNames(this);
  readonly #logins = new Map<string, Set<number>>();
  /** Rooms, history and devices; null before version 2 of the rules. */
  conversations: ReferenceConversations | null = null;
  /** Per-user quotas; null before version 3 of the rules. */
  quotas: ReferenceQuotas | null = null;
  /** Full purges and abandoned rooms; null before version 9 of the rules. */
  cleanup: ReferenceCleanup | null = null;
  /** Reminders and scheduled posts; null before version 11 of the rules. */
  timers: ReferenceTimers | null = null;
  /** Whether single sign-on is enabled, and for how many days a login is valid. */
  provider = { isOn: false, days: Infinity };
  /** Whether accounts that use single sign-on may not log in with a password. */
  isSsoRequired = false;
  accountsEver = 0;
  /** A counter that orders the clients by their last use. */
  uses = 0;

  constructor(limits: ChatLimits) {
    this.limits = limits;
  }

  /** All accounts that a client was ever logged in to. */
  loginsOf(client: string): Set<number> {
    const known = this.#logins.get(client);
    if (known !== undefined) return known;
    const made = new Set<number>();
    this.#logins.set(client, made);
    return made;
  }

  get names(): readonly string[] {
    return [...this.accounts.values()].map(({ name }) => name);
  }

  accountWithId(id: string): RefAccount | undefined {
    return this.#find((name) => `${name}123` === id.toLowerCase());
  }

  accountCalled(called: string): RefAccount | undefined {
    return this.#find((name) => name === called.toLowerCase()) ?? this.accountWithId(called);
  }

  /** The refusal if no account with this name can be created; otherwise null. */
  creationRefusal(name: string): ChatResult | null {
    if (this.accountCalled(name) !== undefined || this.accountCalled(`${name}123`) !== undefined)
      return { kind: 'name-taken', name };
    const limit = this.limits.accounts;
    if (this.accounts.size >= limit) return { kind: 'full', what: 'accounts', limit };
    // From version 4 on, the name is reserved for the mention `@all`.
    return this.conversations?.hasVersion4 === true && name.toLowerCase() === 'all'
      ? { kind: 'name-taken', name }
      : null;
  }

  addAccount(name: string, passwordHash: string | null): RefAccount {
    this.accountsEver += 1;
    const index = this.accountsEver;
    const account = {
      index,
      name,
      passwordHash,
      credentialVersion: 1,
      mailbox: [],
      outstanding: 0,
      session: null,
      apps: new Map<string, string>(),
      origin: '',
      usesSso: false,
      isAdministrator: false,
      bannedBy: null,
    };
    this.accounts.set(index, account);
    return account;
  }

  removeAccount(index: number): void {
    const name = this.accounts.get(index)?.name ?? '';
    if (this.conversations?.hooks.has(index) === false) this.reservedNames.release(index, name);

    for (const client of this.clients.values()) if (client.boundTo === index) client.boundTo = null;
    this.accounts.delete(index);
    for (const timer of this.timers?.of(index) ?? []) timer.status = 'cancelled';
    this.conversations?.blocks.delete(index);
    this.conversations?.guests.delete(index);
    this.conversations?.hooks.forget(index);
  }

  #find(test: (name: string) => boolean): RefAccount | undefined {
    for (const account of this.accounts.values()) if (test(account.name.toLowerCase())) return account;
    return undefined;
  }
}
