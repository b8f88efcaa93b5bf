import type { ChatCommand } from '../../src/chat/commands/index.ts';
import { plainText } from '../../src/chat/bytes/byte-writer.ts';

/** A decoded command with its texts as strings. */
export const plainly = (it: ChatCommand | null): ChatCommand | null => {
  if (it === null) return null;
  const { body } = it;
  if (body.kind === 'files') {
    const parts = body.parts.map((part) => ({ ...part, text: plainText(part.text) }));
    return { ...it, body: { ...body, parts } };
  }
  if (body.kind !== 'bring')
    return 'text' in body ? { ...it, body: { ...body, text: plainText(body.text) } } : it;
  const lines = body.lines.map((line) => ({ ...line, text: plainText(line.text) }));
  return { ...it, body: { ...body, lines } };
};
