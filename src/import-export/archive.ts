/*
 * The common model of all export formats. Each format has a reader, which provides the people and rooms, and
 * then streams the lines. A line is one item of a conversation's history, with one text and at most one file.
 * In names, an export is called `Archive`, because `export` is a reserved word.
 *
 * The types come first. After them are the helpers that all readers share, which collect notes for the
 * report, and read untrusted JSON.
 */

/** A file or folder that cannot be imported at all. The message is a sentence that says what to do. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly code = 'ARCHIVE';
}

export interface ArchivePerson {
  /** The ID in the export. */
  readonly id: string;
  /** Their username in the source chat. */
  readonly name: string;
  /** Empty if there is none. */
  readonly displayName: string;
  /** The email address; empty if there is none. */
  readonly mail: string;
  /**
   * `here` is an active, regular member, who gets an account. A `guest` or `external` person gets one only if
   * the operator names them. A person who has `left` is deactivated.
   */
  readonly category: 'here' | 'guest' | 'external' | 'left' | 'bot';
}

/** A Mattermost team, or a workspace of Slack's Enterprise Grid. */
export interface ArchiveTeam {
  readonly name: string;
  /** The people who can join its public channels. Null: everybody can. */
  readonly members: ReadonlySet<string> | null;
}

export interface ArchiveRoom {
  readonly id: string;
  /**
   * `open` is a public channel, and `invited` a private one. `direct` has one or two people. `group` is an
   * unnamed conversation of several people.
   */
  readonly kind: 'open' | 'invited' | 'direct' | 'group';
  /**
   * The export calls the channel public, but that proves nothing. Its `kind` is `invited`, unless the
   * operator names it as open.
   */
  readonly isMarkedPublic?: true;
  /** Without `#`. Empty for `direct` and `group`. */
  readonly name: string;
  /** The display name, if it has one besides its name. */
  readonly title?: string;
  readonly topic: string;
  readonly team?: ArchiveTeam;
  /** The members' IDs, with the owner first. */
  readonly members: readonly string[];
  /** The people who may own it, best first: its creator or admins, then those of its workspace. */
  readonly owners?: readonly string[];
  /**
   * Members with extra rights. An operator manages the room. A speaker may post even where only operators
   * may.
   */
  readonly ranks: ReadonlyMap<string, 'operator' | 'speaker'>;
  /** Who may post. `nobody` means that the room is archived. */
  readonly writes: 'all' | 'operators' | 'nobody';
  /** Who may change the topic. */
  readonly topics: 'all' | 'operators';
  /** How much history new members can read: all of it, or only from the time of joining. */
  readonly shows: 'all' | 'joining';
}

/** The default settings of a room. */
export const ROOM_DEFAULTS = { ranks: new Map(), writes: 'all', topics: 'all', shows: 'all' } as const;

/** A file that was sent with a line. */
export interface ArchiveFile {
  /** The ID in the export. It stays the same in later exports. */
  readonly id: string;
  readonly name: string;
  /** The size, or 0 if it is unknown. */
  readonly bytes: number;
  /**
   * Where the file is. `at` is a path inside the export (`archive`), or a URL (`web`). The URL is empty if
   * the export should contain the file, but does not.
   */
  readonly from: 'archive' | 'web';
  readonly at: string;
}

export interface ArchiveReaction {
  readonly emoji: string;
  /** The IDs of the people who reacted. */
  readonly by: readonly string[];
}

export interface ArchiveLine {
  readonly atMs: number;
  /** The author's ID; empty if the export does not list the author. */
  readonly by: string;
  /** The author's name, which is shown if the author gets no account. */
  readonly from: string;
  /** `edited` is a message that was edited, and `notice` one that bots must not reply to. */
  readonly kind: 'text' | 'edited' | 'notice';
  readonly text: string;
  readonly reactions: readonly ArchiveReaction[];
  readonly file: ArchiveFile | null;
  readonly isPinned: boolean;
  /** Set for a reply that stays in its thread. */
  readonly isComment?: true;
  /**
   * For a reply whose thread's first message is not in this export, the time of that message. An earlier
   * import may have had it.
   */
  readonly missingRootMs?: number;
  /** Set for all lines of a message but the first. */
  readonly isContinued?: true;
  /**
   * Set for a line that an import by an earlier release may lack, because that release converted the text
   * differently or dropped the message. If it made two lines where this one makes three, the third is marked.
   */
  readonly isOptional?: true;
  /** Set for the first line of a message whose text an earlier release may have split into more parts. */
  readonly mayHaveMoreParts?: true;
  /** Set for an optional line that only a release which left out parts of cards and blocks would lack. */
  readonly isLikely?: true;
}

/** Stands for no line where the number of a line is expected. Lines are numbered from 0. */
export const NO_LINE = -1;

/** Receives the lines of an export, in any order. */
export interface LineSink {
  /**
   * Adds a line, and numbers it.
   * @param room the room's index in `Archive.rooms`.
   * @param replyTo the number of the line that this one replies to, or `NO_LINE`.
   * @returns the number of the new line.
   */
  add(room: number, line: ArchiveLine, replyTo: number): number;
}

/** Maps the export's IDs of people and rooms to their names in the cluster, for rewriting mentions. */
export interface NameLookup {
  person(id: string): string | undefined;
  room(id: string): string | undefined;
}

/** An opened export, in a form that does not depend on its format. */
export interface Archive {
  readonly format: 'Slack' | 'Mattermost' | 'Conclave';
  /**
   * Identifies the workspace, such as `slack T0001`. It stays the same in later exports, and links them to
   * earlier imports.
   */
  readonly origin: string;
  /** Whether an earlier import of the same workspace can have used this origin. */
  couldHaveOrigin(origin: string): boolean;
  /** Tells this export from others of its workspace. Only a format that identifies people by name has one. */
  readonly fingerprint?: string;
  /** Replacement IDs for people whose own ID belonged to another person in an earlier import. */
  readonly replacementIds?: ReadonlyMap<string, string>;
  readonly people: readonly ArchivePerson[];
  /** The names of people who appear only in messages, by ID. They get no account. */
  readonly unlistedNames?: ReadonlyMap<string, string>;
  readonly rooms: readonly ArchiveRoom[];
  /** The malformed and unsupported content found so far. */
  readonly notes: ArchiveNotes;
  /** Reads all lines, a day or a file at a time. */
  readLines(sink: LineSink, names: NameLookup): Promise<void>;
  /** Opens an attachment that is stored inside the export. */
  openFile(file: ArchiveFile): Promise<NodeJS.ReadableStream>;
  close(): Promise<void>;
}

/** How many malformed records are listed individually. */
const MAX_SAMPLES = 10;

/**
 * Collects the malformed and unsupported content of an export for the report. Unreadable messages stop
 * an import, unless the operator accepts their loss.
 */
export class ArchiveNotes {
  readonly #malformed: string[] = [];
  #malformedCount = 0;
  #hasLostContent = false;
  readonly #unsupported = new Map<string, number>();
  readonly #guesses: string[] = [];

  /**
   * Records a malformed record.
   * @param where the file and the position in it.
   * @param what the rest of the sentence, such as `has no time`.
   */
  addMalformed(where: string, what: string): void {
    this.#hasLostContent = true;
    this.addHarmless(where, what);
  }

  /** Like `addMalformed`, for a record that has no content to lose. */
  addHarmless(where: string, what: string): void {
    this.#malformedCount += 1;
    if (this.#malformed.length < MAX_SAMPLES) this.#malformed.push(`${where} ${what}`);
  }

  /** Records a folder of messages that is skipped. Each is listed, however many records are malformed. */
  addSkippedFolder(path: string, what: string): void {
    this.#hasLostContent = true;
    this.#malformedCount += 1;
    this.#malformed.push(`the folder ${path} ${what}`);
  }

  /** Records a decision that the export left open, for the operator to check. */
  addGuess(sentence: string): void {
    this.#guesses.push(sentence);
  }

  /** Counts something that cannot be imported. @param what a plural noun, such as `canvases`. */
  addUnsupported(what: string, count = 1): void {
    if (count > 0) this.#unsupported.set(what, (this.#unsupported.get(what) ?? 0) + count);
  }

  /** Whether a skipped record may have held messages, people or rooms. */
  get hasLostContent(): boolean {
    return this.#hasLostContent;
  }

  get malformedCount(): number {
    return this.#malformedCount;
  }

  /** The descriptions of the first malformed records. */
  get malformedSamples(): readonly string[] {
    return this.#malformed;
  }

  get guesses(): readonly string[] {
    return this.#guesses;
  }

  /** The count of each kind of content that cannot be imported. */
  get unsupported(): ReadonlyMap<string, number> {
    return this.#unsupported;
  }
}

/** A JSON object. */
export type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : {};

export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/** Names are truncated, because they are repeated in each of their owner's lines and in every mention. */
const MAX_NAME_LENGTH = 100;
export const truncatedName = (value: unknown): string => textOf(value).slice(0, MAX_NAME_LENGTH);

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** The strings in a list. Other values are dropped. */
export const textsOf = (value: unknown): readonly string[] =>
  listOf(value).filter((it): it is string => typeof it === 'string');

/** The limit for a message's text. A longer one would be split into dozens of lines. */
export const MAX_CHARACTERS = 100_000;
