/* Brings one person into a room. From version 8 of the rules on they are added, and before that invited. */

import { readAddition } from '../../../client/rooms.ts';
import { answerText, say } from '../i18n/say.ts';
import { supports } from '../model/features.ts';
import { shownName } from '../model/names.ts';
import { isDeactivated } from '../model/roles.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { PersonOutcome } from './person-field.tsx';

export async function addOrInvite(session: ChatSession, room: string, name: string): Promise<PersonOutcome> {
  const state = session.state.value;
  const shown = shownName(state.people, name);

  if (!supports(state, 'addedMembers')) {
    // These versions would accept an invitation that nobody can see.
    if (isDeactivated(state.people, name))
      return { kind: 'refused', why: answerText('is-deactivated', { subject: shown }) ?? '' };
    return session.command(`invite|${room}|${name}`);
  }

  const { code, text } = await session.request(`add|${room}|${name}`);
  if (code !== 'ok')
    return { kind: 'refused', why: say('notAdded', { name: shown, why: session.explain(text) }) };
  return {
    kind: 'done',
    text: say(readAddition(text) === 'added' ? 'wasAdded' : 'wasOnlyInvited', { name: shown }),
  };
}
