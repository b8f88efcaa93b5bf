/*
 * Guesses the encoding of a text that is not Unicode. It decodes a sample in each encoding, and picks the
 * reading that is least surprising in some language. A cost is roughly the negative logarithm of a
 * probability, so costs add up.
 */

/* A language is given by its most common letters beyond ASCII, the most frequent first. */
const WESTERN = [
  'üäöß',
  'éèàêçôîùâûëïœ',
  'óáíéñú¿¡ü',
  'ãçáéíóõêúâàô',
  'äåöé',
  'åøæé',
  'èàùòéìóíïç',
  'áíðóæúöéþý',
  // A list of names mixes languages.
  'éüöäáíóèçñëøåãßôúïêâàæîûõòìùºª',
];
const CENTRAL = ['łężąóśćńź', 'íáéřěžčýšůúňľťďôä', 'áéóöőíüúű', 'čšžćđ', 'ăţşîâ'];
const CYRILLIC = ['оеаинтсрвлкмдпуяыізьбгчйхжюшцщфэъїєјё'];
const JAPANESE = ['のーンをにすしまでいはるスがトなたとルてイせんれッりかクラこリら日本名定用年月'];

/** The encodings with their languages. The more common one comes first, and wins a close call. */
const ENCODINGS: Readonly<Record<string, readonly string[]>> = {
  'windows-1252': WESTERN,
  'windows-1251': CYRILLIC,
  'windows-1250': CENTRAL,
  gbk: ['的一不是用在有文件中无法为个数名了人时出行定据表信我这上大国到以要日年月务错误好'],
  shift_jis: JAPANESE,
  'euc-kr': ['다이니을는수에지의하로스를가시습없일서사합한기정자리어용은고요세'],
  big5: ['的一不是用在有檔案中無法為個數名了人時出行定資料文我這上大國到以要日年月務錯誤好'],
  ibm850: WESTERN,
  ibm866: CYRILLIC,
  'windows-1254': ['ıüşçğİöâ'],
  'windows-1253': ['αοτεινρσηπκμυςλίόάέδγήωχθύφώβξζψ'],
  'windows-1255': ['יותהלמרבאנשקפעדחסכםטגןצזץךף'],
  'windows-1256': ['اليمروتنةدبعفسكحقأهجصطخإشغذزضىثئءظ'],
  'windows-1257': ['šėųžįąūčę', 'āēīšūņļžķģč'],
  'windows-874': ['านร่อกเม้งัีดลยวตบิทสไปหแขคพ็์ใชืจะูุ'],
  'koi8-u': CYRILLIC,
  'euc-jp': JAPANESE,
  'iso-8859-2': CENTRAL,
  macintosh: WESTERN,
};

/** The bytes from 128 on in the code page of a Western Windows console, which browsers cannot decode. */
const IBM_850 =
  'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐' +
  '└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\xad±‗¾¶§÷¸°¨·¹³²■\xa0';

const COST = {
  /** For each encoding that comes before this one in `ENCODINGS`. */
  laterEncoding: 0.2,
  notWindows1252: 2,
  capital: 1.5,
  /** Latin scripts rarely have two accented letters in a row. */
  secondAccent: 2.5,
  symbol: 1.7,
  /** Japanese syllables, and the lines of a tree or table. */
  syllableOrLine: 4,
  /** Two characters that are rarely neighbors in a real text. */
  oddPair: 5,
  rareCharacter: 10,
  invalid: 25,
};
const COMMON_SYMBOL = /[\xa0€£§©®°±²µ«»–—‘’“”„…•№·×½¼¾™、。，：（）！？]/u;
const MAX_SAMPLE_BYTES = 1_000;

/** Decodes a text in its likeliest encoding. An incomplete last character is dropped. */
export function decodeLegacyText(bytes: Uint8Array): string {
  const sample = sampleOf(bytes);

  let best = { encoding: '', cost: Infinity };
  for (const [index, [encoding, languages]] of Object.entries(ENCODINGS).entries()) {
    const text = decodeAs(encoding, sample);
    const rarity = index === 0 ? 0 : COST.notWindows1252 + index * COST.laterEncoding;
    const cost = rarity + costOfPairs(text) + Math.min(...languages.map((it) => costOfLetters(text, it)));
    if (cost < best.cost) best = { encoding, cost };
  }
  return decodeAs(best.encoding, bytes);
}

/**
 * Returns the bytes beyond ASCII, with their neighbors. A repeated piece counts once, because a name in every
 * row of a table is no further evidence.
 */
function sampleOf(bytes: Uint8Array): Uint8Array {
  // Up to two ASCII bytes follow a run, since the first may be the second half of an East Asian character.
  const pieces = new Set(String.fromCharCode(...bytes).match(/.?(?:[\x80-\xff]+[ -~]{0,2})+/g));
  const sample = `${[...pieces].join('\n').slice(0, MAX_SAMPLE_BYTES)}\n`;
  return Uint8Array.from(sample, (byte) => byte.charCodeAt(0));
}

const decodeAs = (encoding: string, bytes: Uint8Array): string =>
  encoding === 'ibm850'
    ? Array.from(bytes, (byte) => IBM_850[byte - 0x80] ?? String.fromCharCode(byte)).join('')
    : new TextDecoder(encoding).decode(bytes, { stream: true });

/** The cost of the characters beyond ASCII. The more frequent a letter is in `language`, the cheaper. */
function costOfLetters(text: string, language: string): number {
  let cost = 0;
  for (const character of text.match(/\P{ASCII}/gu) ?? []) {
    const rank = Math.max(language.indexOf(character), language.indexOf(character.toLowerCase()));
    if (rank >= 0) cost += Math.log(6 + 2 * rank);
    else if (COMMON_SYMBOL.test(character)) cost += COST.symbol;
    else if (/[\p{Cc}\p{Co}\ufffd]/u.test(character)) cost += COST.invalid;
    else cost += /[ぁ-ヶ─│├└]/.test(character) ? COST.syllableOrLine : COST.rareCharacter;
  }
  return cost;
}

/** The cost of sequences that are unlikely in any language. */
function costOfPairs(text: string): number {
  const count = (pattern: RegExp): number => text.match(pattern)?.length ?? 0;
  return (
    // A capital beyond ASCII. Up to four in a row count as one.
    COST.capital * count(/(?![A-Z])\p{Lu}{1,4}/gu) +
    COST.secondAccent * count(/[À-ž](?=[À-ž])/g) +
    // These Greek and Hebrew letters only end words, and `σ` never does.
    COST.rareCharacter * count(/[ςםןץךף]\p{L}|σ\s/gu) +
    // A symbol before another symbol or an accented letter, as in `¿é`.
    COST.oddPair * count(/[¡-¿](?=[¡-ÿ])/g) +
    // A capital after a small letter, except in ASCII's camelCase.
    COST.oddPair * count(/(?![a-z][A-Z])\p{Ll}\p{Lu}/gu) +
    // An ASCII letter next to a letter of another script.
    COST.oddPair * count(/[a-z](?=[^\P{L}\p{sc=Latin}])|[^\P{L}\p{sc=Latin}](?=[a-z])/gu) +
    // A symbol within a word.
    COST.oddPair * count(/\p{L}[\xa0„”“…£§©®°±«»½¼¾™№─-╬](?=\p{Ll})/gu)
  );
}
