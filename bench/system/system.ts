import type { SenderConnection } from '../../src/cli/local/chat-load.ts';

/** A system to benchmark, such as a cluster or the relay. */
export interface System {
  readonly name: string;
  /** The server processes, for measuring their resource use. */
  readonly pids: readonly number[];
  /** Prepares a load, and returns the source of its connections. */
  load(kind: LoadKind): Promise<LoadSource>;
  /** The number of messages stored, or null if the system does not count them. */
  stored(): Promise<number | null>;
  /** Only for a system that reports how it compacts its log. */
  readonly compactions?: (() => Promise<Compactions>) | undefined;
  stop(): Promise<void>;
}

/** The compactions of the logs of all servers. */
export interface Compactions {
  /** How many have started since the servers did. */
  readonly started: number;
  /** Whether one is running or scheduled. */
  readonly isPending: boolean;
}

export interface LoadSource {
  open(index: number): Promise<SenderConnection>;
}

/** Which nodes the senders connect to, and whether the recipients are online. */
export interface LoadKind {
  readonly clients: 'on the leader' | 'on the followers' | 'on all nodes';
  readonly recipients: 'offline' | 'online';
}

export const LOAD_KINDS = {
  leader: { clients: 'on the leader', recipients: 'offline' },
  followers: { clients: 'on the followers', recipients: 'offline' },
  spread: { clients: 'on all nodes', recipients: 'offline' },
  online: { clients: 'on the leader', recipients: 'online' },
  'spread-online': { clients: 'on all nodes', recipients: 'online' },
} as const satisfies Readonly<Record<string, LoadKind>>;

export type LoadKindName = keyof typeof LOAD_KINDS;
