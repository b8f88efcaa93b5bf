import { casual } from 'chrono-node/es';
import { ENGLISH } from './en.ts';
import { EVERY_DAY, WORKDAYS, type Grammar } from './pieces.ts';
import { timeReader } from './read-time.ts';

const SPANISH: Grammar = {
  library: casual,
  phrases: [
    [
      /(?:cada dia|(?:todos )?los dias) (?:laborables?|laborales?|habil(?:es)?|de semana|entre semana)/,
      WORKDAYS,
    ],
    [/entre semana|de lunes a viernes/, WORKDAYS],
    [/cada dia|todos los dias|a diario|diariamente|(?:cada|todas las)(?= (?:manana|tarde|noche))/, EVERY_DAY],
    // "Mañana" is tomorrow, except after an article.
    [/(?:por|de|en) la manana|(?<=(?:esta|cada|las) )mananas?/, { part: 'morning' }],
    [/(?:por|de|en) la tarde|(?<=(?:esta|cada|las) )tardes?/, { part: 'afternoon' }],
    [/(?:por|de|en) la noche|(?<=(?:esta|cada|las) )noches?/, { part: 'evening' }],
    [/esta(?= (?:manana|tarde|noche))/, 'today'],
    [/pasado manana/, 'in 2 days'],
    [/manana/, 'tomorrow'],
    [/al? mediodia/, '12pm'],
    [/(?:en|dentro de) un cuarto de hora/, 'in 15 minutes'],
    [/(?:en|dentro de) media hora/, 'in 30 minutes'],
    [/(?:en|dentro de) (?:una )?hora y media/, 'in 90 minutes'],
    [/(?:en|dentro de) (\d{1,4})[,.](\d{1,4}) horas/, 'in $1.$2 hours'],
    [/a las? (\d\d?) y media/, '$1:30'],
    [/a las? (\d\d?) y cuarto/, '$1:15'],
    [/a las? (\d\d?(?::\d\d)?) ?([ap])\.? ?m\.?/, '$1$2m'],
    [/a las? (\d\d?)[:.h](\d\d)(?: ?(?:h|hs|hrs|horas))?/, '$1:$2'],
    [/a las? (\d\d?)(?: ?(?:h|hs|hrs|horas|en punto))?/, '$1:00'],
    [/el (1[3-9]|[23]\d)\/(\d\d?)(\/\d{4})?/, '$2/$1$3'],
  ],
  weekdays: [/lunes/, /martes/, /miercoles/, /jueves/, /viernes/, /sabados?/, /domingos?/],
  beforeWeekday: /el|este|proximo|cada|todos|los/,
  afterWeekday: /que viene|proximo/,
  every: /cada|los|sabados|domingos/,
  next: /proximo|que viene/,
  preposition: /el/,
  homonyms: /lun|mar|mie|jue|vie|sab|dom/,
  spellings: 'manana lunes martes miercoles jueves viernes sabado domingo',
  firstPlainHour: 9,
};

export const readTime = timeReader([SPANISH, ENGLISH]);
