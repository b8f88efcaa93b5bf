import { describe, expect, it } from 'vitest';
import { linkOver } from '../../../../src/web/chat/composer/text-editing.ts';

describe('pasting a URL over a selection (linkOver)', () => {
  /**
   * In `marked`, « and » enclose the selection. Returns the link that replaces it, or null for an ordinary
   * paste.
   */
  const paste = (marked: string, url = 'https://example.com/a'): string | null =>
    linkOver(marked.replaceAll(/[«»]/g, ''), marked.indexOf('«'), marked.indexOf('»') - 1, url);

  it('turns the selected words into a link', () => {
    expect(paste('see «the plan »now')).toBe('[the plan](https://example.com/a) ');
    expect(paste('«$&»', 'https://example.com/a_(b)\n')).toBe('[$&](https://example.com/a_%28b%29)');
  });

  it.each(['a «» b', '`a «b»`', '«https://old.example»', '[«a»](https://old.example)', '«a\nb»', '«a] b»'])(
    'makes no link in %j',
    (marked) => expect(paste(marked)).toBeNull(),
  );

  it('makes no link unless the pasted text is exactly one web URL', () => {
    expect(paste('«a»', 'see https://example.com')).toBeNull();
    expect(paste('«a»', 'javascript:alert(1)')).toBeNull();
  });
});
