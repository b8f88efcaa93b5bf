import { shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs that let content reach a user who may not read it, often by a single bit. */
export const privacyBugs: readonly Mutant[] = [
  {
    name: 'leak-search-counts-hidden-matches',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks: 'A search counts the slabs that have hidden matches, so its cursor shows what they contain.',
    file: 'src/chat/state/messages/slab-search.ts',
    find: '(slab.searchTexts === undefined ? UNPREPARED_COST : 1);',
    replace: 'Number(this.#probes.some((it) => this.#passes(it, slab)));',
    heldBy: 'test/chat/views/hidden-text.ci.test.ts',
  },
  {
    name: 'leak-file-to-former-member',
    origin: shippedBy('Conclave', '1.2.0'),
    breaks: 'Any signed-in user who has the URL of a file can open it.',
    file: 'src/transport/http/download-access.ts',
    find: "? 'allowed' : 'hidden';",
    replace: "? 'allowed' : 'allowed';",
    heldBy: 'test/chat/privacy/downloads/downloads.ci.test.ts',
  },
  {
    name: 'leak-file-through-own-note',
    origin: shippedBy('Conclave', '1.2.0'),
    breaks: 'A former member posts a URL that they have kept, and opens the file through that message.',
    file: 'src/transport/foreign-files.ts',
    find: 'return foreign.size === 0 ? body :',
    replace: 'return foreign.size >= 0 ? body :',
    heldBy: 'test/chat/privacy/downloads/downloads.ci.test.ts',
  },
  {
    name: 'leak-edits-to-logged-out-client',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A client that was logged out reads later edits by repeating its read of the mailbox.',
    file: 'src/transport/pipe/repeated-mail.ts',
    find: 'return !hasEdits;',
    replace: 'return true;',
    heldBy: 'test/chat/privacy/omissions/omissions.ci.test.ts',
  },
  {
    name: 'leak-irc-reason-from-outsider',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: "An outsider's refused REDACT supplies the reason that members see for the author's deletion.",
    file: 'src/transport/irc/reasons.ts',
    find: '`by ${account} ${action}`;',
    replace: '`by ${action}`;',
    heldBy: 'test/chat/privacy/omissions/omissions.ci.test.ts',
  },
  {
    name: 'leak-irc-topic-cache-confirms-guess',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: "IRC's topic cache goes by a room's name and topic, and so confirms a guess of a deleted room's.",
    file: 'src/transport/irc/topic-setters.ts',
    find: '    const room = views.originOf(account, line)?.conversation;',
    replace:
      '    const byName = ((this as { byName?: Map<string, Line> }).byName ??= new Map());\n    const seen = views.line(account, line);\n    if (seen !== null) byName.set(seen.conversation, seen);\n    this.find = function* (session, name, topic) {\n      const known = byName.get(name);\n      if (known?.text === topic) return session.views.line(session.account, known.id);\n      return yield* TopicSetters.prototype.find.call(this, session, name, topic);\n    };\n    const room = views.originOf(account, line)?.conversation;',
    heldBy: 'test/chat/privacy/omissions/omissions.ci.test.ts',
  },
  {
    name: 'leak-messages-to-banned-webhook',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A webhook that is off still reveals which of its rooms and messages exist.',
    file: 'src/transport/webhooks/webhook-senders.ts',
    find: '    await this.checkActive(sender);\n    return sender;',
    replace: '    return sender;',
    heldBy: 'test/chat/privacy/omissions/omissions.ci.test.ts',
  },
];
