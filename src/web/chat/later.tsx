/* Loads the page's lazy bundles (see `page.tsx`), and wraps their components. Also holds the connection banner and the list of unsent files. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type * as all from './pieces.ts';
import type { InsideProps } from './view/inside.tsx';
import { Button } from '../shared/controls.tsx';
import { Dialog } from './view/first-elements.tsx';
import type { ConnectionState } from './model/chat-state.ts';
import type { Trouble } from './session/notices.ts';
import { loadWords, say } from './words/say.ts';
import { keyOf } from './model/conversation.ts';
import { Store } from './session/store.ts';
import type { Attachments, FileSession, FilesByConversation } from './files/attachments.ts';
import type { Attachment } from './files/files.tsx';

/** The exports of the lazily loaded bundle. */
type Pieces = typeof all;

/** Why a bundle cannot be loaded. `outdated` means that the servers have a newer page, and no longer serve this one's files. */
type LoadError = 'unreachable' | 'outdated';

const TIMEOUT_MS = 5_000;
const RETRY_AFTER_MS = 5_000;

/** A lazily loaded bundle, which is a script and a style sheet. */
interface Bundle<Exports> {
  /** Returns the exports; null if they are not loaded yet. */
  readonly cached: () => Exports | null;
  /** Loads the bundle from this page's server, because the browser runs no scripts from other nodes. */
  readonly load: () => Promise<Exports | LoadError>;
}

/**
 * Creates the loader of a bundle.
 * @param name the name under which `bin/build/web.js` writes the bundle's URLs into the page's head.
 * @param importBundle imports the bundle on the first attempt.
 */
function lazyBundle<Exports>(name: string, importBundle: () => Promise<Exports>): Bundle<Exports> {
  const [script = '', style = ''] =
    globalThis.document
      ?.querySelector(`meta[name="conclave-${name}"]`)
      ?.getAttribute('content')
      ?.split(' ') ?? [];
  let loaded: Exports | null = null;
  let loading: Promise<Exports | LoadError> | null = null;
  let tries = 0;
  const complete = async (found: Promise<Exports>): Promise<Exports> => {
    const exports = await found;
    await loadStyle(style);
    loaded = exports;
    return exports;
  };
  const load = async (): Promise<Exports | LoadError> => {
    if (loaded !== null) return loaded;
    try {
      return await complete(importBundle());
    } catch {
      // Some browsers cache a failed import permanently, so the retry uses a different URL.
      tries += 1;
    }
    try {
      const response = await fetch(script, { signal: AbortSignal.timeout(TIMEOUT_MS) });
      if (response.status === 404) return 'outdated';
      return await complete(import(`${script}?${tries}`) as Promise<Exports>);
    } catch {
      return 'unreachable';
    }
  };
  return {
    cached: () => loaded,
    load: () => {
      loading ??= load().finally(() => {
        loading = null;
      });
      return loading;
    },
  };
}

/** Loads a style sheet. On failure it resolves anyway and retries in the background, because dialogs work without their style. */
function loadStyle(address: string): Promise<unknown> {
  const link = document.createElement('link');
  link.rel = 'stylesheet';
  link.href = address;
  return new Promise((resolve) => {
    link.addEventListener('load', resolve);
    link.addEventListener('error', () => {
      link.remove();
      setTimeout(() => void loadStyle(address), RETRY_AFTER_MS);
      resolve(null);
    });
    document.head.append(link);
  });
}

const pieces = lazyBundle<Pieces>('pieces', async () => {
  const [all] = await Promise.all([import('./pieces.ts'), loadWords('rest')]);
  return all;
});
export const loadedPieces = pieces.cached;
export const loadPieces = pieces.load;

/** The bundle of the signed-in view. */
const inside = lazyBundle('inside', () => import('./view/inside.tsx'));

const INPUT_EVENTS = ['pointermove', 'pointerdown', 'keydown', 'input'];

/** Preloads the signed-in view at the user's first input on the sign-in page. */
export function preloadOnInput(): () => void {
  const load = (): void => {
    for (const eventName of INPUT_EVENTS) removeEventListener(eventName, load);
    void inside.load();
  };
  for (const eventName of INPUT_EVENTS) addEventListener(eventName, load, { passive: true });
  return load;
}

let preloading: Promise<Pieces | null> | null = null;

/** Preloads the lazy bundle with retries, because this page's server may be down when it is needed. Resolves with null if the page is outdated. */
export function preloadPieces(): Promise<Pieces | null> {
  preloading ??= (async () => {
    for (;;) {
      const found = await loadPieces();
      if (typeof found !== 'string') return found;
      if (found === 'outdated') return null;
      await new Promise((resolve) => {
        setTimeout(resolve, RETRY_AFTER_MS);
      });
    }
  })();
  return preloading;
}

/** Loads a bundle. The result is its exports, the reason for a failure, or null while it is loading. */
function useBundle<Exports>(
  bundle: Bundle<Exports>,
): readonly [found: Exports | LoadError | null, load: () => void] {
  const [found, setFound] = useState<Exports | LoadError | null>(bundle.cached);
  const load = (): void => {
    setFound(null);
    void bundle.load().then((now) => setFound(() => now));
  };
  useEffect(() => {
    if (found === null) load();
  }, []);
  return [found, load];
}

/** Explains why a bundle failed to load, with a button to retry or reload. */
function LoadFailure({ why, load }: { readonly why: LoadError; readonly load: () => void }): JSX.Element {
  return why === 'outdated' ? (
    <p class="hint">
      {say('newerPage')}{' '}
      <Button variant="primary" onClick={() => location.reload()}>
        {say('loadNewerPage')}
      </Button>
    </p>
  ) : (
    <p class="hint">
      {say('partMissing')} <Button onClick={load}>{say('tryAgain')}</Button>
    </p>
  );
}

/** Wraps a dialog from the lazy bundle. Shows a placeholder dialog until it is loaded. */
export function lazyDialog<Props extends { readonly onClose: () => void }>(
  choose: (all: Pieces) => (props: Props) => JSX.Element | null,
): (props: Props) => JSX.Element {
  return function LazyDialog(props: Props): JSX.Element {
    const [found, load] = useBundle(pieces);
    if (found !== null && typeof found !== 'string') {
      const Loaded = choose(found);
      return <Loaded {...props} />;
    }
    return (
      <Dialog title={say(found === null ? 'loading' : 'notThereYet')} onClose={props.onClose}>
        {found !== null && <LoadFailure why={found} load={load} />}
      </Dialog>
    );
  };
}

/** Wraps an inline component from the lazy bundle. With `silently`, a failed load shows nothing, because the page works without it. */
export function lazyComponent<Props extends object>(
  choose: (all: Pieces) => (props: Props) => JSX.Element | null,
  onFailure: 'silently' | 'aloud' = 'aloud',
): (props: Props) => JSX.Element | null {
  return function LazyComponent(props: Props): JSX.Element | null {
    const [found, load] = useBundle(pieces);
    if (found === null) return null;
    if (typeof found === 'string')
      return onFailure === 'silently' ? null : <LoadFailure why={found} load={load} />;
    const Loaded = choose(found);
    return <Loaded {...props} />;
  };
}

/** Loads and renders the signed-in view. */
export function Inside(props: InsideProps): JSX.Element {
  const [found, load] = useBundle(inside);
  if (found !== null && typeof found !== 'string') return <found.Inside {...props} />;
  return (
    <main class="sign-in">
      {found === null ? (
        <p class="soft" role="status">
          {say('loading')}
        </p>
      ) : (
        <LoadFailure why={found} load={load} />
      )}
    </main>
  );
}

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
  const text = linkText(link, waiting, isLong);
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

function linkText(link: ConnectionState, waiting: number, isLong: boolean): string | null {
  const kept = waiting === 0 ? say('kept') : say('keptMessages', { n: waiting });
  switch (link.kind) {
    case 'connecting':
    case 'connected':
    case 'stopped':
      return null;
    case 'moving':
      if (!navigator.onLine) return `${say('offline')} ${kept}`;
      return isLong
        ? `${say('serverGoneLong', { node: link.from })} ${kept}`
        : say('serverGone', { node: link.from });
    case 'alone':
      return `${say(navigator.onLine ? 'noServer' : 'offline')} ${kept}`;
    case 'held':
      return troubleText(isLong ? { kind: 'too-few' } : link.trouble, kept);
    default:
      return link satisfies never;
  }
}

function troubleText(trouble: Trouble, kept: string): string {
  switch (trouble.kind) {
    case 'electing':
      return say('choosingLeader');
    case 'too-few':
      return `${say('tooFewServers')} ${kept}`;
    case 'other':
      return trouble.why;
    default:
      return trouble satisfies never;
  }
}

const NOTHING: readonly Attachment[] = [];
const MISSING = { unreachable: 'filesUnreachable', outdated: 'filesOutdated' } as const;

/** Holds the pending files of all conversations. The code that prepares and sends them is loaded lazily. */
export class PendingFiles {
  readonly waiting = new Store<FilesByConversation>(new Map());
  /** null until the user has chosen a first file. */
  attachments: Attachments | null = null;
  readonly #session: FileSession;

  constructor(session: FileSession) {
    this.#session = session;
  }

  of(conversation: string): readonly Attachment[] {
    return this.waiting.value.get(keyOf(conversation)) ?? NOTHING;
  }

  /** Adds files to the message that is being written. @returns an error message, or null on success. */
  async add(conversation: string, files: readonly File[]): Promise<string | null> {
    const pieces = await loadPieces();
    if (typeof pieces === 'string') return say(MISSING[pieces]);
    this.attachments ??= new pieces.Attachments(this.waiting, this.#session);
    this.attachments.add(conversation, files);
    return null;
  }

  /** Whether closing the page now would lose files. */
  get hasUnsent(): boolean {
    return [...this.waiting.value.values()].flat().some(({ state }) => state.kind !== 'failed');
  }
}
