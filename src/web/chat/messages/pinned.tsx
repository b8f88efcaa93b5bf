import type { JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { useEmojiCodes } from '../composer/emoji.tsx';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { lineAddress } from '../model/conversation.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import { oncePerDoubleClick } from '../ui/dialog-parts.tsx';
import { Icon, Dialog } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { GuestMark } from '../ui/person-mark.tsx';
import { Text } from './text.tsx';

interface PinnedProps {
  readonly pins: readonly ConversationLine[];
  /** Null if the user may not unpin messages. */
  readonly onUnpin: ((line: ConversationLine) => void) | null;
}

/** The bar above the conversation that shows the last pinned message. A click opens the list of all pins. */
export function Pinned({ pins, onUnpin }: PinnedProps): JSX.Element | null {
  const [isOpen, setIsOpen] = useState(false);
  const { shown, people } = useContext(NamesContext);

  const last = pins.at(-1);
  const textOf = useEmojiCodes([last]);
  if (last === undefined) return null;

  return (
    <>
      <button class="pinned" type="button" onClick={() => setIsOpen(true)}>
        <Icon name="pin" />
        <span class="for-readers">{say('pinnedLast', { n: pins.length })} </span>
        <span class="snippet" dir="auto">
          <strong>
            <bdi>{shown(last.from)}</bdi>
          </strong>
          <GuestMark people={people} name={last.from} /> {plainTextWithNames(textOf(last), shown)}
        </span>
        {pins.length > 1 && <span class="soft">{say('pinnedOf', { n: pins.length })}</span>}
      </button>
      {isOpen && <PinnedList pins={pins} onUnpin={onUnpin} onClose={() => setIsOpen(false)} />}
    </>
  );
}

/** The dialog that lists all pinned messages of a conversation. */
function PinnedList({ pins, onUnpin, onClose }: PinnedProps & { readonly onClose: () => void }): JSX.Element {
  const { shown, people } = useContext(NamesContext);
  return (
    <Dialog title={say('pinned')} onClose={onClose}>
      <ul class="pins">
        {pins.toReversed().map((line) => (
          <li key={line.id}>
            <p class="soft">
              <strong>
                <bdi>{shown(line.from)}</bdi>
              </strong>
              <GuestMark people={people} name={line.from} />{' '}
              <time dateTime={line.time}>{formatDateTime(line.time)}</time>
            </p>
            <Text text={line.text} from={line.from} id={line.id} />
            <p class="actions">
              <a href={lineAddress(line.conversation, line.id)} onClick={onClose}>
                {say('showInConversation')}
              </a>
              {onUnpin !== null && (
                <button type="button" onClick={oncePerDoubleClick(() => onUnpin(line))}>
                  {say('unpin')}
                </button>
              )}
            </p>
          </li>
        ))}
      </ul>
    </Dialog>
  );
}
