/*
 * `readSlashCommand(text, conversation)` parses what is typed in the composer. The kind 'send' holds protocol
 * commands for the node, 'post' a text for this conversation, and 'message' a text for another one.
 */

import { describe, expect, it } from 'vitest';
import { fromIrc } from '../../../../src/transport/irc/irc-line.ts';
import { emptyState, withCommandApplied } from '../../../../src/web/chat/model/chat-state.ts';
import { unmutedLevels } from '../../../../src/web/chat/model/notify-levels.ts';
import { readSlashCommand } from '../../../../src/web/chat/model/slash-commands.ts';

describe('slash commands', () => {
  it.each([
    ['/join lobby', ['join|#lobby']],
    ['/J #lobby', ['join|#lobby']],
    ['/kick ann', ['remove|#den|ann']],
    [String.raw`/topic C:\new\table`, [String.raw`topic|#den|C:\\new\\table`]],
    ['/back', ['profile|away|']],
    ['/topic one\nbye', ['topic|#den|one bye']],
    ['/status', ['profile|status|']],
    ['/mute', ['notify|#den|none']],
    ['/dnd off', ['profile|quiet|']],
  ])('turn %j into the requests %j', (text, lines) => {
    expect(readSlashCommand(text, '#den')).toMatchObject({ kind: 'send', lines });
  });

  it.each([
    ['/ME waves', { kind: 'post', text: fromIrc('\u0001ACTION waves\u0001') }],
    ['/shrug oh well', { kind: 'post', text: String.raw`oh well ¯\_(ツ)_/¯` }],
    ['/msg @ann two\nlines', { kind: 'message', to: 'ann', text: 'two\nlines' }],
    ['/invite @ann, ben ann', { kind: 'add', names: ['ann', 'ben'] }],
    ['//join us', { kind: 'post', text: '/join us' }],
    ['//me waves', { kind: 'post', text: ' /me waves' }],
    ['/unmute', { kind: 'unmute' }],
    ['/giphy cats', { kind: 'unknown', name: 'giphy' }],
  ])('parse %j as %j', (text, effect) => {
    expect(readSlashCommand(text, '#den')).toEqual(effect);
  });

  it('unmute a group conversation for every message', () => {
    const room = withCommandApplied(emptyState, 'create|#den').rooms.get('#den')!;
    const rooms = new Map([['#den', { ...room, talk: ['ann', 'ben'] }]]);
    expect(unmutedLevels({ ...emptyState, rooms }, '#den')).toEqual(['all', 'mentions']);
  });

  it.each(['/etc/hosts is empty', '// a comment', '//todo fix', ' /join us', '/', 'a /join'])(
    'treat %j as an ordinary message',
    (text) => expect(readSlashCommand(text, '#den')).toBeNull(),
  );

  it.each([
    '/join',
    '/join a|b',
    '/invite',
    '/invite ann|x',
    '/invite #a',
    '/msg',
    '/topic',
    '/leave #other',
    '/dnd soon',
  ])('show the usage for %j', (text) =>
    expect(readSlashCommand(text, '#den')).toMatchObject({ kind: 'usage' }),
  );

  it('refuse a room command in a direct message', () => {
    expect(readSlashCommand('/topic tea', 'ann')).toMatchObject({ kind: 'needs-room' });
  });
});
