/*
 * How a message's text is shown to an IRC client without `draft/multiline`.
 *
 * `SimulatedIrcNodes` runs IRC sessions on simulated nodes. A device (`hello|…|device`) numbers its requests,
 * and may send line breaks as `\n`.
 */

import { describe, expect, it } from 'vitest';
import { LITERAL_MARK } from '../../../src/chat/text/literal-mark.ts';
import { newId } from './simulated-irc-client.ts';
import { SimulatedIrcNodes } from './simulated-irc-nodes.ts';

/** Lets ann send requests, in which `LAST` is the newest message. Returns the texts that bob gets. */
async function textsAfter(...lines: readonly string[]): Promise<readonly string[]> {
  const nodes = new SimulatedIrcNodes();
  const ann = nodes.harness.connect();
  ann.send(`hello|${newId()}|1|device`, '#1|1|ann', '#2|create|#tea');
  nodes.signUp('bob', 'join|#tea');
  const bob = await nodes.logIn('bob');

  for (const [at, line] of lines.entries()) ann.send(`#${at + 3}|${line.replace('LAST', `${nodes.last}`)}`);
  await nodes.settle();
  return Array.from(bob.received.matchAll(/ PRIVMSG #tea :(.*)/g), ([, text = '']) => text);
}

describe('a text on IRC', () => {
  it('loses the marks of literal text, and keeps the fences that they mark', async () => {
    const text = String.raw`rm ^*tmp*\n^${'```'}`.replaceAll('^', LITERAL_MARK);
    expect(await textsAfter(`3|#tea|${text}`)).toEqual(['rm *tmp*', '```']);
  });

  it('keeps a word after a fence, unless it names a language', async () => {
    const lines = ['3|#tea|```web-01\\nweb-02\\n```done', '3|#tea|```SQL\\nSELECT\\n```'];
    expect(await textsAfter(...lines)).toEqual(['web-01', 'web-02', 'done', 'SELECT']);
  });

  it('loses an opening fence after the remark of an edit', async () => {
    expect(await textsAfter('3|#tea|soon', 'edit|LAST|```js\\ndone();\\n```')).toEqual([
      'soon',
      '(changed)',
      'done();',
    ]);
  });
});
