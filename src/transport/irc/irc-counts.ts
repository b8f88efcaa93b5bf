/** Counts the activity of this node's IRC clients since it started, for metrics. */
export class IrcCounts {
  /** Logins by result, which is `ok` or the chat's refusal code. */
  readonly logins = new Map<string, number>();
  /** Lines `in` from clients, and `out` to them. */
  readonly lines = new Map<string, number>([
    ['in', 0],
    ['out', 0],
  ]);
  /** The peak number of users online. */
  peakOnline = 0;
  /** How often a client was throttled because it sent too much. */
  slowed = 0;

  recordOnline(people: number): void {
    this.peakOnline = Math.max(this.peakOnline, people);
  }

  countLogin(result: string): void {
    this.logins.set(result, (this.logins.get(result) ?? 0) + 1);
  }

  countLine(direction: 'in' | 'out'): void {
    this.lines.set(direction, (this.lines.get(direction) ?? 0) + 1);
  }
}
