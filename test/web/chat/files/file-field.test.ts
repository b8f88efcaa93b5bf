import { describe, expect, it } from 'vitest';
import { pasteFiles } from '../../../../src/web/chat/files/file-field.tsx';

describe('pasteFiles', () => {
  /**
   * Pastes a clipboard with these texts (by MIME type) and file names. Returns the names of the attached
   * files.
   */
  const paste = (texts: Readonly<Record<string, string>>, files: readonly string[]): readonly string[] => {
    const attached: string[] = [];
    const clipboardData = {
      files: files.map((name) => new File([''], name)),
      items: [],
      types: [...Object.keys(texts), ...(files.length > 0 ? ['Files'] : [])],
      getData: (type: string) => texts[type] ?? '',
    };
    const event = { clipboardData, preventDefault: () => undefined } as unknown as ClipboardEvent;
    pasteFiles(event, (pasted) => attached.push(...pasted.map(({ name }) => name)));
    return attached;
  };
  // Columns: title, texts on the clipboard, files on the clipboard, files that get attached.
  it.each([
    ['attaches a screenshot', {}, ['image.png'], ['image.png']],
    [
      'attaches files copied in a file manager, although their names come as text',
      { 'text/plain': 'a.pdf' },
      ['a.pdf', 'b.pdf'],
      ['a.pdf', 'b.pdf'],
    ],
    [
      'attaches a picture copied from a web page',
      { 'text/html': '<img src="x">' },
      ['image.png'],
      ['image.png'],
    ],
    [
      'attaches a picture copied from an office program',
      { 'text/html': '<p><img>', 'text/plain': '\n' },
      ['image.png'],
      ['image.png'],
    ],
    [
      'ignores the picture that comes with spreadsheet cells',
      { 'text/plain': '1\t2', 'text/html': '<table>' },
      ['image.png'],
      [],
    ],
    [
      'ignores the picture that comes with rich text',
      { 'text/plain': 'words', 'text/rtf': '{\\rtf1' },
      ['image.png'],
      [],
    ],
    ['attaches nothing for plain text', { 'text/plain': 'words' }, [], []],
  ] as const)('%s', (_title, texts, files, attached) => {
    expect(paste(texts, files)).toEqual(attached);
  });
});
