/*
 * Checks that a text that is cut can be read in full. With a mouse, a tooltip is enough. Otherwise the text
 * must be in one of the places below, from which the check takes the way to the full text.
 */

import type { Locator, Page } from 'playwright-core';
import { openHeaderMenu } from '../conversation-menu.ts';
import { untilLoaded } from './tour-stops.ts';
import type { Device } from './visit.ts';

/** Excerpts of messages and files, which lead to the whole. */
const EXCERPTS =
  '.person .preview, .activity :is(.preview, .quote), .snippet, .quote *, .code-block, .code-block *';

type Action = (cut: Locator, page: Page) => Promise<unknown>;

const tap: Action = (cut) => cut.click();
const headerMenu: Action = (_, page) => openHeaderMenu(page);
const details: Action = (_, page) => page.getByRole('button', { name: 'Details' }).click();

/** For each kind of place, what a user does to read its text in full. The first match counts. */
const WAYS: Readonly<Record<string, readonly Action[]>> = {
  // Android reports a long press as `contextmenu`.
  '.sidebar [data-name] .name': [(cut) => cut.dispatchEvent('contextmenu')],
  '.sidebar .invitations *': [tap],
  '.fold bdi': [(cut) => cut.locator('xpath=ancestor::div[1]/button').click()],
  '.destinations .name': [tap, headerMenu],
  '[data-conversation] > header .who > *': [headerMenu, details],
  '.thread .who > *': [(_, page) => page.locator('.thread .close').click(), headerMenu],
  '.author-status > *': [(cut) => cut.locator('xpath=ancestor::p/button').click()],
  '.dialog > header h2': [(_, page) => page.getByRole('tab', { name: 'People' }).click()],
};

/** What stands between the names and sentences of one text, such as "#design · to Ann (ann2)". */
const SEPARATORS = /,? and |, |(?:^| · )to | · |^Online|^Offline[^·]*|[()]|\p{Bidi_Control}/u;

interface Cut {
  /** The element's position among all of the document. */
  readonly index: number;
  /** A key of `WAYS`, or else a description of the element. */
  readonly place: string;
  readonly texts: readonly string[];
  readonly tooltip: string;
}

/** Returns what is cut in the open dialog, or else on the page, and all the text there that is not. */
const readTexts = (page: Page): Promise<{ cuts: readonly Cut[]; whole: string }> =>
  page.evaluate(
    ({ places, excerpts }) => {
      const layer = [...document.querySelectorAll('.app, dialog[open]')].at(-1)!;
      const all = [...document.querySelectorAll('*')];
      const isVisible = (it: Element): boolean => it.checkVisibility({ visibilityProperty: true });
      const isCut = (it: Element): boolean => {
        const { overflowX, overflowY, clipPath } = getComputedStyle(it);
        const isOnlyForReaders = clipPath === 'inset(50%)';
        if (isOnlyForReaders) return false;

        return (
          (/hidden|clip/.test(overflowX) && it.scrollWidth > it.clientWidth) ||
          (/hidden|clip/.test(overflowY) && it.scrollHeight > it.clientHeight + 2)
        );
      };
      const boxes = [...layer.querySelectorAll(':not(.avatar, input, textarea, select)')];
      const cut = boxes.filter((it) => isVisible(it) && isCut(it));

      const textsIn = (root: Element, except: readonly Element[] = []): string[] => {
        const texts: string[] = [];
        const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
        while (walker.nextNode()) {
          const parent = walker.currentNode.parentElement!;
          const isShown = isVisible(parent) && parent.closest('.for-readers') === null;
          if (isShown && !except.some((it) => it.contains(parent))) texts.push(walker.currentNode.nodeValue!);
        }
        return texts;
      };
      const describe = (it: Element): string => [it.localName, ...it.classList].join('.');

      const cuts = cut
        .filter((it) => !it.matches(excerpts))
        .map((it) => ({
          index: all.indexOf(it),
          place:
            places.find((place) => it.matches(place)) ?? `${describe(it.parentElement!)} ${describe(it)}`,
          texts: textsIn(it),
          tooltip: it.closest('[title]')?.getAttribute('title') ?? '',
        }));
      return { cuts, whole: textsIn(layer, cut).join('') };
    },
    { places: Object.keys(WAYS), excerpts: EXCERPTS },
  );

const lacking = ({ texts }: Cut, text: string): readonly string[] =>
  texts
    .flatMap((it) => it.split(SEPARATORS))
    .map((part) => part.trim())
    .filter((part) => !text.includes(part));
const lengthOf = ({ texts }: Cut): number => texts.join().length;

/**
 * Tries the longest cut text of each place.
 * @param tried the places and texts that earlier stops have tried. This adds to it.
 * @param comeBack returns to the stop, after a way has led elsewhere.
 */
export async function cutNameFaults(
  page: Page,
  device: Device,
  tried: Set<string>,
  comeBack: () => Promise<void>,
): Promise<readonly string[]> {
  const faults: string[] = [];
  const placesDone = new Set<string>();
  for (;;) {
    const { cuts, whole } = await readTexts(page);
    const [cut] = cuts
      .filter((it) => !placesDone.has(it.place) && lacking(it, whole).length > 0)
      .filter((it) => device === 'phone' || lacking(it, it.tooltip).length > 0)
      .sort((a, b) => lengthOf(b) - lengthOf(a));
    if (cut === undefined) return faults;

    placesDone.add(cut.place);
    const label = `"${cut.texts.join(' ').slice(0, 80)}" in ${cut.place}`;
    if (tried.has(label)) continue;
    tried.add(label);

    const way = WAYS[cut.place];
    if (way === undefined) {
      faults.push(`${label} is cut, and has no way to the full text`);
      continue;
    }

    let seen = whole;
    for (const action of way) {
      await action(page.locator('*').nth(cut.index), page);
      await page.evaluate(() => new Promise(requestAnimationFrame));
      await untilLoaded(page);
      seen += (await readTexts(page)).whole;
    }
    const [missing] = lacking(cut, seen);
    if (missing !== undefined) faults.push(`${label} is cut, and its way does not show "${missing}"`);
    await comeBack();
  }
}
