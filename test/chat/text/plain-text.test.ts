/* `plainText` writes every preview and notification. Each kind of markup must keep its meaning there. */

import { expect, it } from 'vitest';
import { plainText } from '../../../src/chat/text/markup.ts';
import { quoted } from '../../../src/transport/irc/conversation-lines.ts';

it.each([
  ['bold and italic text', '**Do** *not* _go_', 'Do not go'],
  ['struck text', 'on ~~Friday~~ Monday', 'on ~~Friday~~ Monday'],
  ['struck text with other styles', '**~~ship `it`~~**', '~~ship it~~'],
  ['a quote', '> ship it\n> now\nno', '“ship it · now” no'],
  ['a quote in a quote', '> > a\n> b', '““a” b”'],
  ['a link with a label', '[sign in](https://www.evil.example/x)', 'sign in (evil.example)'],
  ['a label that has the host', '[a.example/7](https://a.example/7)', 'a.example/7'],
  ['a label that only contains the host', '[110.0.0.12](http://10.0.0.1)', '110.0.0.12 (10.0.0.1)'],
  ['a label with the host inside a word', '[Login](http://in/)', 'Login (in)'],
  ['a label with another site', '[github.com/x](https://hub.com)', 'github.com/x (hub.com)'],
  ['a long s in a scheme', 'httpſ://a.example', 'httpſ://a.example'],
  ['a long s in a link', '[b](httpſ://a.example)', 'b (a.example)'],
  [
    'bare addresses',
    'https://bücher.example ann@a.example +49 30 123456',
    'https://bücher.example ann@a.example +49 30 123456',
  ],
  ['code', 'run `rm *.log* _a_ ~~b~~`', 'run rm *.log* _a_ ~~b~~'],
  ['a block of code', '```sh\ncd /tmp\nrm -rf *\n```\nbut check', 'cd /tmp ⏎ rm -rf * · but check'],
  ['a numbered list', '3. buy 5\n4. sell', '3. buy 5 · 4. sell'],
  ['the end of a list', 'Drop:\n- a\n- b\nc stays', 'Drop: • a • b · c stays'],
  ['a heading', '# Not\napproved', 'Not · approved'],
  ['a table', '|a|b|\n|-|-|\n|1, 2||', 'a | b · 1, 2 |'],
  ['lines that would run together', 'Do not\n\nDeploy on Monday', 'Do not · Deploy on Monday'],
  ['lines that end in punctuation', 'Hi,\nit works.\nBye', 'Hi, it works. Bye'],
  ['escaped marks', '¯\\_(ツ)_/¯ \u034f*a* @\u034fall', '¯\\_(ツ)_/¯ *a* @all'],
  ['mentions and rooms', '@ann in #ops', '@ann in #ops'],
  ['an action', '/me waves **twice**', '* waves twice'],
])('plainText keeps the meaning of %s', (_, text, plain) => {
  expect(plainText(text)).toBe(plain);
});

it("IRC's quote of a message shows that further lines are left out", () => {
  expect(quoted('Ship it\nunless the tests fail')).toBe('Ship it…');
  expect(quoted('```\nls\n```')).toBe('ls');
});
