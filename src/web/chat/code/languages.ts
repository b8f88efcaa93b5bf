/* The languages in which code is colored, and the names that fences and file extensions give them. */

/** Each grammar of highlight.js that the page has, with its other names. */
const ALIASES = {
  bash: 'sh zsh shell',
  c: 'h',
  cpp: 'c++ cc cxx hpp',
  csharp: 'c# cs',
  css: '',
  diff: 'patch',
  dockerfile: 'docker',
  go: 'golang',
  ini: 'toml',
  java: '',
  javascript: 'js jsx mjs cjs',
  json: 'jsonc jsonl',
  kotlin: 'kt kts',
  makefile: 'make mk',
  markdown: 'md',
  php: '',
  python: 'py',
  ruby: 'rb',
  rust: 'rs',
  sql: '',
  swift: '',
  typescript: 'ts tsx',
  xml: 'html svg',
  yaml: 'yml',
} as const;

export type Grammar = keyof typeof ALIASES;

/** Returns the grammar for a name such as `JS`; null if code in that language stays plain. */
export function grammarOf(language: string): Grammar | null {
  if (language === '') return null;

  const name = language.toLowerCase();
  const grammars = Object.keys(ALIASES) as Grammar[];
  return grammars.find((grammar) => grammar === name || ALIASES[grammar].split(' ').includes(name)) ?? null;
}
