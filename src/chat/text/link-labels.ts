/* Detects a link whose label names one site, while its URL leads to another. */

/** A name with one common file extension. A few of these are also top-level domains. */
const FILE_NAME =
  /^[^.]+\.(?:md|txt|log|pdf|csv|json|ya?ml|xml|html|css|[jt]sx?|py|go|java|png|jpe?g|gif|svg|docx|xlsx)$/;

/**
 * Whether the label has a name such as `bank.com` that is neither the URL's host, nor a domain above it. It
 * is not enough that the URL contains the name, as `bank.com.evil.example` and `evil.example/bank.com` do.
 */
export function namesOtherSite(label: string, url: string): boolean {
  // Split the label into words, which keep their inner dots. A word with a dot before two letters is a name.
  const words = label.toLowerCase().split(/[^\p{L}\p{N}.-]+|\.(?![\p{L}\p{N}])/u);
  const names = words.filter((word) => /\.\p{L}{2}/u.test(word));
  const [firstName] = names;
  if (firstName === undefined) return false;

  const { hostname, pathname, search, hash } = new URL(url);
  const isOwnSite = (name: string): boolean => `.${hostname}`.endsWith(`.${name}`);

  // A name may also repeat a part of the path, if it is a file's, or if the label begins with the true site.
  const path = (pathname + search + hash).toLowerCase();
  const beginsWithOwnSite = isOwnSite(firstName);
  const hasScheme = label.includes('://');
  const isFile = (name: string): boolean => FILE_NAME.test(name) && !hasScheme;
  const repeatsPath = (name: string): boolean => (beginsWithOwnSite || isFile(name)) && path.includes(name);

  return names.some((name) => !isOwnSite(name) && !repeatsPath(name));
}
