import type { Locator } from 'playwright-core';

/** A user pastes a text that is longer, or that has line breaks. */
const MAX_TYPED = 60;

/**
 * Replaces a field's text with real key presses. Playwright's `fill` selects the field again, and so hides
 * that it has lost its caret. It suits only fields for dates and times.
 */
export async function typeInto(field: Locator, text: string): Promise<void> {
  const { keyboard } = field.page();
  const { isReady, isEmpty } = await field.evaluate((it: HTMLInputElement) => ({
    isReady: it === document.activeElement && !it.readOnly,
    isEmpty: it.value === '',
  }));

  // A user types at once into a field that has the focus.
  if (!isReady) await field.clear();
  else if (!isEmpty) for (const key of ['ControlOrMeta+a', 'Backspace']) await keyboard.press(key);

  if (text.length > MAX_TYPED || text.includes('\n')) await keyboard.insertText(text);
  else await keyboard.type(text);
}
