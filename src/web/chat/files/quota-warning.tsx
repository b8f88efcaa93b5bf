import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { NEAR_LIMIT_PERCENT, percentOf } from '../../../chat/text/near-limit.ts';
import { requestLine } from '../../../client/request-lines.ts';
import { fieldReader } from '../../../client/rooms.ts';
import { say } from '../i18n/say.ts';
import { contentOf, type Attachment } from '../model/attachment.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

interface QuotaWarningProps {
  readonly session: Pick<ChatSession, 'request'>;
  readonly files: readonly Attachment[];
}

/** Warns in the composer if the attached files bring the user's own files close to `filesOfSenderMB`. */
export function QuotaWarning({ session, files }: QuotaWarningProps): JSX.Element | null {
  const [line, setLine] = useState('');
  useAsyncEffect([session, files.length], async (isCurrent) => {
    const { lines } = await session.request(requestLine('quota'));
    if (isCurrent()) setLine(lines[0] ?? '');
  });

  const field = fieldReader(line.split('|')[1] ?? '');
  const bytes = files.reduce((sum, file) => sum + contentOf(file).size, Number(field('bytes')));
  const percent = percentOf(bytes, Number(field('limit')));
  if (percent < NEAR_LIMIT_PERCENT) return null;

  return (
    <p class="hint near-limit" role="status">
      {say('ownFilesNearLimit', { percent })}{' '}
      {say(field('whenFull') === 'refuse' ? 'fullRefuses' : 'fullDeletes')}
    </p>
  );
}
