import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type * as all from './pieces.ts';
import type { InsideProps } from './view/inside.tsx';
import { Button } from '../shared/controls.tsx';
import { Dialog } from './view/elements.tsx';
import type { Link } from './model/chat-state.ts';
import type { Trouble } from './session/notices.ts';
import { loadWords, say } from './words/say.ts';
import { keyOf } from './model/talk.ts';
import { Store } from './session/store.ts';
import type { Attachments, FileSession, Waiting } from './files/attachments.ts';
import type { Attachment } from './files/files.tsx';

/** What is not needed to begin with. */
type Pieces = typeof all;

/** Why it cannot be loaded. `outdated`: the servers have a newer page, and nothing of this one any more. */
type Missing = 'unreachable' | 'outdated';

const TIMEOUT_MS = 5_000;
const RETRY_AFTER_MS = 5_000;

/** A part of the page that is loaded later: a script and a style. */
interface Part<Exports> {
  /** What has been loaded by now. */
  readonly known: () => Exports | null;
  /** Loads it from the server of this page: browsers run no scripts of others. */
  readonly load: () => Promise<Exports | Missing>;
}

/** @param name `bin/build/web.js` writes its addresses into the page's head under this name. */
function partOf<Exports>(name: string, first: () => Promise<Exports>): Part<Exports> {
  const [script = '', style = ''] =
    globalThis.document
      ?.querySelector(`meta[name="conclave-${name}"]`)
      ?.getAttribute('content')
      ?.split(' ') ?? [];
  let loaded: Exports | null = null;
  let loading: Promise<Exports | Missing> | null = null;
  let tries = 0;
  const complete = async (found: Promise<Exports>): Promise<Exports> => {
    const exports = await found;
    await loadStyle(style);
    loaded = exports;
    return exports;
  };
  const load = async (): Promise<Exports | Missing> => {
    if (loaded !== null) return loaded;
    try {
      return await complete(first());
    } catch {
      // Some browsers remember for ever that a script could not be loaded, so it is asked for under another address.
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
    known: () => loaded,
    load: () => {
      loading ??= load().finally(() => {
        loading = null;
      });
      return loading;
    },
  };
}

/** Without its style a dialog is no beauty, but it works. So nothing waits for a style that is not to be had now. */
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

const pieces = partOf<Pieces>('pieces', async () => {
  const [all] = await Promise.all([import('./pieces.ts'), loadWords('rest')]);
  return all;
});
export const knownPieces = pieces.known;
export const loadPieces = pieces.load;

/** What one sees when one is signed in. */
const inside = partOf('inside', () => import('./view/inside.tsx'));

const SIGNS_OF_LIFE = ['pointermove', 'pointerdown', 'keydown', 'input'];

/** Somebody is about to sign in: loads what they will see then, as soon as they move. */
export function expectSomebody(): () => void {
  const load = (): void => {
    for (const sign of SIGNS_OF_LIFE) removeEventListener(sign, load);
    void inside.load();
  };
  for (const sign of SIGNS_OF_LIFE) addEventListener(sign, load, { passive: true });
  return load;
}

let early: Promise<Pieces | null> | null = null;

/** Loads it in advance, as the server of this page may be gone when it is wanted. null: the page is outdated. */
export function loadPiecesEarly(): Promise<Pieces | null> {
  early ??= (async () => {
    for (;;) {
      const found = await loadPieces();
      if (typeof found !== 'string') return found;
      if (found === 'outdated') return null;
      await new Promise((resolve) => {
        setTimeout(resolve, RETRY_AFTER_MS);
      });
    }
  })();
  return early;
}

/** What is loaded later, as soon as it is there; else why it is not; null: it is on its way. */
function usePart<Exports>(part: Part<Exports>): readonly [found: Exports | Missing | null, load: () => void] {
  const [found, setFound] = useState<Exports | Missing | null>(part.known);
  const load = (): void => {
    setFound(null);
    void part.load().then((now) => setFound(() => now));
  };
  useEffect(() => {
    if (found === null) load();
  }, []);
  return [found, load];
}

/** Why a part of the page is not there, and what to do. */
function Missed({ why, load }: { readonly why: Missing; readonly load: () => void }): JSX.Element {
  return why === 'outdated' ? (
    <p class="hint">
      {say('newerPage')}{' '}
      <Button look="primary" onClick={() => location.reload()}>
        {say('loadNewerPage')}
      </Button>
    </p>
  ) : (
    <p class="hint">
      {say('partMissing')} <Button onClick={load}>{say('tryAgain')}</Button>
    </p>
  );
}

/** A dialog that may have to be loaded first. */
export function later<Props extends { readonly onClose: () => void }>(
  choose: (all: Pieces) => (props: Props) => JSX.Element | null,
): (props: Props) => JSX.Element {
  return function Later(props: Props): JSX.Element {
    const [found, load] = usePart(pieces);
    if (found !== null && typeof found !== 'string') {
      const Part = choose(found);
      return <Part {...props} />;
    }
    return (
      <Dialog title={say(found === null ? 'loading' : 'notThereYet')} onClose={props.onClose}>
        {found !== null && <Missed why={found} load={load} />}
      </Dialog>
    );
  };
}

/** A part of the page without a frame of its own. `silently`: the page can be used without it. */
export function laterInPlace<Props extends object>(
  choose: (all: Pieces) => (props: Props) => JSX.Element | null,
  missed: 'silently' | 'aloud' = 'aloud',
): (props: Props) => JSX.Element | null {
  return function LaterInPlace(props: Props): JSX.Element | null {
    const [found, load] = usePart(pieces);
    if (found === null) return null;
    if (typeof found === 'string') return missed === 'silently' ? null : <Missed why={found} load={load} />;
    const Part = choose(found);
    return <Part {...props} />;
  };
}

/** The page of somebody who is signed in. */
export function Inside(props: InsideProps): JSX.Element {
  const [found, load] = usePart(inside);
  if (found !== null && typeof found !== 'string') return <found.Inside {...props} />;
  return (
    <main class="sign-in">
      {found === null ? (
        <p class="soft" role="status">
          {say('loading')}
        </p>
      ) : (
        <Missed why={found} load={load} />
      )}
    </main>
  );
}

/** After this time without a leader, too few servers are running. */
const LONG_MS = 5_000;

/** A thin line that reports problems with the connection to the cluster. It disappears by itself. */
export function LinkLine({ link, waiting }: { readonly link: Link; readonly waiting: number }): JSX.Element {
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

/** Whether something is so for longer than people expect. */
export function useIsLong(isSo: boolean): boolean {
  const [isLong, setIsLong] = useState(false);
  useEffect(() => {
    setIsLong(false);
    if (!isSo) return undefined;
    const timer = setTimeout(() => setIsLong(true), LONG_MS);
    return () => clearTimeout(timer);
  }, [isSo]);
  return isSo && isLong;
}

function linkText(link: Link, waiting: number, isLong: boolean): string | null {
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

/** Where files of all conversations wait. What prepares and sends them is loaded later. */
export class PendingFiles {
  readonly waiting = new Store<Waiting>(new Map());
  /** null: no file has been chosen yet. */
  attachments: Attachments | null = null;
  readonly #session: FileSession;

  constructor(session: FileSession) {
    this.#session = session;
  }

  of(talk: string): readonly Attachment[] {
    return this.waiting.value.get(keyOf(talk)) ?? NOTHING;
  }

  /** Adds files to the message that is being written. @returns why that cannot be done; null: they are there. */
  async add(talk: string, files: readonly File[]): Promise<string | null> {
    const pieces = await loadPieces();
    if (typeof pieces === 'string') return say(MISSING[pieces]);
    this.attachments ??= new pieces.Attachments(this.waiting, this.#session);
    this.attachments.add(talk, files);
    return null;
  }

  /** Whether files would be forgotten if the page were closed now. */
  get hasUnsent(): boolean {
    return [...this.waiting.value.values()].flat().some(({ state }) => state.kind !== 'failed');
  }
}
