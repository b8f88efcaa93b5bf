/* Units of time in milliseconds, and units of size in bytes. */

export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
export const DAY_MS = 86_400_000;

/** A mebibyte. Settings and messages call it "MB". */
export const MIB = 1_048_576;
/** A gibibyte. Messages call it "GB". */
export const GIB = 1_073_741_824;

/** Converts bytes to the "MB" of messages, and rounds down. */
export const wholeMB = (bytes: number): number => Math.floor(bytes / MIB);
