/* A message in Slack's format that has every kind of block, element and field that Conclave reads. */

const LINK = 'https://example.com/a';
const label = { type: 'plain_text', text: 'a' };

const ELEMENTS = [
  { type: 'text', text: 'a' },
  { type: 'link', text: 'a', url: LINK },
  { type: 'emoji', name: 'a', unicode: '1f44d' },
  { type: 'broadcast', range: 'here' },
  { type: 'user', user_id: 'a' },
  { type: 'usergroup', usergroup_id: 'a' },
  { type: 'channel', channel_id: 'a' },
  { type: 'color', value: '#fff' },
  { type: 'date', timestamp: 1 },
];

const section = { type: 'rich_text_section', elements: ELEMENTS };
const list = { type: 'rich_text_list', style: 'ordered', indent: 1, offset: 1, elements: [section] };
const button = { type: 'button', text: label, url: LINK };

export const BLOCKS = [
  { type: 'rich_text', elements: [list, { type: 'rich_text_quote', elements: [label] }] },
  { type: 'section', text: label, fields: [label], accessory: button },
  { type: 'markdown', text: 'a' },
  { type: 'table', rows: [[label]] },
  { type: 'context', elements: [label, { type: 'image', image_url: LINK, alt_text: 'a' }] },
];

export const ATTACHMENTS = [
  {
    color: '#f00',
    pretext: 'a',
    title: 'b',
    title_link: LINK,
    text: `<${LINK}|c>`,
    footer: 'd',
    author_name: 'a',
    author_link: LINK,
    image_url: LINK,
    fallback: 'a',
    is_share: true,
    fields: [{ title: 'a', value: 'b' }],
    actions: [button],
  },
];

export const SLACK_MESSAGE = {
  text: 'a',
  channel: '',
  username: 'a',
  thread_ts: '1700000000.000001',
  reply_broadcast: true,
  blocks: BLOCKS,
  attachments: ATTACHMENTS,
};

/** What a monitoring program posts, which has none of Slack's fields. */
export const ALERT = {
  status: 'firing',
  alerts: [{ status: 'a', labels: { alertname: 'a' }, annotations: { summary: 'a' }, generatorURL: LINK }],
};
