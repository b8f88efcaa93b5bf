import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { PipeHarness } from './pipe-harness.ts';

const HELLO = 'hello|a-client-id-of-22-to-64_chars|1';
const OK = expect.stringMatching(/^!hello\|ok\|/);
const REFUSED = expect.stringMatching(/^!hello\|unavailable\|.*catching up/);

describe('a node that has just started while another one leads', () => {
  it('serves clients itself if it has caught up in a moment', () => {
    const chat = new PipeHarness();
    const again = chat.restart(chat.n2);
    chat.n2.log.elect(nodeId('n1'));
    const client = again.connect();
    client.sends(`${HELLO}\n`);
    chat.pass(100);
    expect(client.read()).toEqual([]);
    again.log.begin();
    chat.settle();
    expect(client.read()).toEqual([OK]);
  });

  it('sends them on when it takes longer: those that wait, and those that come, until it has', () => {
    const chat = new PipeHarness();
    const again = chat.restart(chat.n2);
    chat.n2.log.elect(nodeId('n1'));
    const first = again.connect();
    first.sends(`${HELLO}\n`);
    chat.pass(500);
    expect(first.read()).toEqual([REFUSED]);
    const second = again.connect();
    second.sends(`${HELLO}\n`);
    chat.pass(60);
    expect(second.read()).toEqual([REFUSED]);
    again.log.begin();
    expect(again.connect().says(HELLO)).toEqual([OK]);
  });

  it('lets them wait as long as nobody leads: no other node could serve them', () => {
    const chat = new PipeHarness();
    const again = chat.restart(chat.n2);
    again.log.loseQuorum();
    const client = again.connect();
    client.sends(`${HELLO}\n`);
    chat.pass(4_000);
    expect(client.read()).toEqual([]);
    chat.pass(1_100);
    expect(client.read()).toEqual([expect.stringContaining('no leader could be reached within 5 s')]);
  });

  it('lets people wait who type by hand, and know no other node', () => {
    const chat = new PipeHarness();
    const again = chat.restart(chat.n2);
    chat.n2.log.elect(nodeId('n1'));
    const person = again.connect();
    person.sends('1|ann\n');
    chat.pass(1_000);
    expect(person.read()).toEqual([]);
    again.log.begin();
    chat.settle();
    expect(person.read()).toEqual([expect.stringContaining('ann123')]);
  });
});

describe('a node that is removed from the cluster', () => {
  it('sends its clients on at once, and those that come later', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.says(HELLO);
    chat.n1.service.nodesChanged([{ id: 'n2', client: '127.0.0.1:6667' }]);
    chat.settle();
    expect(client.read()).toEqual(['!nodes|n2 127.0.0.1:6667', '!shutdown|']);
    expect(client.isClosed).toBe(true);
    const late = chat.connect();
    late.sends(`${HELLO}\n`);
    chat.pass(60);
    expect(late.read()).toEqual([
      '!nodes|n2 127.0.0.1:6667',
      expect.stringContaining('does not belong to the cluster'),
    ]);
  });
});
