/* The description of one flood, and of the groups of entry points that floods are sent to. */

import type { Random } from '../../src/raft/core/random.ts';
import type { Route } from '../../src/transport/http/admin/admin-guard.ts';

export const INVALID_CREDENTIALS = ['none', 'wrong', 'revoked'] as const;
/** With `any invalid`, each connection has one of the three. */
export const CREDENTIALS = ['valid', 'any invalid', ...INVALID_CREDENTIALS] as const;
export type Credential = (typeof CREDENTIALS)[number];

/**
 * What a request carries. `large` is just within the limits and cheap to parse, and `oversized` is beyond
 * them. `dense` has as many parts as fit. `long head` has its bulk in the headers.
 */
export const BODIES = ['ordinary', 'malformed', 'large', 'oversized', 'dense', 'long head'] as const;
/** A `streamed` file is within the limit, but longer than the beginning that a webhook reads into memory. */
export type BodyKind = (typeof BODIES)[number] | 'streamed';

/**
 * `one each`: a new connection for every request. `abandoned`: the client resets its connection as soon as
 * the node has read the requests.
 */
export const PACES = ['one each', 'pipelined', 'slow', 'never finished', 'never read', 'abandoned'] as const;
export type Pace = (typeof PACES)[number];

/** Where an unfinished HTTP request ends. */
export const HTTP_CUTS = ['before the end', "after the body's first byte", 'in the head'] as const;

/** `many` senders have several accounts and addresses, and name a new client behind a proxy each time. */
export const SENDERS = ['one', 'many', "one at the bystanders' address"] as const;
export type Senders = (typeof SENDERS)[number];

/** The outside services leave the flood's requests open, accept them late, refuse them, or reset them. */
export const SERVICE_TROUBLES = [
  'silent services',
  'slow services',
  'failing services',
  'broken services',
] as const;
/** With `paused notifications`, the node has to defer those of the flood. */
export type Trouble =
  'no trouble' | 'a stalled disk' | 'paused notifications' | (typeof SERVICE_TROUBLES)[number];

export interface Flood {
  readonly group: Group;
  /** The name of the one entry point that gets the flood. Null if all of the group share it. */
  readonly focus: string | null;
  readonly credential: Credential;
  readonly body: BodyKind;
  readonly pace: Pace;
  /** Without it, each entry point gets all cuts in rotation. */
  readonly cut?: (typeof HTTP_CUTS)[number];
  readonly senders: Senders;
  readonly trouble: Trouble;
  /** Whether the clients stay connected while the node's timeouts pass. */
  readonly lingers: boolean;
  /** Draws the details of each request. */
  readonly seed: number;
}

export const describeFlood = (flood: Flood): string =>
  [
    flood.focus ?? flood.group.name,
    `credential: ${flood.credential}`,
    `body: ${flood.body}`,
    `pace: ${flood.pace}${flood.lingers ? ' and lingering' : ''}`,
    `senders: ${flood.senders}`,
    flood.trouble,
  ].join(', ');

/** Entry points that are flooded in the same ways, with the choices that make a difference to them. */
export interface Group {
  readonly name: string;
  readonly credentials: readonly Credential[];
  readonly bodies: readonly BodyKind[];
  readonly paces: readonly Pace[];
  readonly senders: readonly Senders[];
  readonly troubles: readonly Trouble[];
  /** The choices that load the group most. Every run has a flood for each, with the rest generated. */
  readonly hardest: readonly Partial<Omit<Flood, 'group' | 'focus' | 'seed'>>[];
  /** @param routes the node's table of HTTP routes. */
  entries(routes: readonly Route[]): readonly Entry[];
  /** The flood's size at 10 N. At N, it has a tenth of the connections. */
  size(flood: Flood, entries: number): Size;
  /** Whether its connections carry lines of the pipe protocol or IRC. */
  readonly sendsLines?: boolean;
  /** The outside service that the group's requests make the node call. */
  readonly calls?: 'push' | 'mail' | 'sign-on';
  /** The most commands that one sender can add to the log through this group, while no time passes. */
  readonly maxCommands?: number;
}

export interface Size {
  readonly connections: number;
  readonly requestsEach: number;
}

/** A node's ports, by their keys in the configuration. */
export const PORTS = ['http', 'client', 'irc', 'peer', 'https', 'clientTls', 'ircTls'] as const;
export type Port = (typeof PORTS)[number];

/** The kinds of credential. `secrets.ts` makes each. */
export type SecretKind =
  | 'login'
  | 'administrator'
  | 'code'
  | 'code and upload'
  | 'code and post'
  | 'ticket'
  | 'file address'
  | 'confirmation link'
  | 'unsubscribe link'
  | 'replay token'
  | 'sign-in'
  | 'login ticket'
  | 'operator key';

/** One way into the node, such as a route or a command. */
export interface Entry {
  /** For HTTP, it begins with the method and the route. */
  readonly name: string;
  readonly port: Port;
  readonly needs?: SecretKind;
  /** The version of the rules before which every request is refused. */
  readonly sinceVersion?: number;
  /** What a client sends once, before its requests. */
  opening?(context: Context): Buffer;
  request(context: Context): Request;
  /** Whether the node may keep the connection for as long as the client wants, if it is silent. */
  mayIdle?(flood: Flood): boolean;
}

export interface Request {
  readonly head: Buffer;
  readonly body: Buffer;
  /** The offset in the body from which it may arrive slowly, because a file is being stored. */
  readonly fileAt?: number;
}

/** What an entry needs to write one request. */
export interface Context {
  readonly flood: Flood;
  /** The number of the connection, and of the request on it. */
  readonly connection: number;
  readonly index: number;
  /** How many connections to the same entry point came before this one. */
  readonly round: number;
  /** The name of the sender's account. */
  readonly user: string;
  /** The flood's credential, of the kind that the entry needs. Empty for none. */
  readonly secret: string;
  readonly random: Random;
}

export const pick = <Item>(random: Random, items: readonly Item[]): Item =>
  items[random.below(items.length)]!;

export const times = <Item>(count: number, make: (index: number) => Item): Item[] =>
  Array.from({ length: count }, (_, index) => make(index));

export const NO_BYTES = Buffer.alloc(0);
