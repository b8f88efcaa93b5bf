import { expect, it } from 'vitest';
import { parseConversationLine } from '../../../../src/client/server-line.ts';
import { applyChange } from '../../../../src/web/chat/model/history.ts';

it('an open page marks the lines that it loaded before the account was deleted', () => {
  const line = (fields: string) => parseConversationLine(fields.replace('TIME', '2026-01-01T00:00:00.000Z'))!;
  const lines = [
    '1|#hall|Carla|TIME|text|0|old',
    '2|#hall|ann|TIME|text|0|hi',
    '4|#hall|carla|TIME|text|0|new',
  ].map(line);
  const authorsAfter = (kind: string) =>
    applyChange([{ key: 1, lines }], line(`3|#hall|carla|TIME|${kind}|0|`))[0]?.lines.map(({ from }) => from);
  expect(authorsAfter('left+gone')).toEqual(['Carla~', 'ann', 'carla']);
  expect(authorsAfter('left')).toEqual(['Carla', 'ann', 'carla']);
});
