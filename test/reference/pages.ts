/* The pages of docs/reference that are generated from declarations. `npm run reference` writes them. */

import { fileURLToPath } from 'node:url';
import { format } from 'prettier';
import { commandsPage } from './commands-page.ts';
import { operatorRoutesPage } from './operator-routes-page.ts';
import { settingsPage } from './settings-page.ts';

/** For each file, the function that returns its blocks: headings, paragraphs and lists. */
export const PAGES = {
  'commands.md': commandsPage,
  'operator-routes.md': operatorRoutesPage,
  'settings.md': settingsPage,
};

export type PageName = keyof typeof PAGES;

const NOTICE = '_This page is generated from the source by `npm run reference`. Do not edit it._';

export const pagePath = (name: PageName): string =>
  fileURLToPath(new URL(`../../docs/reference/${name}`, import.meta.url));

export const generatePage = (name: PageName): Promise<string> =>
  format([NOTICE, ...PAGES[name]()].join('\n\n'), { parser: 'markdown' });
