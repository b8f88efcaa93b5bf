/* The dialogs for the user's own sections of the sidebar. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import type { Conversation } from '../model/conversation.ts';
import type { ChatProps, Outcome } from '../session/chat-session.ts';
import { inBatches } from '../session/scheduling.ts';
import { useIsMounted } from '../ui/async-effect.ts';
import { ConfirmButton, FormActions } from '../ui/dialog-parts.tsx';
import { Dialog, InputField, Problem } from '../ui/elements.tsx';
import { useCommand } from '../ui/use-command.ts';
import { sectionNamed, sectionNames } from './sidebar-order.ts';
import { copyCollapsed } from './sidebar-section.tsx';

const MAX_NAME_LENGTH = 32;

interface SectionDialogProps extends ChatProps {
  readonly onClose: () => void;
}

/**
 * Returns the last refusal, a function that moves the conversations, and whether a move is waiting. An empty
 * name means no section.
 */
function useMove(
  { session, onClose }: SectionDialogProps,
  conversations: readonly Conversation[],
): readonly [string, (section: string) => void, boolean] {
  const { isBusy, problem, track } = useCommand(session);
  const isMounted = useIsMounted();

  const sendAll = async (section: string): Promise<Outcome> => {
    const outcomes: Outcome[] = [];
    await inBatches(conversations, async ({ name }) => {
      outcomes.push(await session.command(requestLine('section', name, section)));
    });
    return outcomes.find((it) => it.kind === 'refused') ?? { kind: 'done' };
  };

  const move = async (section: string): Promise<void> => {
    const outcome = await track(sendAll(section));
    if (outcome.kind === 'done' && isMounted()) onClose();
  };
  return [problem, (section) => void move(section), isBusy];
}

/** Moves a conversation to an existing section, to a new one, or out of its section. */
export function MoveToSectionDialog(
  props: SectionDialogProps & { readonly conversation: Conversation },
): JSX.Element {
  const { state, conversation, onClose } = props;
  const { section, isStarred } = conversation;
  const [problem, move, isBusy] = useMove(props, [conversation]);
  const [typed, setTyped] = useState('');
  const names = sectionNames(state);

  const submit = (event: Event): void => {
    event.preventDefault();
    move(sectionNamed(typed, names));
  };

  return (
    <Dialog title={say('moveToSection')} onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <p class="soft">{say(isStarred ? 'favouriteStays' : 'sectionsHelp')}</p>
        {names.length > 0 && (
          <div class="buttons grows">
            {names
              .filter((name) => name !== section)
              .map((name) => (
                <Button key={name} onClick={() => move(name)}>
                  {name}
                </Button>
              ))}
            {section !== undefined && (
              <Button onClick={() => move('')}>{say('leaveSection', { name: section })}</Button>
            )}
          </div>
        )}
        <InputField
          label={say('newSection')}
          dir="auto"
          maxLength={MAX_NAME_LENGTH}
          value={typed}
          onText={setTyped}
        />
        <Problem text={problem} />
        <FormActions label={say('create')} disabled={typed.trim() === ''} isBusy={isBusy} />
      </form>
    </Dialog>
  );
}

/** Renames or removes a section. That includes its favourites, which the sidebar lists elsewhere. */
export function EditSectionDialog(props: SectionDialogProps & { readonly section: string }): JSX.Element {
  const { state, section, onClose } = props;
  const conversations = [...state.conversations.values()].filter((it) => it.section === section);
  const [problem, move, isBusy] = useMove(props, conversations);
  const [typed, setTyped] = useState(section);

  const submit = (event: Event): void => {
    event.preventDefault();
    const others = sectionNames(state).filter((name) => name !== section);
    const name = sectionNamed(typed, others);
    move(name);
    if (!others.includes(name)) copyCollapsed(`own.${section}`, `own.${name}`);
  };

  return (
    <Dialog title={section} onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <InputField
          label={say('name')}
          dir="auto"
          maxLength={MAX_NAME_LENGTH}
          value={typed}
          onText={setTyped}
        />
        <ConfirmButton
          variant="button danger"
          question={say('confirmRemoveSection')}
          yes={say('remove')}
          onYes={() => move('')}
        >
          {say('removeSection')}
        </ConfirmButton>
        <Problem text={problem} />
        <FormActions disabled={typed.trim() === ''} isBusy={isBusy} />
      </form>
    </Dialog>
  );
}
