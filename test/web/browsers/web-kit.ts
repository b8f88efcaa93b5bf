import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { until, within } from '../../support/until.ts';
import type { BrowserDriver } from './browser-driver.ts';
import { KEYS, keyActions } from './keys.ts';

/** The JSON key of an element reference (W3C WebDriver, "Elements"). */
const ELEMENT = 'element-6066-11e4-a52e-4f735466cecf';

const ENVIRONMENT = {
  GDK_BACKEND: 'x11',
  LIBGL_ALWAYS_SOFTWARE: '1',
  // Painting through an emulated graphics card takes much more processor time.
  WEBKIT_SKIA_ENABLE_CPU_RENDERING: '1',
  // A page of a test ends before the optimizing compilers have paid off.
  JSC_useDFGJIT: '0',
};

/** The paths of the programs that are needed to run WebKitGTK's MiniBrowser. */
export interface WebKit {
  readonly driver: string;
  readonly browser: string;
  /** Xvfb, the virtual display server. */
  readonly display: string;
}

/** A WebKit browser that is driven by WebDriver, without a library. */
export class WebKitBrowser {
  readonly #processes: readonly ChildProcess[];
  readonly #session: string;

  private constructor(processes: readonly ChildProcess[], session: string) {
    this.#processes = processes;
    this.#session = session;
  }

  static async start({ driver, browser, display }: WebKit, port: number): Promise<WebKitBrowser> {
    // Xvfb picks a free display, and writes its number to file descriptor 3.
    const screen = spawn(display, ['-displayfd', '3', '-screen', '0', '1280x900x24', '-nolisten', 'tcp'], {
      stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
    });
    const number = await within(
      'there is a display',
      new Promise<string>((resolve) => {
        createInterface(screen.stdio[3] as NodeJS.ReadableStream).once('line', resolve);
      }),
    );

    const service = spawn(driver, [`--port=${port}`], {
      stdio: 'ignore',
      env: { ...process.env, DISPLAY: `:${number}`, ...ENVIRONMENT },
    });
    const address = `http://127.0.0.1:${port}`;

    try {
      await until('WebKitWebDriver answers', async () => {
        try {
          return (await fetch(`${address}/status`)).ok;
        } catch {
          return false;
        }
      });
      const capabilities = {
        alwaysMatch: { 'webkitgtk:browserOptions': { binary: browser, args: ['--automation'] } },
      };
      const { sessionId } = (await request(`${address}/session`, { capabilities })) as {
        readonly sessionId: string;
      };
      return new WebKitBrowser([service, screen], `${address}/session/${sessionId}`);
    } catch (error) {
      for (const child of [service, screen]) child.kill();
      throw error;
    }
  }

  get driver(): BrowserDriver {
    const command = (path: string, body?: object): Promise<unknown> =>
      request(`${this.#session}/${path}`, body);
    const element = async (selector: string): Promise<string> => {
      const found = await command('element', { using: 'css selector', value: selector });
      return (found as Readonly<Record<string, string>>)[ELEMENT] ?? '';
    };
    const type = async (text: string): Promise<void> => {
      await command('actions', { actions: keyActions(text) });
    };
    return {
      open: async (url) => void (await command('url', { url })),
      run: async (act, argument) =>
        (await command('execute/async', {
          script: `const done = arguments[1]; Promise.resolve((${String(act)})(arguments[0])).then(done);`,
          args: [argument],
        })) as never,
      click: async (selector) => void (await command(`element/${await element(selector)}/click`, {})),
      type,
      press: (key) => type(KEYS[key]),
      chooseFile: async (selector, file) =>
        void (await command(`element/${await element(selector)}/value`, { text: file })),
      close: () => this.#end(),
    };
  }

  async #end(): Promise<void> {
    await fetch(this.#session, { method: 'DELETE' }).catch(() => undefined);
    for (const child of this.#processes) child.kill();
  }
}

async function request(url: string, body?: object): Promise<unknown> {
  const response = await fetch(url, body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) });
  const { value } = (await response.json()) as { readonly value: unknown };
  if (!response.ok) throw new Error(`${url}: ${JSON.stringify(value)}`);
  return value;
}
