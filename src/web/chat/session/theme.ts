import { browserStorage } from './device-storage.ts';

/** The page's colour theme, which is stored in the browser. Empty to follow the operating system. */
export type Theme = 'light' | 'dark' | '';

const THEME_KEY = 'conclave.theme';

export const chosenTheme = (): Theme => (browserStorage('localStorage').getItem(THEME_KEY) ?? '') as Theme;

function applyTheme(theme: Theme): void {
  document.documentElement.dataset['theme'] = theme;
}

/** Applies this browser's theme, now and whenever another tab changes it. */
export function followTheme(): void {
  applyTheme(chosenTheme());
  addEventListener('storage', ({ key }) => key === THEME_KEY && applyTheme(chosenTheme()));
}

export function chooseTheme(theme: Theme): void {
  applyTheme(theme);
  browserStorage('localStorage').setItem(THEME_KEY, theme);
}
