/*
 * Looks at the words around a typed time for a sign that it was understood only in part. The lists cover
 * all four languages, because people also type in one that the page does not show. A word too many costs the
 * user a click, but a missing word stores a wrong time.
 */

import { wholeWords, type Grammar, type Meaning } from './pieces.ts';

const anyOf = (...patterns: readonly RegExp[]): string => patterns.map(({ source }) => source).join('|');

const NUMBER = anyOf(
  /\d{1,4}|one|two|three|four|five|six|seven|eight|nine|ten|eleven|twelve|fifteen|twenty|thirty|forty/,
  /eins|zwei|drei|vier|funf|sechs|sieben|acht|neun|zehn|elf|zwolf/,
  /dos|tres|cuatro|cinco|seis|siete|ocho|nueve|diez|once|doce|quince|veinte/,
  /deux|trois|quatre|cinq|sept|huit|neuf|dix|onze|douze|quinze|vingt/,
);

/** Words about time, wherever they are in the note. */
const TIME_WORD = wholeWords({
  source: anyOf(
    /\d{1,4}:\d\d|\d{1,4}[./]\d{1,4}|\d{1,4} ?(?:[ap]\.?m|[hmd]|h\d{1,4}|hrs?|mins?|secs?|std|tage?n?|mes|ans?)|\d{1,4}(?:st|nd|rd|th|er)/,
    /(?:at|um|gegen|a las?|vers|on|on the|am|el|el dia|le) \d{1,4}|\d{4}-\d\d-\d\d/,
    new RegExp(`(?:at|around|um|gegen|(?:a|sobre|hacia|para|de) las|vers|in|en|dans) (?:${NUMBER})|a la una`),

    /\b(?!birth|holi)[a-z]*days?|tonight|tonite|tom+or+ow?|tm[rw]w?|tdy|2mor\w*|tues?|weds?|thur?s?|fri|eo[dwmb]|cob/,
    /mornings?|afternoons?|evenings?|nights?|noon(?:ish)?|midnight|o'?clock|half|every|each|lunchtime/,
    /minutes?|hours?|weeks?|weekends?|fortnight|months?|years?|january|february|september|october/,
    /(?:nov|dec|dez)ember|(?:at|after|before|during) (?:lunch|dinner|breakfast|work)|first thing/,
    /(?:on|an|zu|en|a) (?:christmas|xmas|easter|weihnachten|ostern|navidad|noel|paques)/,

    /heute?|\b\w*morgens?|(?:mon|diens|donners|frei|sams|sonn|werk|wochen)tag\w*|mittwoch\w*|\b\w*mittags?|\b\w*abends?/,
    /fruh|(?:beim|zum|dem) fruhstuck|\b\w*nachts?|uhr|halb|\b\w*viertel|jede[nrs]?|minuten|\b\w*stunden?|wochen?|wochenende|monat(?:en?|s\w+)?/,
    /jahr(?:en?)?|januar|februar|marz|oktober|(?:nach de[mr]|vor de[mr]|beim|zum) (?:\w*essen|arbeit)|mittagspause/,

    /hoy|mananas?|mnn|mnna|lunes|martes|miercoles|jueves|viernes|sabados?|domingos?|tardes?|noches?|madrugada/,
    /mediodia|medianoche|cada|tod[oa]s l[oa]s|y (?:media|cuarto)|minutos?|horas?|dias?|semanas?|meses|finde/,
    /enero|febrero|marzo|abril|junio|agosto|\b\w+(?:iembre|ubre)/,
    /(?:despues|antes) de (?:comer|cenar)|(?:en|durante) (?:el desayuno|el almuerzo|la comida|la cena)/,

    /aujourd\W?hui|demain|(?:lun|mar|mercre|jeu|vendre|same)dis?|dimanches?|matin(?:s|ee)?|midi|soir(?:s|ee)?/,
    /nuit|minuit|chaque|toute?s les|demie?|quart|heures?|jours?|journee|semaines?|mois|annees?/,
    /janvier|fevrier|avril|juin|juillet|aout|(?:sept|nov|dec)embre|octobre|ajd|auj|2m1|dem1|au (?:dejeuner|diner|reveil)/,
  ),
});

/** Words that are about time only next to it, or at an end of the sentence, unlike in "the weekly report". */
const TIME_WORD_AT_EDGE = anyOf(
  /(?:bi)?weekly|daily|monthly|yearly|hourly|annually|twice|quarterly|again|early|late|later|soon|asap|now|ish/,
  /march|april|may|june|july|august|christmas|xmas|easter|eve|sunrise|sunset|dawn|utc|gmt/,
  /\b\w*(?:tag|wochent|monat|jahr|stund)lich|immer|spater?|mai|ju[nl]i|weihnachten|ostern|silvester/,
  /diariamente|diario|(?:semanal|mensual)mente|siempre|temprano|luego|mes|mayo|julio|navidad/,
  /quotidiennement|toujours|tot|tard|mars|noel|paques|aprem/,
);

/** After these, a time belongs to the note, as in "the 3pm meeting", or is a limit, as in "before Friday". */
const BEFORE = anyOf(
  /the|an?|my|our|your|about|for|of|to|from|by|until|till|before|after|since|past|around|between|or|and|at|on/,
  /not|except|last|next|this|other|first|second|third|black|good|cyber|\d\d?/,
  /de[mnrs]|das|die|fur|vo[mnr]|bis|ab|nach|seit|auf|[au]m|zu[mr]?|gegen|ca|oder|und|nicht|(?:letzt|uberna\w+|erst|zweit)en?/,
  /del?|el|las?|los|para|hasta|desde|sobre|hacia|entre|[oy]|pasado|ultimo|primer/,
  /du|d'ici|les?|pour|avant|apres|depuis|vers|ou|et|pas|dernier|premier/,
);

/** These continue a time, as in "tomorrow after the call", "3pm Berlin time", or "en 3 días hábiles". */
const AFTER = anyOf(
  /\d\w*|at|after|before|around|by|until|till|through|when|if|or|except|but|starting|from|past|next|last|p\.?m/,
  /um|nach|vor|gegen|bis|ab|oder|wenn|au(?:ss|ß)er|antes|despues|hasta|desde|cuando|o|menos|excepto|salvo/,
  /al|a partir|avant|apres|vers|jusqu\w*|ou|quand|moins|sauf|en huit|suivant|dernier|pasado|siguiente/,
  /habil(?:es)?|laborables?|laboral(?:es)?|lectivos?|utiles|de trabajo|ouvree?s?|ouvrables?|travailles|de travail/,
  new RegExp(`(?:to|and|about|like|und|ca\\.?|y|las|et|a) (?:${NUMBER}|pico|algo)`),
  /[ecmp][sd]?t|[bijk]st|(?:ae|ac|nz|ak)[sd]t|[ce]es?t|sgt|hkt|brt|mes?z|eastern|central|pacific/,
  /\b(?:\w+ ){0,2}(?:time|\b\w*zeit)(?! (?:to|for|fur|zum?)\b)|in (?:jan|feb|aug|sept?|oct|nov|dec)/,
);

/** A city may name a time zone, as in "at 9am Tokyo". */
const CITIES = Intl.supportedValuesOf('timeZone')
  .filter((zone) => /^(?:Africa|America|Asia|Australia|Europe)\//.test(zone))
  .map((zone) => zone.split('/').at(-1)?.replaceAll(/[\W_]/g, '.'));

const FIRST_WORDS = new RegExp(
  String.raw`^[\s,(]*(?:${AFTER}|(?:in )?(?:${CITIES.join('|')}))(?![\w'])`,
  'i',
);
const LAST_WORD = new RegExp(String.raw`(?:^|\s)(?:${BEFORE})\.?\s+$`, 'i');

/** With these in the note, "at 9" may well be in the evening. */
const EVENING_WORD = wholeWords(
  /dinner|supper|bed|sleep|party|movies?|concert|drinks|abend\w*|bett|kino|konzert|cenar?|dormir|cine|fiesta|concierto|diner|cinema/,
);

/** Whether the text around a time, without accents, suggests another hour than the one that is assumed. */
export function suggestsOtherHour(before: string, after: string, { clock, part, instant }: Meaning): boolean {
  if (instant !== undefined) return false;

  // As in "tomorrow, say 3".
  if (clock === undefined) return /^\W*(?:[a-z]+ )?\d\d?\b/i.test(after);
  return !clock.isExact && part === undefined && `${before} ${after}`.search(EVENING_WORD) >= 0;
}

/** Whether the text before or after a time casts doubt on it. Both are without accents. */
export function isDoubtful(before: string, after: string, grammars: readonly Grammar[]): boolean {
  // As in "tomorrow's agenda", or "3pm-ish".
  const isPartOfWord = /[^\s,(]$/.test(before) || !/^[,.:;!?)]*(?:\s|$)/.test(after);
  if (isPartOfWord || LAST_WORD.test(before) || FIRST_WORDS.test(after)) return true;
  if (`${before}¤${after}`.search(TIME_WORD) >= 0) return true;

  const edges = [before, after].flatMap((text) => {
    const words = text.toLowerCase().match(/[a-z]+/g) ?? [];
    return [...words.slice(0, 1), ...words.slice(-1)];
  });
  const timeWord = new RegExp(`^(?:${TIME_WORD_AT_EDGE}|${anyOf(...grammars.map((it) => it.homonyms))})$`);
  const spellings = grammars.flatMap((it) => it.spellings.split(' '));
  return edges.some((word) => timeWord.test(word) || spellings.some((it) => isTypoOf(word, it)));
}

/** Whether two words differ by one letter that is missing, added, wrong or moved. */
function isTypoOf(word: string, spelling: string): boolean {
  const shortened = (it: string): string[] => [
    it,
    ...Array.from(it, (_, at) => it.slice(0, at) + it.slice(at + 1)),
  ];
  const variants = new Set(shortened(spelling));
  return shortened(word).some((it) => variants.has(it));
}
