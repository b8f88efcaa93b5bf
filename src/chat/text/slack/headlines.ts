/*
 * Finds the nested objects of a service's JSON that are worth a line, such as a GitHub issue, a Jenkins build
 * or an Alertmanager alert. Only known kinds of fields are read, because the others may hold private data.
 */

import { asText, colorMark, isCredential, isObject, mayPost, type Fields } from '../webhook-fields.ts';
import type { Budget } from './budget.ts';
import { isRoutine, isUsual, MAX_NAME_LENGTH, outcomesIn } from './outcomes.ts';

export interface Headline {
  /** The field that holds the object, after that of its parent, as in `build.error`. */
  readonly name: string;
  readonly outcomes: readonly string[];
  readonly title: string;
  /** An alert's labels and the link, which are never shortened. */
  readonly details: string;
}

interface Nested {
  readonly item: Fields;
  /** The names of the fields that lead to it, without the indexes of lists. */
  readonly path: readonly string[];
  /** 0 for a field of the body. */
  readonly level: number;
  /** Whether it is inside an object with a title, such as an issue. Then only its outcome matters. */
  readonly isDetail: boolean;
  /** Whether it is one of many, such as the steps of a job. */
  readonly isInLongList: boolean;
}

/** The fields of each kind, best first. */
const TITLE_FIELDS = ['title', 'display_title', 'description_title', 'summary', 'message'];
const COMMENT_FIELDS = ['body', 'note', 'content.raw', 'content'];
const NAME_FIELDS = ['name', 'tag_name', 'metric'];
const PAGE_FIELDS = ['html_url', 'web_url', 'permalink', 'generatorURL', 'links.html.href', 'full_url'];
/** These often lead to an API. */
const URL_FIELDS = ['target_url', 'url', 'link', 'shortlink'];
/** Matches `projectName`, `alert_rule` and the like, but not the name of a person. */
const SUBJECT_FIELD =
  /^(?:project|job|build|pipeline|service|alert|alarm|rule|check|monitor)_?(?:name|rule)$/i;
/** What an outcome applies to. */
const SCOPE_FIELDS = ['environment', 'ref', 'refname', 'branch', 'head_branch', 'description'];

/** Objects whose name says where something happened. */
const PLACE = /^(?:repo|repository|project|app|application|service|pipeline|deployment|monitor|check)$/;
/** Matches a URL that is for programs, or may have a secret in it, such as `/api/jobs` or `?token=…`. */
const UNFIT_URL = /[?@]|\bapis?\b|_apis|hook/i;
/** Skipped objects. An alert's headline has its labels and annotations already. Settings may be secret. */
const UNREAD =
  /^(?:(?:common|group)?labels|annotations|env|environment_variables|variables|parameters|headers|settings|config)$/i;
const MAX_SHORT_LIST = 3;

/** Returns the headlines in these fields of a body. Those with an outcome come first. */
export function headlinesIn(body: Fields, names: readonly string[], budget: Budget): readonly Headline[] {
  const headlines: Headline[] = [];
  const routine: Headline[] = [];
  const routineCounts = new Map<string, number>();

  // The search is breadth-first, so that details cannot use up the budget before the main objects are read.
  const root = { item: body, path: [], level: -1, isDetail: false, isInLongList: false };
  const queue = childrenOf(root, names);
  for (const nested of queue) {
    if (!budget.allowsLevel(nested.level)) break;
    const fields = budget.keys(nested.item).filter((name) => name === 'type' || mayPost(name));
    const headline = headlineOf(nested, fields);
    const { name, outcomes, title, details } = headline;
    const hasOwnTitle = titleOf(nested.item) !== '';

    // Forty jobs that passed would hide the one that failed. So they come last, and those without a title or
    // a link are only counted, as in `jobs (success): 40`.
    if (nested.isInLongList && outcomes.length > 0 && outcomes.every(isRoutine)) {
      const key = `${name} (${outcomes.join(', ')})`;
      if (hasOwnTitle || details !== '') routine.push(headline);
      else routineCounts.set(key, (routineCounts.get(key) ?? 0) + 1);
      continue;
    }

    const isShown = nested.isDetail ? hasNews(headline) : outcomes.length > 0 || title !== '';
    if (isShown) headlines.push(headline);

    const isDetail = nested.isDetail || hasOwnTitle || (title !== '' && details !== '');
    for (const child of childrenOf({ ...nested, isDetail }, fields)) queue.push(child);
  }

  for (const [name, count] of routineCounts)
    headlines.push({ name, outcomes: [], title: `${count}`, details: '' });
  return [...headlines.sort((a, b) => Number(hasNews(b)) - Number(hasNews(a))), ...routine];
}

/** Whether it has an outcome such as `failed`, and not only a usual state such as `open`. */
export const hasNews = ({ outcomes }: Headline): boolean => !outcomes.every(isUsual);

function childrenOf({ item, path, level, isDetail }: Nested, names: readonly string[]): Nested[] {
  const isList = Array.isArray(item);
  const isInLongList = isList && names.length > MAX_SHORT_LIST;

  return names.flatMap((name) => {
    const child = item[name];
    if (!isObject(child) || UNREAD.test(name)) return [];

    // Each item of a list repeats its name, so a long one would multiply the work.
    const childPath = isList ? path : [...path, name.slice(0, MAX_NAME_LENGTH)];
    return { item: child, path: childPath, level: level + 1, isDetail, isInLongList };
  });
}

function headlineOf({ item, path }: Nested, fields: readonly string[]): Headline {
  const name = path.slice(-2).join('.');
  const ownName = path.at(-1) ?? '';
  const outcomes = outcomesIn(item, fields, ownName);

  const title = titleOf(item) || (ownName === 'message' ? firstText(item, ['text']) : '');
  if (title !== '') return { name, ...describeTitled(item, title, outcomes) };

  // Of people, only the one who caused the event is named, and only by their handle.
  const handle = firstText(item, ['login', 'username', 'nickname']);
  if (handle !== '' || 'email' in item || 'emailAddress' in item) {
    const isCause = /^(?:sender|actor|user)$/.test(ownName) && path.length <= 2 && !handle.includes('@');
    const news = outcomes.filter((it) => !isUsual(it));
    return { name, outcomes: news, title: isCause ? handle : '', details: '' };
  }

  return { name, outcomes, ...describeUntitled(item, fields, ownName, outcomes) };
}

/** Makes up a title such as `deploy · production` for a build, a comment or the like. */
function describeUntitled(
  item: Fields,
  fields: readonly string[],
  ownName: string,
  outcomes: readonly string[],
): Pick<Headline, 'title' | 'details'> {
  const page = firstText(item, PAGE_FIELDS);
  const url = urlOf(item);
  const link = page || (UNFIT_URL.test(url) ? '' : url);

  // Many objects have a `name`, so it serves as a title only for one that has a page, an outcome or a place.
  const isNamed = page !== '' || outcomes.length > 0 || PLACE.test(ownName);
  const nameFields = [...NAME_FIELDS, ...fields.filter((field) => SUBJECT_FIELD.test(field))];
  let subject = isNamed ? firstText(item, nameFields) : '';
  if (subject === '' && link !== '') subject = firstText(item, COMMENT_FIELDS);

  const scope = outcomes.length > 0 ? SCOPE_FIELDS.map((field) => firstText(item, [field])) : [];
  const parts = [subject, ...scope].filter((part) => !outcomes.includes(part));
  return { title: joined(parts), details: link };
}

function describeTitled(item: Fields, title: string, outcomes: readonly string[]): Omit<Headline, 'name'> {
  // A card, such as Discord's, states its outcome with its color and its description.
  const { color } = item;
  const circle = colorMark(typeof color === 'number' ? color.toString(16).padStart(6, '0') : asText(color));
  const description = color === undefined ? '' : firstText(item, ['description']);

  return {
    outcomes: circle === '' ? outcomes : [...outcomes, circle],
    title: joined([title, description]),
    details: `${alertLabels(item)} ${firstText(item, PAGE_FIELDS) || urlOf(item)}`.trim(),
  };
}

function urlOf(item: Fields): string {
  const url = firstText(item, URL_FIELDS);
  return /^https?:/.test(url) ? url : '';
}

const joined = (parts: readonly string[]): string => [...new Set(parts)].filter(Boolean).join(' · ');

export function titleOf(item: Fields): string {
  const title =
    firstText(item, TITLE_FIELDS) || firstText(item['annotations'], [...TITLE_FIELDS, 'description']);
  return [firstText(item['labels'], ['alertname']), title].filter((part) => part !== '').join(': ');
}

/** The labels that tell the alerts of one rule apart, as in `(instance=db1, job=node)`. */
function alertLabels({ labels }: Fields): string {
  if (!isObject(labels) || !('alertname' in labels)) return '';

  const names = Object.keys(labels).filter((name) => name !== 'alertname' && !isCredential(name));
  const pairs = names.map((name) => `${name}=${asText(labels[name])}`);
  return pairs.length === 0 ? '' : `(${pairs.join(', ')})`;
}

/** The first string at one of these paths, such as `content.raw`. */
function firstText(item: unknown, paths: readonly string[]): string {
  for (const path of paths) {
    const value = path.split('.').reduce((parent, name) => (isObject(parent) ? parent[name] : null), item);
    if (typeof value === 'string' && value !== '') return value;
  }
  return '';
}
