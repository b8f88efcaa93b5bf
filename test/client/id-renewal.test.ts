/* When a client that saves its state takes a new ID. Command 0 logs in, and 3 sends a message. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ClientMachineOptions } from '../../src/client/client-types.ts';
import { DrivenClient, clientOptions } from './driven-client.ts';
import { FakeCluster } from './fake-cluster.ts';
import { exchange } from './logged-in-client.ts';

const idOf = (client: DrivenClient): string => client.machine.savedState().clientId;
const connectionsOf = ({ effects }: DrivenClient): number =>
  effects.filter(({ kind }) => kind === 'connect').length;

function newClient(options: Partial<ClientMachineOptions> = {}): DrivenClient {
  return new DrivenClient(new FakeCluster(), { ...clientOptions(), atClose: 'keep', ...options });
}

function run(client: DrivenClient, ...lines: string[]): void {
  for (const line of lines) client.command(line);
  exchange(client);
}

/** A client whose login has ended, with the notice still on its way. */
function loggedOut(options: Partial<ClientMachineOptions> = {}) {
  const client = newClient(options);
  run(client, '0|ann123');
  const oldId = idOf(client);
  client.cluster.logOut(oldId);
  return { client, oldId, old: client.cluster.clients.get(oldId)! };
}

describe('a sign-in of a client that saves its state', () => {
  it('needs no second connection if it is the first command of a new client', () => {
    const client = newClient();
    run(client, '0|ann123');
    expect([client.machine.login, connectionsOf(client)]).toEqual(['ann123', 1]);
  });

  it('takes a new ID if the first one has been waiting on disk', () => {
    const client = newClient();
    exchange(client);
    const oldId = idOf(client);

    run(client, '0|ann123');
    expect(client.machine.login).toBe('ann123');
    expect(idOf(client)).not.toBe(oldId);
  });

  it('keeps the ID while the client is logged in, also after a restart', () => {
    const client = newClient();
    run(client, '0|ann123');
    const id = idOf(client);

    client.restart();
    run(client, '0|ann123');
    expect(idOf(client)).toBe(id);
    expect(client.replies.map(({ line }) => line)).toEqual(['0|ann123', '0|ann123']);
  });

  it.each(['all', 'queries'] as const)(
    'runs between the commands before it and behind it, with pipelining %s',
    (pipelining) => {
      const { client, old } = loggedOut({ pipelining });
      run(client, '3|zoe|before', '0|ann123', '3|zoe|behind');

      expect(client.replies.slice(1).map(({ code }) => code)).toEqual(['denied', 'ok', 'ok']);
      expect(client.cluster.sends).toEqual(['ann123: behind']);
      expect(old.login).toBeNull();
    },
  );

  it('confirms all replies under the old ID first', () => {
    const { client, old } = loggedOut();
    run(client, '2', '0|ann123');
    expect([old.login, old.results.size]).toEqual([null, 0]);
  });

  it('takes another ID after a refused attempt', () => {
    const { client, oldId } = loggedOut();
    // The fake cluster refuses the prefix.
    run(client, 'otp|111111|0|ann123');
    const refusedId = idOf(client);

    run(client, '0|ann123');
    expect([new Set([oldId, refusedId, idOf(client)]).size, client.machine.login]).toEqual([3, 'ann123']);
  });

  it('does not save its check of the login, which a later run would report as a command', () => {
    const { client } = loggedOut();
    client.command('0|ann123');
    expect(client.wire?.toNode).toContain('blocked');
    expect(client.machine.savedState()).toMatchObject({ unanswered: [], waiting: ['0|ann123'] });
  });

  it.each([{ atClose: 'give-up' }, { newIdAtSignIn: false }] as const)('keeps the ID with %j', (options) => {
    const { client, oldId } = loggedOut(options);
    run(client, '0|ann123');
    expect([idOf(client), connectionsOf(client)]).toEqual([oldId, 1]);
  });

  it('revives no old ID, and loses and repeats nothing, whenever the client crashes or is cut off', async () => {
    const steps = {
      toNode: (client: DrivenClient) => client.deliverToNode(),
      toClient: (client: DrivenClient) => client.deliverToClient(),
      crash: (client: DrivenClient) => client.restart(),
      cut: (client: DrivenClient) => client.cut(),
      late: (client: DrivenClient) => client.settleAbandoned('arrives'),
      wait: (client: DrivenClient) => client.tick(1_000),
    };
    const traffic = fc.constant(['toNode', 'toClient'] as const);
    const anyStep = fc.constantFrom(...(Object.keys(steps) as (keyof typeof steps)[])).map((it) => [it]);

    await fc.assert(
      fc.property(fc.array(fc.oneof(traffic, anyStep), { maxLength: 30, size: 'max' }), (schedule) => {
        const client = newClient();
        const { cluster } = client;
        run(client, '0|ann123');
        cluster.give('ann123', 'unacknowledged');
        exchange(client);
        const oldId = idOf(client);
        cluster.logOut(oldId);
        cluster.give('ann123', 'while logged out');

        for (const line of ['0|ann123', '3|zoe|behind']) client.command(line);
        for (const step of schedule.flat()) steps[step](client);
        client.heal();

        expect(cluster.clients.get(oldId)?.login).toBeNull();
        expect(cluster.sends).toEqual(['ann123: behind']);
        expect(client.shown).toEqual(cluster.given);
      }),
      { numRuns: 500 },
    );
  });
});
