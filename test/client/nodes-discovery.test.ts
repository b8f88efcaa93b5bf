/*
 * A client learns the cluster's current nodes from the notice `!nodes|ID ADDRESS,…`, or from the application.
 * `NodeRotation` chooses the node to try next. Its `advanceAfterFailure` returns the delay before that
 * attempt, which is 0 until all nodes have failed. `loggedIn()` returns a client on a fake network, whose
 * `wire` is its current connection.
 */

import { describe, expect, it } from 'vitest';
import { NodeRotation, parseNodesNotice } from '../../src/client/nodes.ts';
import { loggedIn } from './logged-in-client.ts';

const nodeAt = (port: number, id = `n${port}`) => ({ id, host: '127.0.0.1', port });

/** A rotation of the nodes on the ports 1 and 2, which starts at the first. */
const rotation = (): NodeRotation =>
  new NodeRotation([nodeAt(1), nodeAt(2)], { minMs: 10, maxMs: 100, random: () => 0 });

describe('parseNodesNotice', () => {
  it('parses the nodes and skips malformed entries', () => {
    expect(
      parseNodesNotice('n1 127.0.0.1:6666,n4 [::1]:6671,,n5,n6 nowhere,n7 a:0,n8 a:1 b, n9 chat.example:1'),
    ).toEqual([
      { id: 'n1', host: '127.0.0.1', port: 6666 },
      { id: 'n4', host: '::1', port: 6671 },
      { id: 'n9', host: 'chat.example', port: 1 },
    ]);
  });
});

describe('node discovery', () => {
  it('stays with the current node, and tries newly learned nodes after a failure', () => {
    const nodes = rotation();
    nodes.learn([nodeAt(1), nodeAt(4)]);
    const tried = [0, 1, 2].map(() => {
      const { port } = nodes.current;
      nodes.advanceAfterFailure();
      return port;
    });

    // Node 2 is missing from the new list, so it comes last.
    expect(tried).toEqual([1, 4, 2]);
  });

  it('treats a known address with a new ID as the same node', () => {
    const nodes = rotation();
    nodes.learn([nodeAt(1, 'oslo'), nodeAt(2, 'lima')]);

    // There are still two nodes, so the second failure causes a delay, and leads back to the first.
    expect([
      nodes.current.id,
      nodes.advanceAfterFailure(),
      nodes.current.id,
      nodes.advanceAfterFailure() > 0,
      nodes.current.id,
    ]).toEqual(['oslo', 0, 'lima', true, 'oslo']);
  });

  it('can prefer a newly learned node by its ID', () => {
    const nodes = rotation();
    nodes.learn([nodeAt(1), nodeAt(3), nodeAt(4)]);
    nodes.prefer('n4');
    nodes.advanceAfterFailure();
    expect(nodes.current.port).toBe(4);
  });

  it('keeps the known nodes if the new list is empty', () => {
    const nodes = rotation();
    nodes.learn([]);
    nodes.advanceAfterFailure();
    expect(nodes.current.port).toBe(2);
  });

  it.each([
    ['from a notice', '!nodes|n4 127.0.0.1:4\n', []],
    ['from the application', '', [nodeAt(4)]],
  ])('connects to a new node when all original nodes are down, if learned %s', (_how, notice, nodes) => {
    const client = loggedIn();
    client.wire!.connection.output = notice;
    client.deliverToClient();
    client.handle({ kind: 'nodes', nodes });

    for (const node of ['n1', 'n2', 'n3']) client.down.add(node);
    client.handle({ kind: 'disconnected', attempt: client.wire!.attempt, why: 'it is gone' });

    const attemptedNodes = client.effects.flatMap((effect) =>
      effect.kind === 'connect' ? [effect.node.id] : [],
    );
    expect(attemptedNodes).toContain('n4');
  });
});
