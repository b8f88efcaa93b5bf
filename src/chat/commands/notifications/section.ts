import { defineCommand, done, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import { findConversation } from '../../state/conversation-tables.ts';
import { preferencesOf } from '../../state/conversation.ts';
import { normalText, profileFault } from '../../text/visible-text.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** How many conversations one account may have in sections. That also bounds the number of its sections. */
export const MAX_IN_SECTIONS = 500;

/** Moves a conversation to a section of the account's sidebar. A section exists while it has one. */
export const section = defineCommand('section', {
  code: 107,
  fields: { conversation: text, name: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.sections,
  decide(state, caller, { conversation, name }) {
    const target = findConversation(state, caller.index, conversation);
    if (typeof target === 'string') return refuse(target, conversation);

    const before = preferencesOf(state, target, caller.index);
    if (before.section === '' && name !== '') {
      if (state.sectionsOf.count(caller.index) >= MAX_IN_SECTIONS)
        return refuse('too-many-in-sections', '', MAX_IN_SECTIONS);
      const full = refuseIfFull(state);
      if (full !== null) return full;
    }

    const subject = target.kind === 'room' ? target.name : conversation;
    return done(name === '' ? 'section-cleared' : 'section-set', { subject, name }, [
      { kind: 'setLevel', level: { ...before, section: name } },
    ]);
  },

  syntax: 'section|with|name',
  parse(rest) {
    const [conversation, typed] = firstField(rest);
    if (conversation === '' || rest?.includes('|') !== true)
      return fault('section takes a conversation and a name, as in section|#room|Sales');

    const name = normalText(typed ?? '');
    const error = profileFault('section', name);
    return error === null ? { conversation, name } : fault(error);
  },
  help: "move a conversation to a section of the page's sidebar; an empty name removes it",
  slashCommand: null,
  replies: {
    'section-set': '{subject} is in your section {name}',
    'section-cleared': '{subject} is in no section',
  },
});
