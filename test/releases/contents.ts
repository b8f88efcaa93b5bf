/** What a release has stored, in the words in which it told people and programs of it. */
export interface Contents {
  /** As its log has them. */
  readonly nodes: readonly { readonly id: string; readonly peer: string }[];
  readonly accounts: readonly StoredAccount[];
  readonly program: StoredProgram;
  /** A program that was forgotten: a client ID. */
  readonly forgotten: string;
  readonly chat: StoredChat;
  /** Absent if the release knew no rooms. */
  readonly talk?: StoredTalk;
  /** Absent if operators could do nothing for people. */
  readonly operated?: {
    /** The code of an invitation that is still good. */
    readonly invitation: string;
    /** The login of somebody who is banned, and what it is answered. */
    readonly refused: { readonly command: string; readonly reply: readonly string[] };
  };
  /** Commands of one connection with their replies. Absent before version 6 of the rules. */
  readonly version6?: StoredTalk['asked'];
  /** State hashes, each with the index of the last entry that was applied then. */
  readonly hashes: readonly (readonly [index: number, hash: string])[];
}

export interface StoredAccount {
  readonly name: string;
  /** null: an open one. */
  readonly password: string | null;
  /** What `4` shows, in its order. */
  readonly mail: readonly string[];
}

/** What `conclave chat --state` leaves when it is killed. */
export interface StoredChat {
  /** The text of its file. */
  readonly state: string;
  /** A message that it may have sent for all it knows, and that never arrived, as its recipient will see it. */
  readonly owes: string;
  readonly to: string;
}

/** A client of part 2 of the protocol. */
export interface StoredProgram {
  readonly clientId: string;
  readonly floor: number;
  /** Commands at or above its floor, and all lines of what each was answered. */
  readonly answered: readonly { readonly command: string; readonly reply: readonly string[] }[];
  /** The same below its floor. */
  readonly confirmed: readonly string[];
  /** Lines that it was pushed and has not acknowledged. */
  readonly unacknowledged: readonly string[];
}

/** Rooms, history and a device. */
export interface StoredTalk {
  /** An open account, and what it was answered. */
  readonly account: string;
  readonly asked: readonly { readonly command: string; readonly reply: readonly string[] }[];
  /** The client ID of a device, and the lines that it has not acknowledged. */
  readonly device: string;
  readonly unacknowledged: readonly string[];
}
