import { plantedByUs, type Mutant } from '../mutant.ts';

const SLACK = 'src/chat/text/slack';
const CONVERTER_TEST = 'test/chat/text/slack/convert-properties.ci.test.ts';

const BUGS: readonly Omit<Mutant, 'origin'>[] = [
  {
    name: 'typed-name-in-export-mentions',
    breaks: 'An `@all` that Slack showed as text becomes a mention in the imported message.',
    file: `${SLACK}/dialects.ts`,
    find: "syntax: 'slack', hasTypedMentions: false",
    replace: "syntax: 'slack', hasTypedMentions: true",
    heldBy: CONVERTER_TEST,
  },
  {
    name: 'link-names-ignored',
    breaks: 'Whoever can open an issue in Gitea can notify the whole room.',
    file: `${SLACK}/message.ts`,
    find: " && !isOff(message['link_names'])",
    replace: '',
    heldBy: CONVERTER_TEST,
  },
  {
    name: 'any-angle-brackets-are-a-reference',
    breaks: 'Code such as `docker logs <NAME>` loses its angle brackets.',
    file: `${SLACK}/code.ts`,
    find: 'const parts = code.split(REFERENCE)',
    replace: 'const parts = unescaped(code).split(/<([^<>]*)>/)',
    heldBy: CONVERTER_TEST,
  },
  {
    name: 'literal-line-becomes-heading',
    breaks: 'A line such as `# install it` becomes a heading, and loses its `#`.',
    file: `${SLACK}/literals.ts`,
    find: '[lineStarts, backticks, styleMarks, links]',
    replace: '[backticks, styleMarks, links]',
    heldBy: CONVERTER_TEST,
  },
  {
    name: 'fence-too-short-for-its-code',
    breaks: 'Code that has backticks ends early, and its rest is read as prose.',
    file: `${SLACK}/pieces.ts`,
    find: 'Math.max(length, run.length + 1)',
    replace: 'Math.max(length, run.length)',
    heldBy: CONVERTER_TEST,
  },
  {
    name: 'label-in-post-mentions-nobody',
    breaks: "An alert that names somebody in a link's label no longer notifies them.",
    file: `${SLACK}/mrkdwn.ts`,
    find: 'spansIn(label, reading)',
    replace: 'spansIn(label, { ...reading, hasTypedMentions: false })',
    heldBy: CONVERTER_TEST,
  },
  {
    name: 'mention-after-much-markup-is-lost',
    breaks: 'The mention at the end of a long log notifies nobody.',
    file: `${SLACK}/unconverted.ts`,
    find: '[joinLines(names), block]',
    replace: '[block]',
    heldBy: CONVERTER_TEST,
  },
  {
    name: 'cut-code-is-not-reopened',
    breaks: 'The second part of a long log is prose, in which marks are read as styles.',
    file: 'src/chat/text/cut-points.ts',
    find: 'const opening = `${margin}${fence}${language}\\n`;',
    replace: "const opening = '';",
    heldBy: 'test/chat/text/split-text.ci.test.ts',
  },
];

/** Planted bugs in how Slack's text is converted and split. Generated tests must catch them. */
export const slackTextBugs: readonly Mutant[] = BUGS.map((bug) => ({ ...bug, origin: plantedByUs }));
