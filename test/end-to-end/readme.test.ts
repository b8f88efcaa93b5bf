import { readFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { GREETING } from '../../src/chat/protocol/replies.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { renderBanner } from '../../src/cli/local/up.ts';
import { Command } from '../support/command.ts';
import { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';

/** One for all: whoever comes in the one conversation is gone before the next. */
let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.raise();
});

afterAll(() => cluster?.remove());

/** The two conversations of the predecessor's README, as they stand there. */
const PREDECESSOR = {
  mason: `
To get started on this chat room, please create or login your account first and type command as instructed in the documentation

1|mason
Success New Account Creation! Your new Account ID: mason123


2|.ason
Account matched: mason


3|wayne|hello
Sender mason sends a new message hello to wayne


5|mason123
Your account has been deleted


bye
`,
  wayne: `
To get started on this chat room, please create or login your account first and type command as instructed in the documentation

1|wayne
Success New Account Creation! Your new Account ID: wayne123


2|w.yne
Account matched: wayne


mason: hello
4|wayne123
No new messages


3|mason123|hello too!
Receiver: mason123 doesn't exist


5|wayne1234
User Not Found!

bye
`,
} as const;

type Person = keyof typeof PREDECESSOR;

/** In which order they spoke: the README's server shows it. */
const SPOKEN: readonly (readonly [Person, string])[] = [
  ['wayne', '1|wayne'],
  ['mason', '1|mason'],
  ['wayne', '2|w.yne'],
  ['mason', '2|.ason'],
  ['mason', '3|wayne|hello'],
  ['mason', '5|mason123'],
  ['wayne', '4|wayne123'],
  ['wayne', '3|mason123|hello too!'],
  ['wayne', '5|wayne1234'],
];

interface Habits {
  readonly say: (client: LineClient, command: string) => void;
  readonly leave: (client: LineClient) => void;
  /** What is still read after leaving. */
  readonly farewell: readonly string[];
}

const framed: Habits = {
  say: (client, command) => client.send(command),
  leave: (client) => client.send('bye'),
  farewell: ['Goodbye'],
};

/** The original client writes no ends of lines, and its `bye` is a half-close. */
const original: Habits = {
  say: (client, command) => client.write(command),
  leave: (client) => client.end(),
  farewell: [],
};

async function removeWayne(): Promise<void> {
  const cleaner = await cluster.connect('n1');
  expect(await cleaner.ask('5|wayne123')).toBe('Your account has been deleted');
}

/** Plays both conversations; resolves with what each of the two saw on the screen. */
async function play(nodes: Readonly<Record<Person, string>>, habits: Habits): Promise<void> {
  const clients = { wayne: await cluster.connect(nodes.wayne), mason: await cluster.connect(nodes.mason) };
  const screens: Record<Person, string[]> = { wayne: [GREETING], mason: [GREETING] };
  const read = async (person: Person): Promise<void> =>
    void screens[person].push(await clients[person].nextLine());
  for (const [person, command] of SPOKEN) {
    screens[person].push(command);
    habits.say(clients[person], command);
    await read(person);
    if (command === '3|wayne|hello') await read('wayne');
  }
  for (const person of ['mason', 'wayne'] as const) {
    screens[person].push('bye');
    habits.leave(clients[person]);
    expect(await clients[person].untilEnd()).toEqual(habits.farewell);
    expect(visible(screens[person])).toEqual(visible(PREDECESSOR[person].split('\n')));
  }
}

/** Without trailing blanks and empty lines. */
function visible(screen: readonly string[]): readonly string[] {
  return screen.map((line) => line.trimEnd()).filter((line) => line !== '');
}

describe("the conversations of the predecessor's README", () => {
  afterEach(removeWayne);

  it('go word for word over two connections to the leader', async () => {
    const leader = await cluster.leader();
    await play({ wayne: leader, mason: leader }, framed);
  });

  it('go word for word over two different nodes', async () => {
    const leader = await cluster.leader();
    await play({ wayne: await cluster.follower(), mason: leader }, framed);
  });

  it('go word for word over the two nodes that do not lead', async () => {
    const [wayne = '', mason = ''] = cluster.others(await cluster.leader());
    await play({ wayne, mason }, framed);
  });

  it("go word for word with the original client's habits", async () => {
    const leader = await cluster.leader();
    await play({ wayne: leader, mason: await cluster.follower() }, original);
  });
});

describe('a script that writes into nc', () => {
  afterEach(removeWayne);

  it('gets the greeting and a reply a line, and then the server closes', async () => {
    const client = await cluster.connect('n2');
    client.write('1|wayne\n2\n');
    client.end();
    expect(await client.untilEnd()).toEqual([
      'Success New Account Creation! Your new Account ID: wayne123',
      'Showing all accounts: wayne',
    ]);
  });
});

const repository = new URL('../../', import.meta.url).pathname;
const readme = readFileSync(new URL('README.md', `file://${repository}`), 'utf8');

/** The lines of the code block behind a comment in the README. */
function blockAfter(mark: string): readonly string[] {
  const block = new RegExp(`<!-- ${mark} -->\\n\\n?\`\`\`text\\n([\\s\\S]*?)\\n\`\`\``).exec(readme)?.[1];
  if (block === undefined) throw new Error(`the README has no block marked ${mark}`);
  return block.split('\n');
}

/** Types what the README types, and reads what it shows, to the letter but for trailing blanks. */
async function hold(mark: string, node: string): Promise<void> {
  const [, greeting, ...rest] = blockAfter(mark);
  const client = await LineClient.connect(cluster.node(node).client);
  expect(greeting).toMatch(/^To get started/);
  for (const line of rest) {
    if (line.startsWith('> ')) client.write(`${line.slice(2)}\n`);
    else expect((await client.nextLine()).trimEnd()).toBe(line.trimEnd());
  }
  client.destroy();
}

describe('the README', () => {
  it('shows conversations that happen just so, over two nodes, and piped input to the client', async () => {
    await hold('conversation: 6666', 'n1');
    await hold('conversation: 6667', 'n2');

    const [line = '', ...replies] = blockAfter('piped');
    const input = /printf '(.*)' \|/.exec(line)?.[1]?.replaceAll('\\n', '\n');
    const chat = await Command.run(['chat', '--config', cluster.config.file], cluster.folder, input);
    expect(chat.stdout.trimEnd().split('\n')).toEqual(replies);
    expect(chat.code).toBe(0);
  });

  it('shows the block that npm start prints with the configuration that comes with it', () => {
    const config = loadConfig(`${repository}cluster.config.json`);
    const printed = renderBanner(
      {
        config,
        nodes: config.nodes.map((addresses, place) => ({ id: addresses.id, pid: 28160 + place, addresses })),
        outsiders: [],
        verdict: 'leader n1, term 2, can lose 1 more node',
        clusterPage: 'http://localhost:41777/cluster#Zk0cUu2Tn1LrGx8yQdW4Fg',
        folder: repository.replace(/\/$/, ''),
      },
      (_style, text) => text,
    ).replaceAll(repository.replace(/\/$/, ''), '/home/ann/conclave');
    expect(blockAfter('shape: up')).toEqual(printed.split('\n'));
  });

  it('names only files and scripts that are there', () => {
    const scripts = Object.keys(
      (JSON.parse(readFileSync(`${repository}package.json`, 'utf8')) as { scripts: object }).scripts,
    );
    for (const [, script] of readme.matchAll(/npm run ([a-z:]+)/g)) expect(scripts).toContain(script);
    for (const [, path] of readme.matchAll(/\]\(([^)#:]+)\)/g))
      expect(() => readFileSync(`${repository}${path}`)).not.toThrow(/ENOENT/);
  });
});
