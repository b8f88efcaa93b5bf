import irc from 'irc-framework';
import { afterEach, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const LINES = 20;

type IrcClient = InstanceType<typeof irc.Client>;

let cluster: RealCluster | undefined;
const clients: IrcClient[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.connection?.end();
  await cluster?.remove();
  cluster = undefined;
});

interface Guest {
  readonly nick: string;
  readonly password?: string;
  /** Everything that others write to it. */
  readonly heard?: string[];
}

/** An IRC client at this node, once it is in. */
async function connect(
  raised: RealCluster,
  node: string,
  { nick, password, heard = [] }: Guest,
): Promise<IrcClient> {
  const { irc: address } = raised.node(node);
  const client = new irc.Client();
  clients.push(client);
  // Before it connects: what it missed comes right behind the welcome.
  client.on('privmsg', ({ message }: { message: string }) => heard.push(message));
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

it('an IRC client that loses its node misses nothing and sees nothing twice, and others do not notice', async () => {
  const raised = await RealCluster.raise({ irc: true, timings: { commandTimeoutMs: 30_000 } });
  cluster = raised;
  const [home = '', other = '', third = ''] = raised.ids;
  const owner = await raised.connect(other);
  await owner.ask('1|zoe|password of zoe');
  // Else this connection would receive what is written to zoe.
  await owner.ask('bye');

  const heard: string[] = [];
  const login = { nick: 'zoe', password: 'password of zoe', heard };
  const zoe = await connect(raised, home, login);
  await inRoom(zoe);
  const ann = await connect(raised, other, { nick: 'ann' });
  const comings: string[] = [];
  await inRoom(ann);
  for (const event of ['quit', 'part', 'join'] as const)
    ann.on(event, ({ nick }: { nick: string }) => nick === 'zoe' && comings.push(event));

  const say = (from: number, to: number): void => {
    for (let place = from; place < to; place += 1) ann.say('#lobby', `line ${place}`);
  };
  say(0, LINES / 2);
  ann.say('zoe', 'in private');
  await untilReceived(await raised.connect(third));
  await raised.kill(home);
  say(LINES / 2, LINES);
  await connect(raised, third, login);
  await until('zoe has heard the rest', async () => heard.length > LINES || undefined);
  const lines = Array.from({ length: LINES }, (_, place) => `line ${place}`);
  expect(heard).toEqual([...lines.slice(0, LINES / 2), 'in private', ...lines.slice(LINES / 2)]);
  expect(comings).toEqual([]);
});

it(
  'IRC clients of one node read why somebody of another node was put out, left, or quit',
  { skip: !IS_DEEP },
  async () => {
    const raised = await RealCluster.raise({ irc: true, timings: { commandTimeoutMs: 30_000 } });
    cluster = raised;
    const [first = '', second = '', third = ''] = raised.ids;
    const owner = await connect(raised, first, { nick: 'ann' });
    await inRoom(owner);
    const [bob, reader] = [
      await connect(raised, second, { nick: 'bob' }),
      await connect(raised, third, { nick: 'eve' }),
    ];
    for (const client of [bob, reader]) await inRoom(client);
    const reasons: string[] = [];
    for (const event of ['kick', 'part', 'quit'] as const)
      reader.on(event, ({ message }: { message: string }) => reasons.push(message));
    // A node ignores JOIN until it has applied the departure itself, which may be later than on eve's node.
    let departures = 0;
    for (const event of ['kick', 'part'] as const) bob.on(event, () => (departures += 1));
    owner.raw('KICK #lobby bob :enough for today');
    await until('both know that bob is out', async () => reasons.length === 1 && departures === 1);
    await inRoom(bob);
    bob.part('#lobby', 'I do not like it here');
    await until('both know that bob has left', async () => reasons.length === 2 && departures === 2);
    await inRoom(bob);
    bob.quit('see you');
    await until('eve knows that bob is gone', async () => reasons.length === 3 || undefined);
    expect(reasons).toEqual(['enough for today', 'I do not like it here', 'Quit: see you']);
  },
);

/** Joins the room, and waits until it has. */
async function inRoom(client: IrcClient): Promise<void> {
  let hasJoined = false;
  client.on('userlist', () => (hasJoined = true));
  client.join('#lobby');
  await until('the client is in #lobby', async () => hasJoined);
}

/** What ann wrote to zoe has arrived, and the cluster knows: then it is not sent again. */
async function untilReceived(ann: LineClient): Promise<void> {
  await ann.ask('0|ann123');
  await until('zoe has confirmed', async () => {
    const chat = await ann.ask('#1|chats');
    // The end of the list.
    if (!chat.includes('|ok|')) while (!(await ann.nextLine()).includes('|ok|'));
    const [, last = '', received] = /zoe\|last=(\d+);.*received=(\d+)/.exec(chat) ?? [];
    return (last !== '' && last === received) || undefined;
  });
}
