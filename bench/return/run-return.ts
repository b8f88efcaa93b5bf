import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { LineConnection } from '../../src/cli/local/chat-load.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { machineTimeUs, processorTimeUs } from '../system/proc-stat.ts';
import { ReconnectingClient } from './reconnecting-client.ts';

export interface ReturnOptions {
  readonly people: number;
  readonly trials: number;
  readonly say: (line: string) => void;
}

/** A client logs in with the account's own password or with an app password. */
export const PASSWORDS = ['own', 'app'] as const;
export type PasswordKind = (typeof PASSWORDS)[number];

/** Reconnection times of the clients with one kind of password. */
export interface Return {
  /** For each client, from the kill until it was back in its room. */
  readonly backMs: readonly number[];
  /** For each client, from connecting to another node until it was back in its room. */
  readonly loginMs: readonly number[];
  readonly gaveUp: number;
}

/** The result of killing the node that all clients were connected to. */
export interface ReturnTrial {
  readonly with: Readonly<Record<PasswordKind, Return>>;
  /** Cores used by the nodes, and by everything else on this machine. */
  readonly nodesCores: number;
  readonly othersCores: number;
  /** The load average of the last minute. */
  readonly load: number;
}

const ROOM = '#lobby';
const SETUP_CONNECTIONS = 2;
/** The IRC client does not reconnect if it is disconnected sooner than this. */
const SETTLED_MS = 6_000;
const GIVE_UP_MS = 90_000;
const POLL_EVERY_MS = 50;

/** Repeatedly kills the node that all IRC clients use, and waits until they are back on the others. */
export async function runReturn({ people, trials, say }: ReturnOptions): Promise<readonly ReturnTrial[]> {
  const system = await ClusterSystem.start();
  const clients: ReconnectingClient[] = [];
  try {
    const results: ReturnTrial[] = [];
    for (let trial = 1; trial <= trials; trial += 1) {
      // New accounts for each trial, so the surviving nodes have not seen their passwords.
      const logins = await makeAccounts(system, people, `t${trial}p`);
      const result = await killAndMeasure(system, logins, clients);
      results.push(result);
      say(
        `${trial}: ${PASSWORDS.map((kind) => {
          const { backMs } = result.with[kind];
          return `${backMs.length} with ${kind} passwords are back, the last after ${(Math.max(...backMs) / 1_000).toFixed(1)} s`;
        }).join('; ')}`,
      );
    }
    return results;
  } finally {
    for (const client of clients) client.end();
    await system.stop();
  }
}

interface Login {
  readonly nick: string;
  readonly kind: PasswordKind;
  /** The password that the client logs in with. */
  readonly password: string;
}

async function killAndMeasure(
  system: ClusterSystem,
  logins: readonly Login[],
  clients: ReconnectingClient[],
): Promise<ReturnTrial> {
  const { nodes } = system.config;
  const [home, ...others] = nodes;
  const victim = home === undefined ? undefined : system.cluster.process(home.id);
  if (home === undefined || victim === undefined) throw new Error('a cluster has nodes');
  const addresses = others.flatMap(({ irc }) => irc ?? []);
  for (const [index, login] of logins.entries()) {
    const turned = index % 2 === 0 ? addresses : addresses.toReversed();
    clients.push(new ReconnectingClient(login, [home.irc ?? [], ...turned].flat()));
  }
  for (const client of clients) {
    client.connect(ROOM);
    await settled([client]);
    if (client.backAtMs === null) throw new Error(`${client.nick} could not log in`);
  }
  await sleep(SETTLED_MS);

  for (const client of clients) client.resetTimes();
  const survivors = others.flatMap(({ id }) => system.cluster.process(id)?.pid ?? []);
  const nodesUs = (): number => survivors.reduce((sum, pid) => sum + processorTimeUs(pid), 0);
  const before = { nodes: nodesUs(), all: machineTimeUs() };
  const struckAtMs = performance.now();
  victim.signal('SIGKILL');
  await settled(clients);
  const tookUs = (performance.now() - struckAtMs) * 1_000;
  const nodesCores = (nodesUs() - before.nodes) / tookUs;
  const resultsFor = (kind: PasswordKind): Return => {
    const all = clients.filter((_, index) => logins[index]?.kind === kind);
    const back = all.filter(({ backAtMs }) => backAtMs !== null);
    return {
      backMs: back.map(({ backAtMs }) => (backAtMs ?? 0) - struckAtMs),
      loginMs: back.map(({ backAtMs, reachedAtMs }) => (backAtMs ?? 0) - (reachedAtMs ?? 0)),
      gaveUp: all.length - back.length,
    };
  };
  const result: ReturnTrial = {
    with: { own: resultsFor('own'), app: resultsFor('app') },
    nodesCores,
    othersCores: (machineTimeUs() - before.all) / tookUs - nodesCores,
    load: loadavg()[0] ?? 0,
  };
  for (const client of clients.splice(0)) client.end();
  await victim.exited;
  system.cluster.start(home);
  await system.leader();
  return result;
}

/** Creates accounts with passwords. Half of them also get an app password. */
async function makeAccounts(
  system: ClusterSystem,
  people: number,
  prefix: string,
): Promise<readonly Login[]> {
  const logins = Array.from({ length: people }, (_, index): Login => {
    const nick = `${prefix}${index}`;
    // In pairs, because consecutive clients fail over to different nodes.
    const kind = index % 4 < 2 ? 'own' : 'app';
    return { nick, kind, password: `the-password-of-the-${kind}-kind-of-${nick}` };
  });
  const left = [...logins];
  const [home] = system.config.nodes;
  if (home === undefined) throw new Error('a cluster has nodes');
  const make = async (): Promise<void> => {
    const chat = await LineConnection.open(home.client);
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      const isOwn = next.kind === 'own';
      const answer = await chat.request(
        `1|${next.nick}|${isOwn ? next.password : `password of ${next.nick}`}`,
      );
      if (!answer.startsWith('Success ')) throw new Error(`an account could not be made: ${answer}`);
      const reply = isOwn ? '[' : await chat.request(`app|irc|${next.password}`);
      if (!reply.startsWith('[')) throw new Error(`a password for a program could not be made: ${reply}`);
    }
    chat.close();
  };
  await Promise.all(Array.from({ length: SETUP_CONNECTIONS }, make));
  return logins;
}

/** Waits until each client is in its room or has given up, or until the timeout. */
async function settled(clients: readonly ReconnectingClient[]): Promise<void> {
  const untilMs = performance.now() + GIVE_UP_MS;
  const isOpen = ({ backAtMs, gaveUpAtMs }: ReconnectingClient): boolean =>
    backAtMs === null && gaveUpAtMs === null;
  while (clients.some(isOpen) && performance.now() < untilMs) await sleep(POLL_EVERY_MS);
}
