import type { WaitingRow } from '../messages/unsent-messages.tsx';
import { linesOf, type Conversation } from '../model/conversation.ts';
import type { Attachments, SentMessage } from '../session/attachments.ts';
import { AttachmentList } from './attached.tsx';

/** Returns the rows of messages whose files are on their way, for the end of a list of messages. */
export function sendingFiles(
  messages: readonly SentMessage[],
  conversation: Conversation,
  attachments: Attachments,
): readonly WaitingRow[] {
  // A node may push the stored message before it confirms the command.
  const isStored = ({ files: [{ state }] }: SentMessage): boolean =>
    state.kind === 'being-saved' && linesOf(conversation).some(({ text }) => text.includes(state.id));

  return messages
    .filter((message) => !isStored(message))
    .map(({ files, composer, to }) => ({
      to,
      text: files[0].caption,
      about: files[0].replyTo?.id ?? 0,
      files: <AttachmentList conversation={composer} {...{ files, attachments }} place="message" />,
    }));
}
