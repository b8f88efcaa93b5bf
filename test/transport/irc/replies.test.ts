/*
 * Replies that IRC clients expect, and the wording of refusals.
 *
 * `SimulatedIrcNodes` runs IRC sessions on simulated nodes. `signUp` creates an account, and sends lines of
 * the chat's own line protocol. IRC reply numbers: 324 room modes, 329 creation time, 353 member list, 447
 * nick cannot change, 696 invalid mode parameter.
 */

import { describe, expect, it } from 'vitest';
import { conversationReply, invalidReply } from '../../../src/chat/protocol/replies.ts';
import { nameFault } from '../../../src/chat/text/visible-text.ts';
import { REFUSALS, type Refusal } from '../../../src/chat/text/refusals.ts';
import { errorText } from '../../../src/transport/irc/error-text.ts';
import { blocking } from '../../chat/views/blocking-views.ts';
import { SimulatedIrcNodes } from './simulated-irc-nodes.ts';

describe('NICK', () => {
  it('is refused if only the case differs, and is ignored if nothing does', async () => {
    const nodes = new SimulatedIrcNodes();
    nodes.signUp('ann');

    for (const client of [await nodes.connectTemporary('alice'), await nodes.logIn('ann')]) {
      const { nick } = client.session;
      expect(await nodes.ask(client, `NICK ${nick.toUpperCase()}`)).toBe(
        `:n1.conclave 447 ${nick} :Your nick stays ${nick}, because its case cannot be changed\r\n`,
      );
      expect(await nodes.ask(client, `NICK ${nick}`)).toBe('');
    }
  });
});

describe('MODE', () => {
  const LATER_SECONDS = 3_600;
  const creationTimeIn = (reply: string): number =>
    Number(/ 324 .*\r\n\S+ 329 \S+ #\w+ :?(\d+)\r/.exec(reply)?.[1]);

  it('reports the creation time, but no time from before the history that a member can read', async () => {
    const nodes = new SimulatedIrcNodes();
    nodes.signUp('ann', 'create|#tea|open|all', 'create|#milk|open', 'room|#milk|shows|joining');

    // The wall clock of the simulated nodes stands still, so it is set forward here. The chat reads it
    // for the next direct message.
    for (const { clock } of nodes.harness.nodes.map(({ service }) => service.context)) {
      const laterMs = clock.wallTimeMs() + LATER_SECONDS * 1_000;
      Object.assign(clock, { wallTimeMs: () => laterMs });
    }
    nodes.signUp('bob', '3|ann|hello', 'join|#tea', 'join|#milk');
    const [ann, bob] = [await nodes.logIn('ann'), await nodes.logIn('bob')];

    const { views, account } = ann.session;
    const firstLine = blocking(views).linesAfter(account, 0, 1, 'rooms')[0];
    const created = Math.floor((firstLine?.wallTimeMs ?? 0) / 1_000);
    expect(creationTimeIn(await nodes.ask(ann, 'MODE #tea'))).toBe(created);
    expect(creationTimeIn(await nodes.ask(bob, 'MODE #tea'))).toBe(created);
    expect(creationTimeIn(await nodes.ask(bob, 'MODE #milk'))).toBeGreaterThanOrEqual(
      created + LATER_SECONDS,
    );

    const outsider = await nodes.connectTemporary('zoe');
    expect(await nodes.ask(outsider, 'MODE #milk')).toMatch(/^\S+ 324 zoe #milk :?\+n\r\n$/);
  });

  it.each(['+v ann', '-v ann', '+v bob'])('%s replies that an operator keeps the rank', async (change) => {
    const nodes = new SimulatedIrcNodes();
    const owner = nodes.signUp('ann', 'create|#tea');
    nodes.signUp('bob', 'join|#tea');
    owner.send('rank|#tea|bob|operator');
    const ann = await nodes.logIn('ann');

    const reply = await nodes.ask(ann, `MODE #tea ${change}`, 'NAMES #tea');
    expect(reply).toContain(` 696 ann #tea v ${change.slice(3)} :Nothing was changed`);
    expect(reply).toContain(' 353 ann = #tea :@ann @bob\r\n');
  });
});

describe('a refusal on IRC', () => {
  it('has no syntax of the line protocol, whatever its reason', () => {
    for (const why of Object.keys(REFUSALS) as Refusal[])
      for (const subject of ['', 'ann']) {
        const { code, text } = conversationReply({ kind: 'refused', why, subject, limit: 3 });
        expect(errorText({ code, text, lines: [] }), why).toMatch(/^[^[|][^|]*$/);
      }
  });

  it.each([
    [nameFault('') ?? '', 'the name is missing'],
    ['no accounts without a password, use 1|name|password', 'no accounts without a password'],
    ['"a, as in b|c" is not an emoji, as in react|17|emoji', '"a, as in b|c" is not an emoji'],
    ['name up to 3 rooms, as in #general #help', 'name up to 3 rooms, as in #general #help'],
  ])('drops only the example of the line protocol from: %s', (reason, shown) => {
    const { code, text } = invalidReply(reason);
    expect(errorText({ code, text, lines: [] })).toBe(shown);
  });

  it("gives IRC's advice for a reaction and for group conversations", async () => {
    const nodes = new SimulatedIrcNodes();
    for (const name of ['bob', 'zoe']) nodes.signUp(name);
    nodes.signUp('ann', 'create|#tea', '3|#tea|hello');
    const message = nodes.last;
    const ann = await nodes.logIn('ann');

    expect(await nodes.ask(ann, `@+draft/react=yes;+draft/reply=${message} TAGMSG #tea`)).toContain(
      ' INVALID_REACTION #tea :"yes" is not an emoji\r\n',
    );
    expect(await nodes.ask(ann, 'CS TALK ann bob')).toContain('for one, type /msg bob\r\n');

    const [group] = /#\S+~\d+/.exec(await nodes.ask(ann, 'CS TALK bob zoe')) ?? [];
    nodes.signUp('kim');
    expect(await nodes.ask(ann, `INVITE kim ${group}`)).toContain('/msg ChanServ TALK nick nick\r\n');
  });
});
