/*
 * Words that show that a typed time, as in "call Bob tomorrow after lunch", was understood only in part. When
 * `doubts.ts` finds one, the page proposes no time, as for each example below. The words have no accents.
 * Those of all languages always apply, because people also type in one that the page does not show.
 */

/** Joins patterns into the source of one. Their keys are only labels. */
const anyOf = (patterns: Readonly<Record<string, RegExp | string>>): string =>
  Object.values(patterns)
    .map((it) => (typeof it === 'string' ? it : it.source))
    .join('|');

const NUMBER = anyOf({
  digits: /\d{1,4}/,
  en: /one|two|three|four|five|six|seven|eight|nine|ten|eleven|twelve|fifteen|twenty|thirty|forty/,
  de: /eins|zwei|drei|vier|funf|sechs|sieben|acht|neun|zehn|elf|zwolf/,
  es: /dos|tres|cuatro|cinco|seis|siete|ocho|nueve|diez|once|doce|quince|veinte/,
  fr: /deux|trois|quatre|cinq|sept|huit|neuf|dix|onze|douze|quinze|vingt/,
});

/** Words that are about time wherever they stand. */
export const ANYWHERE = anyOf({
  // "Tomorrow call Bob at five".
  numbers: anyOf({
    clock: /\d{1,4}:\d\d/,
    date: /\d{1,4}[./]\d{1,4}|\d{4}-\d\d-\d\d/,
    withUnit: /\d{1,4} ?(?:[ap]\.?m|[hmd]|h\d{1,4}|hrs?|mins?|secs?|std|tage?n?|mes|ans?)/,
    ordinal: /\d{1,4}(?:st|nd|rd|th|er)/,
    dayOrHour: /(?:at|um|gegen|a las?|vers|on|on the|am|el|el dia|le) \d{1,4}/,
    hourOrDelay: `(?:at|around|um|gegen|(?:a|sobre|hacia|para|de) las|vers|in|en|dans) (?:${NUMBER})|a la una`,
  }),
  // "At 3pm call Bob tmrw please".
  days: anyOf({
    en: /\b(?!birth|holi)[a-z]*days?|tom+or+ow?|tm[rw]w?|tdy|2mor\w*|tues?|weds?|thur?s?|fri/,
    de: /heute?|\b\w*morgens?|(?:mon|diens|donners|frei|sams|sonn|werk|wochen)tag\w*|mittwoch\w*/,
    es: /hoy|mananas?|mnn|mnna|lunes|martes|miercoles|jueves|viernes|sabados?|domingos?/,
    fr: /aujourd\W?hui|ajd|auj|demain|2m1|dem1|(?:lun|mar|mercre|jeu|vendre|same)dis?|dimanches?/,
  }),
  // "Tomorrow call Bob in the late evening".
  partsOfDay: anyOf({
    en: /mornings?|afternoons?|evenings?|nights?|tonight|tonite|noon(?:ish)?|midnight|first thing|eo[dwmb]|cob/,
    de: /fruh|\b\w*mittags?|\b\w*abends?|\b\w*nachts?/,
    es: /madrugada|mediodia|tardes?|noches?|medianoche/,
    fr: /matin(?:s|ee)?|midi|soir(?:s|ee)?|nuit|minuit/,
  }),
  // "Tomorrow call Bob after lunch".
  meals: anyOf({
    en: /lunchtime|(?:at|after|before|during) (?:lunch|dinner|breakfast|work)/,
    de: /mittagspause|(?:beim|zum|dem) fruhstuck|(?:nach de[mr]|vor de[mr]|beim|zum) (?:\w*essen|arbeit)/,
    es: /(?:despues|antes) de (?:comer|cenar)|(?:en|durante) (?:el desayuno|el almuerzo|la comida|la cena)/,
    fr: /au (?:dejeuner|diner|reveil)/,
  }),
  // "At 3pm pay the rent every other month".
  unitsAndRepeats: anyOf({
    en: /every|each|o'?clock|half|minutes?|hours?|weeks?|weekends?|fortnight|months?|years?/,
    de: /jede[nrs]?|uhr|halb|\b\w*viertel|minuten|\b\w*stunden?|wochen?|wochenende|monat(?:en?|s\w+)?|jahr(?:en?)?/,
    es: /cada|tod[oa]s l[oa]s|y (?:media|cuarto)|minutos?|horas?|dias?|semanas?|finde|meses/,
    fr: /chaque|toute?s les|demie?|quart|heures?|jours?|journee|semaines?|mois|annees?/,
  }),
  // "At 3pm call Bob in October please". Months that are also names or other words are in `AT_EDGE`.
  months: anyOf({
    en: /january|february|september|october|(?:nov|dec)ember/,
    de: /januar|februar|marz|oktober|dezember/,
    es: /enero|febrero|marzo|abril|junio|agosto|\b\w+(?:iembre|ubre)/,
    fr: /janvier|fevrier|avril|juin|juillet|aout|(?:sept|nov|dec)embre|octobre/,
  }),
  // "At 3pm call Bob on Xmas please".
  holidays: /(?:on|an|zu|en|a) (?:christmas|xmas|easter|weihnachten|ostern|navidad|noel|paques)/,
});

/** Words that are about time only next to it or at an end of the sentence, unlike in "the weekly report". */
export const AT_EDGE = anyOf({
  // "At 3pm water the plants weekly".
  adverbs: anyOf({
    en: /(?:bi)?weekly|daily|monthly|yearly|hourly|annually|twice|quarterly|again|early|late|later|soon|asap|now|ish/,
    de: /\b\w*(?:tag|wochent|monat|jahr|stund)lich|immer|spater?/,
    es: /diariamente|diario|(?:semanal|mensual)mente|siempre|temprano|luego/,
    fr: /quotidiennement|toujours|tot|tard/,
  }),
  // "At 3pm call Bob in May".
  nouns: anyOf({
    en: /march|april|may|june|july|august|christmas|xmas|easter|eve|sunrise|sunset|dawn|utc|gmt/,
    de: /mai|ju[nl]i|weihnachten|ostern|silvester/,
    es: /mes|mayo|julio|navidad/,
    fr: /mars|noel|paques|aprem/,
  }),
});

/** Words that make the time after them a limit, or a part of the note. */
export const BEFORE = anyOf({
  // "Move the review to tomorrow".
  articlesAndPrepositions: anyOf({
    en: /the|an?|my|our|your|about|for|of|to|from|by|until|till|before|after|since|past|around|between|at|on/,
    de: /de[mnrs]|das|die|fur|vo[mnr]|bis|ab|nach|seit|auf|[au]m|zu[mr]?|gegen|ca/,
    es: /del?|el|las?|los|para|hasta|desde|sobre|hacia|entre/,
    fr: /du|d'ici|les?|pour|avant|apres|depuis|vers/,
  }),
  // "Plan the sale Black Friday".
  qualifiers: anyOf({
    digits: /\d\d?/,
    en: /or|and|not|except|last|next|this|other|first|second|third|black|good|cyber/,
    de: /oder|und|nicht|(?:letzt|uberna\w+|erst|zweit)en?/,
    es: /[oy]|pasado|ultimo|primer/,
    fr: /ou|et|pas|dernier|premier/,
  }),
});

/** The cities that name time zones, with a wildcard between their words. */
const CITY = Intl.supportedValuesOf('timeZone')
  .filter((zone) => /^(?:Africa|America|Asia|Australia|Europe)\//.test(zone))
  .map((zone) => zone.split('/').at(-1)?.replaceAll(/[\W_]/g, '.'))
  .join('|');

/** Words that continue the time before them. */
export const AFTER = anyOf({
  // "Tomorrow after the call".
  conditions: anyOf({
    en: /at|after|before|around|by|until|till|through|when|if|or|except|but|starting|from|past|next|last/,
    de: /um|nach|vor|gegen|bis|ab|oder|wenn|au(?:ss|ß)er/,
    es: /al|a partir|antes|despues|hasta|desde|cuando|o|menos|excepto|salvo|pasado|siguiente/,
    fr: /avant|apres|vers|jusqu\w*|ou|quand|moins|sauf|en huit|suivant|dernier/,
  }),
  // "En 3 días hábiles".
  workingDays: anyOf({
    es: /habil(?:es)?|laborables?|laboral(?:es)?|lectivos?|utiles|de trabajo/,
    fr: /ouvree?s?|ouvrables?|travailles|de travail/,
  }),
  // "At 3pm to four".
  number: String.raw`\d\w*|(?:to|and|about|like|und|ca\.?|y|las|et|a) (?:${NUMBER}|pico|algo)`,
  // "Tomorrow pm".
  afternoon: /p\.?m/,
  // "On Friday in Feb please".
  month: /in (?:jan|feb|aug|sept?|oct|nov|dec)/,
  // "At 3pm EST", "At 3pm Tokyo" and "At 3pm Swiss time", but not "time to leave".
  zones: anyOf({
    abbreviation: /[ecmp][sd]?t|[bijk]st|(?:ae|ac|nz|ak)[sd]t|[ce]es?t|sgt|hkt|brt|mes?z/,
    place: `eastern|central|pacific|(?:in )?(?:${CITY})`,
    name: /\b(?:\w+ ){0,2}(?:time|\b\w*zeit)(?! (?:to|for|fur|zum?)\b)/,
  }),
});

/** Things that people do in the evening, as in "Tomorrow at 9 dinner". */
export const EVENING = anyOf({
  en: /dinner|supper|bed|sleep|party|movies?|concert|drinks/,
  de: /abend\w*|bett|kino|konzert/,
  es: /cenar?|dormir|cine|fiesta|concierto/,
  fr: /diner|cinema/,
});
