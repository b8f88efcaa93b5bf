/*
 * How IRC shows two features that it lacks. A comment is a reply that appears only in its thread. A display
 * name is a room's free-form name, such as "Büro" for #buro. Ann uses the client library, and ben uses IRC.
 *
 * IRC reply numbers: 366 end of member list (JOIN is done). Numbers from 400 to 599 are errors.
 */

import { afterEach, beforeEach, expect, it } from 'vitest';
import { createClient, type DeviceClient } from '../../../src/client/index.ts';
import { until } from '../../support/until.ts';
import { IrcChat } from './irc-harness.ts';

let chat: IrcChat;
let ann: DeviceClient;

beforeEach(async () => {
  chat = await IrcChat.start();
  ann = createClient({ nodes: [`127.0.0.1:${chat.pipePort}`], as: 'device', flags: true });
  await ann.createAccount('ann');
});

afterEach(async () => {
  await ann.close();
  await chat.stop();
});

it('a comment is a plain room message on IRC, and has isComment in the client library', async () => {
  await ann.createRoom('#hall');
  const ben = await chat.logIn('ben');
  ben.send('JOIN #hall');
  await ben.until(/ 366 /);
  await ann.comment(await ann.send('#hall', 'lunch?'), 'at noon');
  expect(await ben.until(/at noon/)).toMatch(/^:ann\S* PRIVMSG #hall :/);
  expect((await ann.history('#hall')).at(-1)).toMatchObject({ kind: 'text', isComment: true });
});

it('a room with a display name keeps its channel name, and a change is announced in a NOTICE', async () => {
  await ann.createRoom('#Büro');
  const ben = await chat.logIn('ben');
  ben.send('JOIN #buro');
  await ben.until(/ 366 ben #buro /);
  await ann.changeRoom('#buro', { displayName: 'Büro Süd' });
  expect(await ben.until(/Büro Süd/)).toContain('NOTICE #buro');
});

it.each(['büro', 'Office'])("JOIN with the display name %s joins the room's channel", async (displayName) => {
  await ann.createRoom('#buro');
  await ann.changeRoom('#buro', { displayName });
  const ben = await chat.logIn('ben');
  ben.send(`JOIN #${displayName}`);
  expect(await ben.until(/ (366|4\d\d) /)).toContain(' 366 ben #buro ');
});

it('IRC commands find a room by its display name in any case and Unicode form', async () => {
  await ann.createRoom('#Équipe');
  const ben = await chat.logIn('ben');
  ben.send('JOIN #équipe');
  expect(await ben.until(/ (366|4\d\d) /)).toContain(' 366 ben #equipe ');
  ben.send('PRIVMSG #E\u0301QUIPE :salut');
  ben.send('PART #équipe');
  expect(await ben.until(/ (PART|4\d\d) /)).toContain('PART #equipe');
  expect((await ann.history('#equipe')).map(({ text }) => text)).toContain('salut');
});

it('JOIN does not create a room that looks like another, and names that room', async () => {
  await ann.createRoom('#general');
  const ben = await chat.logIn('ben');
  // The last letter is a capital i.
  ben.send('JOIN #generaI');
  expect(await ben.until(/ (366|4\d\d) /)).toMatch(
    /403 ben #generaI :there is already a room #general, and the names look alike$/,
  );
});

it('INVITE takes a display name', async () => {
  const ben = await chat.logIn('ben');
  const cleo = await chat.logIn('cleo');
  cleo.send('SETNAME :Zoë');
  cleo.send('JOIN #hall');
  await cleo.until(/ 366 /);
  ben.send('JOIN #den');
  await ben.until(/ 366 /);
  ben.send('INVITE ZOË #den');
  expect(await ben.until(/ (341|4\d\d) /)).toContain('341 ben cleo #den');
});

/** The entries of Activity that ben has read individually. */
const openedByBen = (): readonly number[] =>
  chat.machine.conversations().activityMarks(chat.machine.credentialById('ben123')!.account).opened;

it('a comment that mentions or answers the user is read in Activity once IRC has shown it', async () => {
  await ann.createRoom('#hall');
  const ben = await chat.logIn('ben');
  ben.send('JOIN #hall', 'PRIVMSG #hall :lunch?');
  await until('ben has asked', async () => (await ann.history('#hall')).at(-1)?.text === 'lunch?');
  const question = (await ann.history('#hall')).at(-1)!;

  // Of ann's three comments, one mentions ben and one answers his question. Only those two count.
  const post = await ann.send('#hall', '@ben in the room');
  await ann.comment(post, 'for nobody');
  const ids = [(await ann.comment(post, '@ben look')).id, (await ann.comment(question, 'yes')).id];
  await until('both comments are read', () => openedByBen().length >= 2);
  expect(openedByBen()).toEqual(ids);
});

it('a mention in a comment is read in Activity after CHATHISTORY has returned it', async () => {
  await ann.createRoom('#hall');
  // ben joins the room and goes offline, so that he misses the comment.
  const library = createClient({ nodes: [`127.0.0.1:${chat.pipePort}`], as: 'device' });
  await library.createAccount('ben', 'open sesame');
  await library.joinRoom('#hall');
  await library.close();

  const { id } = await ann.comment(await ann.send('#hall', 'lunch?'), '@ben you too?');
  const ben = await chat.logIn('ben', { password: 'open sesame', capabilities: 'batch draft/chathistory' });
  expect(openedByBen()).toEqual([]);
  ben.send('CHATHISTORY LATEST #hall * 10');
  await until('the comment is read', () => openedByBen().includes(id));
});
