/* The last parameter of CHATHISTORY limits the number of messages, or of conversations for TARGETS. */

import { expect, it } from 'vitest';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const EARLY = 'timestamp=1970-01-01T00:00:00Z';
const LATE = 'timestamp=2100-01-01T00:00:00Z';

/** The reply to this command, in a chat with two rooms of three messages. */
function replyTo(command: string): string {
  const harness = new PipeHarness();
  harness.connect().send('1|ann|secret', 'bye');
  const ann = new SimulatedIrcClient(harness);
  const ask = (line: string): void => {
    ann.send(line);
    harness.advance(300);
    for (let turns = 0; turns < 12; turns += 1) ann.turn();
  };
  ann.send('CAP REQ :batch message-tags draft/chathistory');
  ann.logIn('ann');
  for (const room of ['#tea', '#cake']) {
    ask(`JOIN ${room}`);
    for (const text of ['one', 'two', 'three']) ask(`PRIVMSG ${room} :${text}`);
  }
  // The PONG marks where the reply begins.
  ask('PING before');
  ask(command);
  return ann.received.split('before').at(-1)!;
}

it.each([
  [`TARGETS ${LATE} ${EARLY} 0`, 0],
  [`TARGETS ${LATE} ${EARLY} 1`, 1],
  [`TARGETS ${LATE} ${EARLY} 3`, 2],
  [`TARGETS ${EARLY} ${LATE} 0`, 0],
  ['LATEST #tea * 0', 0],
  ['LATEST #tea * 1.5', 1],
  ['LATEST #tea * 2', 2],
])('CHATHISTORY %s returns %i lines', (parameters, count) => {
  const reply = replyTo(`CHATHISTORY ${parameters}`);
  expect(reply).toContain('BATCH -');
  expect(reply.match(/ (PRIVMSG|TARGETS) #/g) ?? []).toHaveLength(count);
});
