import { messageId, type MessageId } from '../../ids.ts';
import { defineInternalCommand, done, isRefusal, refuse, withSharedReply } from '../../rules/command.ts';
import { withTrim } from '../../rules/limits.ts';
import {
  botLine,
  claimParts,
  findPoster,
  idsFrom,
  laterTexts,
  markAsLaterParts,
  type Poster,
} from '../../rules/posts.ts';
import { digest, message, text } from '../../schema/field.ts';
import type { Change } from '../../state/changes/change.ts';
import { timeOfLine } from '../../state/changes/lines.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { wallTimeNow } from '../../state/conversation-tables.ts';
import { MessageMetadata, isPinned } from '../../state/message-metadata.ts';
import { FLAG } from '../../state/messages/message-codec.ts';
import { findOwnPost, laterPartsOf } from '../../state/post-parts.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Replaces the text of a webhook's post, in all its parts (`state/post-parts.ts`). Clients get the same
 * events as for a user's edits and deletions. The result has the ID and time of the first event, if any.
 */
export const editPost = defineInternalCommand('edit-post', {
  code: 102,
  fields: {
    /** The digest of the webhook's code. */
    key: digest,
    /** The post's first part. */
    message,
    /** The new text of the first part, without the address of its file. */
    text,
    moreTexts: laterTexts,
  },
  sender: 'node',
  sinceVersion: VERSION_WITH.postEdits,
  decide(state, _node, { key, message: first, text: firstText, moreTexts }) {
    const [hook] = state.hooksByKey.of(key);
    if (hook === undefined) return refuse('no-hook', '');

    // There is one refusal for all other lines, so that a code learns nothing about them.
    const head = findOwnPost(state, hook, first);
    if (head === undefined) return refuse('no-message', `${first}`);
    const poster = findPoster(state, hook, head.conversation);
    if (isRefusal(poster)) return poster;

    // A polling script sends the same text again and again. That needs no space, and is no news to anybody.
    const oldParts = laterPartsOf(state, first);
    const newTexts = [withFileOf(state, first, firstText), ...moreTexts.map((part) => part.text)];
    if (state.rules >= VERSION_WITH.unchangedEdits && hasTexts(state, [first, ...oldParts], newTexts))
      return withSharedReply(done('edited', { subject: `${first}`, wallTimeMs: wallTimeNow(state) }, []));

    const rateLimitChanges = claimParts(state, poster, 1 + moreTexts.length);
    if (isRefusal(rateLimitChanges)) return rateLimitChanges;

    // The new texts fill the parts that exist. That leaves either parts or texts over.
    const keptParts = oldParts.slice(0, moreTexts.length);
    const surplusParts = oldParts.slice(moreTexts.length);
    const extraTexts = moreTexts.slice(oldParts.length);

    // Each edited part gets an event. The extra texts follow these events as new parts. Other messages may
    // stand between them and the post, so they are replies to its first part.
    const edited = [first, ...keptParts];
    const newParts = idsFrom(state.nextMessage + edited.length, extraTexts.length);
    const flags = head.flags & FLAG.thread;
    const changes: Change[] = [
      ...rateLimitChanges,
      ...edited.flatMap((id, at) => editPart(state, poster, id, newTexts[at] ?? '', at)),
      ...extraTexts.map((part) => botLine(poster, { kind: 'notice', about: first, text: part.text, flags })),
      ...markAsLaterParts(newParts, first),
      ...surplusParts.flatMap((id) => deletePart(state, poster, id)),
      { kind: 'setLaterParts', message: first, laterParts: [...keptParts, ...newParts] },
    ];

    const wallTimeMs = timeOfLine(state, poster.room.index);
    const decision = done('edited', { subject: `${first}`, id: state.nextMessage, wallTimeMs }, changes);
    return withSharedReply(withTrim(state, decision));
  },
});

const hasTexts = ({ messages }: ChatState, parts: readonly MessageId[], texts: readonly string[]): boolean =>
  parts.length === texts.length && parts.every((id, at) => messages.line(id)?.text === texts[at]);

/** Appends the address of the line's file, if it still has one. That address ends the stored text. */
function withFileOf({ messageMetadata, messages }: ChatState, id: MessageId, caption: string): string {
  const file = messageMetadata.get(id)?.file ?? null;
  if (file === null) return caption;

  const oldText = messages.line(id)?.text ?? '';
  const start = oldText.lastIndexOf(`/files/${file.id}/`);
  return start === -1 ? caption : `${caption} ${oldText.slice(start)}`;
}

/**
 * Replaces a part's text. It stays a notice, so that no bot answers it.
 * @param position how many lines the command adds before this part's event.
 */
function editPart(
  state: ChatState,
  poster: Poster,
  id: MessageId,
  newText: string,
  position: number,
): readonly Change[] {
  const metadata = state.messageMetadata.get(id) ?? MessageMetadata.create({ message: id });
  return [
    { kind: 'rewrite', message: id, newKind: 'notice', text: newText },
    { kind: 'setMetadata', metadata: { ...metadata, edit: messageId(state.nextMessage + position) } },
    botLine(poster, { kind: 'edit', about: id, text: '' }),
  ];
}

/** Deletes a part with its reactions and its pin. */
function deletePart(state: ChatState, poster: Poster, id: MessageId): readonly Change[] {
  const conversation = poster.room.index;
  const changes: Change[] = [
    { kind: 'rewrite', message: id, newKind: 'deleted', text: '' },
    botLine(poster, { kind: 'deletion', about: id, text: '' }),
  ];
  if (isPinned(state, conversation, id)) changes.push({ kind: 'unpin', conversation, message: id });
  return changes;
}
