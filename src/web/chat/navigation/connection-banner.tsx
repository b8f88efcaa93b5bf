/*
 * The banner for connection problems. The connection is `moving` while the page switches to another server,
 * `alone` if no server can be reached, and `held` if a server is connected but cannot save anything.
 */

import type { ComponentChildren, JSX, RefObject } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import type { ConnectionState, Trouble } from '../model/chat-state.ts';

/** An ordinary failover is over within this time. */
const LONG_MS = 5_000;
/** The client gives up a silent connection within this time, unless the link was slow before. */
const DEAD_CONNECTION_MS = 25_000;

interface ConnectionBannerProps {
  readonly connection: ConnectionState;
  readonly waiting: number;
  /** Further banners, shown below this one. */
  readonly children?: ComponentChildren;
}

/** A thin line that reports problems with the connection to the cluster. It disappears by itself. */
export function ConnectionBanner({ connection, waiting, children }: ConnectionBannerProps): JSX.Element {
  const banners = useReservedSpace();

  // A short election or switch is normal. Only one that lasts gets another text.
  const isElecting = connection.kind === 'held' && connection.trouble.kind === 'electing';
  const isLongElection = useHasLastedLong(isElecting);
  const isLongSwitch = useHasLastedLong(connection.kind === 'moving');
  const text = bannerText(connection, waiting, isLongElection || isLongSwitch);

  return (
    <div class="banners" ref={banners}>
      <div
        class={`link-line ${connection.kind} ${isFailure(connection) ? 'failed' : ''}`}
        role="status"
        data-link={connection.kind}
        data-node={'node' in connection ? connection.node : ''}
      >
        {text !== null && <p>{text}</p>}
      </div>
      {children}
    </div>
  );
}

/** Publishes an element's height as `--banner-height`, for which banners.css makes space. */
function useReservedSpace(): RefObject<HTMLDivElement | null> {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() =>
      document.documentElement.style.setProperty(
        '--banner-height',
        `${element.current?.offsetHeight ?? 0}px`,
      ),
    );
    if (element.current !== null) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return element;
}

/** Whether a server has reported a problem that waiting does not solve, such as full disks. */
function isFailure(connection: ConnectionState): boolean {
  if (connection.kind !== 'held') return false;

  const { trouble } = connection;
  if (trouble.kind === 'other') return trouble.isFailure === true;
  return trouble.kind === 'too-few';
}

/** Returns why the cluster cannot answer. It is empty while it can, and during an ordinary failover. */
export function useOutage(connection: ConnectionState): string {
  const hasLastedLong = useHasLastedLong(connection.kind !== 'connected');
  const hasJustGoneOffline = useHasJustGoneOffline();

  if (hasJustGoneOffline) return say('offline');
  if (connection.kind === 'connected') return '';
  if (connection.kind === 'held') {
    if (!hasLastedLong || connection.trouble.kind === 'other') return '';
    return say(connection.trouble.kind === 'too-few' ? 'tooFewServers' : 'serverUnavailable');
  }

  // A node on this machine can be reached without a network, so the first attempt gets its time.
  const isOffline = !navigator.onLine;
  const hasFailed = connection.kind === 'alone' || (connection.kind === 'moving' && isOffline);
  if (!hasFailed && !hasLastedLong) return '';
  return say(isOffline ? 'offline' : 'noServerNow');
}

/**
 * Whether the browser has lost its network in the last seconds, which the client needs to notice a dead
 * connection. One that outlasts them leads to a node on this machine, and still works.
 */
function useHasJustGoneOffline(): boolean {
  const [hasGoneOffline, setHasGoneOffline] = useState(false);
  useEffect(() => {
    const type = hasGoneOffline ? 'online' : 'offline';
    const toggle = (): void => setHasGoneOffline(!hasGoneOffline);
    const timer = hasGoneOffline ? setTimeout(toggle, DEAD_CONNECTION_MS) : undefined;
    addEventListener(type, toggle);
    return () => {
      clearTimeout(timer);
      removeEventListener(type, toggle);
    };
  }, [hasGoneOffline]);
  return hasGoneOffline;
}

/** Whether a condition has been true for `LONG_MS`. */
export function useHasLastedLong(condition: boolean): boolean {
  const [hasLastedLong, setHasLastedLong] = useState(false);
  useEffect(() => {
    setHasLastedLong(false);
    if (!condition) return undefined;
    const timer = setTimeout(() => setHasLastedLong(true), LONG_MS);
    return () => clearTimeout(timer);
  }, [condition]);
  return condition && hasLastedLong;
}

/**
 * Returns the banner's text, or null if there is nothing to report. `waiting` is the number of unsent
 * messages.
 */
function bannerText(connection: ConnectionState, waiting: number, hasLastedLong: boolean): string | null {
  const sendLaterText = waiting === 0 ? say('willSendLater') : say('pendingWillSendLater', { n: waiting });

  switch (connection.kind) {
    case 'connecting':
    case 'connected':
    case 'stopped':
      return null;
    case 'moving':
      if (!navigator.onLine) return `${say('offline')} ${sendLaterText}`;
      return hasLastedLong ? `${say('noServer')} ${sendLaterText}` : say('reconnecting');
    case 'alone':
      return `${say(navigator.onLine ? 'noServer' : 'offline')} ${sendLaterText}`;
    case 'held':
      // An election would be over by now. If too few servers are running, one of them will say so.
      return troubleText(hasLastedLong ? { kind: 'unavailable' } : connection.trouble, sendLaterText);
    default:
      return connection satisfies never;
  }
}

function troubleText(trouble: Trouble, sendLaterText: string): string {
  switch (trouble.kind) {
    case 'electing':
      return say('choosingLeader');
    case 'too-few':
      return `${say('tooFewServers')} ${sendLaterText}`;
    case 'unavailable':
      return `${say('serverUnavailable')} ${sendLaterText}`;
    case 'other':
      return trouble.why;
    default:
      return trouble satisfies never;
  }
}
