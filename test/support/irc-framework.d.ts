/** irc-framework ships no types. This declares the part that the tests use. */
declare module 'irc-framework' {
  class Client {
    connection?: { end(): void };
    connect(options: Readonly<Record<string, unknown>>): void;
    join(room: string): void;
    part(room: string, message: string): void;
    raw(line: string): void;
    say(target: string, text: string): void;
    quit(message?: string): void;
    /** `never` lets each listener declare its own event type. */
    on(name: string, listener: (event: never) => void): void;
    once(name: string, listener: (event: never) => void): void;
  }
  const framework: { readonly Client: typeof Client };
  export default framework;
}
