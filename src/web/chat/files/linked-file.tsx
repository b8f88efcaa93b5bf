/*
 * The page of one file. If files need a login, a node sends a browser here from the file's URL, such as one
 * in an email. A picture, video or sound is shown, and any other file is downloaded.
 */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { parseFileText, type FileAddress } from '../../../chat/text/file-address.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { ConnectionBanner } from '../navigation/connection-banner.tsx';
import { connectionCount } from '../session/connection.ts';
import { useStore } from '../session/store.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { download, probeFile, useFileUrls } from './file-urls.ts';
import { FileView, useSource } from './files.tsx';

/** Returns the file that the page's address names, as in `/#/files/ID/photo.jpg`; null for any other. */
export function useLinkedFile(): FileAddress | null {
  const [, setHash] = useState(location.hash);
  useEffect(() => {
    const onHashChange = (): void => setHash(location.hash.startsWith('#/files/') ? location.hash : '');
    addEventListener('hashchange', onHashChange);
    return () => removeEventListener('hashchange', onHashChange);
  }, []);

  // The size and the type are not known yet.
  const { hash } = location;
  return hash.startsWith('#/files/') ? (parseFileText(`${hash.slice(1)}?bytes=0`)?.file ?? null) : null;
}

interface LinkedFileProps {
  readonly linked: FileAddress;
  readonly state: ChatState;
}

export function LinkedFile({ linked, state }: LinkedFileProps): JSX.Element {
  const found = useDetails(linked, state.isLoaded);

  const renderFile = (): JSX.Element => {
    if (found === null) return <p role="status">{say('loading')}</p>;
    if (found === 'unreachable') return <p role="status">{`${linked.name} ${say('notReachable')}`}</p>;
    return (
      <>
        {found.type.startsWith('image/') && <Picture file={found} />}
        <FileView file={{ ...found, caption: '' }} />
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
function useDetails(linked: FileAddress, isLoaded: boolean): FileAddress | 'unreachable' | null {
  const [found, setFound] = useState<FileAddress | 'unreachable' | null>(null);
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

function Picture({ file }: { readonly file: FileAddress }): JSX.Element | null {
  const { address, key, status, onError } = useSource(useFileUrls(file));
  if (status !== 'shown') return null;
  return <img key={key} src={address} alt={file.name} crossOrigin="anonymous" onError={onError} />;
}
