/* Connects IRC clients (the irc-framework library) to different nodes of a real cluster. */

import irc from 'irc-framework';
import { afterEach, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const MESSAGE_COUNT = 20;

type IrcClient = InstanceType<typeof irc.Client>;

let clusterToRemove: RealCluster | undefined;
const clients: IrcClient[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.connection?.end();
  await clusterToRemove?.remove();
  clusterToRemove = undefined;
});

interface IrcUser {
  readonly nick: string;
  readonly password?: string;
  /** Collects the messages that the client receives. */
  readonly received?: string[];
}

/** Connects an IRC client to a node, and waits until it has registered. */
async function connect(
  cluster: RealCluster,
  node: string,
  { nick, password, received = [] }: IrcUser,
): Promise<IrcClient> {
  const { irc: address } = cluster.node(node);
  const client = new irc.Client();
  clients.push(client);
  // Subscribes before connecting, because missed messages arrive right after the welcome.
  client.on('privmsg', ({ message }: { message: string }) => received.push(message));
  client.connect({
    host: address?.host ?? '',
    port: address?.port ?? 0,
    nick,
    auto_reconnect: false,
    ...(password === undefined ? {} : { account: { account: nick, password } }),
  });
  await new Promise<void>((resolve, reject) => {
    client.on('registered', () => resolve());
    client.on('irc error', (event) => reject(new Error(JSON.stringify(event))));
    client.on('socket close', () => reject(new Error(`${node} closed the connection of ${nick}`)));
  });
  return client;
}

it('an IRC client that changes nodes gets each message once, and others see no quit or join', async () => {
  const cluster = await RealCluster.launch({ irc: true });
  clusterToRemove = cluster;
  const [first = '', second = '', third = ''] = cluster.ids;
  const owner = await cluster.connect(second);
  await owner.ask('1|zoe|password of zoe');
  // Otherwise this connection would receive zoe's messages.
  await owner.ask('bye');

  const received: string[] = [];
  const login = { nick: 'zoe', password: 'password of zoe', received };
  const zoe = await connect(cluster, first, login);
  await joinLobby(zoe);
  const ann = await connect(cluster, second, { nick: 'ann' });
  const presenceEvents: string[] = [];
  await joinLobby(ann);
  for (const event of ['quit', 'part', 'join'] as const)
    ann.on(event, ({ nick }: { nick: string }) => nick === 'zoe' && presenceEvents.push(event));

  const say = (from: number, to: number): void => {
    for (let index = from; index < to; index += 1) ann.say('#lobby', `line ${index}`);
  };

  // zoe receives the first half on her first node, and acknowledges it together with the direct message.
  say(0, MESSAGE_COUNT / 2);
  ann.say('zoe', 'in private');
  await untilReceived(await cluster.connect(third));

  // The second half is sent while she has no node. She then logs in at another one.
  await cluster.kill(first);
  say(MESSAGE_COUNT / 2, MESSAGE_COUNT);
  await connect(cluster, third, login);
  await until('zoe has received the rest', async () => received.length > MESSAGE_COUNT || undefined);

  const lines = Array.from({ length: MESSAGE_COUNT }, (_, index) => `line ${index}`);
  expect(received).toEqual([
    ...lines.slice(0, MESSAGE_COUNT / 2),
    'in private',
    ...lines.slice(MESSAGE_COUNT / 2),
  ]);
  expect(presenceEvents).toEqual([]);
});

it('IRC clients see the reasons for KICK, PART and QUIT from other nodes', async () => {
  const cluster = await RealCluster.launch({ irc: true });
  clusterToRemove = cluster;
  const [first = '', second = '', third = ''] = cluster.ids;
  const owner = await connect(cluster, first, { nick: 'ann' });
  await joinLobby(owner);
  const [bob, eve] = [
    await connect(cluster, second, { nick: 'bob' }),
    await connect(cluster, third, { nick: 'eve' }),
  ];
  for (const client of [bob, eve]) await joinLobby(client);

  const reasons: string[] = [];
  for (const event of ['kick', 'part', 'quit'] as const)
    eve.on(event, ({ message }: { message: string }) => reasons.push(message));
  // A node ignores JOIN until it has applied the departure itself, which may be later than on eve's node.
  let departures = 0;
  for (const event of ['kick', 'part'] as const) bob.on(event, () => (departures += 1));

  owner.raw('KICK #lobby bob :enough for today');
  await until('bob and eve have seen the kick', async () => reasons.length === 1 && departures === 1);

  await joinLobby(bob);
  bob.part('#lobby', 'I do not like it here');
  await until('bob and eve have seen the part', async () => reasons.length === 2 && departures === 2);

  await joinLobby(bob);
  bob.quit('see you');
  await until('eve has seen the quit', async () => reasons.length === 3 || undefined);
  expect(reasons).toEqual(['enough for today', 'I do not like it here', 'Quit: see you']);
});

/** Joins #lobby, and waits for the member list. */
async function joinLobby(client: IrcClient): Promise<void> {
  let hasJoined = false;
  client.on('userlist', () => (hasJoined = true));
  client.join('#lobby');
  await until('the client is in #lobby', async () => hasJoined);
}

/**
 * Waits until zoe's client has acknowledged ann's direct message, so that it is not sent again. The `chats`
 * query lists the last and the last received message ID of each conversation.
 */
async function untilReceived(ann: LineClient): Promise<void> {
  await ann.ask('0|ann123');
  await until('zoe has acknowledged the message', async () => {
    const chat = await ann.ask('#1|chats');
    // Skips to the end of the reply.
    if (!chat.includes('|ok|')) while (!(await ann.nextLine()).includes('|ok|'));
    const [, last = '', received] = /zoe\|last=(\d+);.*received=(\d+)/.exec(chat) ?? [];
    return (last !== '' && last === received) || undefined;
  });
}
