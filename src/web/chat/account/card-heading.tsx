/* The top of the sign-in card: the logo, and the team's name or else the program's name with its slogan. */

import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { Logo } from '../../shared/logo.tsx';
import { say } from '../i18n/say.ts';
import { chatName, signInTitle } from '../model/titles.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { pageSetting, refreshPageSettings } from '../session/page-parameters.ts';
import { useStore } from '../session/store.ts';

export function CardHeading({ session }: { readonly session: ChatSession }): JSX.Element {
  const state = useStore(session.state);
  const name = chatName(state);
  const title = signInTitle(state);
  useEffect(() => void (document.title = title), [title]);

  // Nodes report a new name only after a login, so the card asks whenever its tab is shown again.
  useEffect(() => {
    const refresh = async (): Promise<void> => {
      if (document.hidden) return;
      await refreshPageSettings();
      const teamName = pageSetting('team') ?? '';
      session.state.change((now) => ({ ...now, teamName }));
    };
    const onChange = (): void => void refresh();
    document.addEventListener('visibilitychange', onChange);
    return () => document.removeEventListener('visibilitychange', onChange);
  }, [session]);

  return (
    <>
      <h1>
        <Logo size={40} />
        <bdi>{name}</bdi>
      </h1>
      {state.teamName === '' && <p class="soft">{say('slogan')}</p>}
    </>
  );
}
