/*
 * The chat of the browser tests of guests. Mia is an administrator, and owns the rooms of each test. Ben is a
 * plain member. Sam owns the open room #strategy, and shares no room with any guest.
 */

import type { Browser, BrowserContextOptions, Locator } from 'playwright-core';
import { expect } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { REFUSALS } from '../../src/chat/text/refusals.ts';
import { formatAddress } from '../../src/config/address.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { Accounts } from './lived-in/accounts.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

export const PASSWORD = 'plum-harbour-7';

export const button = ({ page }: Person, name: string): Locator =>
  page.getByRole('button', { name, exact: true });

/** Sends a request as the cluster's operator, and expects success. */
export async function operate(
  cluster: RealCluster,
  method: 'POST' | 'DELETE',
  path: string,
  body = {},
): Promise<void> {
  const reply = await sendAdminRequest(
    formatAddress(cluster.node('n1').http),
    { method, path, body },
    operatorCredentials({ config: cluster.config.file }),
  );
  expect(reply.code, reply.message).toBe('done');
}

export class GuestChat {
  readonly cluster: RealCluster;
  readonly accounts: Accounts;
  readonly #browser: Browser;
  /** The lines that the nodes have sent to each person's page. */
  readonly #received = new Map<Person, string[]>();

  private constructor(cluster: RealCluster, browser: Browser) {
    this.cluster = cluster;
    this.accounts = new Accounts(cluster);
    this.#browser = browser;
  }

  /** Fills an empty cluster. Sign-up is still open afterwards. */
  static async fill(cluster: RealCluster, browser: Browser): Promise<GuestChat> {
    const chat = new GuestChat(cluster, browser);
    for (const name of ['mia', 'ben', 'sam']) await chat.accounts.create(name, PASSWORD);
    await chat.operator('POST', '/people/mia/admin');
    await chat.accounts.askAll('sam', ['create|#strategy|all', '3|#strategy|the secret plan']);
    return chat;
  }

  operator(method: 'POST' | 'DELETE', path: string, body = {}): Promise<void> {
    return operate(this.cluster, method, path, body);
  }

  /** Creates an open room that shows its history, with Mia and Ben in it. */
  async createRoom(room: string): Promise<void> {
    await this.accounts.ask('mia', `create|${room}|all`);
    await this.accounts.ask('ben', `join|${room}`);
  }

  async createGuest(name: string, room: string): Promise<void> {
    const code = `invitationforaguest${name}`;
    await this.accounts.ask('mia', `admin|invite-guest|${code}|${room}|`);
    await this.accounts.register(name, PASSWORD, code);
  }

  /** Opens the page, and records all that it receives. */
  async open(name: string, hash = '', options: BrowserContextOptions = {}): Promise<Person> {
    const person = await Person.open(this.cluster, 'n1', name, this.#browser, options);
    const { page } = person;
    const address = page.url() + hash;
    await page.goto('about:blank');

    const received: string[] = [];
    this.#received.set(person, received);
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => received.push(...String(payload).split('\n'))),
    );
    await page.goto(address);
    return person;
  }

  async signIn(name: string, options: BrowserContextOptions = {}): Promise<Person> {
    const person = await this.open(name, '', options);
    await submitSignIn(person);
    return person;
  }

  /** Checks that the page had no errors, and has sent no request that guests are refused. */
  expectNoFaults(person: Person): void {
    const received = this.#received.get(person) ?? [];
    expect(received).not.toEqual([]);
    expect(received.filter((line) => line.includes(REFUSALS['not-for-guests'][1]))).toEqual([]);
    expect(person.errors).toEqual([]);
  }
}

export async function submitSignIn({ page, name }: Person): Promise<void> {
  await page.getByRole('button', { name: 'Sign in' }).first().click();
  await typeInto(page.getByLabel('Name'), name);
  await typeInto(page.getByLabel('Password'), PASSWORD);
  await page.getByRole('button', { name: 'Sign in' }).last().click();
  await page.locator('nav').waitFor({ state: 'attached' });
}
