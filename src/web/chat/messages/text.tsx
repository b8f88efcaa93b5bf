/*
 * Renders the text of a message, with its markup, mentions and files. `markup` parses the text into a tree of
 * parts, and `Part` renders each type. `shown` returns an account's display name.
 *
 * Code, links and names have a `dir` of their own. In right-to-left text, `--force` would otherwise be shown
 * as `force--`, and a mention at the start would decide the direction of the message.
 */

import { Component, createContext, type ComponentChildren, type JSX } from 'preact';
import { useContext, useMemo, useState } from 'preact/hooks';
import { parseAllFiles } from '../../../chat/text/file-address.ts';
import { countOnlyEmoji } from '../../../chat/text/letters.ts';
import { withoutLiteralMarks } from '../../../chat/text/literal-mark.ts';
import { HERE } from '../../../chat/text/mentions.ts';
import type { Markup } from '../../../chat/text/inline-markup.ts';
import { ME, markup } from '../../../chat/text/markup.ts';
import type { UserGroup } from '../../../client/user-groups.ts';
import { CodeBlock } from '../code/code-block.tsx';
import { FileView } from '../files/files.tsx';
import { formatList, say } from '../i18n/say.ts';
import { keyOf, parseRoute, conversationAddress } from '../model/conversation.ts';
import { userGroupNamed, wasMemberAt } from '../model/user-groups.ts';
import { clusterLinkHash } from '../session/connection.ts';
import { NamesContext } from '../ui/names-context.ts';

/** A message of more emoji than this is shown at normal size. */
const MAX_LARGE_EMOJI = 3;

interface TextProps {
  readonly text: string;
  /** The author's account, whose name begins a `/me` message. The default is the user. */
  readonly from?: string | undefined;
  /** The ID of the stored message. A user group mentions only those who had joined before it. */
  readonly id?: number;
}

const MessageIdContext = createContext(Infinity);

/** A message's text with its markup. If rendering fails, the raw text is shown. */
export const Text = ({ text, from, id = Infinity }: TextProps): JSX.Element => (
  <ErrorBoundary value={text} fallback={<RawText text={text} />}>
    <MessageIdContext.Provider value={id}>
      <FormattedText text={text} from={from} />
    </MessageIdContext.Provider>
  </ErrorBoundary>
);

export const RawText = ({ text }: { readonly text: string }): JSX.Element => (
  <div class="text" dir="auto">
    {text}
  </div>
);

function FormattedText({ text: fullText, from }: TextProps): JSX.Element {
  const { caption: text, files } = useMemo(() => parseAllFiles(fullText), [fullText]);
  const isAction = text.startsWith(ME);
  const parts = useMemo(() => markup(isAction ? text.slice(ME.length) : text), [text]);

  const id = useContext(MessageIdContext);
  const message = id === Infinity ? undefined : id;

  // The caption of files is rendered above them, as a text of its own.
  const [file, secondFile] = files;
  if (file !== undefined)
    return (
      <>
        {text !== '' && <FormattedText text={text} from={from} />}
        {secondFile === undefined ? (
          <FileView file={{ ...file, caption: text, message }} />
        ) : (
          <ol class="file-tiles">
            {files.map((one, at) => (
              <li key={at} class="tile">
                <FileView file={{ ...one, caption: '', message }} />
              </li>
            ))}
          </ol>
        )}
      </>
    );

  const isOnlyEmoji = countOnlyEmoji(text.trim(), MAX_LARGE_EMOJI) > 0;
  return (
    // A browser's translator replaces the text nodes, so an edit needs a new element. The rest of the page
    // opts out of translation.
    <div
      key={text}
      translate
      class={`text ${isOnlyEmoji ? 'only-emoji' : ''} ${isAction ? 'action' : ''}`}
      dir="auto"
    >
      {isAction && <Actor name={from} />}
      <Parts parts={parts} />
    </div>
  );
}

/** The author's name at the start of a `/me` message. */
function Actor({ name }: { readonly name: string | undefined }): JSX.Element {
  const { me, shown } = useContext(NamesContext);
  return (
    <b translate={false}>
      <bdi>{shown(name ?? me)}</bdi>{' '}
    </b>
  );
}

interface PartsProps {
  readonly parts: readonly Markup[];
}

/**
 * Renders parsed markup. Only text with a `#` subscribes to the list of rooms, so other text is not rendered
 * again when that changes.
 */
const Parts = ({ parts }: PartsProps): JSX.Element =>
  parts.some((part) => part.type === 'room' || (part.type === 'words' && part.text.includes('#'))) ? (
    <WithRoomLinks parts={parts} />
  ) : (
    <EachPart parts={parts} />
  );

const WithRoomLinks = ({ parts }: PartsProps): JSX.Element => (
  <EachPart parts={useContext(NamesContext).linkRooms(parts)} />
);

/** The ` (here)` that follows `@all` in a stored `@here`. */
const HERE_SUFFIX = HERE.slice('@all'.length);

/**
 * Turns `@all (here)`, the stored form of `@here`, back into one mention. The parser reads it as a mention of
 * everyone, followed by words.
 */
function withHere(parts: readonly Markup[]): readonly Markup[] {
  const isHere = (mention?: Markup, words?: Markup): boolean =>
    mention?.type === 'mention' &&
    mention.name === '@all' &&
    words?.type === 'words' &&
    words.text.startsWith(HERE_SUFFIX);

  return parts.map((part, at) => {
    if (isHere(part, parts[at + 1])) return { type: 'mention', name: HERE };
    return part.type === 'words' && isHere(parts[at - 1], part)
      ? { ...part, text: part.text.slice(HERE_SUFFIX.length) }
      : part;
  });
}

const EachPart = ({ parts }: PartsProps): JSX.Element => (
  <>
    {withHere(parts).map((part, index) => (
      <Part key={index} part={part} />
    ))}
  </>
);

function Part({ part }: { readonly part: Markup }): JSX.Element {
  switch (part.type) {
    case 'words':
      return <>{withoutLiteralMarks(part.text)}</>;
    case 'code':
      return <code dir="auto">{part.text}</code>;
    case 'block':
      return <CodeBlock code={part.text} language={part.language ?? ''} />;
    case 'bold':
      return (
        <strong>
          <Parts parts={part.content} />
        </strong>
      );
    case 'italic':
      return (
        <em>
          <Parts parts={part.content} />
        </em>
      );
    case 'struck':
      return (
        <s>
          <Parts parts={part.content} />
        </s>
      );
    case 'heading':
      return (
        <p class="heading">
          <Parts parts={part.content} />
        </p>
      );
    case 'quote':
      return (
        <blockquote>
          <Parts parts={part.content} />
        </blockquote>
      );
    case 'list':
      return (
        <ul>
          {part.items.map(({ number, content }, index) => (
            <li key={index}>
              <span class="bullet">{number === null ? '•' : `${number}.`}</span>
              <div>
                <Parts parts={content} />
              </div>
            </li>
          ))}
        </ul>
      );
    case 'table':
      return <Table {...part} />;
    case 'link':
      return (
        <a dir="auto" title={part.url} {...linkAttributes(part.url)}>
          <EachPart parts={part.content} />
        </a>
      );
    case 'mention':
    case 'room':
      return <Name name={part.name} />;
    default:
      return part satisfies never;
  }
}

function Table({ columns, rows }: Extract<Markup, { readonly type: 'table' }>): JSX.Element {
  const [header, ...body] = rows.map((cells, row) => {
    const Cell = row === 0 ? 'th' : 'td';
    return (
      <tr key={row}>
        {cells.map((cell, column) => (
          <Cell key={column} style={{ textAlign: columns[column] ?? 'start' }}>
            <Parts parts={cell} />
          </Cell>
        ))}
      </tr>
    );
  });

  return (
    // Like a block of code, it can be scrolled with the keyboard.
    <div class="table" tabIndex={0}>
      <table>
        <thead>{header}</thead>
        <tbody>{body}</tbody>
      </table>
    </div>
  );
}

/**
 * Returns a link's attributes. A link to a conversation or message opens in this page even if it names
 * another node, where the user may not be signed in.
 */
function linkAttributes(url: string): {
  readonly href: string;
  readonly target?: string;
  readonly rel?: string;
} {
  const hash = clusterLinkHash(url) ?? '';
  const { conversation, line, displayName } = parseRoute(hash);
  const isExternal = conversation === null && line === null && displayName === undefined;
  return isExternal ? { href: url, target: '_blank', rel: 'noopener noreferrer nofollow' } : { href: hash };
}

/** Renders `@ann` or `#lobby` as a mention or link, if that account or room exists. */
function Name({ name }: { readonly name: string }): JSX.Element {
  const { me, shown, isPerson, isRoom, title, userGroups } = useContext(NamesContext);
  if (name.startsWith('#'))
    return isRoom(name) ? (
      <a dir="auto" href={conversationAddress(name)}>
        {title(name)}
      </a>
    ) : (
      <bdi>{name}</bdi>
    );

  const person = name.slice(1);
  const includesUser = name === HERE || ['all', keyOf(me)].includes(keyOf(person));
  if (includesUser)
    return (
      <mark class="mention" dir="auto" translate={false}>
        @{name === HERE ? 'here' : shown(person)}
      </mark>
    );

  const userGroup = userGroupNamed(userGroups, person);
  if (userGroup !== undefined) return <UserGroupMention userGroup={userGroup} />;

  if (!isPerson(person)) return <bdi>{name}</bdi>;
  return (
    <a class="mention" dir="auto" translate={false} href={conversationAddress(person)} title={person}>
      @{shown(person)}
    </a>
  );
}

/** The mention of a user group. A click shows its members. */
function UserGroupMention({ userGroup }: { readonly userGroup: UserGroup }): JSX.Element {
  const { shown } = useContext(NamesContext);
  const [isOpen, setIsOpen] = useState(false);
  const Mention = wasMemberAt(userGroup, useContext(MessageIdContext)) ? 'mark' : 'span';

  return (
    <bdi translate={false}>
      <button
        class="as-link user-group"
        type="button"
        title={say('userGroup')}
        aria-expanded={isOpen}
        onClick={() => setIsOpen(!isOpen)}
      >
        <Mention class="mention">@{userGroup.name}</Mention>
      </button>
      {isOpen && <span class="soft"> ({formatList(userGroup.members.map(shown))})</span>}
    </bdi>
  );
}

interface ErrorBoundaryProps {
  /** The value being rendered. Rendering is retried when it changes. */
  readonly value: unknown;
  /** Shown instead of the children if rendering fails. */
  readonly fallback: ComponentChildren;
  readonly children: ComponentChildren;
}

interface ErrorBoundaryState {
  /** The value whose rendering failed, wrapped because it may itself be null. */
  readonly failed: readonly [of: unknown] | null;
}

/** Catches rendering errors of its children, so that the rest of the page keeps working. */
export class ErrorBoundary extends Component<ErrorBoundaryProps, ErrorBoundaryState> {
  override state: ErrorBoundaryState = { failed: null };

  override componentDidCatch(): void {
    this.setState({ failed: [this.props.value] });
  }

  override render({ value, fallback, children }: ErrorBoundaryProps): ComponentChildren {
    const { failed } = this.state;
    return failed !== null && failed[0] === value ? fallback : children;
  }
}
