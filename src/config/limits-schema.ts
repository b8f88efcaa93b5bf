/*
 * To add a setting, follow `strangers.httpProxies`. (What all nodes must agree on belongs in the chat's state instead, like `historyDays`.)
 * 1. Declare it with a description and `.optional()`, not `.default()`: joining nodes copy the settings, and 0.3.0 rejects unknown keys.
 * 2. Apply the default where you read it, and don't cache the value, because the file is reloaded. The pipe service has `options` (`pipeOptions`
 *    in `node/settings.ts`); other code has `inForce` (`node/settings-file.ts`). `timings`, `storage` and `AMONG_NODES` need a restart.
 * 3. Run `node bin/conclave.js schema > cluster.schema.json`, format that file, and mention the setting in docs/running.md.
 */
import { z } from 'zod';
import { BlockList, isIP } from 'node:net';
import { ADDRESS_PATTERN, addressRule, parseAddress } from './address.ts';

interface WholeNumber {
  readonly min: number;
  readonly max: number;
  readonly description: string;
}

/** A whole number with a range and a description; one sentence for every way to get it wrong. */
export function wholeNumber(field: WholeNumber): z.ZodInt {
  const rule = `must be a whole number from ${field.min} to ${field.max}`;
  const error = ({ input }: { readonly input?: unknown }): string =>
    typeof input === 'string' && /^\s*\d+\s*$/.test(input) ? `${rule}, without quotes` : rule;
  return z.int({ error }).min(field.min, { error }).max(field.max, { error }).describe(field.description);
}

/** The sentence for a key that takes one of a few words. */
export function oneOf(words: readonly string[]): { readonly error: string } {
  return { error: `must be one of ${words.map((word) => `"${word}"`).join(', ')}` };
}

/** `host:port`, kept as text here: what it means is worked out when the file is resolved. */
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
    const isMeant = url !== null && /^https?:$/.test(url.protocol);
    return isMeant ? `${rule}: "${url.origin}"` : `${rule}, such as "https://chat.example.com"`;
  };
  return z
    .string({ error })
    .refine((text) => /^https?:\/\//.test(text) && URL.canParse(text) && new URL(text).origin === text, {
      error,
    })
    .describe(description);
}

const KIB = 1_024;
const MIB = 1_024 * KIB;

/** More than an office behind one address needs, and few enough that others get in. */
export const CONNECTIONS_PER_ADDRESS = 1_000;

/** Limits of the chat state: what the founding entry of a new cluster is made of. */
const stateLimits = {
  mailboxMessages: wholeNumber({
    min: 1,
    max: 1_000_000,
    description: 'Messages kept for one account. Of a new cluster only: conclave limits changes it later.',
  }).default(10_000),
  storedMessages: wholeNumber({
    min: 1,
    max: 50_000_000,
    description: 'Messages kept in all. Of a new cluster only, as mailboxMessages.',
  }).default(2_000_000),
  accounts: wholeNumber({
    min: 1,
    max: 10_000_000,
    description: 'Accounts in all. Of a new cluster only, as mailboxMessages.',
  }).default(200_000),
  clientsPerAccount: wholeNumber({
    min: 1,
    max: 1_000,
    description:
      'Clients (programs that said hello) that one account keeps; the oldest idle one is forgotten. Of a new cluster only.',
  }).default(8),
  clientsWithoutAccount: wholeNumber({
    min: 1,
    max: 1_000_000,
    description:
      'Clients that have not logged in, or were forgotten by their account, that are kept in all; the oldest idle one is forgotten for good. Of a new cluster only.',
  }).default(1_000),
  stateHeapPercent: wholeNumber({
    min: 1,
    max: 70,
    description:
      "How much of a node's heap the chat may take, in percent of the heap of the node that founds the cluster; above it nothing new is stored. While a snapshot is installed a node holds the chat twice. Of a new cluster only: conclave limits memoryMB=… changes it later.",
  }).default(35),
};

/** Limits of conversations: those of a new cluster, which `conclave limits` changes later. */
const conversationLimits = {
  historyDays: wholeNumber({
    min: 1,
    max: 36_500,
    description:
      'Days for which conversations are kept. Of a new cluster only: conclave limits changes it later.',
  }).default(365),
  historyLines: wholeNumber({
    min: 1,
    max: 1_000_000,
    description: 'Messages that are kept of one conversation. Of a new cluster only, as historyDays.',
  }).default(20_000),
  rooms: wholeNumber({
    min: 0,
    max: 100_000,
    description: 'Rooms in all. Of a new cluster only, as historyDays.',
  }).default(1_000),
  roomMembers: wholeNumber({
    min: 1,
    max: 10_000,
    description: 'Members of one room. Of a new cluster only, as historyDays.',
  }).default(2_000),
};

/** Limits of one node. */
const nodeLimits = {
  lineBytes: wholeNumber({
    min: 256,
    max: MIB,
    description: 'Bytes in one command line of a pipe connection.',
  }).default(8 * KIB),
  connections: wholeNumber({
    min: 1,
    max: 1_000_000,
    description:
      'Pipe connections to one node. It takes fewer if its process may not open as many files (ulimit -n).',
  }).default(20_000),
  connectionsPerAddress: wholeNumber({
    min: 1,
    max: 1_000_000,
    description:
      "Pipe connections to one node from one address. The node's own machine may have any number, unless another one than the default is written here.",
  }).default(CONNECTIONS_PER_ADDRESS),
  pipelinedPerConnection: wholeNumber({
    min: 1,
    max: 1_000_000,
    description:
      'Commands of one pipe connection that may wait for their replies; above it, or above 64 KiB of them, the node stops reading from it.',
  }).default(4_096),
  commandsPerSecond: wholeNumber({
    min: 1,
    max: 10_000_000,
    description:
      'Commands that one pipe connection may send in a second; from one that sends more the node reads more slowly.',
  }).default(50_000),
  outputBytesPerConnection: wholeNumber({
    min: 64 * KIB,
    max: 1_024 * MIB,
    description:
      'Bytes that may wait for a slow reader; above it nothing is pushed to it and its commands wait. One that takes nothing for two minutes is closed, and its mail is kept.',
  }).default(256 * KIB),
  // Those from here on are fitted together when a node starts.
  uncommittedBytes: wholeNumber({
    min: 64 * KIB,
    max: 1_024 * MIB,
    description:
      'Bytes of commands that a leader has taken and not yet committed; above it it refuses new ones.',
  }).default(64 * MIB),
  appendBytes: wholeNumber({
    min: KIB,
    max: 16 * MIB,
    description:
      'Bytes of log entries in one message from the leader to a follower, a larger one alone. A follower takes in one message without attending to anything else.',
  }).default(256 * KIB),
  inflightBytes: wholeNumber({
    min: 64 * KIB,
    max: 256 * MIB,
    description: 'Bytes of log entries sent to one follower and not yet acknowledged.',
  }).default(8 * MIB),
  peerFrameBytes: wholeNumber({
    min: MIB,
    max: 1_024 * MIB,
    description: 'Bytes in one frame between nodes; a longer one closes the connection.',
  }).default(64 * MIB),
  peerQueueBytes: wholeNumber({
    min: MIB,
    max: 1_024 * MIB,
    description:
      'Bytes that may wait on the connection to another node; what is more is dropped and sent again later.',
  }).default(64 * MIB),
};

/** Both: those of the state (fixed when the cluster is founded) and those of a node. */
export const LimitsSchema = z
  .strictObject({ ...stateLimits, ...conversationLimits, ...nodeLimits })
  .describe(
    'Limits. Those of the chat state are given to a new cluster and stay; those of a node may change while it runs.',
  );

const MINUTE_MS = 60_000;

/** Times of the cluster. All nodes should be given the same. */
export const TimingsSchema = z
  .strictObject({
    tickMs: wholeNumber({
      min: 1,
      max: 1_000,
      description:
        'Milliseconds of one tick of a node. Heartbeats and election timeouts are counted in whole ticks.',
    }).default(10),
    heartbeatMs: wholeNumber({
      min: 1,
      max: 10_000,
      description: 'How often the leader tells the other nodes that it lives, in milliseconds.',
    }).default(50),
    electionTimeoutMs: wholeNumber({
      min: 3,
      max: MINUTE_MS,
      description:
        'After this many milliseconds without a leader, at the earliest, a node stands for election; at the latest after twice as many. At least three heartbeats.',
    }).default(300),
    commandTimeoutMs: wholeNumber({
      min: 100,
      max: 10 * MINUTE_MS,
      description:
        'How long a command waits for a quorum, in milliseconds, before it is answered that the service is unavailable.',
    }).default(5_000),
    nodeSilenceMs: wholeNumber({
      min: 500,
      max: 60 * MINUTE_MS,
      description:
        'When a node has been silent for this many milliseconds, the leader ends its connections: nobody stays online on a dead machine.',
    }).default(3_000),
    unframedAfterMs: wholeNumber({
      min: 0,
      max: 1_000,
      description:
        'When the first bytes of a connection hold no end of line and nothing follows for this many milliseconds, they are a command (the original client sends no ends of lines). 0: never guess.',
    }).default(40),
    deliveredAfterMs: wholeNumber({
      min: 1,
      max: 10_000,
      description:
        'How long the news that messages have been delivered may wait for a command to travel with, in milliseconds.',
    }).default(50),
  })
  .describe('Times, in milliseconds. All nodes should be given the same.');

const proxyError = 'must be an IP address or a network, such as "10.0.0.5" or "10.0.0.0/24"';

/** Adds an address or a network to a list. False if the text is neither. */
function addNetwork(list: BlockList, text: string): boolean {
  const [address = '', bits, ...rest] = text.split('/');
  const family = isIP(address);
  if (family === 0 || rest.length > 0 || (bits !== undefined && !/^\d{1,3}$/.test(bits))) return false;
  const most = family === 4 ? 32 : 128;
  if (Number(bits ?? most) > most) return false;
  list.addSubnet(address, Number(bits ?? most), family === 4 ? 'ipv4' : 'ipv6');
  return true;
}

/** The addresses and networks that a setting names. */
export class Networks {
  readonly #written: () => readonly string[];
  #known: readonly string[] = [];
  #list = new BlockList();

  /** @param written the setting as it is now: another array when it has changed. */
  constructor(written: () => readonly string[]) {
    this.#written = written;
  }

  /** False for a text that is no address. */
  has(address: string): boolean {
    const written = this.#written();
    if (written !== this.#known) {
      this.#known = written;
      this.#list = new BlockList();
      for (const network of written) addNetwork(this.#list, network);
    }
    const family = isIP(address);
    return family !== 0 && this.#list.check(address, family === 4 ? 'ipv4' : 'ipv6');
  }
}

const proxies = z.array(
  z.string({ error: proxyError }).refine((text) => addNetwork(new BlockList(), text), { error: proxyError }),
  { error: 'must be a list of IP addresses and networks' },
);

/** Limits for clients that connect from another machine. */
export const StrangersSchema = z
  .strictObject({
    trustedProxies: proxies
      .default([])
      .describe(
        'Proxies of your own before the pipe ports, such as HAProxy for TLS. Each must speak the PROXY protocol (send-proxy), so that limits and logs know the addresses of people.',
      ),
    // Without a default: nodes of 0.3.0 that join a cluster take over its settings, and refuse a key that they do not know.
    httpProxies: proxies
      .optional()
      .describe(
        "Reverse proxies of your own before the http ports, such as Caddy or nginx. Each must send the address of its client in X-Forwarded-For, so that limits and logs know the addresses of people. One on the node's own machine need not be named.",
      ),
    commandsPerSecond: wholeNumber({
      min: 1,
      max: 10_000_000,
      description:
        'Commands that one address may send to one node in a second, on all its connections together; above it the node reads more slowly.',
    }).default(10_000),
    accountsPerHour: wholeNumber({
      min: 0,
      max: 10_000_000,
      description: 'Accounts that one address may create through one node within an hour.',
    }).default(1_000),
    wrongPasswords: wholeNumber({
      min: 1,
      max: 1_000_000,
      description:
        'Wrong passwords for one account from one address that cost nothing, divided among the nodes. With each further one the next try has to wait twice as long, up to a minute.',
    }).default(5),
  })
  .describe("What an address may do. The node's own machine may do more: only the last one holds for it.");
