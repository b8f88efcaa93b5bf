/* Reads what fuzzed requests have stored, because a value that can be stored may still fail to be shown. */

import type { FuzzedNode } from './fuzzed-node.ts';
import { PASSWORD, Scene } from './scene.ts';

/** Reads the scene's user and room, in the format for programs and in that for people. */
export async function readScene(scene: Scene): Promise<void> {
  if (!scene.has('login')) return;

  const { connection } = await scene.user();
  if (connection.isClosed) return;

  const lines = await scene.expand([
    'people|@{user}',
    'chats',
    'later',
    'sign-ins',
    'activity-unread',
    ...(scene.has('room') ? ['history|#{room}'] : []),
  ]);
  await connection.ask(...lines);
  await connection.type(...lines);
}

const LISTS = ['people', 'invitations', 'webhooks', 'rooms', 'audit'].map((list) => `administration|${list}`);
const QUERIES = [...LISTS, 'rooms', 'people', 'user-groups', 'preview|find|hello'];
const PATHS = [
  '/people?max=1000',
  '/rooms?max=1000',
  '/invitations',
  '/webhooks',
  '/journal',
  '/import',
  '/files',
];

/** Reads the lists of the whole chat, as an administrator, an IRC client and an operator. */
export async function readEverything(node: FuzzedNode): Promise<void> {
  const scene = new Scene(node, 'TCP');
  try {
    const { name, connection } = await scene.user();
    await node.operate(`/people/${name}/admin`);
    await connection.ask(...QUERIES);
    await connection.type(...QUERIES);
    await node.http('DELETE', `/people/${name}/admin`, { isOperator: true });

    const irc = await scene.connectIrc().logIn(name, PASSWORD);
    await irc.ask('LIST', 'WHO *');

    for (const path of PATHS) {
      const { status, text } = await node.http('GET', path, { isOperator: true });
      if (status !== 200) throw new Error(`GET ${path} got ${text}`);
    }
  } finally {
    scene.close();
  }
}
