/* What the main panel shows when it has nothing else: a sentence, and buttons that lead to conversations. */

import type { JSX } from 'preact';
import { Button } from '../../shared/controls.tsx';
import { Logo } from '../../shared/logo.tsx';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { hasMemberRights } from '../model/guests.ts';
import { sidebarActions } from './sidebar-actions.ts';

interface EmptyStateProps {
  readonly state: ChatState;
  readonly text: string;
}

export const EmptyState = ({ state, text }: EmptyStateProps): JSX.Element => (
  <div class="placeholder">
    <Logo size={56} />
    <p role="status">{text}</p>
    {hasMemberRights(state) && (
      <div class="next-steps">
        <Button onClick={() => sidebarActions.current?.showAll('rooms')}>{say('Browse rooms')}</Button>
        <Button onClick={() => sidebarActions.current?.showAll('people')}>{say('Find a colleague')}</Button>
      </div>
    )}
  </div>
);
