/*
 * Runs the terminal clients of stored releases against the current server. `first` is the user of 0.1.0, and
 * `third` the user of 0.3.0. `old` is the user of each release in turn.
 */

import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { messageId } from '../../src/chat/ids.ts';
import { createClient } from '../../src/client/index.ts';
import { BIN, Command } from '../support/command.ts';
import { serveChat } from '../support/served-chat.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { RELEASES, unpackProgram } from './stored-release.ts';

/**
 * Runs an older release's terminal client in a pseudo-terminal, and captures its output without escape
 * sequences.
 */
class OldTerminal {
  #output = '';
  readonly #type: (line: string) => void;

  constructor(program: string, address: string) {
    const command = `exec '${process.execPath}' '${program}' chat --nodes ${address}`;
    const terminal = spawn('script', ['-qfc', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'ignore'] });
    onTestFinished(() => void terminal.kill('SIGKILL'));
    terminal.stdout.setEncoding('utf8').on('data', (text) => (this.#output += String(text)));
    this.#type = (line) => terminal.stdin.write(`${line}\r`);
  }

  get lines(): readonly string[] {
    // eslint-disable-next-line no-control-regex
    return this.#output.replaceAll(/\u001b\[[\d;?]*[A-Za-z]/g, '\n').split(/[\r\n]+/);
  }

  async typeAndExpect(line: string, answer: string): Promise<void> {
    this.#type(line);
    await this.untilShown(answer);
  }

  /** Creates an account without a password. Not every release asks for one. */
  async createAccount(name: string): Promise<void> {
    const id = `${name}123`;
    this.#type(`/create ${name}`);
    const isAsked = (): boolean => this.lines.some((line) => /password/i.test(line) && line.includes(name));
    const isCreated = (): boolean => this.lines.some((line) => line.includes(id));
    await until('the client responds', () => isAsked() || isCreated());
    if (!isCreated()) await this.typeAndExpect('', id);
  }

  untilShown(text: string): Promise<unknown> {
    return until(`${text} is shown`, () => this.lines.some((line) => line.includes(text)));
  }
}

// `script` takes different arguments on other systems.
it.runIf(process.platform === 'linux')(
  'terminal clients of 0.1.0 and 0.3.0 show newer events as plain text, or ignore them',
  async () => {
    const folder = temporaryFolder();
    const chat = await serveChat();

    // The client of 0.1.0 reads from a pipe, and that of 0.3.0 runs in a terminal.
    const first = new Command(
      ['chat', '--nodes', chat.address],
      folder,
      unpackProgram('0.1.0', join(folder, 'first')),
    );
    onTestFinished(() => first.kill());
    first.type('/create first');
    const third = new OldTerminal(unpackProgram('0.3.0', join(folder, 'third')), chat.address);
    await third.typeAndExpect('/create third', 'Password for third');
    await third.typeAndExpect('', 'Your new Account ID: third123');
    await first.untilPrinted(/first123\n/);

    const ann = createClient({ nodes: [chat.address], as: 'device' });
    await ann.createAccount('ann');
    await ann.createRoom('#den');
    // The prompt shows when the client has switched to the room.
    await third.typeAndExpect('/join #den', 'third → #den> ');

    // Ann causes the newer events, in a direct conversation with `first` and in the room of `third`.
    for (const to of ['first', '#den']) {
      const original = await ann.send(to, 'lunch?');
      await ann.react(original, '👍');
      await ann.pin(original);
      await ann.notice(to, 'the bell rings');
      const answer = await ann.reply(original, 'helo');
      await ann.edit(answer, 'hello');
    }
    await ann.setName('Anna Müller');
    await ann.setRank('#den', 'third', 'operator');
    await ann.changeRoom('#den', { name: '#hall' });

    // The old client can still write to the room under its previous name.
    await third.typeAndExpect('still here', 'sent to #den');
    for (const to of ['first', 'third']) await ann.send(to, 'the end');
    await Promise.all([first.untilPrinted(/the end\n/), third.untilShown('the end')]);

    // After the line about its new account, 0.1.0 shows only plain messages.
    expect(first.stdout.split('\n').slice(1)).toEqual(['ann: lunch?', 'ann: helo', 'ann: the end', '']);

    // The lines of a conversation are those that start with a time.
    const shown = third.lines.flatMap((line) => /^\d\d:\d\d (.*)$/.exec(line)?.[1] ?? []);
    expect(shown.filter((line) => !line.endsWith('joined'))).toEqual([
      'ann: lunch?',
      'ann: the bell rings',
      'ann: helo',
      'ann changed "helo" to: hello',
      'ann: made third an operator',
      '#hall ann: renamed #den to #hall',
      'ann, to you: the end',
    ]);
    // No raw notice (`!name|…`), reaction or missing value reaches the screen.
    expect(third.lines.join('\n')).not.toMatch(/!\w+\||👍|undefined/);
    await ann.close();
    await chat.stop();
  },
);

it.runIf(process.platform === 'linux')(
  'the terminal client of 0.7.1 works in a room to which its user was added, and follows a thread',
  async () => {
    const chat = await serveChat();
    const old = new OldTerminal(unpackProgram('0.7.1', temporaryFolder()), chat.address);
    await old.createAccount('old');

    const ann = createClient({ nodes: [chat.address], as: 'device' });
    await ann.createAccount('ann');
    await ann.createRoom('#den');
    expect(await ann.addMember('#den', 'old')).toBe('added');
    await old.untilShown('added old to the room');

    // A follow adds a field to the notice `!activity-marks`.
    const { id } = await ann.send('#den', 'lunch?');
    await old.typeAndExpect(`/raw follow|${id}|yes`, 'you follow the thread of "lunch?"');
    await old.typeAndExpect('/to #den', 'old → #den');
    await old.typeAndExpect('count me in', 'count me in');
    await until('the message is stored', async () =>
      (await ann.history('#den')).some(({ text }) => text === 'count me in'),
    );

    await ann.send('old', 'the end');
    await old.untilShown('the end');
    expect(old.lines.join('\n')).not.toMatch(/![\w-]+\||undefined/);
    await ann.close();
    await chat.stop();
  },
);

it.runIf(process.platform === 'linux').each([...RELEASES, 'this release'])(
  'the terminal client of %s ignores the notices about removed messages and deleted accounts',
  async (release) => {
    const program = release === 'this release' ? BIN : unpackProgram(release, temporaryFolder());
    const chat = await serveChat();
    const old = new OldTerminal(program, chat.address);
    await old.createAccount('old');

    // The newest device shows that the node has sent the notices.
    const notices: string[] = [];
    const ann = createClient({ nodes: [chat.address], as: 'device', onNotice: (name) => notices.push(name) });
    await ann.createAccount('ann');
    const { id } = await ann.send('old', 'soon gone');
    await old.untilShown('soon gone');

    const { nodeCommands } = chat.service;
    const deletion = { beforeMs: Number.MAX_SAFE_INTEGER, messages: [messageId(id)], mail: [] };
    nodeCommands.submit({ kind: 'delete-before', ...deletion }, () => undefined);
    nodeCommands.operate(
      'root',
      { kind: 'add', name: 'temp', passwordHash: 'hash', forMs: 1 },
      () => undefined,
    );
    nodeCommands.operate('root', { kind: 'delete', name: 'temp' }, () => undefined);
    await until('the notices are sent', () => notices.includes('reload') && notices.includes('deleted'));

    await ann.send('old', 'the end');
    await old.untilShown('the end');
    expect(old.lines.join('\n')).not.toMatch(/reload|temp|undefined/);
    await ann.close();
    await chat.stop();
  },
);
