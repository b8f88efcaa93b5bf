/** The longest room name, including the `#`. */
const MAX_NAME_LENGTH = 33;

/** Appends a number to a room's name, and shortens the name if that is necessary. */
export function numberedRoomName(name: string, number: number): string {
  const suffix = `-${number}`;
  return `${name.slice(0, MAX_NAME_LENGTH - suffix.length)}${suffix}`;
}
