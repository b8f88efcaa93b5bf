import type { AccountIndex } from '../../chat/ids.ts';
import { idOfName } from '../../chat/text/account-ids.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import type { PipeClock } from '../pipe/pipe-context.ts';
import type { IrcRecords } from './irc-records.ts';
import type { ReadMarks } from './read-marks.ts';
import type { TopicSetters } from './topic-setters.ts';
import type { LocalClients } from './local-clients.ts';
import type { IrcCounts } from './irc-counts.ts';
import type { OtherNodes } from './other-nodes.ts';

/** What the IRC connections of one node share. */
export interface IrcContext {
  /** Read access to this node's copy of the chat, with its rooms, messages and presence. */
  readonly chat: ChatViews;
  /** Whether this node has caught up with everything that was stored before it started. */
  readonly isCurrent: () => boolean;
  /**
   * Calls back once this node has applied everything that was stored before the call. Without a leader, it
   * calls back after a short time.
   */
  readonly catchUp: (callback: () => void) => void;
  readonly clock: PipeClock;
  /** Generates a unique client ID. */
  readonly newId: () => string;
  /** The IRC server name, which is this node's name. */
  readonly server: string;
  readonly version: string;
  readonly startedAtMs: number;
  /** The web page where people create accounts and see what IRC cannot show; null if it is not configured. */
  readonly page: string | null;
  /** The URL at which browsers reach this node, for links to files; null if it is unknown. */
  readonly site: string | null;
  readonly records: IrcRecords;
  readonly topics: TopicSetters;
  readonly readMarks: ReadMarks;
  readonly localClients: LocalClients;
  /** Forwards IRC-only events to the other nodes. */
  readonly otherNodes: OtherNodes;
  readonly counts: IrcCounts;
  /** Reports an unexpected exception. It fails one command, or closes one client's connection. */
  failed(error: unknown): void;
}

/** The host name shown for everyone, as addresses are private. */
export const HOST = 'conclave';
export const NETWORK = 'Conclave';

export const isSameName = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

/** The account that has this name now. Unlike the name, its index never passes to another account. */
export const accountNamed = (chat: ChatViews, name: string): AccountIndex | undefined =>
  chat.credentialById(idOfName(name))?.account;

/** Formats a time for the IRCv3 `time` tag. */
export const timeTag = (timeMs: number): string => new Date(timeMs).toISOString();
