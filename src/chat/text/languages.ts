/* The names that fences and file extensions give to languages, and the grammars that color some of them. */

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

/** The languages whose code stays plain. */
const PLAIN_LANGUAGES = `asm awk bat clojure cmake cmd console csv dart elixir elm erlang fish fortran fsharp
  gradle graphql groovy haskell hcl http jinja json5 julia latex lisp log logql lua matlab mermaid nginx nim
  nix objc objectivec ocaml perl pgsql plain plaintext powershell promql properties proto protobuf ps1 pwsh r
  sass scala scss solidity svelte terraform tex text tf txt vb vue zig`;

/** Every name of a language, with its grammar if it has one. */
const GRAMMAR_BY_NAME = new Map<string, Grammar | null>([
  ...PLAIN_LANGUAGES.split(/\s+/).map((name) => [name, null] as const),
  ...Object.entries(ALIASES).flatMap(([grammar, aliases]) =>
    `${grammar} ${aliases}`
      .trim()
      .split(' ')
      .map((name) => [name, grammar as Grammar] as const),
  ),
]);

/**
 * Whether the text after an opening fence names a language, as `JS` does. Clients hide only such a name.
 * Anything else there, such as `web-01`, is the first line of the code.
 */
export const isLanguage = (name: string): boolean => GRAMMAR_BY_NAME.has(name.toLowerCase());

/** Returns the grammar for a name such as `JS`; null if code in that language stays plain. */
export const grammarOf = (name: string): Grammar | null => GRAMMAR_BY_NAME.get(name.toLowerCase()) ?? null;
