import process from 'node:process';

/** Vitest's global setup. Removes the machine's settings that would affect the tests' processes. */
export function setup(): void {
  // Tests expect English texts and numbers, and dates in UTC.
  process.env['LC_ALL'] = 'C.UTF-8';
  process.env['TZ'] = 'UTC';
  delete process.env['LANGUAGE'];

  // Node parses these certificates at every start, and the tests start hundreds of processes. Only the test
  // that downloads Node.js needs them.
  process.env['REGISTRY_CA_CERTS'] ??= process.env['NODE_EXTRA_CA_CERTS'] ?? '';
  delete process.env['NODE_EXTRA_CA_CERTS'];

  // Nodes must reach the tests' own services directly, also on a machine with a proxy. Only npm keeps it.
  const machineProxy = process.env['https_proxy'] || process.env['HTTPS_PROXY'];
  if (machineProxy) process.env['npm_config_https_proxy'] ??= machineProxy;
  delete process.env['https_proxy'];
  delete process.env['HTTPS_PROXY'];
}
