/* Checks the links and a few conventions of the Markdown documentation. */

import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const pages = ['.', 'docs', 'docs/guides', 'docs/reference'].flatMap((folder) =>
  readdirSync(join(ROOT, folder))
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(ROOT, folder, name)),
);
const INDEX = join(ROOT, 'docs/README.md');
const manual = pages.filter((page) => relative(ROOT, page).startsWith('docs/') && page !== INDEX);

/**
 * The text of a page, without code blocks and without brackets in inline code, which could look like links.
 */
const textOf = (page: string): string =>
  readFileSync(page, 'utf8')
    .replaceAll(/^```[^]*?^```/gm, '')
    .replaceAll(/`[^`\n]+`/g, (code) => code.replaceAll(/[[\]()]/g, ''));

/** The anchors that GitHub generates for the headings of a page. */
const anchorsOf = (page: string): readonly string[] =>
  Array.from(textOf(page).matchAll(/^#{1,6} (.*)$/gm), ([, heading = '']) =>
    heading
      .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  );

it('every relative link in the docs points to an existing file and heading', () => {
  const broken = pages.flatMap((page) =>
    Array.from(textOf(page).matchAll(/\]\(([^)\s]+)\)/g), ([, link = '']) => link)
      .filter((link) => !/^[a-z]+:/.test(link))
      .filter((link) => {
        const [path = '', anchor] = link.split('#');
        const target = path === '' ? page : join(dirname(page), path);
        if (!existsSync(target)) return true;
        return anchor !== undefined && target.endsWith('.md') && !anchorsOf(target).includes(anchor);
      })
      .map((link) => `${relative(ROOT, page)}: ${link}`),
  );
  expect(broken).toEqual([]);
});

it('docs/README.md lists every page of the manual', () => {
  const paths = manual.map((page) => relative(dirname(INDEX), page));
  expect(paths.filter((path) => !textOf(INDEX).includes(`](${path})`))).toEqual([]);
});

it('every page and heading that a message, comment, alert or package names exists', () => {
  const files = ['.ci', 'bench', 'bin', 'deploy', 'examples', 'monitoring', 'src']
    .flatMap((folder) => readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && !/\.(tar|tgz)$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    // This file cites the manuals of identity providers.
    .filter((file) => basename(file) !== 'provider-differences.ts');
  const mentions = files.flatMap(
    (file) => readFileSync(file, 'utf8').match(/docs\/[\w/-]+\.md(#[\w-]+)?/g) ?? [],
  );
  expect(mentions).not.toEqual([]);

  const broken = mentions.filter((mention) => {
    const [path = '', anchor] = mention.split('#');
    const page = join(ROOT, path);
    return !existsSync(page) || (anchor !== undefined && !anchorsOf(page).includes(anchor));
  });
  expect(broken).toEqual([]);
});

it('no page runs npx conclave without --no, which could download an unrelated package', () => {
  const unsafe = pages
    .filter((page) => !page.endsWith('CHANGELOG.md'))
    .filter((page) => /npx conclave\b/.test(readFileSync(page, 'utf8')));
  expect(unsafe.map((page) => relative(ROOT, page))).toEqual([]);
});

it('each page of the manual is named after its title', () => {
  const misnamed = manual.filter((page) => anchorsOf(page)[0] !== basename(page, '.md'));
  expect(misnamed.map((page) => relative(ROOT, page))).toEqual([]);
});

it('each repair with steps in docs/guides/troubleshooting.md ends with how to tell that it is over', () => {
  const [, ...sections] = readFileSync(join(ROOT, 'docs/guides/troubleshooting.md'), 'utf8').split(/^## /m);
  const repairs = sections.filter((section) => /^1\. /m.test(section));
  expect(repairs).not.toEqual([]);

  const withoutEnding = repairs
    .filter((section) => !section.trimEnd().split('\n').at(-1)?.startsWith('**It is over** when'))
    .map((section) => section.split('\n')[0]);
  expect(withoutEnding).toEqual([]);
});

it('every command in the docs that moves a folder aside has the time in its new name', () => {
  // If the name exists from an earlier time, `mv` puts the folder inside it.
  const moves = pages.flatMap(
    (page) => readFileSync(page, 'utf8').match(/\bmv (?:\S+ )?(\S+) \1\..*/g) ?? [],
  );
  expect(moves).not.toEqual([]);
  expect(moves.filter((move) => !move.includes('-$(date +%F-%H%M%S)'))).toEqual([]);
});
