// A bot that sends each message that starts with a trigger word to a URL, as Slack's outgoing webhooks do,
// and posts the answer. docs/reference/client-library.md describes its account and its settings.
// Run it beside a cluster: node examples/outgoing-webhook.js [HOST:PORT ...]
import { createClient } from 'conclave/client';

const MAX_RESPONSE_BYTES = 64 * 1024;
/** In any script, a text of this length fits into one command. */
const MAX_ANSWER_CHARACTERS = 2_000;
const ENTITIES = { '&': '&amp;', '<': '&lt;', '>': '&gt;' };

function fail(problem) {
  console.error(`${problem} See "Outgoing webhooks" in docs/reference/client-library.md.`);
  process.exit(2);
}

const setting = (name) => process.env[name] || fail(`Set the environment variable ${name}.`);

function listSetting(name) {
  const items = setting(name).match(/[^,\s](?:[^,]*[^,\s])?/g);
  return items ?? fail(`${name} must be a list with commas.`);
}

const password = setting('CONCLAVE_PASSWORD');
const url = setting('WEBHOOK_URL');
const token = setting('WEBHOOK_TOKEN');
const rooms = listSetting('ROOMS').map((room) => room.toLowerCase());
const triggerWords = listSetting('TRIGGER_WORDS');
const account = process.env.CONCLAVE_USER || 'relay';
const timeoutMs = Number(process.env.WEBHOOK_TIMEOUT_MS || 10_000);
if (!/^https?:\/\/[^@/]+(?:\/|$)/.test(url) || !URL.canParse(url))
  fail('WEBHOOK_URL must be an http or https URL without a user name.');
if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs > 600_000)
  fail('WEBHOOK_TIMEOUT_MS must be a whole number from 1 to 600000.');

/** The fields of Slack's outgoing webhooks. Names take the place of Slack's IDs. */
function formFor({ id, conversation, from, time, text }, triggerWord) {
  return new URLSearchParams({
    token,
    team_id: 'conclave',
    team_domain: 'conclave',
    channel_id: conversation.slice(1),
    channel_name: conversation.slice(1),
    timestamp: `${Math.floor(Date.parse(time) / 1_000)}.${String(id % 1_000_000).padStart(6, '0')}`,
    user_id: from,
    user_name: from,
    text: text.replace(/[&<>]/g, (character) => ENTITIES[character]),
    trigger_word: triggerWord,
  });
}

/** Posts the form, and returns the `text` of the JSON response. Returns '' if there is none. */
async function requestAnswer(form) {
  // A redirect could pass the token to another host. The timeout also covers the response's body.
  const signal = AbortSignal.timeout(timeoutMs);
  const response = await fetch(url, { method: 'POST', body: form, redirect: 'error', signal });
  const chunks = [];
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    bytes += chunk.length;
    if (bytes > MAX_RESPONSE_BYTES) throw new Error(`the response exceeds ${MAX_RESPONSE_BYTES} bytes`);
    chunks.push(chunk);
  }
  if (!response.ok) throw new Error(`the response has the status ${response.status}`);
  const body = Buffer.concat(chunks).toString().trim();
  const text = body === '' ? '' : JSON.parse(body)?.text;
  return typeof text === 'string' ? text : '';
}

/** Converts Slack's links and entities, and cuts a long answer. */
function chatText(answer) {
  const cut = answer.length > MAX_ANSWER_CHARACTERS ? `${answer.slice(0, MAX_ANSWER_CHARACTERS)}…` : answer;
  let text = cut.replace(/<(https?:[^\s<>|]+)(?:\|([^<>]*))?>/g, (_, link, label) =>
    label ? `${label} ${link}` : link,
  );
  for (const character of '<>&') text = text.replaceAll(ENTITIES[character], character);
  return text.replace(/\r\n?/g, '\n').trim();
}

const given = process.argv.slice(2);
const client = createClient({
  nodes: given.length > 0 ? given : ['127.0.0.1:6666', '127.0.0.1:6667', '127.0.0.1:6668'],
  as: 'device',
  bot: true,
  stateFile: `${account}.state.json`,
});

async function forward(line) {
  const triggerWord = triggerWords.find((word) => line.text.toLowerCase().startsWith(word.toLowerCase()));
  if (triggerWord === undefined || (await client.profile(line.from)).isBot) return;
  const answer = chatText(await requestAnswer(formFor(line, triggerWord)));
  // Bots never reply to a notice.
  if (answer !== '') await client.notice(line.conversation, answer, { answers: line });
}

await client.login(account, password);
for (const room of rooms) await client.joinRoom(room);

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort());
console.log(`Ready: start a message in ${rooms.join(' or ')} with ${triggerWords.join(' or ')}`);

// The loop gets neither notices nor the bot's own messages.
for await (const line of client.messages({ signal: stop.signal })) {
  if (line.kind !== 'text' || !rooms.includes(line.conversation.toLowerCase())) continue;
  await forward(line).catch((error) => {
    console.error(`Message ${line.id} got no answer: ${error.cause?.message ?? error.message}`);
  });
}
await client.close();
