/* The twins of `privacy.ci.test.ts` share the times of hidden lines, so they cannot show this leak. */

import { describe, expect, it } from 'vitest';
import { conversationIndex } from '../../../src/chat/ids.ts';
import { NamedUsers } from '../conversations/named-users.ts';
import { n1 } from '../harness.ts';

const NODE = { node: n1, number: 0 };

describe.each([
  { position: 'first', rooms: ['#private', '#hall'] },
  { position: 'second', rooms: ['#hall', '#private'] },
])('a webhook whose $position room is private', ({ rooms }) => {
  it('shows a post to that room only in its own list of webhooks, even after losing the room', () => {
    const users = new NamedUsers(['ann', 'eve']);
    users.chat.do(NODE, { kind: 'clock', wallTimeMs: 1.7e12 });
    for (const room of rooms) {
      users.do('ann', { kind: 'found', room, entry: room === '#hall' ? 'open' : 'invited', shows: 'all' });
      users.do('ann', { kind: 'hook', room, name: 'alerts', key: 'k1' });
    }
    users.do('eve', { kind: 'join', room: '#hall' });
    const hooksFor = (name: string, room: string) => users.views.hooks(users.account(name), room);
    const [inHall, inPrivate] = [hooksFor('eve', '#hall'), hooksFor('ann', '#private')];
    expect(inHall).toHaveLength(1);

    const roomIndex = conversationIndex(rooms.indexOf('#private') + 1);
    users.chat.do(NODE, { kind: 'post', key: 'k1', text: 'disk full', roomIndex });
    expect(hooksFor('ann', '#private')).not.toEqual(inPrivate);
    expect(hooksFor('eve', '#hall')).toEqual(inHall);

    expect(users.do('ann', { kind: 'unhook', room: '#private', name: 'alerts' }).kind).toBe('done');
    expect(hooksFor('eve', '#hall')).toEqual(inHall);
  });
});
