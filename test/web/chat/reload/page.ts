/* One tab with the chat page. Its `Tab`, session and model are real. */

import { h, render } from 'preact';
import { rawLine } from '../../../../src/client/request-lines.ts';
import type { ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import type { ChatSession } from '../../../../src/web/chat/session/chat-session.ts';
import { DeviceStorage, MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Tab } from '../../../../src/web/chat/session/tab.ts';
import { App, Screen } from './screen.ts';

/** The browser's storage for all tabs, and that for this one. */
interface Storages {
  readonly shared: MemoryStorage;
  readonly own: MemoryStorage;
}

export class Page {
  readonly screen = new Screen();
  readonly loadedAtMs = Date.now();
  readonly storages: Storages;
  readonly tab: Tab;
  /** Preact needs a parent, but touches it only to add elements, and these components have none. */
  readonly #root = {} as HTMLElement;

  /** Loads the page in a new browser, or again with the storages of one that was closed. */
  static async load(storages = { shared: new MemoryStorage(), own: new MemoryStorage() }): Promise<Page> {
    return new Page(await Tab.open(storages.shared, storages.own), storages);
  }

  private constructor(tab: Tab, storages: Storages) {
    this.tab = tab;
    this.storages = storages;
    render(h(App, { tab, screen: this.screen }), this.#root);
  }

  get session(): ChatSession {
    return this.tab.session;
  }

  get state(): ChatState {
    return this.session.state.value;
  }

  /** The name of the account that is signed in, or an empty string. */
  get user(): string {
    return this.state.account?.name ?? '';
  }

  /** The name of the open conversation, if there is one. */
  get conversation(): string | null {
    const place = this.screen.place.value;
    return place.kind === 'conversation' ? place.name : null;
  }

  /** Ends the page as closing its tab does, without a goodbye. */
  close(): void {
    render(null, this.#root);

    // A client stops as soon as it tries to save a device that is no longer its own.
    const devices = new DeviceStorage(this.storages.shared, 'another tab');
    for (const { name } of devices.all()) {
      devices.claim(name);
      devices.release(name, Date.now());
    }
    void this.session.request(rawLine('who'));
  }
}
