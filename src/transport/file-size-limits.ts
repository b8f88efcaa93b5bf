/*
 * The limits on the size of new files that a node checks before it submits a message. The chat's rules check
 * only `fileMB`, and enforce the other two limits by deleting the oldest files. A message that alone exceeds
 * one of those would therefore delete the older files, and then its own.
 */

import { MIB } from '../base/units.ts';
import { MAX_PICTURE_BYTES } from '../chat/commands/people/picture.ts';
import type { FileLimits } from '../chat/state/message-metadata.ts';
import { refusalText } from '../chat/text/refusals.ts';

/** Why one message cannot have these files together; null if it can. */
export function oversizeReason(
  { inAll, ofSender }: FileLimits,
  files: readonly { readonly bytes: number }[],
): string | null {
  const maxBytes = Math.min(inAll, ofSender);
  if (files.reduce((sum, { bytes }) => sum + bytes, 0) <= maxBytes) return null;

  const setting = inAll < ofSender ? 'filesMB' : 'filesOfSenderMB';
  return refusalText('files-too-large', { subject: setting, limit: Math.floor(maxBytes / MIB) });
}

/**
 * The size of the largest upload that can be used. A larger one would only fill its sender's space for unsent
 * uploads. A profile picture is in no message, so it may exceed the limit for messages.
 */
export function maxUploadBytes(limits: FileLimits): number {
  const maxMessageBytes = Math.min(limits.inAll, limits.ofSender);
  return Math.min(limits.file, Math.max(maxMessageBytes, MAX_PICTURE_BYTES));
}
