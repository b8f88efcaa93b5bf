/* The URLs from which the page loads a file, and the links that download one. */

import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { fileLinkPath } from '../../../chat/text/file-address.ts';
import {
  fileSignatureQuery,
  withoutFileSignatures,
  type FileKey,
  type Hmac,
} from '../../../chat/text/file-signature.ts';
import type { SentFile } from '../../../client/messages.ts';
import { firstNodeUrl, nodesInOrder } from '../../shared/connections/site-nodes.ts';
import { connectionCount, silencesOf } from '../session/connection.ts';
import { fileKey } from '../session/file-key.ts';
import { useStore, type Store } from '../session/store.ts';

export type NamedFile = Pick<SentFile, 'id' | 'name' | 'message'>;

/** `crypto.subtle` is not available over plain HTTP. */
const hmacOf: Hmac = (key, text) => bytesToHex(hmac(sha256, utf8ToBytes(key), utf8ToBytes(text)));

const linkOf = (file: NamedFile): string => fileLinkPath(file, file.message);

const pathOf = (file: NamedFile, key: FileKey | null): string =>
  key === null ? linkOf(file) : withParameter(linkOf(file), fileSignatureQuery(key, file.id, hmacOf));

const withParameter = (path: string, parameter: string): string =>
  `${path}${path.includes('?') ? '&' : '?'}${parameter}`;

/** Returns a file's URL on every node, first on the connected one. Returns none while the key is pending. */
export function useFileUrls(file: NamedFile, keys: Store<FileKey | 'pending' | null> = fileKey): string[] {
  const key = useStore(keys);
  useStore(connectionCount);
  const path = useMemo(() => (key === 'pending' ? null : pathOf(file, key)), [linkOf(file), key]);
  if (path === null) return [];

  // Behind a proxy, all nodes have one address. Only a changed URL makes the browser drop a stuck request.
  return nodesInOrder().map(({ url }) => {
    const silences = silencesOf(url);
    return url + (silences === 0 ? path : withParameter(path, `again=${silences}`));
  });
}

/** Downloads a file from the connected node, because the one that served the page may be gone. */
export function download(file: NamedFile): void {
  const key = fileKey.value;
  // Without the key, a new tab fetches the file.
  if (key === 'pending') return void open(`/#${linkOf(file)}`, '_blank', 'noopener');

  // Browsers ignore the attribute `download` for another origin. Without the parameter, they would show a
  // picture in a tab, with its signature in the address bar.
  const href = firstNodeUrl() + withParameter(pathOf(file, key), 'download');
  Object.assign(document.createElement('a'), { ...linkAttributes(file), href }).click();
}

const linkAttributes = ({ name }: NamedFile) => ({ target: '_blank', rel: 'noopener', download: name });

const MIDDLE_BUTTON = 1;

/** The attributes of a link that downloads a file. Copying it gives the URL without a signature. */
export const downloadLink = (file: NamedFile): JSX.IntrinsicElements['a'] => ({
  ...linkAttributes(file),
  href: location.origin + linkOf(file),
  onClick(event) {
    event.preventDefault();
    download(file);
  },
  onAuxClick(event) {
    if (event.button !== MIDDLE_BUTTON) return;
    event.preventDefault();
    download(file);
  },
});

/** Removes signatures from all that is typed or pasted, before the field's own listener reads it. */
export function stripTypedSignatures(): void {
  const strip = ({ target: field }: Event): void => {
    if (!(field instanceof HTMLTextAreaElement || field instanceof HTMLInputElement)) return;
    const bare = withoutFileSignatures(field.value);
    if (bare === field.value) return;

    const caret = withoutFileSignatures(field.value.slice(0, field.selectionEnd ?? undefined)).length;
    field.value = bare;
    if (field.selectionEnd !== null) field.setSelectionRange(caret, caret);
  };
  addEventListener('input', strip, { capture: true });
}

const TIMEOUT_MS = 5_000;

/** Returns the headers from the first node that serves the file. Otherwise, why none does. */
export async function probeFile(urls: readonly string[]): Promise<Headers | 'gone' | 'unreachable'> {
  let failure: 'gone' | 'unreachable' = 'unreachable';
  for (const url of urls) {
    try {
      const response = await fetch(url, { method: 'HEAD', signal: AbortSignal.timeout(TIMEOUT_MS) });
      if (response.ok) return response.headers;
      if (response.status === 404) failure = 'gone';
    } catch {
      // Tries the next node.
    }
  }
  return failure;
}
