/**
 * Describes the data of a stored release, as the replies that the release gave when it was recorded. Tests
 * expect the same replies from the current version. The property names match the stored JSON, and cannot
 * change.
 */
export interface Contents {
  /** The nodes, with the peer addresses in the stored log. */
  readonly nodes: readonly { readonly id: string; readonly peer: string }[];
  readonly accounts: readonly StoredAccount[];
  readonly program: StoredClient;
  /** The ID of a client that has expired. */
  readonly forgotten: string;
  readonly chat: StoredChatState;
  /** Rooms and devices. Absent if the release had no rooms. */
  readonly talk?: StoredConversations;
  /** The results of operator commands. Absent if the release had none for accounts. */
  readonly operated?: {
    /** The code of an invitation that is still valid. */
    readonly invitation: string;
    /** The login command of a banned user, and its reply. */
    readonly refused: { readonly command: string; readonly reply: readonly string[] };
  };
  /** Commands of one connection with their replies. Absent before version 6 of the rules. */
  readonly version6?: StoredConversations['asked'];
  /** The same kind of list for version 7. Its replies hold the URLs of files. */
  readonly version7?: StoredConversations['asked'];
  /** The same kind of list for version 8. */
  readonly version8?: StoredConversations['asked'];
  /** The same kind of list for version 9. */
  readonly version9?: StoredConversations['asked'];
  /** Absent before version 10. */
  readonly hasVersion10?: true;
  /** Commands of one connection with their replies. Absent before version 11. */
  readonly version11?: StoredConversations['asked'];
  /** The same kind of list for version 12. */
  readonly version12?: StoredConversations['asked'];
  /** State hashes, each with the index of the last applied entry. */
  readonly hashes: readonly (readonly [index: number, hash: string])[];
}

export interface StoredAccount {
  readonly name: string;
  /** Null if the account has no password. */
  readonly password: string | null;
  /** The account's mailbox, as command `4` lists it. */
  readonly mail: readonly string[];
}

/** The state that `conclave chat --state` saved before it was killed. */
export interface StoredChatState {
  /** The text of the state file. */
  readonly state: string;
  /**
   * A message that the client sent but that never reached a node, as it will appear in the mailbox of `to`.
   */
  readonly owes: string;
  readonly to: string;
}

/**
 * A client that numbers its requests (part 2 of the protocol). `floor` is the lowest number whose reply it
 * may still lack.
 */
export interface StoredClient {
  readonly clientId: string;
  readonly floor: number;
  /** Its commands at or above the floor, each with all lines of the reply. */
  readonly answered: readonly { readonly command: string; readonly reply: readonly string[] }[];
  /** Its commands below the floor. */
  readonly confirmed: readonly string[];
  /** Lines that were pushed to it, and that it has not acknowledged. */
  readonly unacknowledged: readonly string[];
}

/** Rooms, history and a device. */
export interface StoredConversations {
  /** An account without a password. `asked` holds its queries and their replies. */
  readonly account: string;
  readonly asked: readonly { readonly command: string; readonly reply: readonly string[] }[];
  /** The client ID of a device, and the lines that it has not acknowledged. */
  readonly device: string;
  readonly unacknowledged: readonly string[];
}
