import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { shellCommand } from '../../../base/shell-command.ts';
import { requestLine } from '../../../client/request-lines.ts';
import { parseFields } from '../../../client/rooms.ts';
import { say } from '../i18n/say.ts';
import type { ChatProps, ChatSession } from '../session/chat-session.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { useList } from './parts.tsx';

const RECHECK_MS = 60_000;

/**
 * The key of the sidebar's warning for an administrator; null if none is due. A chat that deletes its oldest
 * data stays near its limits by design, so only limits that can refuse count.
 * @param isWanted false for other users, while the page is not connected, and while Administration is open.
 */
export function useSpaceWarning(
  session: ChatSession,
  isWanted: boolean,
): 'spaceRefuses' | 'spaceRunsOut' | null {
  const [checkCount, setCheckCount] = useState(0);
  useEffect(() => {
    if (!isWanted) return undefined;
    const timer = setInterval(() => document.hidden || setCheckCount((count) => count + 1), RECHECK_MS);
    return () => clearInterval(timer);
  }, [isWanted]);

  const [lines, setLines] = useState<readonly string[]>([]);
  useAsyncEffect([session, isWanted, checkCount], async (isCurrent) => {
    const reply = isWanted ? await session.request(requestLine('administration', 'limits')) : null;
    if (reply?.code === 'ok' && isCurrent()) setLines(reply.lines);
  });

  if (lines.some((line) => line.includes(';refused=yes'))) return 'spaceRefuses';
  return lines.some((line) => line.includes(';whenFull=refuse')) ? 'spaceRunsOut' : null;
}

/** Warns of the limits that are nearly reached. */
export function NearLimits({ session }: Pick<ChatProps, 'session'>): JSX.Element | null {
  const { lines } = useList(session, requestLine('administration', 'limits'));
  if (lines === null || lines.length === 0) return null;

  return (
    <div class="near-limits" role="status">
      {lines.map((line) => (
        <Warning key={line} line={line} />
      ))}
      <p>
        <strong>{say('askToRaiseLimit')}</strong>
      </p>
    </div>
  );
}

/** @param line such as `filesOfSenderMB|limit=1024;percent=85;whenFull=refuse;account=ann`. */
function Warning({ line }: { readonly line: string }): JSX.Element {
  const [name = '', rest = ''] = line.split('|');
  const fields = parseFields(rest);
  const usage = say('nearLimit', {
    what: subjectOf(name, fields),
    percent: Number(fields.get('percent')),
    limit: `${name}=${fields.get('limit')}`,
  });
  const effect = fields.get('whenFull') === 'refuse' ? 'excessRefused' : 'fullDeletes';
  const bots = fields.get('bots')?.split(',') ?? [];

  return (
    <>
      <p>
        {usage} {say(fields.has('refused') ? 'spaceRefuses' : effect)}{' '}
        {bots.length > 0 && say('purgeWebhook')}
      </p>
      {bots.map((bot) => (
        <code key={bot}>{shellCommand('conclave users purge', [bot], { 'dry-run': true })}</code>
      ))}
    </>
  );
}

function subjectOf(limit: string, fields: ReadonlyMap<string, string>): string {
  const account = fields.get('account');
  const creator = fields.get('webhooksOf');
  if (account !== undefined) return say('spaceOfSender', { name: account });
  // The name of a deleted creator is empty.
  if (creator !== undefined)
    return creator === '' ? say('webhooks') : say('spaceOfWebhooks', { name: creator });

  if (limit === 'filesMB') return say('spaceOfFiles');
  if (limit === 'accounts') return say('people');
  return limit === 'rooms' ? say('rooms') : say('spaceOfMessages');
}
