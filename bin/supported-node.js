/** An error message if `engines` in package.json excludes this version of Node.js, otherwise null. */
export function whyUnsupported(version) {
  const [major, minor] = version.split('.').map(Number);
  if (major > 26 || (major === 26 && minor >= 1)) return null;
  return `Node.js ${version} is not supported. Install 26.1 or later from https://nodejs.org.`;
}
