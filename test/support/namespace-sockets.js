// Runs in the network namespace of a `Host` (private-network.ts), and keeps it alive until the test ends.
// It opens sockets there, and passes them to the test. A socket stays in the namespace that created it.
import { connect, createServer } from 'node:net';

process.on('message', ({ id, kind, host, port }) => {
  if (kind === 'listen') {
    const server = createServer().listen(port, host, () =>
      process.send({ id }, server, () => server.close()),
    );
  } else {
    const socket = connect(port, host, () => process.send({ id }, socket));
    socket.on('error', ({ message }) => process.send({ id, error: message }));
  }
});
process.on('disconnect', () => process.exit());
process.send({});
