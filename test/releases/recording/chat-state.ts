import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { GREETING } from '../../../src/chat/protocol/replies.ts';
import { until } from '../../support/until.ts';
import type { StoredChatState } from '../release-contents.ts';
import { BOX } from './scenario.ts';

const LOGIN = 'keeper';
const TEXT = 'was it sent? 📴';

/**
 * Records the state file of a release's `conclave chat --state` with an unanswered message in it. The client
 * logs in at a real node, then sends the message to a fake node that never replies.
 */
export async function recordChatState(
  program: string,
  folder: string,
  node: string,
): Promise<StoredChatState> {
  const file = join(folder, 'chat.state');
  const chat = (at: string, line: string): ChildProcess => {
    const args = [program, 'chat', '--nodes', at, '--state', file];
    const child = spawn(process.execPath, args, { stdio: ['pipe', 'ignore', 'ignore'] });
    child.stdin?.write(`${line}\n`);
    return child;
  };
  // Uses SIGKILL, because a client that exits normally logs out.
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

  let received = '';
  const silent = createServer((socket) => {
    socket.on('error', () => undefined).write(`${GREETING}\n`);
    socket.once('data', () => socket.write('!hello|ok|Hello\n'));
    socket.on('data', (chunk) => {
      received += String(chunk);
    });
  }).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const { port } = silent.address() as AddressInfo;
  const unanswered = chat(`127.0.0.1:${port}`, `3|${BOX}|${TEXT}`);
  await until('it has been sent', () => received.includes(TEXT));
  await kill(unanswered);
  silent.close();
  return { state: readFileSync(file, 'utf8'), owes: `${LOGIN} sends: ${TEXT}`, to: BOX };
}
