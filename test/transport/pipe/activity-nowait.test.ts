/*
 * A query holds up its connection's later commands. With `nowait`, those that need the index of Activity
 * reply at once while it is not built. Reads of its history file complete only in `history.raw.settle()`, so
 * a request that waited for the index would hang.
 */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { MAX_LINES_BEHIND } from '../../../src/chat/views/activity-index.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness } from './pipe-harness.ts';

/** ben has mentioned ann, and then filled a room that she cannot see with this text. */
function setUp(hiddenText: string) {
  const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
  const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
  const [ann, ben] = [chat.createUser('ann'), chat.createUser('ben')];
  ann.send('create|#tea');
  ben.send('join|#tea', '3|#tea|hello @ann', 'create|#den|invited');
  ben.send(...Array.from({ length: MAX_LINES_BEHIND }, () => `3|#den|${hiddenText}`));
  history.idle(chat.cluster.machine);
  ann.read();
  return { history, chat, ann };
}

describe('nowait before the Activity index is built', () => {
  it.each(['hello', '@ann'])('lets a message pass at once, if hidden lines say "%s"', (hiddenText) => {
    const { history, chat, ann } = setUp(hiddenText);
    expect(ann.send('#a|activity|watch|nowait', '#b|threads|17|nowait', '#c|3|#tea|hi')).toEqual([
      '#a|ok|indexing',
      '#b|ok|indexing',
      expect.stringContaining('state=said'),
      '#c|ok|[sent to #tea]',
    ]);

    history.finish(chat.cluster.machine.conversations().indexActivity());
    const early = ann.send('#d|activity|watch|nowait');
    for (let turn = 0; turn < 10; turn++) {
      history.raw.settle();
      chat.settle();
    }
    expect([...early, ...ann.read()]).toEqual([expect.stringContaining('hello @ann'), '#d|ok|end']);
  });
});
