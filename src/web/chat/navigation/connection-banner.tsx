import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ConnectionState } from '../model/chat-state.ts';
import type { Trouble } from '../session/notices.ts';
import { say } from '../i18n/say.ts';

/** After this time without a leader, the page assumes that too few servers are running. */
const LONG_MS = 5_000;

/** A thin line that reports problems with the connection to the cluster. It disappears by itself. */
export function ConnectionBanner({
  link,
  waiting,
}: {
  readonly link: ConnectionState;
  readonly waiting: number;
}): JSX.Element {
  const isElecting = link.kind === 'held' && link.trouble.kind === 'electing';
  const isLong = useIsLong(isElecting || link.kind === 'moving');
  const text = bannerText(link, waiting, isLong);
  return (
    <div
      class={`link-line ${link.kind}`}
      role="status"
      data-link={link.kind}
      data-node={'node' in link ? link.node : ''}
    >
      {text !== null && <p>{text}</p>}
    </div>
  );
}

/** Whether a condition has been true for `LONG_MS`. */
export function useIsLong(condition: boolean): boolean {
  const [isLong, setIsLong] = useState(false);
  useEffect(() => {
    setIsLong(false);
    if (!condition) return undefined;
    const timer = setTimeout(() => setIsLong(true), LONG_MS);
    return () => clearTimeout(timer);
  }, [condition]);
  return condition && isLong;
}

/**
 * Returns the banner's text, or null if there is nothing to report. `waiting` is the number of unsent
 * messages.
 */
function bannerText(link: ConnectionState, waiting: number, isLong: boolean): string | null {
  const sendLaterText = waiting === 0 ? say('kept') : say('keptMessages', { n: waiting });
  switch (link.kind) {
    case 'connecting':
    case 'connected':
    case 'stopped':
      return null;
    case 'moving':
      if (!navigator.onLine) return `${say('offline')} ${sendLaterText}`;
      return isLong
        ? `${say('serverGoneLong', { node: link.from })} ${sendLaterText}`
        : say('serverGone', { node: link.from });
    case 'alone':
      return `${say(navigator.onLine ? 'noServer' : 'offline')} ${sendLaterText}`;
    case 'held':
      return troubleText(isLong ? { kind: 'too-few' } : link.trouble, sendLaterText);
    default:
      return link satisfies never;
  }
}

function troubleText(trouble: Trouble, sendLaterText: string): string {
  switch (trouble.kind) {
    case 'electing':
      return say('choosingLeader');
    case 'too-few':
      return `${say('tooFewServers')} ${sendLaterText}`;
    case 'other':
      return trouble.why;
    default:
      return trouble satisfies never;
  }
}
