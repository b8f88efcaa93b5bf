import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkCertificate } from '../../src/secrets/certificate.ts';
import { ENCODINGS } from '../support/encodings.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const folder = temporaryFolder();

it.each(ENCODINGS)('a certificate and its key are read in %s', (_, encode) => {
  const saveAgain = (name: string): string => {
    const pem = readFileSync(new URL(`../support/certificates/${name}`, import.meta.url), 'utf8');
    writeFileSync(join(folder, name), encode(pem.replaceAll('\n', '\r\n')));
    return join(folder, name);
  };

  const files = { certFile: saveAgain('first.pem'), keyFile: saveAgain('first.key.pem') };
  expect(checkCertificate(files).checkHost('localhost')).toBe('localhost');
});
