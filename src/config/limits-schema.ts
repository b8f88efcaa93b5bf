/*
 * The schemas of the configuration's `limits`, `timings` and abuse limits (whose key is `strangers`), with
 * the helpers that declare such fields, and `Networks`, which matches the lists of proxies. The "pipe
 * protocol" is the chat's line protocol.
 *
 * To add a setting, follow `limits.pipelinedPerConnection`:
 * 1. Declare it in its group, with a description and a scope (`scope.ts`). `wholeNumber` takes both, and
 *    `withScope` gives any other schema a scope. Reloading and `conclave settings` follow from the scope. If
 *    that is `restart`, end the description with "A change needs a restart."
 * 2. Unlike the example, end it with `.optional()`, not `.default()`, and name its default in the
 *    description. Joining nodes copy the settings, defaults included, and an older one rejects unknown keys.
 * 3. Apply the default where you read it, and don't cache the value, because it can change. For the pipe
 *    service, add it to `PipeOptions` and `DEFAULT_PIPE_OPTIONS` (`transport/pipe/pipe-context.ts`), and to
 *    `pipeOptions` (`node/settings/settings.ts`). Elsewhere, read it from `SettingsFile.inForce`.
 * 4. Run `npm run reference`, test the setting's effect, and add it to CHANGELOG.md.
 *
 * A value that affects the outcome of commands, such as `historyDays`, must be a field of the replicated
 * state (`chat/state/records.ts`). A setting with the scope `new-cluster` gives that field its first value.
 */
import { z } from 'zod';
import { BlockList, isIP } from 'node:net';
import { MIB, MINUTE_MS } from '../base/units.ts';
import { ADDRESS_PATTERN, addressRule, parseAddress } from './address.ts';
import { withScope, type Scope } from './scope.ts';

interface WholeNumber {
  readonly scope: Scope;
  readonly min: number;
  readonly max: number;
  readonly description: string;
}

/** A setting that is a whole number in a range. All invalid values get the same error message. */
export function wholeNumber(field: WholeNumber): z.ZodInt {
  const rule = `must be a whole number from ${field.min} to ${field.max}`;
  const error = ({ input }: { readonly input?: unknown }): string =>
    typeof input === 'string' && /^\s*\d+\s*$/.test(input) ? `${rule}, without quotes` : rule;

  const schema = z.int({ error }).min(field.min, { error }).max(field.max, { error });
  return withScope(field.scope, schema.describe(field.description));
}

/** The error message for a key that takes one of a few words. */
export function oneOf(words: readonly string[]): { readonly error: string } {
  return { error: `must be one of ${words.map((word) => `"${word}"`).join(', ')}` };
}

/** A `host:port` string. It is parsed later, when the file is resolved. */
export function addressText(description: string): z.ZodString {
  const error = ({ input }: { readonly input?: unknown }): string => addressRule(input);
  return z
    .string({ error })
    .regex(ADDRESS_PATTERN, { error })
    .refine((text) => parseAddress(text) !== undefined, { error })
    .describe(description);
}

/** `https://chat.example.com`: a scheme and a host, perhaps a port, and no path. */
export function originText(description: string): z.ZodString {
  const rule = 'must be http:// or https:// and a host, without a path';
  const error = ({ input }: { readonly input?: unknown }): string => {
    const url = typeof input === 'string' && URL.canParse(input) ? new URL(input) : null;
    const isHttpUrl = url !== null && /^https?:$/.test(url.protocol);
    return isHttpUrl ? `${rule}: "${url.origin}"` : `${rule}, such as "https://chat.example.com"`;
  };
  return z
    .string({ error })
    .refine((text) => /^https?:\/\//.test(text) && URL.canParse(text) && new URL(text).origin === text, {
      error,
    })
    .describe(description);
}

const KIB = 1_024;

/** Enough for an office behind one address, but low enough to leave connections for others. */
export const CONNECTIONS_PER_ADDRESS = 1_000;

/**
 * The default history limits of a new cluster. They are so high that in practice only memory limits the
 * history.
 */
export const KEEP_HISTORY = {
  historyDays: 36_500,
  historyLines: 1_000_000,
  storedMessages: 50_000_000,
} as const;

const WHEN_FULL = ['delete-oldest', 'refuse'] as const;

/** The limit `whenFull`, which both the file and `conclave limits` can set. */
export const whenFullSchema = (description: string) =>
  z.enum(WHEN_FULL, oneOf(WHEN_FULL)).describe(description);

/** The limits of the replicated chat state. A new cluster copies them into its first log entry. */
const stateLimits = {
  mailboxMessages: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 1_000_000,
    description:
      'Maximum number of messages in one mailbox. Applies only to new clusters; change it later with conclave limits.',
  }).default(10_000),
  storedMessages: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 50_000_000,
    description:
      'Maximum number of stored messages. Applies only to new clusters; change it later with conclave limits.',
  }).default(KEEP_HISTORY.storedMessages),
  accounts: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 10_000_000,
    description:
      'Maximum number of accounts. Applies only to new clusters; change it later with conclave limits.',
  }).default(200_000),
  clientsPerAccount: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 1_000,
    description:
      'Maximum number of clients (sessions opened with hello) per account. The least recently used one is evicted: those without a login first, then disconnected ones. Applies only to new clusters. Version 13 of the rules raises a limit of 8, the former default, to 64.',
  }).default(64),
  clientsWithoutAccount: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 1_000_000,
    description:
      'Maximum number of clients that are not logged in or were evicted from an account. The least recently used one is dropped, disconnected ones first. Applies only to new clusters.',
  }).default(1_000),
  stateHeapPercent: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 70,
    description:
      "Memory limit of the chat, as a percentage of the first leader's heap. Above it, nothing new is stored. A node holds the chat twice while it installs a snapshot. Applies only to new clusters; change it later with conclave limits memoryMB=….",
  }).default(35),
};

/** The conversation limits of a new cluster. `conclave limits` changes them later. */
const conversationLimits = {
  historyDays: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 36_500,
    description:
      'Days of history to keep. Applies only to new clusters; change it later with conclave limits.',
  }).default(KEEP_HISTORY.historyDays),
  historyLines: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 1_000_000,
    description:
      'Messages to keep per conversation. Applies only to new clusters; change it later with conclave limits.',
  }).default(KEEP_HISTORY.historyLines),
  rooms: wholeNumber({
    scope: 'new-cluster',
    min: 0,
    max: 100_000,
    description:
      'Maximum number of rooms. Applies only to new clusters; change it later with conclave limits.',
  }).default(1_000),
  roomMembers: wholeNumber({
    scope: 'new-cluster',
    min: 1,
    max: 10_000,
    description:
      'Maximum number of members per room. Applies only to new clusters; change it later with conclave limits.',
  }).default(2_000),
  whenFull: withScope(
    'new-cluster',
    whenFullSchema(
      'Whether a full chat refuses new messages and files, or deletes the oldest. The default is refuse. Applies only to new clusters; change it later with conclave limits.',
    ),
  ).optional(),
};

/** Limits of one node. */
const nodeLimits = {
  lineBytes: wholeNumber({
    scope: 'shared',
    min: 256,
    max: MIB,
    description: 'Maximum length of a command line in bytes.',
  }).default(8 * KIB),
  connections: wholeNumber({
    scope: 'shared',
    min: 1,
    max: 1_000_000,
    description:
      'Maximum number of pipe connections per node. The limit on open files (ulimit -n) can lower it.',
  }).default(20_000),
  connectionsPerAddress: wholeNumber({
    scope: 'shared',
    min: 1,
    max: 1_000_000,
    description:
      'Maximum number of pipe connections from one address to one node. Further ones are refused. While this has its default value, 127.0.0.1 and ::1 are exempt.',
  }).default(CONNECTIONS_PER_ADDRESS),
  pipelinedPerConnection: wholeNumber({
    scope: 'shared',
    min: 1,
    max: 1_000_000,
    description:
      'Maximum number of unanswered commands per pipe connection. Above it, or above 64 KiB of commands, the node stops reading from the connection.',
  }).default(4_096),
  commandsPerSecond: wholeNumber({
    scope: 'shared',
    min: 1,
    max: 10_000_000,
    description: 'Commands per second for one pipe connection. Faster connections are throttled.',
  }).default(50_000),
  outputBytesPerConnection: wholeNumber({
    scope: 'shared',
    min: 64 * KIB,
    max: 1_024 * MIB,
    description:
      'Bytes buffered for a slow client. Above this, its pushes and commands are paused. A client that reads nothing for two minutes is disconnected, and its mailbox is kept.',
  }).default(256 * KIB),
  // The limits on traffic between nodes depend on each other, so they change only at startup.
  uncommittedBytes: wholeNumber({
    scope: 'restart',
    min: 64 * KIB,
    max: 1_024 * MIB,
    description:
      'Bytes of uncommitted commands on the leader. Above this, it rejects new commands. A change needs a restart.',
  }).default(64 * MIB),
  appendBytes: wholeNumber({
    scope: 'restart',
    min: KIB,
    max: 16 * MIB,
    description:
      'Bytes of log entries in one message from the leader to a follower. A larger entry is sent alone. A follower processes each message without interruption. A change needs a restart.',
  }).default(256 * KIB),
  inflightBytes: wholeNumber({
    scope: 'restart',
    min: 64 * KIB,
    max: 256 * MIB,
    description:
      'Bytes of log entries sent to one follower and not yet acknowledged. A change needs a restart.',
  }).default(8 * MIB),
  peerFrameBytes: wholeNumber({
    scope: 'restart',
    min: MIB,
    max: 1_024 * MIB,
    description:
      'Maximum size of a frame between nodes in bytes. A larger frame closes the connection. Must leave room for appendBytes and for lineBytes. A change needs a restart.',
  }).default(64 * MIB),
  peerQueueBytes: wholeNumber({
    scope: 'restart',
    min: MIB,
    max: 1_024 * MIB,
    description:
      'Bytes queued for another node. Anything more is dropped and resent later. A change needs a restart.',
  }).default(64 * MIB),
};

/** All limits, both those for a new cluster's state and those of a node. */
export const LimitsSchema = z
  .strictObject({ ...stateLimits, ...conversationLimits, ...nodeLimits })
  .describe(
    'Limits. Those on the chat and on clients apply only to a new cluster; after that, use conclave limits and conclave settings. Neither changes clientsPerAccount or clientsWithoutAccount. Those on traffic between nodes can change later.',
  );

/** The cluster's timings, which should be the same on all nodes. */
export const TimingsSchema = z
  .strictObject({
    tickMs: wholeNumber({
      scope: 'restart',
      min: 1,
      max: 1_000,
      description:
        'Length of one tick in milliseconds. Heartbeats and election timeouts are rounded to whole ticks.',
    }).default(10),
    heartbeatMs: wholeNumber({
      scope: 'restart',
      min: 1,
      max: 10_000,
      description: "Interval between the leader's heartbeats in milliseconds. Must be at least one tick.",
    }).default(50),
    electionTimeoutMs: wholeNumber({
      scope: 'restart',
      min: 3,
      max: MINUTE_MS,
      description:
        'Milliseconds without a leader before a node starts an election. The actual timeout is random, up to twice this value. Must be at least three heartbeats.',
    }).default(300),
    commandTimeoutMs: wholeNumber({
      scope: 'restart',
      min: 100,
      max: 10 * MINUTE_MS,
      description: 'Milliseconds that a command waits for a majority before it fails as unavailable.',
    }).default(5_000),
    nodeSilenceMs: wholeNumber({
      scope: 'restart',
      min: 500,
      max: 60 * MINUTE_MS,
      description:
        "Milliseconds of silence after which the leader ends a node's client sessions, so that its users no longer appear online. Must be at least two election timeouts.",
    }).default(3_000),
    // The "original client" is the first client of the pipe protocol, which ends no command with a newline.
    unframedAfterMs: wholeNumber({
      scope: 'restart',
      min: 0,
      max: 1_000,
      description:
        "Milliseconds after which a connection's first bytes count as a command even without a line ending, for the original client, which sends none. 0 turns this off.",
    }).default(40),
    deliveredAfterMs: wholeNumber({
      scope: 'restart',
      min: 1,
      max: 10_000,
      description: 'Milliseconds that a delivery confirmation can wait to be batched with a command.',
    }).default(50),
  })
  .describe('Timings in milliseconds. Use the same values on all nodes. A change needs a restart.');

const proxyError = 'must be an IP address or a network, such as "10.0.0.5" or "10.0.0.0/24"';

/** Adds an address or a network to a list. False if the text is neither. */
function addNetwork(list: BlockList, text: string): boolean {
  const [address = '', bits, ...rest] = text.split('/');
  const family = isIP(address);
  if (family === 0 || rest.length > 0) return false;
  if (bits !== undefined && !/^\d{1,3}$/.test(bits)) return false;

  const maxBits = family === 4 ? 32 : 128;
  const prefixBits = Number(bits ?? maxBits);
  if (prefixBits > maxBits) return false;

  list.addSubnet(address, prefixBits, family === 4 ? 'ipv4' : 'ipv6');
  return true;
}

/**
 * Matches addresses against a setting that lists IP addresses and networks. The list is parsed again when the
 * setting changes.
 */
export class Networks {
  readonly #getSetting: () => readonly string[];
  #parsedFrom: readonly string[] = [];
  #list = new BlockList();

  /** @param getSetting returns the current setting, as a new array after each change. */
  constructor(getSetting: () => readonly string[]) {
    this.#getSetting = getSetting;
  }

  /** Whether the address is in the list. False for a text that is not an IP address. */
  has(address: string): boolean {
    const setting = this.#getSetting();
    if (setting !== this.#parsedFrom) {
      this.#parsedFrom = setting;
      this.#list = new BlockList();
      for (const network of setting) addNetwork(this.#list, network);
    }

    const family = isIP(address);
    return family !== 0 && this.#list.check(address, family === 4 ? 'ipv4' : 'ipv6');
  }
}

const ProxyListSchema = z.array(
  z.string({ error: proxyError }).refine((text) => addNetwork(new BlockList(), text), { error: proxyError }),
  { error: 'must be a list of IP addresses and networks' },
);

/**
 * The abuse limits, for clients that connect from another machine. Their key in the configuration file is
 * `strangers`.
 */
export const AbuseLimitsSchema = z
  .strictObject({
    trustedProxies: withScope('shared', ProxyListSchema.default([])).describe(
      'Your proxies in front of the pipe ports, such as HAProxy for TLS. Each must use the PROXY protocol (send-proxy), so that limits and logs see client addresses.',
    ),
    httpProxies: withScope('shared', ProxyListSchema.optional()).describe(
      "Your reverse proxies in front of the http ports, such as Caddy or nginx. Each must set X-Forwarded-For, so that limits and logs see client addresses. A proxy on the node's own machine is trusted automatically.",
    ),
    commandsPerSecond: wholeNumber({
      scope: 'shared',
      min: 1,
      max: 10_000_000,
      description:
        'Commands per second from one address to one node, across all its connections. Faster addresses are throttled.',
    }).default(10_000),
    accountsPerHour: wholeNumber({
      scope: 'shared',
      min: 0,
      max: 10_000_000,
      description:
        'Accounts that one address may create through one node at once, and then in each hour. Also the webhooks that one user may create within an hour. More are refused.',
    }).default(1_000),
    wrongPasswords: wholeNumber({
      scope: 'shared',
      min: 1,
      max: 1_000_000,
      description:
        'Wrong passwords allowed for one account from one address before delays start, divided among the nodes. The delay starts at a second, and each further failure doubles it, up to a minute.',
    }).default(5),
  })
  .describe(
    'Limits per client address. 127.0.0.1 and ::1 are exempt from all but wrongPasswords and the limit on new webhooks. The cluster stores these at its first start; after that, use conclave settings.',
  );
