import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { WebSocket } from 'ws';
import { until, within } from '../../support/until.ts';
import type { BrowserDriver } from './browser-driver.ts';
import { KEYS, keyActions } from './keys.ts';

/** Turns off everything that would contact the internet. */
const PREFERENCES = {
  'app.update.enabled': false,
  'browser.shell.checkDefaultBrowser': false,
  'browser.startup.homepage_override.mstone': 'ignore',
  'datareporting.policy.dataSubmissionEnabled': false,
  'dom.disable_beforeunload': true,
  'extensions.getAddons.cache.enabled': false,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'services.settings.server': 'http://127.0.0.1:9/',
  'toolkit.telemetry.reportingpolicy.firstRun': false,
};

/** Turns off what Firefox does besides showing the page, which takes more processor time than the page. */
const SIDE_WORK = {
  'app.normandy.enabled': false,
  'browser.aboutwelcome.enabled': false,
  'browser.ml.enable': false,
  'browser.newtab.preload': false,
  'browser.newtabpage.enabled': false,
  'browser.preonboarding.enabled': false,
  'browser.startup.page': 0,
  'browser.translations.enable': false,
  'dom.ipc.processPrelaunch.enabled': false,
  'layout.frame_rate': 20,
  'layout.spellcheckDefault': 0,
  'places.history.enabled': false,
  'ui.caretBlinkTime': 0,
  'ui.prefersReducedMotion': 1,
};

interface BidiResponse {
  readonly id?: number;
  readonly type: string;
  readonly result?: Readonly<Record<string, unknown>>;
  readonly message?: string;
}

/** Starts the installed Firefox, and drives it through its built-in WebDriver BiDi server. */
export async function startFirefox(file: string, extraPreferences: object = {}): Promise<BrowserDriver> {
  const profile = mkdtempSync(join(tmpdir(), 'conclave-firefox-'));
  writeFileSync(
    join(profile, 'user.js'),
    Object.entries({ ...PREFERENCES, ...SIDE_WORK, ...extraPreferences })
      .map(([name, value]) => `user_pref(${JSON.stringify(name)}, ${JSON.stringify(value)});\n`)
      .join(''),
  );

  const browser = spawn(file, ['--headless', '--remote-debugging-port=0', '--profile', profile], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: {
      ...process.env,
      // Firefox refuses to run as root in another user's home folder, which is what GitHub's containers have.
      HOME: profile,
      MOZ_CRASHREPORTER_DISABLE: '1',
      MOZ_HEADLESS_WIDTH: '1280',
      MOZ_HEADLESS_HEIGHT: '900',
    },
  });
  const ended = new Promise((resolve) => browser.once('exit', resolve));
  const end = async (): Promise<void> => {
    browser.kill();
    await ended;
    rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
  };

  try {
    const address = await within(
      'Firefox listens',
      new Promise<string>((resolve) => {
        createInterface(browser.stderr).on('line', (line) => {
          const found = /WebDriver BiDi listening on (ws:\S+)/.exec(line)?.[1];
          if (found !== undefined) resolve(`${found}/session`);
        });
      }),
    );
    return createDriver(await BidiConnection.connect(address), end);
  } catch (error) {
    await end();
    throw error;
  }
}

/** A WebDriver BiDi connection. It matches responses to commands by ID. */
class BidiConnection {
  readonly #socket: WebSocket;
  readonly #waiting = new Map<number, (answer: BidiResponse) => void>();
  #lastId = 0;

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.on('message', (data: Buffer) => {
      const answer = JSON.parse(data.toString('utf8')) as BidiResponse;
      this.#waiting.get(answer.id ?? 0)?.(answer);
    });
  }

  static async connect(address: string): Promise<BidiConnection> {
    const socket = new WebSocket(address);
    await new Promise((resolve, reject) => {
      socket.once('open', resolve);
      socket.once('error', reject);
    });
    const remote = new BidiConnection(socket);
    await remote.ask('session.new', { capabilities: {} });
    return remote;
  }

  async ask(method: string, params: object): Promise<Readonly<Record<string, unknown>>> {
    this.#lastId += 1;
    const id = this.#lastId;
    const answer = await within(
      `Firefox responds to ${method}`,
      new Promise<BidiResponse>((resolve) => {
        this.#waiting.set(id, resolve);
        this.#socket.send(JSON.stringify({ id, method, params }));
      }),
    );
    this.#waiting.delete(id);
    if (answer.type === 'error') throw new Error(`${method}: ${answer.message}`);
    return answer.result ?? {};
  }
}

async function createDriver(remote: BidiConnection, end: () => Promise<void>): Promise<BrowserDriver> {
  const context = await until('there is a tab', async () => {
    const { contexts } = await remote.ask('browsingContext.getTree', {});
    return (contexts as readonly { readonly context: string }[])[0]?.context;
  });

  const call = async (code: string, argument: unknown): Promise<Readonly<Record<string, unknown>>> => {
    const { type, result, exceptionDetails } = await remote.ask('script.callFunction', {
      // Pass values as JSON text, to avoid BiDi's own serialization format.
      functionDeclaration: `async (text) => JSON.stringify(await (${code})(JSON.parse(text)) ?? null)`,
      arguments: [{ type: 'string', value: JSON.stringify(argument) }],
      target: { context },
      awaitPromise: true,
    });
    if (type === 'exception') throw new Error((exceptionDetails as { readonly text: string }).text);
    return result as Readonly<Record<string, unknown>>;
  };

  const element = async (selector: string): Promise<object> => {
    const { nodes } = await remote.ask('browsingContext.locateNodes', {
      context,
      locator: { type: 'css', value: selector },
      maxNodeCount: 1,
    });
    const [node] = nodes as readonly { readonly sharedId: string }[];
    if (node === undefined) throw new Error(`There is no ${selector}.`);

    return { sharedId: node.sharedId };
  };
  const type = async (text: string): Promise<void> => {
    await remote.ask('input.performActions', { context, actions: keyActions(text) });
  };
  return {
    open: async (url) =>
      void (await remote.ask('browsingContext.navigate', { context, url, wait: 'complete' })),
    run: async (act, argument) => JSON.parse(String((await call(String(act), argument))['value'])) as never,
    click: async (selector) => {
      // Unlike the other drivers, BiDi does not scroll to the element.
      await call(
        `(wanted) => document.querySelector(wanted)?.scrollIntoView({ block: 'nearest' })`,
        selector,
      );

      const origin = { type: 'element', element: await element(selector) };
      const actions = [
        { type: 'pointerMove', x: 0, y: 0, origin },
        { type: 'pointerDown', button: 0 },
        { type: 'pointerUp', button: 0 },
      ];
      await remote.ask('input.performActions', {
        context,
        actions: [{ type: 'pointer', id: 'mouse', parameters: { pointerType: 'mouse' }, actions }],
      });
    },
    type,
    press: (key) => type(KEYS[key]),
    chooseFile: async (selector, file) =>
      void (await remote.ask('input.setFiles', { context, element: await element(selector), files: [file] })),
    close: end,
  };
}
