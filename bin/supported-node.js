/**
 * An error message if the program cannot run on this version of Node.js, otherwise null. It must accept all
 * of `engines` in package.json. It also accepts 22.6 to 22.11, where nodes run but the tests' tools don't.
 */
export function whyUnsupported(version) {
  const [major, minor] = version.split('.').map(Number);
  if (major === 20 ? minor >= 19 : major > 22 || (major === 22 && minor >= 6)) return null;
  return `Node.js ${version} is not supported (supported: 20.19 or a later 20, and 22.12 or later). Install 24 or 26 from https://nodejs.org.`;
}
