/*
 * Sample messages and how they must be displayed. Tests of the page, `nc`, IRC, history, search and
 * notifications share these tables.
 */

const lines = (texts: string): readonly string[] => texts.trim().split('\n');

/** Texts that look like markup, links or names, but must stay plain. */
export const PLAIN_TEXTS: readonly string[] = [
  // Smileys.
  ...lines(String.raw`
<_< >_>
-_- again? -_-
>_< ** -5 * -
^_^ lol ^_^
(-_-) zzz (-_-)
*_* wow *_*
T_T o_o T_T
;_; no ;_;
._. ok ._.
(*^_^*) (*´ω｀*) (*^▽^*)
(*o*) (*ω*)
ヽ(*゜∇゜)ノ
(ノ◕ヮ◕)ノ*:･ﾟ✧ *:･ﾟ✧
¯\_(ツ)_/¯
¯_(ツ)_/¯ and ¯_(ツ)_/¯
( ͡° ͜ʖ ͡°) ʕ•ᴥ•ʔ
>:( >:) :-* :*
:D :DD :P ;-)
O_o o_O
~(˘▾˘~) ~~~
\o/ *\o/*
\(^_^)/
@_@
#_#
<3 </3
8-) B-) 0_0
`),
  // Formulas.
  ...lines(String.raw`
count(*) and not sum(*)
2*3*4 = 24, 2 * 3 * 4
a*b = c*d
(a+b)*(c+d)*(e+f)
x = 2*(a+b)*3 - 4*(c)
x**2 + y**2
5 > 3, and 10:30
a_1 + a_2 = a_n
int *a, *b; f(*args, **kwargs)
*p++ = *q++
(*a)*(*b)
a~b ~5 min, ~ 10 €
"a"*3 + "b"*5
f: x -> x_1, g: y -> y_1
|x|*|y|
-5 * -3
1/2 * 3/4
λ_1 ≤ λ_2
$x_1$ and $y_1$
5* hotel, 4* food
`),
  // File names and identifiers.
  ...lines(String.raw`
snake_case_name __init__ _config_.yml
*.ts and *.js
*.ts,*.js
/*comment*/ and /**doc*/
src/**/*.ts **/node_modules/**
rm -rf *~ *.bak
my_file_name.txt, _next_/static
test_*.py *_test.py
.*foo.* matches
__pycache__ and __main__.py
C:\Users\ann\_old_files
$_GET and $_POST
std::vector::iterator
key:value:more
foo:key:bar 1:100:3
a##b C# F#
s**t, f***
**** off
price* is *without tax
`),
  // Lookalikes of quotes, lists and headings.
  ...lines(String.raw`
- 5 °C today
* without tax
>50 people
-- Ann
#1 of 3
#hashtag
24. Dezember
- Да
—Hola
1.5 kg
...and so on
`),
  // Other markup languages.
  ...lines(String.raw`
<b onclick="x()">a</b> &amp; <script>
[click](javascript:alert(1)) ![x](data:x)
[x] done [ ] open
[a][b] (c)
||spoiler||
`),
  // Numbers.
  ...lines(String.raw`
2026-12-21 14:05
21.12.2026 14:05
01.02.2026 12:30
05/06/2026
10.0.0.1 192.168.100.200
4111 1111 1111 1111
DE89 3704 0044 0532 0130 00
ISBN 978-3-16-148410-0, 0-306-40615-2
1 000 000 €
0.5 0,25
+5 °C, +1, -1
1-2-3
00:11:22:33:44:55
3.141592653589793
account 0012345678
123456789012345678901234567890
v1.2.3-beta.4
007
50%
`),
  // Lookalikes of email addresses.
  ...lines(String.raw`
icon@2x.png
git@github.com:team/tool.git
react@18.2.0
a @ b
user@host
@
x@y
ann@
@@
`),
  // Lookalikes of URLs.
  ...lines(String.raw`
javascript:alert(1)
data:text/html,x
ftp://a //b
https://
http://[
http:// a
www.
www
example.com
`),
  // Apostrophes.
  'I`m sure it`s fine',
  'C`est l`heure',
  '5` 6',
];

/** Texts with markup, and the expected parts as `type(…)`. */
export const MARKED_TEXTS: readonly (readonly [typed: string, shown: string])[] = [
  ['**a** *b* _c_ ~~d~~ `e`', 'bold(a) italic(b) italic(c) struck(d) code(e)'],
  ['**a *b* c** *a **b** c* ***x***', 'bold(a italic(b) c) italic(a bold(b) c) bold(italic(x))'],
  ['**_a_** _**b**_ ~~*c*~~', 'bold(italic(a)) italic(bold(b)) struck(italic(c))'],
  [
    '(*see below*), "*this*", *Ann*’s, *Ann*\'s',
    '(italic(see below)), "italic(this)", italic(Ann)’s, italic(Ann)\'s',
  ],
  [
    '*really?* **No!** *¿Qué?* **$5** **100%** *C++*',
    'italic(really?) bold(No!) italic(¿Qué?) bold($5) bold(100%) italic(C++)',
  ],
  ['„**a**“ »*b*« **„c“** **E-mail**-address', '„bold(a)“ »italic(b)« bold(„c“) bold(E-mail)-address'],
  ['*this*/*that*, **Total:** 5 €', 'italic(this)/italic(that), bold(Total:) 5 €'],
  [
    '**🎉 party** *❤️* **/join #x** **--help** **@ann**',
    'bold(🎉 party) italic(❤️) bold(/join room(#x)) bold(--help) bold(mention(@ann))',
  ],
  [
    '*hugs* **snake_case** _a.b_ ~~1.50~~ 1.20',
    'italic(hugs) bold(snake_case) italic(a.b) struck(1.50) 1.20',
  ],
  ['这是**重点**内容，*很*好', '这是bold(重点)内容，italic(很)好'],
  ['これは**大事**です。**本当**！', 'これはbold(大事)です。bold(本当)！'],
  ['**중요**합니다, 이 *단어*는', 'bold(중요)합니다, 이 italic(단어)는'],
  ['นี่**สำคัญ**มาก', 'นี่bold(สำคัญ)มาก'],
  ['هذا **مهم** جدا، *نعم*؟', 'هذا bold(مهم) جدا، italic(نعم)؟'],
  ['यह **ज़रूरी** है।', 'यह bold(ज़रूरी) है।'],
  ['это **важно**, *да*', 'это bold(важно), italic(да)'],
  ['**not\nover lines**', '**not\nover lines**'],
  ['`**a**` ``a ` b`` `Promise`s', 'code(**a**) code(a ` b) code(Promise)s'],
  ['```web-01\nweb-02\n```', 'block(web-01\nweb-02)'],
  ['```10.0.0.1\n10.0.0.2```', 'block(10.0.0.1\n10.0.0.2)'],
  ['```2a63f7a61\n```', 'block(2a63f7a61)'],
  ['```constructor\nx\n```', 'block(constructor\nx)'],
  ['```RS\nlet a;\n```', 'block(let a;)'],
  ['```text\nhello\n```', 'block(hello)'],
  ['see:\n```js\nif (a) {\n}\n```\nthen', 'see:block(if (a) {\n})then'],
  ['run ```npm ci``` first', 'run code(npm ci) first'],
  ['```\n> a\n- b\n- c\n@ann\n```', 'block(> a\n- b\n- c\n@ann)'],
  ['> ```\n> a\n> ```\nb', 'quote(block(a))b'],
  ['> a ```\nb ```c``` d', 'quote(a ```)b code(c) d'],
  ['> a\n> *b*\nc', 'quote(a\nitalic(b))c'],
  ['> > a\n> b', 'quote(quote(a)b)'],
  ['x\n- a\n- b\n  - c\ny', 'xlist(• a, • blist(• c))y'],
  ['1. a\n3. b', 'list(1 a, 3 b)'],
  ['- a\n\n- b\n- ```\n  x\n  ```', 'list(• a, • b, • block(x))'],
  ['# One\nx\n### Two *a*', 'heading(One)xheading(Two italic(a))'],
  ['@ann, @ann.b. (@Ann) mail@ann', 'mention(@ann), mention(@ann.b). (mention(@Ann)) mail@ann'],
  ['in #lobby, a#b', 'in room(#lobby), a#b'],
];

/** URLs that must be linked in full. */
export const ADDRESSES: readonly string[] = [
  'https://example.com',
  'HTTP://EXAMPLE.COM:8443/',
  'https://example.com/a?b=1&c[0]=2#d',
  "https://en.wikipedia.org/wiki/Devil's_advocate",
  'https://en.wikipedia.org/wiki/Devil’s_advocate',
  'https://en.wikipedia.org/wiki/Mercury_(planet)',
  'https://youtu.be/a-_b_c',
  'https://fonts.example.com/css?family=A|B:400,700',
  'https://web.archive.org/web/2020/https://example.com/',
  'https://medium.com/@ann/a-b~c',
  'http://[::1]:8080/',
  'http://localhost:3000/x.y',
  'https://bücher.de/ä',
  'https://ja.wikipedia.org/wiki/日本',
  'https://ru.wikipedia.org/wiki/Москва',
  'https://ar.wikipedia.org/wiki/القاهرة',
  'https://fa.wikipedia.org/wiki/می‌خواهم',
  'https://hi.wikipedia.org/wiki/दिल्ली',
  'https://पुस्तक.भारत/एक',
];

/** Punctuation before and after a URL that is not part of it. */
export const AROUND_ADDRESSES: readonly (readonly [before: string, behind: string])[] = [
  ['', ''],
  ...lines(`
(…)
[…]
{…}
<…>
"…"
'…'
(see …).
“…”
‘…’
„…“
‚…‘
«…»
»…«
‹…›
« … »
「…」
『…』
（…）
【…】
《…》
〈…〉
“…”，
*…*
**…**
_…_
~~…~~
*see …*
**_…_**
|…|
—…—
("…"),
…',
请看…。
「…」を見て
`).map((around): [string, string] => {
    const [before = '', after = ''] = around.split('…');
    return [before, after];
  }),
  ...Array.from('.,;!?…。、，！？；؟،؛۔।॥׃·։።', (after): [string, string] => ['', after]),
  ['', '?!'],
  ['', '...'],
  // Phones and contact lists add these invisible characters.
  ['\u2068', '\u2069'],
  ['\u202a', '\u202c'],
  ['\u200e', '\u200e'],
  ['\u200b', '\u200b'],
  ['\ufeff', '\u00a0'],
];

/** Email addresses, phone numbers and labelled links, with their targets. */
export const LINKED_TEXTS: readonly (readonly [typed: string, links: readonly string[]])[] = [
  [
    'Ask ann.b+c@example.co.uk, or <ben@bücher.de>.',
    ['mailto:ann.b+c@example.co.uk', 'mailto:ben@bücher.de'],
  ],
  ['联系ann@example.com谢谢', ['mailto:ann@example.com']],
  ['почта@пример.рф, ann@163.com!', ['mailto:почта@пример.рф', 'mailto:ann@163.com']],
  ['_ann@example.com_ **b_c@example.com**', ['mailto:ann@example.com', 'mailto:b_c@example.com']],
  ['mailto:ann@example.com @ann@example.com', ['mailto:ann@example.com']],
  ['Tel. +49 (0)30 123456-78, +1 415 555-2671.', ['tel:+493012345678', 'tel:+14155552671']],
  ['\u202a+49 171 1234567\u202c', ['tel:+491711234567']],
  ['\u202d(415) 555-2671\u202c or 415-555-2671', ['tel:4155552671', 'tel:4155552671']],
  ['0171 2345678, 030/1234567, 01 23 45 67 89', ['tel:01712345678', 'tel:0301234567', 'tel:0123456789']],
  ['(0171 2345678) 03-1234-5678', ['tel:01712345678', 'tel:0312345678']],
  ['电话：+86 138 0013 8000。', ['tel:+8613800138000']],
  [
    '[the *hut*](https://example.com/a_(b)) and [more](https://example.com/x.)',
    ['https://example.com/a_(b)', 'https://example.com/x.'],
  ],
  [
    'see [1](https://example.com/1)[2](https://example.com/2)',
    ['https://example.com/1', 'https://example.com/2'],
  ],
  ['![cat](https://example.com/cat.png)', ['https://example.com/cat.png']],
  [
    '[ ](https://example.com/a) [a](https://example.com/b c)',
    ['https://example.com/a', 'https://example.com/b'],
  ],
];

/** Texts with invisible characters that phones, contact lists, keyboards and web pages add. */
export const HIDDEN_SIGNS: readonly string[] = [
  'Scotland 🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}, Wales 🏴\u{e0067}\u{e0062}\u{e0077}\u{e006c}\u{e0073}\u{e007f}',
  'England 🏴\u{e0067}\u{e0062}\u{e0065}\u{e006e}\u{e0067}\u{e007f}! 🇩🇪',
  'call \u{202a}+49 171 1234567\u{202c} or \u{202d}(415) 555-2671\u{202c}',
  'half a number: \u{202a}+49 171 1234567, +49 171 1234567\u{202c}',
  'with \u{2068}ann\u{2069} and \u{2067}שלום\u{2069} and \u{2066}(a)\u{2069}',
  'Donau\u{ad}dampf\u{ad}schiff, a\u{200b}b, \u{feff}c, d\u{2060}e',
  'שלום\u{200f}! (\u{200e}a\u{200e})',
  'می\u{200c}خواهم क्\u{200d}ष ശ്രീ\u{200d}',
  '❤\u{fe0f} ❤\u{fe0e} 👩\u{200d}🚀 👩🏽\u{200d}❤\u{fe0f}\u{200d}💋\u{200d}👨🏽 1\u{fe0f}\u{20e3}',
  'ᠮᠣᠩᠭᠣᠯ\u{180b} ᠠ\u{180e}ᠠ',
];
