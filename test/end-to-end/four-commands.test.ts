/* The four commands of the README's netcat session, each through another node. The tests run in order. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';

describe('three real nodes', () => {
  let cluster: RealCluster;
  beforeAll(async () => {
    cluster = await RealCluster.launch();
  });
  afterAll(() => cluster?.remove());

  const ask = async (node: string, line: string) => (await cluster.connect(node)).ask(line);

  it('create an account on one node, and list it on another', async () => {
    expect(await ask('n1', '1|wayne')).toBe('Success New Account Creation! Your new Account ID: wayne123');
    expect(await ask('n2', '2|wayne')).toBe('Account matched: wayne');
  });

  it('log in to that account on the second node', async () => {
    expect(await ask('n2', '0|wayne123')).toBe('user : wayne is now logged in');
  });

  it('send a message from the third node to a user on the second', async () => {
    const [wayne, mason] = [await cluster.connect('n2'), await cluster.connect('n3')];
    await wayne.ask('0|wayne123');
    await mason.ask('1|mason');

    expect(await mason.ask('3|wayne|hello')).toBe('Sender mason sends a new message hello to wayne');
    expect(await wayne.nextLine()).toBe('mason: hello');
  });

  it('delete an account on one node, after which no node knows it', async () => {
    expect(await ask('n1', '5|mason123')).toBe('Your account has been deleted');
    for (const node of cluster.ids) expect(await ask(node, '2')).toBe('Showing all accounts: wayne');
  });
});
