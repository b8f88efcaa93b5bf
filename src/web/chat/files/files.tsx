/*
 * Shows the files in messages, and profile pictures. Every node (server) of the cluster serves every file, so
 * `useSource` tries the next node when one fails. A file that `isGone` was deleted, with its original
 * message or to free space. The page is not told which.
 */

import { createContext, type ComponentChildren, type JSX } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { scaleSize } from '../../../base/size-text.ts';
import { parseAllFiles } from '../../../chat/text/file-address.ts';
import type { SentFile } from '../../../client/messages.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { isTextFile } from '../code/text-file.ts';
import { TextPreview } from '../code/text-preview.tsx';
import { connectionCount } from '../session/connection.ts';
import { Store } from '../session/store.ts';
import { locale, say } from '../i18n/say.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import { NamesContext } from '../ui/names-context.ts';
import { downloadLink, probeFile, useFileUrls } from './file-urls.ts';

/** The maximum size of a picture in a conversation, in pixels. */
const MAX_HEIGHT = 320;
const MAX_WIDTH = 420;
/** Formats that all browsers show. Others are tried, and offered for download if that fails. */
const PICTURES = /^image\/(png|apng|jpeg|gif|webp|avif|heic|bmp)$/;
const MEDIA = /^(video|audio)\/(mp4|webm|quicktime|mpeg|x-m4[av]|aac|ogg|wav|flac|x-flac)$/;

export const isPicture = (file: SentFile): boolean =>
  !file.isGone && PICTURES.test(file.type) && file.width !== null && !isTextFile(file);

/** A file in a message: a picture, or a card. */
export function FileView({ file }: { readonly file: SentFile }): JSX.Element {
  const addresses = useFileUrls(file);
  const { address, key, status, onError } = useSource(addresses);
  const openInGallery = useContext(GalleryContext);
  const { shown } = useContext(NamesContext);
  /** Where a video resumes after it has moved to another node. */
  const playback = useRef({ time: 0, isPlaying: false });
  const [isBinary, setIsBinary] = useState(false);
  /** Whether a video has no picture, or none that this browser can decode. */
  const [isSoundOnly, setIsSoundOnly] = useState(false);

  if (file.isGone) return <FileCard file={file} />;
  if (status !== 'shown') return <FileCard file={file} note={say(WHY_NOT_SHOWN[status])} />;

  if (isPicture(file)) {
    const { width, height } = displaySize(file);
    return (
      <button
        type="button"
        class="picture"
        title={file.name}
        style={{ width: `${width}px`, aspectRatio: `${width} / ${height}` }}
        onClick={() => openInGallery(file)}
      >
        <img
          key={key}
          src={address}
          alt={file.caption === '' ? file.name : plainTextWithNames(file.caption, shown)}
          width={width}
          height={height}
          loading="lazy"
          decoding="async"
          crossOrigin="anonymous"
          onError={onError}
        />
      </button>
    );
  }

  if (isTextFile(file) && !isBinary)
    return (
      <FileCard file={file}>
        <TextPreview key={file.id} file={file} addresses={addresses} onBinary={() => setIsBinary(true)} />
      </FileCard>
    );

  if (!MEDIA.test(file.type)) return <FileCard file={file} />;

  // A player that is reset or removed reports a position and a pause that the user did not choose.
  const remember = ({ currentTarget: player }: { readonly currentTarget: HTMLMediaElement }): void => {
    if (player.isConnected && player.readyState > 0)
      playback.current = { time: player.currentTime, isPlaying: !player.paused };
  };
  const Player = file.type.startsWith('video/') && !isSoundOnly ? 'video' : 'audio';
  return (
    <FileCard file={file} note={isSoundOnly ? say('soundOnly') : ''}>
      <Player
        key={key}
        src={address}
        controls
        preload="metadata"
        crossOrigin="anonymous"
        onTimeUpdate={remember}
        onSeeking={remember}
        onPlay={remember}
        onLoadedMetadata={({ currentTarget }) => {
          if (currentTarget instanceof HTMLVideoElement) setIsSoundOnly(currentTarget.videoWidth === 0);
          const { time, isPlaying } = playback.current;
          if (time > 0) currentTarget.currentTime = time;
          if (isPlaying) currentTarget.play().catch(() => undefined);
        }}
        onError={onError}
      />
    </FileCard>
  );
}

/** The files of one message, side by side. */
export const FileTiles = ({ lines }: { readonly lines: readonly ConversationLine[] }): JSX.Element => (
  <ol class="file-tiles">
    {lines.flatMap(({ id, text }) => {
      const { caption, files } = parseAllFiles(text);
      return files.map((file, at) => (
        <li key={`${id} ${at}`} class="tile" data-id={id}>
          <FileView file={{ ...file, caption, message: id }} />
        </li>
      ));
    })}
  </ol>
);

const WHY_NOT_SHOWN = { unreachable: 'notReachable', unknown: 'cannotBeShown' } as const;

interface FileCardProps {
  readonly file: SentFile;
  /** Why the file is not shown inline. */
  readonly note?: string;
  /** The preview or player. */
  readonly children?: ComponentChildren;
}

/** Stands in for a file's icon. */
export const Extension = ({ name }: { readonly name: string }): JSX.Element => (
  <span class="extension">{/\.(\w{1,5})$/.exec(name)?.[1] ?? say('file')}</span>
);

function FileCard({ file, note = '', children }: FileCardProps): JSX.Element {
  const { name, bytes, isGone } = file;
  const content = (
    <>
      <Extension name={name} />
      <span class="name" dir="auto" title={name}>
        {name}
      </span>
      <small>
        {isGone ? say('fileDeleted') : sizeText(bytes)}
        {note !== '' && `, ${note}`}
      </small>
    </>
  );

  return (
    <div class="file-card">
      {isGone ? (
        <p class="file gone">{content}</p>
      ) : (
        <a class="file" {...downloadLink(file)}>
          {content}
        </a>
      )}
      {children}
    </div>
  );
}

const UNITS = ['byte', 'kilobyte', 'megabyte', 'gigabyte'];

/** Formats a size in the reader's locale, as in `81 kB` or `3,4 MB`. */
export function sizeText(bytes: number): string {
  const { value, power, decimals } = scaleSize(bytes);
  return new Intl.NumberFormat(locale, {
    style: 'unit',
    unit: UNITS[power],
    unitDisplay: power === 0 ? 'long' : 'short',
    minimumFractionDigits: decimals,
    maximumFractionDigits: decimals,
  }).format(value);
}

/**
 * Returns a picture's display size, which is at least 48 by 32 pixels. It is set before loading, so that the
 * layout does not shift.
 */
function displaySize({ width, height }: SentFile): { readonly width: number; readonly height: number } {
  const fullWidth = width ?? MAX_WIDTH;
  const fullHeight = height ?? MAX_HEIGHT;
  const scale = Math.min(1, MAX_WIDTH / fullWidth, MAX_HEIGHT / fullHeight);
  return {
    width: Math.max(48, Math.round(fullWidth * scale)),
    height: Math.max(32, Math.round(fullHeight * scale)),
  };
}

/** Opens a picture of the conversation in full size. */
export const GalleryContext = createContext<(file: SentFile) => void>(() => undefined);

const RETRY_AFTER_MS = 15_000;

interface Source {
  /** Undefined while the page waits for its key. */
  readonly address: string | undefined;
  /** Changes with every attempt, so that the element loads again even if there is only one node. */
  readonly key: string;
  /**
   * `unreachable`: no node serves the file at the moment. `unknown`: the browser cannot decode its format.
   */
  readonly status: 'shown' | 'unreachable' | 'unknown';
  readonly onError: () => void;
}

/**
 * Chooses the URL of a picture, video or sound. Tries the next node after a failure, and retries when a node
 * can be reached again.
 */
export function useSource(addresses: readonly string[]): Source {
  // Each failure moves on to the next address. With three nodes, failures 3 and 6 end a round.
  const [failures, setFailures] = useState(0);
  const [status, setStatus] = useState<Source['status']>('shown');

  useEffect(() => {
    setFailures(0);
    setStatus('shown');
  }, [addresses[0]]);

  // An unreachable file is tried again after a while, or as soon as the page connects to a node.
  useEffect(() => {
    if (status !== 'unreachable') return undefined;
    const retry = (): void => setStatus('shown');
    const timer = setTimeout(retry, RETRY_AFTER_MS);
    const stopListening = connectionCount.listen(retry);
    return () => {
      clearTimeout(timer);
      stopListening();
    };
  }, [status]);

  const onError = async (): Promise<void> => {
    const next = failures + 1;
    const isRoundOver = next % addresses.length === 0;
    if (!isRoundOver) return setFailures(next);

    const isServed = (await probeFile(addresses)) instanceof Headers;
    setFailures(next);
    // The file has failed on every node. If one does serve it, the browser cannot decode its format. That is
    // concluded only after two full rounds, because the node may have only just come back.
    if (!isServed) setStatus('unreachable');
    else if (next >= 2 * addresses.length) setStatus('unknown');
  };

  return {
    address: addresses[failures % addresses.length],
    // A move of the page keeps the element, so that a picture stays visible while it loads again.
    key: `${/\/files\/\w+/.exec(addresses[0] ?? '')?.[0]} ${failures}`,
    status,
    onError: () => void onError(),
  };
}

/** Profile pictures need no login. Their URLs are the same in all tabs, so the browser keeps one copy. */
const NO_KEY = new Store(null);

/**
 * A person's picture. It covers the initial, which stays visible while the picture loads or if no node serves
 * it.
 */
export function Portrait({ id }: { readonly id: string }): JSX.Element | null {
  const { address, key, status, onError } = useSource(useFileUrls({ id, name: 'picture' }, NO_KEY));
  if (status !== 'shown') return null;
  return (
    <img
      key={key}
      src={address}
      alt=""
      loading="lazy"
      draggable={false}
      crossOrigin="anonymous"
      onLoad={({ currentTarget }) => currentTarget.classList.add('loaded')}
      onError={onError}
    />
  );
}
