import type { ChatCommand } from '../../src/chat/commands/index.ts';
import { plainText } from '../../src/chat/bytes/byte-writer.ts';

/**
 * Converts the texts of a decoded command from bytes to strings, so that tests can compare commands. `bring`
 * is the stored kind of an import.
 */
export const plainly = (command: ChatCommand | null): ChatCommand | null => {
  if (command === null) return null;
  const { body } = command;
  if (body.kind === 'files') {
    const parts = body.parts.map((part) => ({ ...part, text: plainText(part.text) }));
    return { ...command, body: { ...body, parts } };
  }
  if (body.kind === 'post' && body.parts !== undefined) {
    const parts = body.parts.map((part) => ({ ...part, text: plainText(part.text) }));
    return { ...command, body: { ...body, text: plainText(body.text), parts } };
  }
  if (body.kind !== 'bring')
    return 'text' in body ? { ...command, body: { ...body, text: plainText(body.text) } } : command;
  const lines = body.lines.map((line) => ({ ...line, text: plainText(line.text) }));
  return { ...command, body: { ...body, lines } };
};
