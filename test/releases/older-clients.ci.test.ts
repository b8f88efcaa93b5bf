/* Runs the terminal clients of stored releases against the current server. `old` is their user. */

import { spawn } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { messageId } from '../../src/chat/ids.ts';
import { createClient } from '../../src/client/index.ts';
import { BIN } from '../support/command.ts';
import { serveChat } from '../support/served-chat.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { RELEASES_WITH_PROGRAM, unpackProgram } from './stored-release.ts';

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

  /** Creates an account without a password. */
  async createAccount(name: string): Promise<void> {
    await this.typeAndExpect(`/create ${name}`, `Password for ${name}`);
    await this.typeAndExpect('', `${name}123`);
  }

  untilShown(text: string): Promise<unknown> {
    return until(`${text} is shown`, () => this.lines.some((line) => line.includes(text)));
  }
}

// `script` takes different arguments on other systems.
it.runIf(process.platform === 'linux').each([...RELEASES_WITH_PROGRAM, 'this release'])(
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
