import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { LineConnection } from '../../src/cli/local/chat-load.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { machineTimeUs, processorTimeUs } from '../system/proc-stat.ts';
import { Returner } from './returner.ts';

export interface ReturnOptions {
  readonly people: number;
  readonly trials: number;
  readonly say: (line: string) => void;
}

/** With the password of the account, or with one that was made for the program. */
export const PASSWORDS = ['own', 'app'] as const;
export type PasswordKind = (typeof PASSWORDS)[number];

/** How those with one kind of password came back. */
export interface Return {
  /** Of each, from the blow until it was in its room. */
  readonly backMs: readonly number[];
  /** Of the same, from reaching another node until then. */
  readonly loginMs: readonly number[];
  readonly gaveUp: number;
}

/** What followed when the node of all these people was killed. */
export interface ReturnTrial {
  readonly with: Readonly<Record<PasswordKind, Return>>;
  /** What the nodes, and all else on this machine, had of its processors a second. */
  readonly nodesCores: number;
  readonly othersCores: number;
  /** Processes that wanted one, on average over the last minute. */
  readonly load: number;
}

const ROOM = '#lobby';
const MAKERS = 2;
/** A client that is thrown out sooner stays away. */
const SETTLED_MS = 6_000;
const GIVE_UP_MS = 90_000;
const POLL_EVERY_MS = 50;

/** Kills the node on which all people are, again and again, and waits until they are back on the others. */
export async function runReturn({ people, trials, say }: ReturnOptions): Promise<readonly ReturnTrial[]> {
  const system = await ClusterSystem.start();
  const clients: Returner[] = [];
  try {
    const results: ReturnTrial[] = [];
    for (let trial = 1; trial <= trials; trial += 1) {
      // New people each time: the nodes that live on have not seen them.
      const logins = await makeAccounts(system, people, `t${trial}p`);
      const result = await strike(system, logins, clients);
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
  /** With which it logs in. */
  readonly password: string;
}

async function strike(
  system: ClusterSystem,
  logins: readonly Login[],
  clients: Returner[],
): Promise<ReturnTrial> {
  const { nodes } = system.config;
  const [home, ...others] = nodes;
  const victim = home === undefined ? undefined : system.cluster.process(home.id);
  if (home === undefined || victim === undefined) throw new Error('a cluster has nodes');
  const addresses = others.flatMap(({ irc }) => irc ?? []);
  for (const [place, login] of logins.entries()) {
    const turned = place % 2 === 0 ? addresses : addresses.toReversed();
    clients.push(new Returner(login, [home.irc ?? [], ...turned].flat()));
  }
  for (const client of clients) {
    client.connect(ROOM);
    await settled([client]);
    if (client.backAtMs === null) throw new Error(`${client.nick} could not log in`);
  }
  await sleep(SETTLED_MS);

  for (const client of clients) client.forget();
  const survivors = others.flatMap(({ id }) => system.cluster.process(id)?.pid ?? []);
  const nodesUs = (): number => survivors.reduce((sum, pid) => sum + processorTimeUs(pid), 0);
  const before = { nodes: nodesUs(), all: machineTimeUs() };
  const struckAtMs = performance.now();
  victim.signal('SIGKILL');
  await settled(clients);
  const tookUs = (performance.now() - struckAtMs) * 1_000;
  const nodesCores = (nodesUs() - before.nodes) / tookUs;
  const those = (kind: PasswordKind): Return => {
    const all = clients.filter((_, place) => logins[place]?.kind === kind);
    const back = all.filter(({ backAtMs }) => backAtMs !== null);
    return {
      backMs: back.map(({ backAtMs }) => (backAtMs ?? 0) - struckAtMs),
      loginMs: back.map(({ backAtMs, reachedAtMs }) => (backAtMs ?? 0) - (reachedAtMs ?? 0)),
      gaveUp: all.length - back.length,
    };
  };
  const result: ReturnTrial = {
    with: { own: those('own'), app: those('app') },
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

/** Accounts with passwords, half of them with one for their program, and the room in which they will be. */
async function makeAccounts(
  system: ClusterSystem,
  people: number,
  prefix: string,
): Promise<readonly Login[]> {
  const logins = Array.from({ length: people }, (_, place): Login => {
    const nick = `${prefix}${place}`;
    // Neighbours go to different nodes.
    const kind = place % 4 < 2 ? 'own' : 'app';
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
      const said = isOwn ? '[' : await chat.request(`app|irc|${next.password}`);
      if (!said.startsWith('[')) throw new Error(`a password for a program could not be made: ${said}`);
    }
    chat.close();
  };
  await Promise.all(Array.from({ length: MAKERS }, make));
  return logins;
}

/** Waits until each is in its room or has given up, or has had its time. */
async function settled(clients: readonly Returner[]): Promise<void> {
  const untilMs = performance.now() + GIVE_UP_MS;
  const isOpen = ({ backAtMs, gaveUpAtMs }: Returner): boolean => backAtMs === null && gaveUpAtMs === null;
  while (clients.some(isOpen) && performance.now() < untilMs) await sleep(POLL_EVERY_MS);
}
