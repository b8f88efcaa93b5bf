import { browserStorage } from './device-storage.ts';

/** Empty to follow the operating system. */
export type Theme = 'light' | 'dark' | '';

const CHOSEN = 'conclave.theme';

export const chosenTheme = (): Theme => (browserStorage('localStorage').getItem(CHOSEN) ?? '') as Theme;

function show(theme: Theme): void {
  document.documentElement.dataset['theme'] = theme;
}

/** Applies this browser's theme, now and whenever another tab changes it. */
export function followTheme(): void {
  show(chosenTheme());
  addEventListener('storage', ({ key }) => key === CHOSEN && show(chosenTheme()));
}

export function chooseTheme(theme: Theme): void {
  show(theme);
  browserStorage('localStorage').setItem(CHOSEN, theme);
}
