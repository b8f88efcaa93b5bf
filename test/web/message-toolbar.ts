import type { Locator } from 'playwright-core';
import { until } from '../support/until.ts';

/**
 * Clicks a button in a message's toolbar, which exists only while the mouse is over the message. A late reply
 * or a scroll by the page may move the message away, so this hovers again whenever the toolbar has gone.
 */
export async function clickTool(
  message: Locator,
  name: 'React' | 'Reply' | 'More',
  options: { readonly trial?: boolean } = {},
): Promise<void> {
  await until(`${name} is clicked`, async () => {
    await message.hover();
    // A handle fails once its element is removed. A locator would wait for another, which never comes.
    const [button] = await message.locator('.tools').getByRole('button', { name }).elementHandles();
    if (button === undefined) return false;

    try {
      await button.click(options);
      return true;
    } catch (error) {
      if (String(error).includes('not attached to the DOM')) return false;
      throw error;
    }
  });
}
