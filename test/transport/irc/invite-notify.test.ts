/* The IRCv3 capability `invite-notify`, with which a room's members see the invitations that others send. */

import { describe, expect, it } from 'vitest';
import { SimulatedIrcNodes } from './simulated-irc-nodes.ts';

describe.each([
  ['the same node', 0],
  ['another node', 1],
])('an IRC invitation from %s', (_, node) => {
  it.each([
    ['has left', 'ann', 'leave|#tea'],
    ['was removed', 'zoe', 'remove|#tea|ann'],
  ] as const)('is not announced to the slow client of a user who %s', async (_, by, line) => {
    const nodes = new SimulatedIrcNodes();
    for (const name of ['bob', 'kim']) nodes.signUp(name);
    const onPipe = { zoe: nodes.signUp('zoe', 'create|#tea'), ann: nodes.signUp('ann', 'join|#tea') };
    const ann = await nodes.logIn('ann');
    const inviter = await nodes.logIn('zoe', node);
    await nodes.ask(inviter, 'INVITE bob #tea');
    expect(ann.received).toContain(' INVITE bob ');

    // ann's session does no work, so its list of rooms stays as it is.
    nodes.paused.add(ann);
    ann.session.feed.hold();
    onPipe[by].send(line);
    await nodes.settle();
    expect(await nodes.ask(inviter, 'INVITE kim #tea')).toContain(' 341 ');
    expect(ann.received).not.toContain(' INVITE kim ');
  });
});
