import { withoutYielding } from '../base/work.ts';
import { normalizeEmoji } from '../chat/text/letters.ts';
import { replaceMentions } from '../chat/text/mentions.ts';
import { convertSlackMessages } from '../chat/text/slack/convert.ts';
import { NO_NAMES } from '../chat/text/slack/dialects.ts';
import { hasShownProps } from '../chat/text/slack/message.ts';
import { asNumber } from '../chat/text/webhook-fields.ts';
import {
  MAX_CHARACTERS,
  NO_LINE,
  fieldsOf,
  listOf,
  textOf,
  textsOf,
  type ArchiveFile,
  type ArchiveLine,
  type ArchiveNotes,
  type ArchivePerson,
  type ArchiveReaction,
  type Fields,
  type LineSink,
  type NameLookup,
} from './archive.ts';
import type { ArchiveFiles } from './archive-files.ts';
import { emojiByName } from '../chat/text/emoji-names.ts';
import { proseTest } from './markdown-prose.ts';
import { addMessage, linesOfMessage } from './message-lines.ts';

/*
 * Converts the posts of a Mattermost bulk export to lines of chat history, rewriting mentions and emoji
 * names. A line has one text and at most one file, so a long post, or one with several files, becomes
 * several. The `LineSink` numbers the lines. `where` is always the position in the export, for error
 * messages.
 */

/** The context that is needed to read posts. */
interface PostSource {
  readonly people: ReadonlyMap<string, ArchivePerson>;
  /** Whether `conclave export` wrote it. */
  readonly isConclaveExport: boolean;
  /** The folder of the file with the records. */
  readonly folder: string;
}

/**
 * Matches `~channel` or `:emoji:`, with one group for each. The lookarounds exclude the `~` in `~~struck~~`,
 * in a path such as `/~ann`, and within a word.
 */
const ROOM_OR_EMOJI = /(?<![\w~/])~([a-z0-9_-]{1,64})(?![\w~])|:([a-z0-9_+-]{1,100}):/gi;

/** Whether the character at an index of a text is outside code and URLs. */
type ProseTest = (index: number) => boolean;

/** Analyzes the text only on the first call, because most texts have nothing to convert. */
function lazyProseTest(text: string): ProseTest {
  let test: ProseTest | undefined;
  return (index) => {
    test ??= proseTest(text);
    return test(index);
  };
}

/** Converts the mentions and emoji codes in a Mattermost text, except in code and URLs. */
function convertMattermostText(original: string, names: NameLookup, team: string): string {
  const isProse = lazyProseTest(original);
  const text = convertMentions(original, isProse, names);

  // A new name may have another length, which moves the rest of the text. So a changed text needs a new test.
  return convertRoomsAndEmoji(text, text === original ? isProse : lazyProseTest(text), names, team);
}

/** Gives mentioned people their names in the cluster. `@channel` and `@here` become `@all`. */
function convertMentions(text: string, isProse: ProseTest, names: NameLookup): string {
  return replaceMentions(text, ({ start, name: typed }) => {
    // Split off any trailing `.`, `-` and `_`. In Mattermost they are punctuation, so `@ann_` mentions ann.
    // The lookbehind only saves time: a long run of them is tried once, and not from each character.
    const name = typed.replace(/(?<![._-])[._-]+$/, '');
    const punctuation = typed.slice(name.length);

    const mentioned = /^(?:channel|here|all)$/i.test(name) ? 'all' : names.person(name.toLowerCase());
    if (mentioned === undefined || !isProse(start)) return undefined;
    return `@${mentioned}${punctuation}`;
  });
}

/** Turns `~town-square` into `#town-square`, and `:tada:` into its emoji. Unknown names stay as they are. */
function convertRoomsAndEmoji(text: string, isProse: ProseTest, names: NameLookup, team: string): string {
  return text.replace(ROOM_OR_EMOJI, (match, room: string, emoji: string | undefined, index: number) => {
    if (!isProse(index)) return match;
    if (emoji !== undefined) return emojiByName(emoji) ?? match;

    const newName = names.room(`${team}/${room}`.toLowerCase());
    return newName === undefined ? match : `#${newName}`;
  });
}

/** Converts a text from `conclave export`. Only mentions of people who get another name are changed. */
const convertConclaveText = (text: string, names: NameLookup): string =>
  replaceMentions(text, ({ name }) => {
    const newName = names.person(name.toLowerCase()) ?? name;
    return newName.toLowerCase() === name.toLowerCase() ? undefined : `@${newName}`;
  });

const timeOf = (post: Fields): number => Math.floor(asNumber(post['create_at'])) || 0;

/** A flag among a post's properties may be a string. */
const isTrue = (flag: unknown): boolean => flag === 'true' || flag === true;

function kindOf(post: Fields, isNotice: boolean): ArchiveLine['kind'] {
  if (isNotice) return 'notice';
  return asNumber(post['edit_at'] ?? 0) > 0 ? 'edited' : 'text';
}

/** A post's time before this one was probably written in seconds instead of milliseconds. */
const MIN_TIME_MS = Date.UTC(1990, 0);
/** Rejects five-digit years, which occur because some programs write nanoseconds. */
const MAX_TIME_MS = Date.UTC(10_000, 0);

/** Converts the posts of a Mattermost export to lines, and adds them to a `LineSink`. */
export class PostReader {
  readonly #files: ArchiveFiles;
  readonly #source: PostSource;
  readonly #notes: ArchiveNotes;
  readonly #sink: LineSink;
  readonly #names: NameLookup;

  constructor(
    files: ArchiveFiles,
    source: PostSource,
    notes: ArchiveNotes,
    sink: LineSink,
    names: NameLookup,
  ) {
    this.#files = files;
    this.#source = source;
    this.#notes = notes;
    this.#sink = sink;
    this.#names = names;
  }

  /** Adds a post and its replies. If the post is skipped, its oldest reply starts the thread. */
  addPost(room: number, post: Fields, where: string): void {
    const team = textOf(post['team']);
    let threadRoot = this.#add(room, post, team, where, NO_LINE);

    const replies = listOf(post['replies']).map((it, at) => ({ reply: fieldsOf(it), at }));
    if (threadRoot === NO_LINE) replies.sort((a, b) => timeOf(a.reply) - timeOf(b.reply));

    // In Mattermost, every reply refers to the thread's root. In Conclave it may refer to another reply, so
    // `conclave export` stores each message's ID (`number`), and the ID of its parent (`answers`).
    const lineByMessageId = new Map<unknown, number>();
    for (const { reply, at } of replies) {
      const { number: messageId, answers: parentId = null } = this.#conclaveProps(reply);
      const parentLine = lineByMessageId.get(parentId);
      const line = this.#add(room, reply, team, `${where}, reply ${at + 1}`, parentLine ?? threadRoot);
      if (line === NO_LINE) continue;

      lineByMessageId.set(messageId, line);
      if (threadRoot === NO_LINE) threadRoot = line;
    }
  }

  /**
   * Adds one post or reply, unless it is malformed, deleted or a system message.
   * @returns the number of its first line, or `NO_LINE`.
   */
  #add(room: number, post: Fields, team: string, where: string, replyTo: number): number {
    const atMs = timeOf(post);
    if (!(atMs > 0 && atMs < MAX_TIME_MS)) {
      this.#notes.addMalformed(where, 'has no time');
      return NO_LINE;
    }
    if (atMs < MIN_TIME_MS && !this.#source.isConclaveExport) {
      this.#notes.addMalformed(where, 'has a time before 1990: create_at must be in milliseconds');
      return NO_LINE;
    }

    const isDeleted = asNumber(post['delete_at'] ?? 0) > 0;
    if (isDeleted || textOf(post['type']).startsWith('system_')) return NO_LINE;

    const lines = this.#linesOf(post, team, atMs, replyTo !== NO_LINE);
    if (lines.length === 0) this.#notes.addHarmless(where, 'is empty');
    return addMessage(this.#sink, room, lines, replyTo);
  }

  #linesOf(post: Fields, team: string, atMs: number, isReply: boolean): readonly ArchiveLine[] {
    const props = fieldsOf(post['props']);
    const files = listOf(post['attachments']).flatMap((it) => this.#fileAt(textOf(fieldsOf(it)['path'])));

    const conclaveProps = this.#conclaveProps(post);
    const { by, from, isAutomated } = this.#authorOf(post, props);
    const kind = kindOf(post, isAutomated || conclaveProps['kind'] === 'notice');

    // A comment is a reply that appears only in its thread, as all replies do in Mattermost.
    const isComment = this.#source.isConclaveExport ? conclaveProps['comment'] === true : isReply;

    return linesOfMessage({
      atMs,
      by,
      // `conclave export` stores the name that the message showed, if that differs from the username.
      from: textOf(conclaveProps['from']) || from,
      kind,
      fileKind: kind,
      text: this.#textOf(post, props, team),
      hasLayout: hasShownProps(props),
      files,
      reactions: reactionsIn(post, conclaveProps, this.#notes),
      isPinned: post['is_pinned'] === true || conclaveProps['pinned'] === true,
      ...(isComment && { isComment }),
    });
  }

  /** The ID (`by`) and name (`from`) of a post's author, and whether that is a bot or a webhook. */
  #authorOf(
    post: Fields,
    props: Fields,
  ): Pick<ArchiveLine, 'by' | 'from'> & { readonly isAutomated: boolean } {
    const username = textOf(post['user']);
    const id = username.toLowerCase();
    const person = this.#source.people.get(id);
    const name = person?.name ?? username;

    const isAutomated =
      isTrue(props['from_webhook']) || isTrue(props['from_bot']) || person?.category === 'bot';
    if (!isAutomated) return { by: id, from: name, isAutomated };

    // An automated post belongs to no account, even if it names a user. It may have a name of its own.
    const ownName = textOf(props['override_username']) || textOf(props['webhook_display_name']);
    return { by: '', from: ownName || name, isAutomated };
  }

  /**
   * The converted text of a post, followed by that of its message attachments. Those are cards in Slack's
   * format (`props.attachments`), and not files. An action (type `me`), which Mattermost stores as `*waves*`,
   * becomes `/me waves`.
   */
  #textOf(post: Fields, props: Fields, team: string): string {
    const message = textOf(post['message']).slice(0, MAX_CHARACTERS);
    if (message !== textOf(post['message']))
      this.#notes.addUnsupported(`ends of messages above ${MAX_CHARACTERS.toLocaleString('en')} characters`);
    if (this.#source.isConclaveExport) return convertConclaveText(message, this.#names);

    const cards = { attachments: props['attachments'], props };
    const attached = hasShownProps(props)
      ? withoutYielding(convertSlackMessages([cards], 'mattermost-export', NO_NAMES, MAX_CHARACTERS))
      : '';
    const fullText = [message, attached].filter((it) => it !== '').join('\n');
    const text = convertMattermostText(fullText, this.#names, team);

    return post['type'] === 'me' ? `/me ${text.replace(/^\*([^]*)\*$/, '$1')}` : text;
  }

  /**
   * The properties that `conclave export` adds to a post. They are ignored in other exports, because a
   * Mattermost author can set any property.
   */
  #conclaveProps(post: Fields): Fields {
    return this.#source.isConclaveExport ? fieldsOf(fieldsOf(post['props'])['conclave']) : {};
  }

  /** Finds an attached file, below `data/` or next to the records. Returns a list of at most one file. */
  #fileAt(path: string): readonly ArchiveFile[] {
    // Remove any leading `/` and `./`.
    const relativePath = path.replace(/^(?:\.?\/)+/, '').normalize('NFC');
    const name = relativePath.split('/').at(-1) ?? '';
    if (name === '') return [];

    const at = [`data/${relativePath}`, relativePath]
      .map((candidate) => this.#source.folder + candidate)
      .find((candidate) => this.#files.sizeOf(candidate) !== undefined);
    if (at === undefined) {
      this.#notes.addUnsupported('files that are not in the export');
      // Keep a placeholder without a location, so that the message still names the file.
      return [{ id: relativePath, name, bytes: 0, from: 'web', at: '' }];
    }
    return [{ id: relativePath, name, bytes: this.#files.sizeOf(at) ?? 0, from: 'archive', at }];
  }
}

/**
 * The reactions to a post. Those that `conclave export` stored are preferred, because they include emoji that
 * Mattermost cannot name.
 */
function reactionsIn(post: Fields, conclaveProps: Fields, notes: ArchiveNotes): readonly ArchiveReaction[] {
  const conclaveReactions = listOf(conclaveProps['reactions']).flatMap((it) => {
    const { emoji, by } = fieldsOf(it);
    const validEmoji = normalizeEmoji(textOf(emoji));
    return validEmoji === undefined
      ? []
      : [{ emoji: validEmoji, by: textsOf(by).map((name) => name.toLowerCase()) }];
  });
  if (conclaveReactions.length > 0) return conclaveReactions;

  // Mattermost lists each user's reaction separately, so they are grouped by emoji.
  const usersByEmoji = new Map<string, string[]>();
  for (const it of listOf(post['reactions'])) {
    const reaction = fieldsOf(it);
    const emoji = emojiByName(textOf(reaction['emoji_name']));
    if (emoji === undefined) {
      notes.addUnsupported('reactions with custom emoji');
      continue;
    }

    usersByEmoji.getOrInsert(emoji, []).push(textOf(reaction['user']).toLowerCase());
  }
  return [...usersByEmoji].map(([emoji, by]) => ({ emoji, by }));
}
