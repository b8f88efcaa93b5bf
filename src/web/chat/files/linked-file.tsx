/*
 * The page of one file. A node sends a browser here from the file's unsigned URL, such as one on IRC. A
 * picture, video or sound is shown, and any other file is downloaded.
 */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { parseFileText } from '../../../chat/text/file-address.ts';
import type { SentFile } from '../../../client/messages.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { ConnectionBanner } from '../navigation/connection-banner.tsx';
import { connectionCount } from '../session/connection.ts';
import { useStore } from '../session/store.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { download, probeFile, useFileUrls } from './file-urls.ts';
import { FileView, useSource } from './files.tsx';

/** Captures the file's path, and the message that carries it, as in `#/files/ID/photo.jpg?in=17`. */
const LINK = /^#(\/files\/[^?]+)(?:\?in=(\d{1,15}))?$/;

/** Returns the file that the page's address names; null for any other address. */
export function useLinkedFile(): SentFile | null {
  const [, setHash] = useState(location.hash);
  useEffect(() => {
    const onHashChange = (): void => setHash(location.hash.startsWith('#/files/') ? location.hash : '');
    addEventListener('hashchange', onHashChange);
    return () => removeEventListener('hashchange', onHashChange);
  }, []);

  // The size and the type are not known yet.
  const [, path = '', carrier] = LINK.exec(location.hash) ?? [];
  const file = parseFileText(`${path}?bytes=0`)?.file;
  if (file === undefined) return null;
  return { ...file, caption: '', message: carrier === undefined ? undefined : Number(carrier) };
}

interface LinkedFileProps {
  readonly linked: SentFile;
  readonly state: ChatState;
}

export function LinkedFile({ linked, state }: LinkedFileProps): JSX.Element {
  const found = useDetails(linked, state.isLoaded);

  const renderFile = (): JSX.Element => {
    if (found === null) return <p role="status">{say('loading')}</p>;
    if (found === 'unreachable') return <p role="status">{`${linked.name} ${say('notReachable')}`}</p>;
    if (found.isGone)
      return <p role="status">{say('This file was deleted, or is in a message that you cannot read.')}</p>;
    return (
      <>
        {found.type.startsWith('image/') && <Picture file={found} />}
        <FileView file={found} />
      </>
    );
  };

  return (
    <>
      <ConnectionBanner connection={state.connection} waiting={0} />
      <main class="linked-file">
        <h1 class="for-readers">{linked.name}</h1>
        {renderFile()}
        <a href="#">{say('allConversations')}</a>
      </main>
    </>
  );
}

/** Asks a node for the file's size and type. An unreachable file is tried again when the page reconnects. */
function useDetails(linked: SentFile, isLoaded: boolean): SentFile | 'unreachable' | null {
  const [found, setFound] = useState<SentFile | 'unreachable' | null>(null);
  const urls = useFileUrls(linked);
  const connections = useStore(connectionCount);

  // Until the page has loaded, it does not know whether it needs a key.
  const isWanted = isLoaded && urls.length > 0 && (found === null || found === 'unreachable');
  useAsyncEffect([isWanted, urls[0], connections], async (isCurrent) => {
    if (!isWanted) return;
    const headers = await probeFile(urls);
    if (!isCurrent()) return;
    if (typeof headers === 'string')
      return setFound(headers === 'gone' ? { ...linked, isGone: true } : headers);

    // A node names the type only of a file that browsers can show safely.
    const type = headers.get('content-type') ?? linked.type;
    setFound({ ...linked, type, bytes: Number(headers.get('content-length')) });
    if (type === linked.type) download(linked);
  });
  return found;
}

function Picture({ file }: { readonly file: SentFile }): JSX.Element | null {
  const { address, key, status, onError } = useSource(useFileUrls(file));
  if (status !== 'shown') return null;
  return <img key={key} src={address} alt={file.name} crossOrigin="anonymous" onError={onError} />;
}
