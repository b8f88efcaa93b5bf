// A mail server with STARTTLS on port 587, which accepts any login. It prints every email, and runs until
// standard input closes. Usage: node mail-server.mjs CERTIFICATE KEY
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';

const [cert, key] = process.argv.slice(2).map((file) => readFileSync(file));
const print = (line) => process.stdout.write(`${line}\n`);

async function receive(stream, { envelope }, done) {
  print(`email for ${envelope.rcptTo[0].address}\n${await text(stream)}`);
  done();
}

const server = new SMTPServer({
  cert,
  key,
  disableReverseLookup: true,
  onAuth: ({ username }, _session, done) => done(null, { user: username }),
  onData: (...email) => void receive(...email),
});
server.on('error', () => undefined).listen(587, () => print('listening'));
process.stdin.resume().on('end', () => process.exit());
