/* Writes the license notices of bundled packages, as `packagesOf` returns them. */
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * The copyright lines of packages that declare the MIT license, but are published without its text. Each
 * names the holders in the license of the package's repository, or else its author.
 */
const MIT_COPYRIGHTS = new Map([
  [
    '@zxcvbn-ts/language-common',
    'Copyright (c) 2012-2016 Dan Wheeler and Dropbox, Inc.\nCopyright (c) 2021 @zxcvbn-ts',
  ],
  ['abstract-logging', 'Copyright (c) James Sumners'],
  ['http_ece', 'Copyright (c) 2015 Martin Thomson'],
]);

const LICENSE_FILE = /^(licen[cs]e|copying)/i;
const NOTICE_FILE = /^(notice|third.?party)/i;
const CODE_FILE = /\.([cm]?[jt]s|css|map)$/;
/** A block comment or a run of line comments, with no code before it on its line. */
const COMMENT = /^[ \t]*\/\*[^]*?\*\/|(?:^[ \t]*\/\/.*\r?\n)+/gm;
const LEGAL_WORDS = /copyright|\blicen[cs]ed?\b/i;
const SEPARATOR = `\n\n${'-'.repeat(72)}\n\n`;

/**
 * Lists the packages with their versions, followed by the notices of each.
 * @throws if a package has no license text.
 */
export function licenseList(packages) {
  const titleOf = ({ name, version, license }) => `${name} ${version} (${license})`;
  const index = packages.map((each) => `  ${titleOf(each)}`).join('\n');

  const sections = packages.map((each) =>
    [
      titleOf(each),
      ...licenseTexts(each),
      ...textsIn(each.folder, NOTICE_FILE),
      ...subfolderNotices(each),
      ...legalComments(each),
    ].join('\n\n'),
  );

  return Buffer.from(`${[`Conclave contains these packages:\n\n${index}`, ...sections].join(SEPARATOR)}\n`);
}

function licenseTexts({ name, license, folder }) {
  const texts = textsIn(folder, LICENSE_FILE);
  if (texts.length > 0) return texts;

  if (license !== 'MIT' || !MIT_COPYRIGHTS.has(name))
    throw new Error(`${name} has no text for its license (${license}). Add it to bin/build/licenses.js.`);

  const terms = readFileSync(new URL('mit-terms.txt', import.meta.url), 'utf8');
  return [MIT_COPYRIGHTS.get(name), terms.trim()];
}

/** The notices in the folders above each bundled file. For example, undici's `lib/web/fetch` has its own. */
function subfolderNotices({ folder, files }) {
  const subfolders = new Set();
  for (const file of files)
    for (let parent = dirname(file); parent !== '.'; parent = dirname(parent)) subfolders.add(parent);

  return [...subfolders].flatMap((subfolder) =>
    [LICENSE_FILE, NOTICE_FILE]
      .flatMap((pattern) => textsIn(join(folder, subfolder), pattern))
      .map((text) => `For ${subfolder}:\n\n${text}`),
  );
}

/** The comments about copyright, which bundling removes. Borrowed code may have no other notice. */
function legalComments({ folder, files }) {
  const comments = [...files]
    .filter((file) => CODE_FILE.test(file))
    .flatMap((file) => readFileSync(join(folder, file), 'utf8').match(COMMENT) ?? []);

  return new Set(comments.filter((comment) => LEGAL_WORDS.test(comment)).map((comment) => comment.trim()));
}

/** Reads the documents of a folder whose names match, and leaves out empty ones. */
function textsIn(folder, pattern) {
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && pattern.test(entry.name) && !CODE_FILE.test(entry.name))
    .map(({ name }) => readFileSync(join(folder, name), 'utf8').trim())
    .filter((text) => text !== '');
}
