import type { JSX } from 'preact';
import { parseFields } from '../../../client/rooms.ts';
import { say } from '../i18n/say.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { useList } from './parts.tsx';

/** Warns of the limits that are nearly reached. An older node refuses the list, and nothing is shown. */
export function NearLimits({ session }: Pick<ChatProps, 'session'>): JSX.Element | null {
  const { lines } = useList(session, 'limits');
  if (lines === null || lines.length === 0) return null;

  return (
    <div class="near-limits" role="status">
      {lines.map((line) => (
        <p key={line}>{warningOf(line)}</p>
      ))}
      <p>
        <strong>{say('askToRaiseLimit')}</strong>
      </p>
    </div>
  );
}

/** @param line such as `filesOfSenderMB|limit=1024;percent=85;whenFull=refuse;account=ann`. */
function warningOf(line: string): string {
  const [name = '', rest = ''] = line.split('|');
  const fields = parseFields(rest);
  const usage = say('nearLimit', {
    what: subjectOf(name, fields),
    percent: Number(fields.get('percent')),
    limit: `${name}=${fields.get('limit')}`,
  });
  return `${usage} ${say(fields.get('whenFull') === 'refuse' ? 'fullRefuses' : 'fullDeletes')}`;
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
