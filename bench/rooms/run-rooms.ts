import { LineConnection } from '../../src/cli/local/chat-load.ts';
import { queryNode } from '../../src/cli/api/query-node.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { DeviceConnection } from './device-connection.ts';

export interface RoomsOptions {
  readonly members: number;
  /** How many members are online, spread over all nodes. */
  readonly online: number;
  /** Lines sent to the room, one after the other. */
  readonly lines: number;
  /** Conversations of the user who was away. */
  readonly conversations: number;
  readonly missed: number;
  readonly say: (line: string) => void;
}

export interface RoomsResult {
  /** From sending a line until all online members have it. */
  readonly reachedMs: readonly number[];
  /** From the sender's reply until all online members have it. */
  readonly afterReplyMs: readonly number[];
  readonly entriesALine: number;
  /** From the login request until the list of conversations and one page of history have arrived. */
  readonly firstPageMs: readonly number[];
}

const SETUP_CONNECTIONS = 32;
const LOGINS = 20;
/** The share of the absent user's conversations that are rooms. The others are direct messages. */
const ROOMS_SHARE = 1 / 2;

/** A room with many members of whom few are online, and a login after a long absence. */
export async function runRooms(options: RoomsOptions): Promise<RoomsResult> {
  const system = await ClusterSystem.start();
  try {
    const room = await measureFanOut(system, options);
    return { ...room, firstPageMs: await measureCatchUp(system, options) };
  } finally {
    await system.stop();
  }
}

async function measureFanOut(
  system: ClusterSystem,
  { members, online, lines, say }: RoomsOptions,
): Promise<Omit<RoomsResult, 'firstPageMs'>> {
  const { nodes } = system.config;
  const speaker = await openLeader(system);
  await speaker.createAccount('speaker');
  await expectAnswer(speaker, 'create|#crowd', '[you created #crowd]');
  await inParallel(system, members, async (chat, index) => {
    await chat.createAccount(`m${index}`);
    await expectAnswer(chat, 'join|#crowd', '[you are in #crowd]');
  });
  say(`${members} members`);

  let left = 0;
  let reached: (atMs: number) => void = () => undefined;
  const onLine = (line: string, atMs: number): void => {
    if (!line.startsWith('@') || !line.includes('|speaker|')) return;
    left -= 1;
    if (left === 0) reached(atMs);
  };
  const devices: DeviceConnection[] = [];
  for (let index = 0; index < online; index += 1) {
    const node = nodes[index % nodes.length];
    if (node !== undefined) devices.push(await DeviceConnection.open(node.client, `m${index}`, onLine));
  }
  say(`${devices.length} of them online`);

  const result = { reachedMs: [] as number[], afterReplyMs: [] as number[] };
  const before = await lastIndex(system);
  for (let count = 0; count < lines; count += 1) {
    left = devices.length;
    const all = new Promise<number>((resolve) => {
      reached = resolve;
    });
    const sentMs = performance.now();
    await expectAnswer(speaker, `3|#crowd|line ${count}`, '[sent to #crowd]');
    const repliedMs = performance.now();
    const atMs = await all;
    result.reachedMs.push(atMs - sentMs);
    result.afterReplyMs.push(Math.max(0, atMs - repliedMs));
  }
  const entriesALine = ((await lastIndex(system)) - before) / lines;
  for (const device of devices) device.close();
  speaker.close();
  return { ...result, entriesALine };
}

async function measureCatchUp(
  system: ClusterSystem,
  { conversations, missed, say }: RoomsOptions,
): Promise<readonly number[]> {
  const away = await openLeader(system);
  await away.createAccount('away');
  const rooms = Math.floor(conversations * ROOMS_SHARE);
  for (let index = 0; index < rooms; index += 1)
    await expectAnswer(away, `create|#r${index}`, `[you created #r${index}]`);
  away.close();
  await inParallel(system, conversations - rooms, async (chat, index) => {
    await chat.createAccount(`f${index}`);
    await chat.request('3|away|hello');
  });
  await inParallel(system, rooms, async (chat, index) => {
    await chat.createAccount(`r${index}`);
    await chat.request(`join|#r${index}`);
    for (let line = 0; line < missed / rooms; line += 1)
      await expectAnswer(chat, `3|#r${index}|line ${line}`, `[sent to #r${index}]`);
  });
  say(`${conversations} conversations with ${missed} lines that somebody has missed`);

  const [node] = system.config.nodes;
  if (node === undefined) throw new Error('a cluster has nodes');
  const firstPageMs: number[] = [];
  for (let login = 0; login < LOGINS; login += 1) {
    const beganMs = performance.now();
    const device = await DeviceConnection.open(node.client, 'away', () => undefined);
    const doneMs = await device.ask([
      ['2', 'chats'],
      ['3', `history|#r${login % rooms}|50`],
    ]);
    firstPageMs.push(doneMs - beganMs);
    device.close();
  }
  return firstPageMs;
}

async function openLeader(system: ClusterSystem): Promise<LineConnection> {
  const node = system.config.nodes[await system.leader()];
  if (node === undefined) throw new Error('nobody leads');
  return LineConnection.open(node.client);
}

/** Calls `act` for each index below `count`, each with its own connection, several at a time. */
async function inParallel(
  system: ClusterSystem,
  count: number,
  act: (chat: LineConnection, index: number) => Promise<void>,
): Promise<void> {
  let next = 0;
  const { nodes } = system.config;
  const worker = async (): Promise<void> => {
    while (next < count) {
      const index = next;
      next += 1;
      const node = nodes[index % nodes.length];
      if (node === undefined) return;
      const chat = await LineConnection.open(node.client);
      await act(chat, index);
      chat.close();
    }
  };
  await Promise.all(Array.from({ length: SETUP_CONNECTIONS }, worker));
}

async function expectAnswer(chat: LineConnection, line: string, answer: string): Promise<void> {
  const got = await chat.request(line);
  if (got !== answer) throw new Error(`${line} was answered: ${got}`);
}

async function lastIndex(system: ClusterSystem): Promise<number> {
  const node = system.config.nodes[await system.leader()];
  const answer = node === undefined ? null : await queryNode(node.id, node.http);
  if (answer?.kind !== 'up') throw new Error('the leader does not answer');
  return answer.status.lastIndex;
}
