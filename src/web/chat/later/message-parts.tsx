/* What Later adds to the messages of a conversation. */

import type { JSX } from 'preact';
import { useContext } from 'preact/hooks';
import { builtInMessageIn } from '../../../chat/text/later.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say } from '../i18n/say.ts';
import { MessageActionsContext } from '../messages/message-actions.ts';
import { RawText, Text } from '../messages/text.tsx';
import { LATER_ADDRESS, lineAddress } from '../model/conversation.ts';
import { wasSentAs, type LaterFilter } from '../model/later.ts';
import { Store } from '../session/store.ts';
import { Icon } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';

/** The list's filter. It stays while the user visits a saved message. */
export const laterFilter = new Store<LaterFilter>('all');

/** Opens Later with this filter, because the last one could hide what the link is about. */
export const LaterLink = ({ filter = 'all' }: { readonly filter?: LaterFilter }): JSX.Element => (
  <a href={LATER_ADDRESS} onClick={() => laterFilter.change(() => filter)}>
    {say('openLater')}
  </a>
);

/** Marks a message that is in Later. */
export function SavedMark({ id }: { readonly id: number }): JSX.Element | null {
  if (!useContext(MessageActionsContext).savedIds.has(id)) return null;
  return (
    <span class="edited saved-mark" role="img" title={say('savedForLater')}>
      <Icon name="bookmark" />
    </span>
  );
}

/** A message of the built-in account, with links to what it is about, and a due reminder's buttons. */
export function BuiltInText({ line }: { readonly line: ConversationLine }): JSX.Element {
  const text = useContext(NamesContext).localText(line);
  const { savedIds, renderSaved, dueReminders, renderReminderButtons } = useContext(MessageActionsContext);
  const parsed = builtInMessageIn(line.text);
  const isReminder = parsed?.kind === 'reminder';

  // A reminder from before version 12 does not name its message, so it can be cleared only in Later.
  const item = dueReminders.find(({ sentAs }) => sentAs === line.id);
  const linksToLater = !isReminder || dueReminders.some((it) => it.sentAs === 0 && wasSentAs(it, line.text));

  // An alarm has nothing to do with Later.
  if (parsed === null) return <RawText text={text} />;

  // The user's note may have markup, but the display name of a recipient must stay text.
  return (
    <>
      {isReminder ? <Text text={text} id={line.id} /> : <RawText text={text} />}
      {isReminder && parsed.message > 0 && savedIds.has(parsed.message) && renderSaved(parsed.message)}
      <p class="actions outlined">
        {item !== undefined && renderReminderButtons(item)}
        {isReminder && parsed.message > 0 && (
          <a href={lineAddress('', parsed.message)}>{say('showMessage')}</a>
        )}
        {linksToLater && <LaterLink />}
      </p>
    </>
  );
}

/** Replaces the composer in the conversation with the built-in account. */
export const BuiltInNotice = (): JSX.Element => (
  <div class="read-only soft">
    <p>
      {say('builtInHelp')} <LaterLink />
    </p>
  </div>
);
