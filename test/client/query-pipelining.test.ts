/* The order in which the page's client sends its commands. Each test plays the node. */

import { describe, expect, it } from 'vitest';
import { COMMANDS, QUERIES } from '../../src/chat/commands/index.ts';
import { defaultLimits } from '../../src/client/client-types.ts';
import { isQuery } from '../../src/client/query-pipelining.ts';
import { DrivenClient, clientOptions } from './driven-client.ts';
import { FakeCluster } from './fake-cluster.ts';

/** Logs a client in, which takes number 1, and issues the commands. It may have three queries in flight. */
function issue(...lines: readonly string[]): DrivenClient {
  const options = clientOptions({ maxInFlight: 3 });
  const client = new DrivenClient(new FakeCluster(), { ...options, pipelining: 'queries', as: 'device' });
  client.command('0|ann123');
  client.heal();

  for (const line of lines) client.command(line);
  return client;
}

/** Returns the commands that the client has sent since the last call. */
function sentBy({ wire }: DrivenClient): readonly string[] {
  const lines = wire!.toNode.match(/^#.*/gm) ?? [];
  wire!.toNode = '';
  return lines;
}

function reply(client: DrivenClient, ...lines: readonly string[]): void {
  for (const line of lines) {
    client.wire!.connection.output += `${line}\n`;
    client.deliverToClient();
  }
}

describe('a client that pipelines queries', () => {
  it("takes all the server's queries for queries, and none of its commands", () => {
    expect(QUERIES.map(({ kind }) => (kind === 'list' ? '2' : kind)).filter((it) => !isQuery(it))).toEqual(
      [],
    );
    expect(COMMANDS.filter(({ kind }) => isQuery(kind))).toEqual([]);
  });

  it('sends queries together, and writes one at a time ahead of the unsent queries', () => {
    const client = issue('rooms', 'chats', 'who', 'blocked', '3|bob|a', '3|bob|b');
    expect(sentBy(client)).toEqual(['#2|rooms', '#3|chats', '#4|who', '#5|3|bob|a']);

    reply(client, '#2|ok|', '#3|ok|', '#4|ok|', '#5|ok|');
    expect(sentBy(client)).toEqual(['#6|3|bob|b']);

    reply(client, '#6|ok|');
    expect(sentBy(client)).toEqual(['#7|blocked']);
  });

  it.each(['busy', 'unavailable', 'unknown'])('holds a query while the write before it is %s', (code) => {
    const client = issue('join|#den', 'history|#den');
    expect(sentBy(client)).toEqual(['#2|join|#den']);

    reply(client, `#2|${code}|`, '!hello|ok|');
    client.tick(defaultLimits.retryMaxMs);
    expect(sentBy(client)).toEqual(['#2|join|#den']);

    client.cut();
    reply(client, '!hello|ok|');
    expect(sentBy(client)).toEqual(['#2|join|#den']);

    reply(client, '#2|ok|');
    expect(sentBy(client)).toEqual(['#3|history|#den']);
  });

  it.each(['busy', 'unavailable'])('repeats only the query that was %s, and lets a write pass it', (code) => {
    const client = issue('rooms', 'chats');
    sentBy(client);
    reply(client, '#2|ok|', `#3|${code}|`, '!hello|ok|');

    client.command('3|bob|a');
    reply(client, '#4|ok|');
    expect([sentBy(client), client.machine.isRetrying]).toEqual([['#4|3|bob|a'], true]);

    client.tick(defaultLimits.retryMaxMs);
    reply(client, '#3|ok|');
    expect([sentBy(client), client.machine.isRetrying]).toEqual([['#3|chats'], false]);
  });

  it('holds only the queries that show read marks behind a read mark', () => {
    const client = issue('read|#den|7', 'chats|nowait', 'history|#hall');
    expect(sentBy(client)).toEqual(['#2|read|#den|7', '#3|history|#hall']);
  });

  it('sends a message ahead of unsent marks of Activity', () => {
    const client = issue('activity-read|7|only', 'activity-read|8|only', '3|bob|a');
    reply(client, '#2|ok|', '#3|ok|');
    expect(sentBy(client)).toEqual(['#2|activity-read|7|only', '#3|3|bob|a', '#4|activity-read|8|only']);
  });

  it('sends queries behind the handshake, and repeats them if the node rejects that', () => {
    const client = issue('rooms');
    client.cut();
    expect(sentBy(client)).toEqual(['#2|rooms']);

    reply(client, '!hello|conflict|', '#2|denied|', '!hello|ok|', '#2|ok|');
    expect(sentBy(client)).toEqual(['#2|rooms']);
    expect(client.replies.at(-1)).toMatchObject({ line: 'rooms', code: 'ok' });
  });

  it('keeps its numbers within 1,024 of the floor, however many queries it sends', () => {
    const client = issue();
    for (let count = 0; count < 1_100; count += 1) {
      client.command('history|#den');
      client.heal();
    }

    const { clientId, nextNumber } = client.machine.savedState();
    expect(nextNumber - client.cluster.clients.get(clientId)!.floor).toBeLessThan(1_024);
  });

  it('raises its floor past a query that is still refused', () => {
    const client = issue('search|tea', '3|bob|a');
    reply(client, '#2|busy|', '#3|ok|', '!hello|ok|');
    client.tick(defaultLimits.retryMaxMs);
    sentBy(client);

    reply(client, '#2|busy|');
    expect(client.wire!.toNode).toMatch(/^hello\|.*\|4\|device\n$/);
  });

  it.each<[string, (client: DrivenClient) => void]>([
    ['given up', (client) => client.handle({ kind: 'give-up', requestId: 2 })],
    ['refused without a stored reply', (client) => reply(client, '#2|ok|', '#3|full|')],
  ])('keeps a late handshake from running a write that was %s', (_, endWrite) => {
    const client = issue('history|#den', '3|bob|a');
    client.cut();
    client.settleAbandoned('is lost');
    // This abandons a connection with a `hello` and both commands.
    client.cut();
    sentBy(client);
    reply(client, '!hello|ok|');

    endWrite(client);
    client.deliverToNode();
    client.settleAbandoned('arrives');
    expect(client.cluster.sends).toEqual([]);
  });

  it('saves only its writes for the next run', () => {
    expect(issue('rooms', '3|bob|a', 'chats', '3|bob|b').machine.savedState()).toMatchObject({
      unanswered: [{ number: 3, line: '3|bob|a' }],
      waiting: ['3|bob|b'],
    });
  });
});
