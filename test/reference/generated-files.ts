/*
 * The committed files that are generated from declarations in the source. `npm run reference` writes them,
 * and `pages.ci.test.ts` fails while one is stale. A new one needs only an entry in `GENERATED_FILES`.
 */

import { fileURLToPath } from 'node:url';
import { format, resolveConfig } from 'prettier';
import { clusterJsonSchema } from '../../src/config/cluster-schema.ts';
import { commandsPage } from './commands-page.ts';
import { operatorRoutesPage } from './operator-routes-page.ts';
import { settingsPage } from './settings-page.ts';
import { storedFormatsPage } from './stored-formats-page.ts';

interface GeneratedFile {
  /** The path from the root of the repository. */
  readonly name: string;
  readonly url: URL;
  /** Returns the contents that the file should have. */
  readonly generate: () => Promise<string>;
}

/** A file whose text is formatted as `npm run format` would do it. */
function generatedFile(name: string, text: () => string): GeneratedFile {
  const url = new URL(`../../${name}`, import.meta.url);
  const filepath = fileURLToPath(url);
  return {
    name,
    url,
    generate: async () => format(text(), { ...(await resolveConfig(filepath)), filepath }),
  };
}

const NOTICE = '_This page is generated from the source by `npm run reference`. Do not edit it._';

/** Joins the blocks of a Markdown page: its headings, paragraphs and lists. */
const page = (blocks: readonly string[]): string => [NOTICE, ...blocks].join('\n\n');

export const GENERATED_FILES: readonly GeneratedFile[] = [
  generatedFile('cluster.schema.json', () => JSON.stringify(clusterJsonSchema(), null, 2)),
  generatedFile('docs/reference/commands.md', () => page(commandsPage())),
  generatedFile('docs/reference/operator-routes.md', () => page(operatorRoutesPage())),
  generatedFile('docs/reference/settings.md', () => page(settingsPage())),
  generatedFile('docs/reference/stored-formats.md', () => page(storedFormatsPage())),
];
