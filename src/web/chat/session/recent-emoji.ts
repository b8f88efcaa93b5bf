import type { BrowserStorage } from './device-storage.ts';

const EMOJI_KEY = 'conclave.emoji';
const MAX_EMOJI = 16;
const DEFAULT_EMOJI = ['👍', '❤️', '😂', '🎉', '😮', '🙏', '👀', '✅'];

/** The emoji that the user has chosen, the most recent first. */
export class RecentEmoji {
  readonly #storage: BrowserStorage;

  constructor(storage: BrowserStorage) {
    this.#storage = storage;
  }

  get last(): readonly string[] {
    const used = (this.#storage.getItem(EMOJI_KEY) ?? '').split(' ').filter(Boolean);
    return [...new Set([...used, ...DEFAULT_EMOJI])].slice(0, MAX_EMOJI);
  }

  forget(): void {
    this.#storage.removeItem(EMOJI_KEY);
  }

  use(emoji: string): void {
    try {
      this.#storage.setItem(EMOJI_KEY, [...new Set([emoji, ...this.last])].slice(0, MAX_EMOJI).join(' '));
    } catch {
      // The browser's storage is full. This is only a convenience.
    }
  }
}
