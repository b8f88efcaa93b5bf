// A bot that echoes every message. It survives a crash of any node, and its own.
// Create the account echo as docs/reference/client-library.md describes, and set CONCLAVE_PASSWORD.
// Run it beside a cluster: node examples/echo-bot.js [HOST:PORT ...]
import { createClient } from 'conclave/client';

const password = process.env.CONCLAVE_PASSWORD;
if (!password) {
  console.error(
    'Set the environment variable CONCLAVE_PASSWORD. See "An account for a bot" in docs/reference/client-library.md.',
  );
  process.exit(2);
}

const given = process.argv.slice(2);
const client = createClient({
  nodes: given.length > 0 ? given : ['127.0.0.1:6666', '127.0.0.1:6667', '127.0.0.1:6668'],
  // Requests that were unanswered when the bot died are sent again, and take effect once.
  stateFile: 'echo-bot.state.json',
  // Marks the account as a bot.
  bot: true,
});

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort());

await client.login('echo', password);
console.log('Ready: send a message to echo.');

for await (const message of client.messages({ signal: stop.signal })) {
  const { from, text } = message;
  console.log(`${from}: ${text}`);
  await client.send(from, `You said: ${text}`, { answers: message }).catch((error) => {
    // A deleted account or a full mailbox must not stop the bot.
    if (error.code !== 'NOT_FOUND' && error.code !== 'FULL') throw error;
  });
}
await client.close();
