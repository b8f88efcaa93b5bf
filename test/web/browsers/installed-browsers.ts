import { accessSync, constants, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { chromium, type Browser } from 'playwright-core';
import type { WebKit } from './web-kit.ts';

/**
 * Even without a screen, Chromium renders parts of its own window, such as the address bar's popup, as web
 * pages. It does so for each new context, which takes almost a third of the processor time of a test.
 */
const OWN_PAGES = [
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'WebUIOmniboxFullPopup',
  'InitialWebUI',
  'PreloadTopChromeWebUI',
  'SpareRendererForSitePerProcess',
];

/** Playwright disables these features. Chromium reads only the last such flag, so ours must repeat them. */
const DISABLED_BY_PLAYWRIGHT = [
  'AimEnabled',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable',
  'HttpsUpgrades',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PaintHolding',
  'PreconnectToSearch',
  'ThirdPartyStoragePartitioning',
];

const FLAGS = [
  `--disable-features=${[...OWN_PAGES, ...DISABLED_BY_PLAYWRIGHT].join(',')}`,
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-sandbox',
  // Gives nodes hosts of their own. Unlike loopback, these are not secure contexts over plain HTTP.
  '--host-resolver-rules=MAP *.test 127.0.0.1',
];

/** The path of the installed browser, or null if there is none. */
export const findChromium = (): string | null =>
  findProgram('chromium', 'chromium-browser', 'google-chrome', 'chrome');

export const findFirefox = (): string | null => findProgram('firefox-esr', 'firefox');

/**
 * Finds WebKitGTK's MiniBrowser, its WebDriver server and a virtual display. Returns null if one is missing.
 */
export function findWebKit(): WebKit | null {
  const [driver, display] = [findProgram('WebKitWebDriver'), findProgram('Xvfb')];
  const browser = libraryFolders()
    .map((folder) => join(folder, 'webkit2gtk-4.1/MiniBrowser'))
    .find(isProgram);
  return driver === null || display === null || browser === undefined ? null : { driver, display, browser };
}

/**
 * Playwright's signal handlers would end the test process, even on a signal that a test only simulates. The
 * browser exits with its parent anyway.
 */
const SIGNALS = { handleSIGINT: false, handleSIGTERM: false, handleSIGHUP: false };

/**
 * The same timeout as `until`. On a busy machine, checking a password can take longer than Playwright's 30 s.
 */
const TIMEOUT_MS = 120_000;

/** Starts a headless Chromium with an empty profile. */
export async function startChromium(): Promise<Browser> {
  const file = findChromium();
  if (file === null) throw new Error('Chromium is not on the PATH. Install the package chromium.');

  const browser = await chromium.launch({ executablePath: file, args: FLAGS, ...SIGNALS });
  const newContext = browser.newContext.bind(browser);
  browser.newContext = async (options) => {
    // Nothing eases in, so that no test measures a position or a contrast halfway, or waits for the end.
    const context = await newContext({ reducedMotion: 'reduce', ...options });
    context.setDefaultTimeout(TIMEOUT_MS);

    // The page's text for a lost connection would otherwise depend on whether the machine has a network.
    await context.addInitScript(() => void Object.defineProperty(navigator, 'onLine', { value: true }));
    return context;
  };
  return browser;
}

function findProgram(...names: readonly string[]): string | null {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return names.flatMap((name) => folders.map((folder) => join(folder, name))).find(isProgram) ?? null;
}

/** `/usr/lib` and its subfolders for an architecture, such as `/usr/lib/x86_64-linux-gnu`. */
function libraryFolders(): readonly string[] {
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
