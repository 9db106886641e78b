import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

export const VERSION = read('.mvn/maven.config').match(/^-Drevision=(.+)$/m)[1];

/** @param {string} path relative to the repository's root */
export function read(path) {
  return readFileSync(join(ROOT, path), 'utf8');
}
