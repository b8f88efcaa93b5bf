/* The full-size view of the pictures in a conversation. */

import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useContext, useEffect, useState } from 'preact/hooks';
import { parseAllFiles } from '../../../chat/text/file-address.ts';
import type { SentFile } from '../../../client/messages.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say } from '../i18n/say.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import { useModal } from '../ui/modal.ts';
import { NamesContext } from '../ui/names-context.ts';
import { downloadLink, useFileUrls } from './file-urls.ts';
import { GalleryContext, isPicture, sizeText, useSource } from './files.tsx';

interface GalleryProps {
  /** The loaded lines. The user can step through their pictures. */
  readonly lines: readonly ConversationLine[];
  readonly children: ComponentChildren;
}

/** Lets its children open a picture of the conversation at full size. */
export function Gallery({ lines, children }: GalleryProps): JSX.Element {
  const [shown, setShown] = useState<SentFile | null>(null);
  const open = useCallback((file: SentFile) => setShown(file), []);

  // The lines are searched for pictures only while one is open.
  const pictures = (shown === null ? [] : lines).flatMap(({ id, text }) => {
    const { caption, files } = parseAllFiles(text);
    return files.map((file) => ({ ...file, caption, message: id })).filter(isPicture);
  });

  // A picture leaves the screen when its message is deleted. One that was never among the lines stays.
  const isListed = pictures.some(({ id, message }) => id === shown?.id && message === shown.message);
  useEffect(() => (isListed ? () => setShown(null) : undefined), [isListed]);

  return (
    <GalleryContext.Provider value={open}>
      {children}
      {shown !== null && (
        <Lightbox shown={shown} pictures={pictures} onShow={setShown} onClose={() => setShown(null)} />
      )}
    </GalleryContext.Provider>
  );
}

interface LightboxProps {
  readonly shown: SentFile;
  readonly pictures: readonly SentFile[];
  readonly onShow: (file: SentFile) => void;
  readonly onClose: () => void;
}

/** A full-size picture above the page. The arrow keys show the previous and next one. */
function Lightbox({ shown: picture, pictures, onShow, onClose }: LightboxProps): JSX.Element {
  // A click anywhere but on the picture, a control or a text closes it.
  const dialog = useModal(onClose, (target) => target.closest('img, a, button, .name, p') === null);
  const caption = plainTextWithNames(picture.caption, useContext(NamesContext).shown);

  const index = pictures.findIndex(({ id }) => id === picture.id);
  const previous = pictures[index - 1];
  const next = pictures[index + 1];
  const { address, key, status, onError } = useSource(useFileUrls(picture));
  const show = (to: SentFile | undefined): void => {
    if (to !== undefined) onShow(to);
  };

  return (
    <dialog
      ref={dialog}
      class="gallery"
      aria-label={picture.name}
      onKeyDown={({ key }) => {
        if (key === 'ArrowLeft') show(previous);
        else if (key === 'ArrowRight') show(next);
      }}
    >
      <header>
        <span class="name" dir="auto">
          {picture.name}
        </span>
        <small>{sizeText(picture.bytes)}</small>
        <a {...downloadLink(picture)}>{say('saveFile')}</a>
        <button type="button" onClick={() => dialog.current?.close()}>
          {say('close')}
        </button>
      </header>
      <div class="stage">
        <button type="button" class="turn" disabled={previous === undefined} onClick={() => show(previous)}>
          <span aria-hidden="true">‹</span>
          <span class="for-readers">{say('earlierPicture')}</span>
        </button>
        {status === 'shown' ? (
          <img
            key={key}
            src={address}
            alt={caption === '' ? picture.name : caption}
            width={picture.width ?? undefined}
            height={picture.height ?? undefined}
            crossOrigin="anonymous"
            onError={onError}
          />
        ) : (
          <p role="status">{say('notReachableNow')}</p>
        )}
        <button type="button" class="turn" disabled={next === undefined} onClick={() => show(next)}>
          <span aria-hidden="true">›</span>
          <span class="for-readers">{say('laterPicture')}</span>
        </button>
      </div>
      {caption !== '' && <p dir="auto">{caption}</p>}
    </dialog>
  );
}
