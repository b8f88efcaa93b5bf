/* Checks the links and a few conventions of the Markdown documentation. */

import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const pages = ['.', 'docs', 'docs/guides', 'docs/reference', 'deploy'].flatMap((folder) =>
  readdirSync(join(ROOT, folder))
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(ROOT, folder, name)),
);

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

it('no page runs npx conclave without --no, which could download an unrelated package', () => {
  const unsafe = pages
    .filter((page) => !page.endsWith('CHANGELOG.md'))
    .filter((page) => /npx conclave\b/.test(readFileSync(page, 'utf8')));
  expect(unsafe.map((page) => relative(ROOT, page))).toEqual([]);
});

it('each page of the manual is named after its title', () => {
  const misnamed = pages
    .filter((page) => relative(ROOT, page).startsWith('docs/'))
    .filter((page) => anchorsOf(page)[0] !== basename(page, '.md'));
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
