/* The chat page in a Chromium that runs on a host of a private network. */

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { vi } from 'vitest';
import { SerialQueue } from '../../../src/uploads/serial-queue.ts';
import type { Host } from '../../support/private-network.ts';
import { until } from '../../support/until.ts';
import { findChromium, startChromium } from '../browsers/installed-browsers.ts';
import { typeInto } from '../typing.ts';
import { HOST_NAME } from './certificates.ts';
import { PROXY_ADDRESS } from './machine.ts';

export const PASSWORD = 'plum harbour 7';

/**
 * Starts Chromium on this host, through a script in `folder` that comes first on the PATH.
 * @param keyHash identifies the only certificate that Chromium accepts. With null, it accepts any.
 */
export async function startChromiumOn(host: Host, folder: string, keyHash: string | null): Promise<Browser> {
  const trust = `--ignore-certificate-errors${keyHash === null ? '' : `-spki-list=${keyHash}`}`;
  const flags = `${trust} '--host-resolver-rules=MAP ${HOST_NAME} ${PROXY_ADDRESS}'`;
  const script = `#!/bin/sh\nexec nsenter --net --target=${host.pid} '${findChromium()}' "$@" ${flags}\n`;
  writeFileSync(join(folder, 'chromium'), script, { mode: 0o755 });

  vi.stubEnv('PATH', folder + delimiter + process.env['PATH']);
  return startChromium().finally(() => vi.unstubAllEnvs());
}

/** A signed-in user who has #ops open. */
export class OfficePage {
  readonly page: Page;
  /** The node that last agreed to send beats, which is the page's node also behind a proxy. */
  node = '';
  /** How many WebSockets the page has opened, including its probes. */
  socketCount = 0;
  /** The user does one thing at a time. */
  readonly #hands = new SerialQueue();

  private constructor(page: Page) {
    this.page = page;
    page.on('websocket', (socket) => {
      this.socketCount += 1;
      socket.on('framereceived', ({ payload }) => {
        this.node = /^!beats\|ok\|(\w+)/m.exec(String(payload))?.[1] ?? this.node;
      });
    });
  }

  static async signIn(browser: Browser, url: string, name: string): Promise<OfficePage> {
    const user = new OfficePage(await (await browser.newContext()).newPage());
    const { page } = user;
    await page.goto(`${url}/#${encodeURIComponent('#ops')}`);

    await page.getByRole('button', { name: 'Sign in' }).first().click();
    await typeInto(page.getByLabel('Name'), name);
    await typeInto(page.getByLabel('Password'), PASSWORD);
    await page.getByRole('button', { name: 'Sign in' }).last().click();
    await user.composer.waitFor();
    return user;
  }

  get composer(): Locator {
    return this.page.getByRole('textbox', { name: /^Message to/ });
  }

  get banner(): Locator {
    return this.page.locator('.link-line');
  }

  async reload(): Promise<void> {
    await this.page.reload({ waitUntil: 'commit' });
    this.node = '';
    await until('the page is connected', () => this.node !== '');
    await this.composer.waitFor();
  }

  /** A page opens at its first unread message, and does not render messages that are far below that. */
  async scrollToEnd(): Promise<void> {
    await this.page.evaluate(() => document.querySelector<HTMLElement>('.to-end')?.click());
  }

  send(text: string): Promise<void> {
    return this.#hands.run(async () => {
      await typeInto(this.composer, text);
      await this.page.keyboard.press('Enter');
    });
  }

  /** Sends a small file, without a caption. */
  upload(name: string): Promise<void> {
    const file = { name, mimeType: 'application/zip', buffer: randomBytes(200_000) };
    return this.#hands.run(async () => {
      await this.page.locator('.composer [type=file]').first().setInputFiles(file);
      await this.composer.press('Enter');
    });
  }

  /** How many stored messages have a file of this name. */
  countOfFile(name: string): Promise<number> {
    return this.page.locator(`.message[data-id]:not(:has(.sending)) a[href*="/${name}"]`).count();
  }

  /** How often the page shows this text as a message that the cluster has stored. */
  countOf(text: string): Promise<number> {
    return this.page.locator('.message').evaluateAll((rows, wanted) => {
      const stored = rows.filter((row) => row.matches('[data-id]:not(:has(.sending))'));
      return stored.filter((row) => row.querySelector('.text')?.textContent === wanted).length;
    }, text);
  }
}
