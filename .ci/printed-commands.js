// Fails if a template or concatenation inserts a value into a shell command. Only `shellCommand` and
// `conclaveCommand` do that, because they quote each word and keep names from being read as options.
import { globSync, readFileSync } from 'node:fs';
import process from 'node:process';
import { parseSync, Visitor } from 'oxc-parser';

const BUILDER_FILE = 'src/base/shell-command.ts';
/** The identities of its keys begin with `conclave`, but are no commands. */
const KEYS_FILE = 'src/secrets/cluster-keys.ts';
const BUILDERS = new Set(['shellCommand', 'conclaveCommand']);

// A text is reduced to its shape, in which these marks stand for what is inserted.
const VALUE = '\uE000';
const COMMAND = '\uE001';

/** Add a program here when a message first suggests it. Those that are also words need an option. */
const PROGRAMS =
  'conclave|npm|sudo|apt|apt-get|dpkg|systemctl|journalctl|docker|podman|ssh|scp|rsync|curl|nc|openssl|ufw|' +
  'cd|ls|ln|cat|cp|mv|rm|mkdir|chmod|chown|tar|unzip|iconv|wc|grep|sha256sum|(?:kill|zip|ip|ss|df|du)(?= -)';

/** A program or a built command, then words up to a value. Punctuation or a quote ends the command. */
const INSERTION = new RegExp(
  `(?:(?<![\\w./@-])(?:${PROGRAMS}) |${COMMAND} ?)(?:[^\\s"${COMMAND}]*[^\\s"${COMMAND}.,;:)&|] )*[^\\s"(${COMMAND}]*${VALUE}`,
  'u',
);

/** An option behind a built command could follow its `--`, and would then be read as a name. */
const LATE_OPTION = new RegExp(`${COMMAND} +-`, 'u');

/** The text that an expression builds. `constants` has the shapes of the file's earlier variables. */
function shapeOf(node, constants) {
  const shapes = (nodes) => nodes.map((it) => shapeOf(it, constants));
  switch (node?.type) {
    case 'Literal':
      return String(node.value);
    case 'JSXText':
      return node.value;
    case 'JSXElement':
      return shapes(node.children).join('');
    case 'JSXExpressionContainer':
      return shapeOf(node.expression, constants);
    case 'Identifier':
      return constants.get(node.name) ?? VALUE;
    case 'TemplateLiteral':
      return String.raw({ raw: node.quasis.map(({ value }) => value.cooked) }, ...shapes(node.expressions));
    case 'BinaryExpression':
      return node.operator === '+' ? shapes([node.left, node.right]).join('') : VALUE;
    case 'ConditionalExpression': {
      // Both branches are checked by themselves, so the longer one is enough here.
      const [first, second] = shapes([node.consequent, node.alternate]);
      return first.length > second.length ? first : second;
    }
    case 'CallExpression': {
      const { name, object, property } = node.callee;
      if (BUILDERS.has(name)) return COMMAND;
      const isJoinedList = property?.name === 'join' && object.type === 'ArrayExpression';
      return isJoinedList ? shapes(object.elements).join(shapeOf(node.arguments[0], constants)) : VALUE;
    }
    default:
      return VALUE;
  }
}

/** Returns the numbers of the lines on which a value is inserted into a command. */
function faultyLines(file) {
  const source = readFileSync(file, 'utf8');
  const constants = new Map();
  const lines = new Set();
  const check = (node) => {
    // The builder does not quote its first argument.
    const words = BUILDERS.has(node.callee?.name) ? node.arguments[0] : undefined;
    const isFaulty =
      words === undefined
        ? [INSERTION, LATE_OPTION].some((it) => it.test(shapeOf(node, constants)))
        : words.type === 'BinaryExpression' || words.expressions?.length > 0;
    if (isFaulty) lines.add(source.slice(0, node.start).split('\n').length);
  };

  new Visitor({
    TemplateLiteral: check,
    BinaryExpression: check,
    CallExpression: check,
    JSXElement: check,
    'VariableDeclarator:exit': ({ id, init }) => {
      // Only a variable that holds a command matters, since more words may follow it.
      const shape = shapeOf(init, constants);
      constants.set(id.name, INSERTION.test(`${shape} ${VALUE}`) && !INSERTION.test(shape) ? shape : VALUE);
    },
  }).visit(parseSync(file, source, { preserveParens: false }).program);
  return lines;
}

for (const file of globSync('src/**/*.{ts,tsx}', { exclude: [BUILDER_FILE, KEYS_FILE] })) {
  for (const line of faultyLines(file)) {
    process.stderr.write(`${file}:${line}: Insert values into a command only with ${BUILDER_FILE}.\n`);
    process.exitCode = 1;
  }
}
