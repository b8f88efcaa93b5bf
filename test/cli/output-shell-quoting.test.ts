import { describe, expect, it } from 'vitest';
import { shellWord } from '../../src/base/shell-command.ts';
import { configOption, shellPath } from '../../src/cli/output.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { validConfigJson } from '../config/valid-config.ts';

describe('shell arguments in suggested commands', () => {
  it.each([
    ['n1', 'n1'],
    ['./a b', "'./a b'"],
    ["it's", "'it'\\''s'"],
    ['=ls', "'=ls'"],
    ['a:=ls', "'a:=ls'"],
    ['~', "'~'"],
    ['#ops', "'#ops'"],
    ['a!', "'a!'"],
    ['', "''"],
    ['$(rm)', "'$(rm)'"],
  ])('quotes %j as %s', (word, expected) => {
    expect(shellWord(word)).toBe(expected);
  });

  it.each([
    ['/home/ann/chat/data', './data'],
    ['/home/ann/chat/my data', "'./my data'"],
    ['/home/ann/chat', '/home/ann/chat'],
    ['/home/ann/other', '/home/ann/other'],
    ['/home/ann/chat/..data', './..data'],
  ])('prints the path %s as %s from /home/ann/chat', (path, expected) => {
    expect(shellPath(path, '/home/ann/chat')).toBe(expected);
  });

  it('keeps a path absolute in the root folder, where systemd starts a unit', () => {
    expect(shellPath('/var/backups/a.backup', '/')).toBe('/var/backups/a.backup');
  });

  it('adds --config only if the file is not the default one', () => {
    const config = resolveConfig(JSON.stringify(validConfigJson()), '/x/five.json');
    expect(configOption(config, '/x')).toEqual({ config: './five.json' });
    expect(
      configOption(
        resolveConfig(JSON.stringify(validConfigJson()), process.cwd() + '/cluster.config.json'),
        process.cwd(),
      ),
    ).toEqual({});
  });
});
