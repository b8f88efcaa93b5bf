/**
 * An error message if this version of Node.js is unsupported, otherwise null. It must agree with `engines` in
 * package.json.
 */
export function whyUnsupported(version) {
  const [major, minor] = version.split('.').map(Number);
  if (major === 20 ? minor >= 19 : major > 22 || (major === 22 && minor >= 2)) return null;
  return `Node.js ${version} is not supported (supported: 20.19 or a later 20, and 22.2 or later). Install 24 or 26 from https://nodejs.org.`;
}
