/*
 * A message with several files as one value. It is stored as one line (an item of history) for each file. The
 * lines have consecutive IDs, and all but the first have `isContinued` set. A forwarded message has all its
 * files in one line instead. `contentOf` reads both forms.
 */

import { formatFileAddress, parseAllFiles, parseFileText, type FileAddress } from './file-address.ts';

/** The fields of a line that decide which message it belongs to. */
interface MessageLine {
  readonly id: number;
  readonly kind: string;
  readonly text: string;
  readonly isContinued?: boolean;
}

/** A message's first line, with the lines of its other files in `further`. */
export type WholeMessage<Line extends MessageLine = MessageLine> = Line & {
  readonly further?: readonly Line[];
};

/** Whether a line is a message, and not an event or what is left of a deleted message. */
export const hasText = ({ kind }: Pick<MessageLine, 'kind'>): boolean =>
  kind === 'text' || kind === 'edited' || kind === 'notice';

/**
 * Folds each continued line into the message before it. Other clients can delete single lines. Those are left
 * out of `further`, and if the first line is deleted or missing, the next one takes its place.
 * @param lines by ascending ID.
 */
export function wholeMessages<Line extends MessageLine>(lines: readonly Line[]): WholeMessage<Line>[] {
  const messages: WholeMessage<Line>[] = [];
  /** The index in `messages` of the message that the next line may continue, if any. */
  let openAt: number | null = null;

  for (const [at, line] of lines.entries()) {
    const continuesPrevious = line.isContinued === true && lines[at - 1]?.id === line.id - 1;
    if (!continuesPrevious) openAt = null;

    const first = openAt === null ? undefined : messages[openAt];
    if (openAt !== null && first !== undefined && hasText(line)) {
      // The input may be the result of an earlier call, so `first.further` may have this line already.
      const earlier = first.further?.filter(({ id }) => id < line.id) ?? [];
      messages[openAt] = { ...first, further: [...earlier, line] };
      continue;
    }

    // A line without text stands alone, and leaves an open message open.
    if (hasText(line)) openAt = messages.length;
    messages.push(line);
  }
  return messages;
}

/**
 * Returns the message that a line belongs to, whichever of its lines that is.
 * @param lineAt looks up another line by its ID.
 */
export function messageAround<Line extends MessageLine>(
  line: Line,
  lineAt: (id: number) => Line | undefined,
): WholeMessage<Line> {
  // Collect the lines before and after this one that continue each other.
  const lines = [line];
  for (let first: Line | undefined = line; first?.isContinued === true;) {
    first = lineAt(first.id - 1);
    if (first !== undefined) lines.unshift(first);
  }
  for (let next = lineAt(line.id + 1); next?.isContinued === true; next = lineAt(next.id + 1))
    lines.push(next);

  // Deleted lines may have split them, so fold them, and pick the message that has this line.
  return wholeMessages(lines).find((message) => partsOf(message).some(({ id }) => id === line.id)) ?? line;
}

/** The lines of a message, the first one first. */
export const partsOf = <Line extends MessageLine>(message: WholeMessage<Line>): readonly Line[] => [
  message,
  ...(message.further ?? []),
];

const isNotEmpty = (text: string): boolean => text !== '';

/** What a message shows. Other clients can give each file a caption, and those are joined. */
export function contentOf(message: WholeMessage): {
  readonly caption: string;
  readonly files: readonly FileAddress[];
} {
  const parts = partsOf(message).map(({ text }) => parseAllFiles(text));
  return {
    caption: parts
      .map(({ caption }) => caption)
      .filter(isNotEmpty)
      .join('\n'),
    files: parts.flatMap(({ files }) => files),
  };
}

/** A message as one text, with the addresses of all its files behind the caption. */
export function wholeText(message: WholeMessage, origin = ''): string {
  const { caption, files } = contentOf(message);
  const addresses = files.map((file) => origin + formatFileAddress(file));
  return [caption, ...addresses].filter(isNotEmpty).join(' ');
}

/**
 * Returns the edits that give a message this caption, which may be empty, and keep all its files. The first
 * line gets the caption, and the others lose theirs. Lines that stay the same are left out.
 */
export const captionEdits = (
  message: WholeMessage,
  caption: string,
): readonly { readonly id: number; readonly text: string }[] =>
  partsOf(message).flatMap(({ id, text }, at) => {
    const oldCaption = parseAllFiles(text).caption;
    const newCaption = at === 0 ? caption : '';
    if (oldCaption === newCaption) return [];
    return { id, text: [newCaption, ...addressesAfter(oldCaption, text)].filter(isNotEmpty).join(' ') };
  });

/** The file addresses behind a line's caption: all but the last as one text, and then the last one. */
function addressesAfter(caption: string, text: string): readonly string[] {
  const last = parseFileText(text);
  if (last === null) return [];

  // `parseFileText` takes only the last address, so its caption still has the others. A node adds its origin
  // to the last address when it sends a text, so that address is made relative again.
  return [last.caption.slice(caption.length).trim(), formatFileAddress(last.file)];
}
