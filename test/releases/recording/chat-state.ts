import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { GREETING } from '../../../src/chat/protocol/replies.ts';
import { until } from '../../support/until.ts';
import type { StoredChat } from '../contents.ts';
import { BOX } from './story.ts';

const LOGIN = 'keeper';
const TEXT = 'was it sent? 📴';

/** Lets `conclave chat --state` of a release log in at a node, and then talk to one that takes a message and never answers. */
export async function recordChatState(program: string, folder: string, node: string): Promise<StoredChat> {
  const file = join(folder, 'chat.state');
  const chat = (at: string, line: string): ChildProcess => {
    const args = [program, 'chat', '--nodes', at, '--state', file];
    const child = spawn(process.execPath, args, { stdio: ['pipe', 'ignore', 'ignore'] });
    child.stdin?.write(`${line}\n`);
    return child;
  };
  // One that ends by itself logs off.
  const kill = async (child: ChildProcess): Promise<void> => {
    child.kill('SIGKILL');
    await once(child, 'exit');
  };
  const first = chat(node, `1|${LOGIN}`);
  await until(
    'it is logged in',
    () => existsSync(file) && readFileSync(file, 'utf8').includes(`${LOGIN}123`),
  );
  await kill(first);

  let heard = '';
  const silent = createServer((socket) => {
    socket.on('error', () => undefined).write(`${GREETING}\n`);
    socket.once('data', () => socket.write('!hello|ok|Hello\n'));
    socket.on('data', (chunk) => {
      heard += String(chunk);
    });
  }).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const { port } = silent.address() as AddressInfo;
  const hopeless = chat(`127.0.0.1:${port}`, `3|${BOX}|${TEXT}`);
  await until('it has been sent', () => heard.includes(TEXT));
  await kill(hopeless);
  silent.close();
  return { state: readFileSync(file, 'utf8'), owes: `${LOGIN} sends: ${TEXT}`, to: BOX };
}
