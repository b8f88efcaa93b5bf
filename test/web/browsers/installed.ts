import { accessSync, constants, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { chromium, type Browser } from 'playwright-core';
import type { WebKit } from './web-kit.ts';

const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-sandbox',
];
/** The browsers that are installed on this machine; null if there is none. */
export const findChromium = (): string | null =>
  findProgram('chromium', 'chromium-browser', 'google-chrome', 'chrome');

export const findFirefox = (): string | null => findProgram('firefox-esr', 'firefox');

/** A small browser that comes with the libraries of WebKitGTK, and needs a display. */
export function findWebKit(): WebKit | null {
  const [driver, display] = [findProgram('WebKitWebDriver'), findProgram('Xvfb')];
  const browser = libraries()
    .map((folder) => join(folder, 'webkit2gtk-4.1/MiniBrowser'))
    .find(isProgram);
  return driver === null || display === null || browser === undefined ? null : { driver, display, browser };
}

/** It would end the process of the tests at any signal, also at one that a test only pretends. The browser ends without its process. */
const SIGNALS = { handleSIGINT: false, handleSIGTERM: false, handleSIGHUP: false };

/** The limit of `until`. On a busy machine, checking a password can take longer than Playwright's 30 s. */
const TIMEOUT_MS = 120_000;

/** Starts it without a window, with nothing remembered. */
export async function startChromium(file: string): Promise<Browser> {
  const browser = await chromium.launch({ executablePath: file, args: FLAGS, ...SIGNALS });
  const newContext = browser.newContext.bind(browser);
  browser.newContext = async (options) => {
    const context = await newContext(options);
    context.setDefaultTimeout(TIMEOUT_MS);
    return context;
  };
  return browser;
}

function findProgram(...names: readonly string[]): string | null {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return names.flatMap((name) => folders.map((folder) => join(folder, name))).find(isProgram) ?? null;
}

/** `/usr/lib`, and what is below it for this kind of machine, such as `/usr/lib/x86_64-linux-gnu`. */
function libraries(): readonly string[] {
  try {
    const below = readdirSync('/usr/lib').filter((name) => name.endsWith('-linux-gnu'));
    return ['/usr/lib', ...below.map((name) => join('/usr/lib', name))];
  } catch {
    return [];
  }
}

function isProgram(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
