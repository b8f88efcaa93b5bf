/*
 * Checks the examples in our README and manual against a real cluster. Also replays the two sessions in
 * the README of the predecessor, the chat server whose protocol Conclave stays compatible with.
 */

import { readFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { GREETING } from '../../src/chat/protocol/replies.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { renderBanner } from '../../src/cli/local/up.ts';
import { filesToRun } from '../runner/test-files.ts';
import { Command } from '../support/command.ts';
import { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';

/** Shared by all tests. Each replay deletes its accounts before the next one starts. */
let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch();
});

afterAll(() => cluster?.remove());

/** The two sessions in the predecessor's README, verbatim. */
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

/** The order of the commands across both sessions, taken from the server output in that README. */
const COMMAND_SEQUENCE: readonly (readonly [Person, string])[] = [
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

interface ClientStyle {
  readonly say: (client: LineClient, command: string) => void;
  readonly leave: (client: LineClient) => void;
  /** The lines that arrive after leaving. */
  readonly farewell: readonly string[];
}

const lineClient: ClientStyle = {
  say: (client, command) => client.send(command),
  leave: (client) => client.send('bye'),
  farewell: ['Goodbye'],
};

/** The predecessor's client sends no newlines, and half-closes the socket instead of sending `bye`. */
const originalClient: ClientStyle = {
  say: (client, command) => client.write(command),
  leave: (client) => client.end(),
  farewell: [],
};

async function removeWayne(): Promise<void> {
  const client = await cluster.connect('n1');
  expect(await client.ask('5|wayne123')).toBe('Your account has been deleted');
}

/** Replays both sessions, and checks that each user sees exactly the README's text. */
async function replayPredecessorSessions(
  nodes: Readonly<Record<Person, string>>,
  style: ClientStyle,
): Promise<void> {
  const clients = { wayne: await cluster.connect(nodes.wayne), mason: await cluster.connect(nodes.mason) };
  const screens: Record<Person, string[]> = { wayne: [GREETING], mason: [GREETING] };
  const read = async (person: Person): Promise<void> =>
    void screens[person].push(await clients[person].nextLine());
  for (const [person, command] of COMMAND_SEQUENCE) {
    screens[person].push(command);
    style.say(clients[person], command);
    await read(person);
    // This command also pushes a line to wayne.
    if (command === '3|wayne|hello') await read('wayne');
  }

  for (const person of ['mason', 'wayne'] as const) {
    screens[person].push('bye');
    style.leave(clients[person]);
    expect(await clients[person].untilEnd()).toEqual(style.farewell);
    expect(visibleLines(screens[person])).toEqual(visibleLines(PREDECESSOR[person].split('\n')));
  }
}

/** Drops trailing spaces and empty lines. */
function visibleLines(screen: readonly string[]): readonly string[] {
  return screen.map((line) => line.trimEnd()).filter((line) => line !== '');
}

describe("sessions in the predecessor's README", () => {
  afterEach(removeWayne);

  it('match exactly with both clients on the leader', async () => {
    const leader = await cluster.leader();
    await replayPredecessorSessions({ wayne: leader, mason: leader }, lineClient);
  });

  it('match exactly with one client on the leader and one on a follower', async () => {
    const leader = await cluster.leader();
    await replayPredecessorSessions({ wayne: await cluster.follower(), mason: leader }, lineClient);
  });

  it('match exactly with the clients on two followers', async () => {
    const [wayne = '', mason = ''] = cluster.others(await cluster.leader());
    await replayPredecessorSessions({ wayne, mason }, lineClient);
  });

  it('match exactly with a client that sends no newlines', async () => {
    const leader = await cluster.leader();
    await replayPredecessorSessions({ wayne: leader, mason: await cluster.follower() }, originalClient);
  });
});

describe('a script piped into nc', () => {
  afterEach(removeWayne);

  it('gets one reply per line, and then the server closes the connection', async () => {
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
const installation = readFileSync(`${repository}docs/guides/installation.md`, 'utf8');
const protocol = readFileSync(`${repository}docs/reference/protocol.md`, 'utf8');

/** Returns the lines of the code block that follows an HTML comment in a page. */
function blockAfter(page: string, marker: string): readonly string[] {
  const block = new RegExp(`<!-- ${marker} -->\\n\\n?\`\`\`text\\n([\\s\\S]*?)\\n\`\`\``).exec(page)?.[1];
  if (block === undefined) throw new Error(`the page has no block marked ${marker}`);
  return block.split('\n');
}

/**
 * Sends the inputs of an example, and compares the replies, ignoring trailing spaces. An example has the
 * command that connects, the greeting, and then inputs, which start with `> `, and their replies.
 */
async function replaySession(page: string, marker: string, node: string): Promise<void> {
  const [, greeting, ...rest] = blockAfter(page, marker);
  const client = await LineClient.connect(cluster.node(node).client);
  expect(greeting).toMatch(/^To get started/);
  for (const line of rest) {
    if (line.startsWith('> ')) client.write(`${line.slice(2)}\n`);
    else expect((await client.nextLine()).trimEnd()).toBe(line.trimEnd());
  }
  client.destroy();
}

describe('README', () => {
  it('shows a session, continued in the protocol page, that matches the real replies', async () => {
    await replaySession(readme, 'conversation: 6666', 'n1');
    await replaySession(protocol, 'conversation: 6667', 'n2');

    // This example pipes the text of a `printf` into `conclave chat`.
    const [line = '', ...replies] = blockAfter(protocol, 'piped');
    const input = /printf '(.*)' \|/.exec(line)?.[1]?.replaceAll('\\n', '\n');
    const chat = await Command.run(['chat', '--config', cluster.config.file], cluster.folder, input);
    expect(chat.stdout.trimEnd().split('\n')).toEqual(replies);
    expect(chat.code).toBe(0);
  });

  it('has an npm start that prints the banner in Installation', () => {
    const config = loadConfig(`${repository}cluster.config.json`);
    // The process IDs, the term, the link and the folder vary, so they are given the guide's values.
    const printed = renderBanner(
      {
        config,
        nodes: config.nodes.map((addresses, index) => ({ id: addresses.id, pid: 28160 + index, addresses })),
        nonMembers: [],
        verdict: 'leader n1, term 2, can lose 1 more node',
        clusterPage: 'http://localhost:41777/cluster#Zk0cUu2Tn1LrGx8yQdW4Fg',
        folder: repository.replace(/\/$/, ''),
      },
      (_style, text) => text,
    ).replaceAll(repository.replace(/\/$/, ''), '/home/ann/conclave');
    expect(blockAfter(installation, 'shape: up')).toEqual(printed.split('\n'));
  });

  it('has a test command whose every word selects one file of npm test', () => {
    const words = /npm test -- (.+) --reporter/.exec(readme)![1]!.split(' ');
    const matches = words.map((word) => filesToRun('quick', []).filter((file) => file.includes(word)).length);
    expect(matches).toEqual([1, 1, 1]);
  });

  it('mentions only files and npm scripts that exist', () => {
    const scripts = Object.keys(
      (JSON.parse(readFileSync(`${repository}package.json`, 'utf8')) as { scripts: object }).scripts,
    );
    for (const [, script] of readme.matchAll(/npm run ([a-z:]+)/g)) expect(scripts).toContain(script);
    for (const [, path] of readme.matchAll(/\]\(([^)#:]+)\)/g))
      expect(() => readFileSync(`${repository}${path}`)).not.toThrow(/ENOENT/);
  });
});
