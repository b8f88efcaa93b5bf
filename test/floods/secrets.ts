/*
 * Makes the credentials of a flood. Each is obtained from the node as a user would. A wrong one is a valid
 * one with a changed character, and a revoked one was valid a moment ago.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { operatorKey } from '../../src/secrets/cluster-keys.ts';
import { hashOf } from '../../src/transport/sso/single-sign-on.ts';
import { LoginBrowser } from '../support/identity-providers.ts';
import { ticketIn, type HttpCall } from './clients.ts';
import { times, type Credential, type SecretKind } from './flood.ts';
import { BIG_ROOM, HOST, PASSWORD, TAB_CODE, logInAs } from './population.ts';
import type { Stage } from './stage.ts';

/** More than a node's limit for uploads in progress. */
const TICKETS = 80;
const DOWNLOAD_BYTES = 300_000;
/**
 * A reminder is due an hour after a scan has found a missed message. A node forgets its scans if it is paused
 * for an hour, so that passes in shorter jumps. The reminders of earlier floods may take several more.
 */
const REMINDER_JUMP_MS = 31 * 60_000;
const MAX_REMINDER_JUMPS = 30;
/** Longer than a node takes to reload its secret file. */
const RELOAD_MS = 5_000;

interface Secret {
  /** A flood's connections use these in rotation. The first word of each decides whether it is valid. */
  readonly values: readonly string[];
  /** Missing if it cannot be revoked. A wrong one is used instead. */
  readonly revoke?: () => Promise<unknown>;
}

type Maker = (stage: Stage, user: string) => Promise<Secret>;

const logIn = (user: string): string => `0|${user}123|${PASSWORD}`;
const ban = (stage: Stage, user: string) => () => stage.operate([`/people/${user}/ban`, {}]);
const ask = (stage: Stage, call: HttpCall) =>
  stage.node.during(`${call.path} is answered`, stage.request(call));

/** Creates an account for a flood, and returns its name. */
export async function newUser(stage: Stage): Promise<string> {
  const user = stage.newName('eve');
  await stage.chat(`1|${user}|${PASSWORD}`, `create|#${user}`);
  return user;
}

const makeCode = async (stage: Stage, user: string): Promise<Required<Secret>> => {
  const [hook, code] = [stage.newName('hook'), randomBytes(12).toString('hex')];
  await stage.chat(logIn(user), `hook|#${user}|${hook}|${code}`);
  return { values: [code], revoke: () => stage.chat(logIn(user), `unhook|#${user}|${hook}`) };
};

const emailTo = (stage: Stage, address: string) =>
  stage.services.mail.mails.find(({ to }) => to.includes(address));

/** Waits for the first email to this address, and returns the ticket of its link. */
export async function mailedTicket(stage: Stage, address: string): Promise<string> {
  const state = { isWaiting: true };
  const find = async (): Promise<string> => {
    for (; state.isWaiting; await pause(10)) {
      const email = emailTo(stage, address);
      if (email !== undefined) return ticketIn(email.text);
    }
    return '';
  };
  return stage.node.during(`an email to ${address} has arrived`, find()).finally(() => {
    state.isWaiting = false;
  });
}

const MAKERS: Readonly<Record<SecretKind, Maker>> = {
  async login(stage, user) {
    await stage.chat(logIn(user), `join|${BIG_ROOM}`, logInAs(HOST), `rank|${BIG_ROOM}|${user}|operator`);
    return { values: [PASSWORD], revoke: ban(stage, user) };
  },

  async administrator(stage, user) {
    await stage.operate([`/people/${user}/admin`, {}]);
    return { values: [PASSWORD], revoke: ban(stage, user) };
  },

  code: makeCode,

  /** The code, the ID of an upload, and the name of the webhook's room. */
  async 'code and upload'(stage, user) {
    const { values, revoke } = await makeCode(stage, user);
    const headers = { authorization: `Bearer ${values[0]}` };
    const { text } = await ask(stage, { path: '/api/v4/files?filename=a.txt', body: 'a file', headers });
    return { values: [`${values[0]} ${fileIdIn(text)} ${user}`], revoke };
  },

  /** The code, the `ts` of a post, and the name of its room. */
  async 'code and post'(stage, user) {
    const { values, revoke } = await makeCode(stage, user);
    const headers = { authorization: `Bearer ${values[0]}` };
    const { text } = await ask(stage, { path: '/api/chat.postMessage', body: 'text=a', headers });
    return { values: [`${values[0]} ${(JSON.parse(text) as { ts: string }).ts} ${user}`], revoke };
  },

  async ticket(stage, user) {
    const [, ...replies] = await stage.chat(logIn(user), ...times(TICKETS, () => 'upload|1'));
    return { values: replies.map(ticketIn), revoke: ban(stage, user) };
  },

  async 'file address'(stage, user) {
    const [, reply = ''] = await stage.chat(logIn(user), `upload|${DOWNLOAD_BYTES}`);
    const path = `/files?ticket=${ticketIn(reply)}&name=a.txt`;
    const id = fileIdIn((await ask(stage, { path, body: Buffer.alloc(DOWNLOAD_BYTES) })).text);
    await stage.chat(logIn(user), `create|#${user}-files`, `file|#${user}-files|${id}|`);
    const revoke = () => stage.operate([`/people/${user}/ban`, {}], [`/people/${user}/unsay`, {}]);
    const signed = await stage.signedPath(`${user}123|${PASSWORD}`, `/files/${id}/a.txt`);
    return { values: [signed.slice('/files/'.length)], revoke };
  },

  async 'confirmation link'(stage, user) {
    const address = `${user}@example.com`;
    await stage.chat(logIn(user), `mail|${address}`);
    const revoke = () => stage.operate([`/people/${user}/password`, {}]);
    return { values: [await mailedTicket(stage, address)], revoke };
  },

  async 'unsubscribe link'(stage) {
    const absent = stage.newName('absent');
    await stage.chat(`1|${absent}`, logInAs(HOST), `3|${absent}|hello`);
    const address = `${absent}@example.com`;
    await stage.operate([`/people/${absent}/address`, { mail: address }]);

    for (let jumps = 0; jumps < MAX_REMINDER_JUMPS && emailTo(stage, address) === undefined; jumps++)
      await stage.passAndSendEmails(REMINDER_JUMP_MS);
    return { values: [await mailedTicket(stage, address)] };
  },

  async 'replay token'(stage) {
    const token = randomBytes(16).toString('hex');
    await stage.operate(['/replay/links', { token }]);
    return { values: [token] };
  },

  /** A sign-in that is back from the provider: its cookie, and the query of its callback. */
  async 'sign-in'(stage) {
    const { headers } = await ask(stage, { path: `/login?for=${hashOf(TAB_CODE)}` });
    const cookie = /=([^;]+)/.exec(headers['set-cookie']![0]!)![1];
    const back = await new LoginBrowser(stage.services.provider.ca).open(headers.location!);
    return { values: [`${cookie} ${new URL(back.headers.location!).search}`] };
  },

  async 'login ticket'(stage, user) {
    const [cookie, query] = (await MAKERS['sign-in'](stage, user)).values[0]!.split(' ');
    const { headers } = await ask(stage, {
      path: `/login/done${query}`,
      headers: { cookie: `conclave-login=${cookie}` },
    });
    return { values: [/entry=([^&]+)/.exec(headers.location!)![1]!] };
  },

  /** The key in hex, and its identity. */
  async 'operator key'(stage, name) {
    const setOperators = async (...operators: Parameters<Stage['setOperators']>[0]): Promise<void> => {
      stage.setOperators(operators);
      await stage.node.pass(RELOAD_MS);
    };
    const operator = { name, id: randomBytes(8).toString('hex'), since: '' };
    await setOperators(operator);

    const { key, identity } = operatorKey(stage.clusterSecret, operator);
    return { values: [`${key.toString('hex')} ${identity}`], revoke: () => setOperators() };
  },
};

export const fileIdIn = (json: string): string => /"id":"(\w{32})"/.exec(json)![1]!;

/** Changes the second character to another hex digit, so that the secret stays well formed. */
const forged = (secret: string): string => `${secret[0]}${secret[1] === '0' ? '1' : '0'}${secret.slice(2)}`;

/** Returns the user's credentials of these kinds. */
export async function secretsOf(
  stage: Stage,
  user: string,
  kinds: ReadonlySet<SecretKind>,
  credential: Exclude<Credential, 'any invalid'>,
): Promise<ReadonlyMap<SecretKind, readonly string[]>> {
  if (credential === 'none') return new Map();

  // All are made before any is revoked, because revoking one may lock the user out.
  const made = new Map<SecretKind, Secret>();
  for (const kind of kinds) made.set(kind, await MAKERS[kind](stage, user));

  // The user deletes the webhooks, and so must not be banned yet.
  const codesFirst = [...made].toSorted(
    ([a], [b]) => Number(b.startsWith('code')) - Number(a.startsWith('code')),
  );
  const secrets = new Map<SecretKind, readonly string[]>();
  for (const [kind, { values, revoke }] of codesFirst) {
    const isRevoked = credential === 'revoked' && revoke !== undefined;
    if (isRevoked) await revoke();
    secrets.set(kind, credential === 'valid' || isRevoked ? values : values.map(forged));
  }
  return secrets;
}
