import { casual } from 'chrono-node/fr';
import { ENGLISH } from './en.ts';
import { EVERY_DAY, WORKDAYS, type Grammar } from './pieces.ts';
import { timeReader } from './read-time.ts';

const FRENCH: Grammar = {
  library: casual,
  phrases: [
    [/(?:chaque jour|(?:tous )?les jours) (?:ouvres?|ouvrables?|de semaine|en semaine)/, WORKDAYS],
    [/en semaine|du lundi au vendredi/, WORKDAYS],
    [/chaque jour|tous les jours|quotidiennement|(?:chaque|tous les)(?= (?:matin|soir))/, EVERY_DAY],
    [/(?:du )?matins?/, { part: 'morning' }],
    [/(?:de l')?apres[- ]midi/, { part: 'afternoon' }],
    [/(?:du )?soirs?/, { part: 'evening' }],
    [/cet?(?= (?:matin|apres[- ]midi|soir))/, 'today'],
    [/apres[- ]demain/, 'in 2 days'],
    [/(?:a |ce )?midi/, '12pm'],
    [/dans un quart d'heure/, 'in 15 minutes'],
    [/dans une demie?[- ]heure/, 'in 30 minutes'],
    [/dans une heure et demie/, 'in 90 minutes'],
    [/dans (\d{1,4})[,.](\d{1,4}) heures?/, 'in $1.$2 hours'],
    [/dans (\d{1,4}) ?h ?(\d\d)/, 'in $1 hours $2 minutes'],
    [/dans (\d{1,4}) ?(?:h|heures?)/, 'in $1 hours'],
    [/(?:a )?(\d\d?)(?:h| h |:)(\d\d)(?! ?[ap]m)/, '$1:$2'],
    [/a (\d\d?) ?(?:h|heures?)/, '$1:00'],
    [/le (1[3-9]|[23]\d)\/(\d\d?)(\/\d{4})?/, '$2/$1$3'],
  ],
  weekdays: [/lundis?/, /mardis?/, /mercredis?/, /jeudis?/, /vendredis?/, /samedis?/, /dimanches?/],
  // "Le lundi" is missing, because it means both one Monday and every Monday.
  beforeWeekday: /ce|chaque|tous|les/,
  afterWeekday: /prochain/,
  every: /chaque|les|\b\w+dis|dimanches/,
  next: /prochain/,
  preposition: /le/,
  homonyms: /lun|mar|mer|jeu|ven|sam|dim/,
  spellings: 'demain lundi mardi mercredi jeudi vendredi samedi dimanche',
  firstPlainHour: 7,
};

export const readTime = timeReader([FRENCH, ENGLISH]);
