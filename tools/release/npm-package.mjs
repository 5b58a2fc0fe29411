/** Puts a release into dist/package, for the npm package and the image. The optional argument is the platform. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildParts } from './bundle.mjs';
import { OWN_PLATFORM, PLATFORMS } from './platforms.mjs';
import { stage } from './stage.mjs';

const [platform = OWN_PLATFORM] = process.argv.slice(2);
if (platform !== OWN_PLATFORM && !PLATFORMS.includes(platform))
  throw new Error(`platform: expected one of ${PLATFORMS.join(', ')}, got "${platform}"`);

const root = resolve(import.meta.dirname, '../..');
const scratch = mkdtempSync(join(tmpdir(), 'coffer-release-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

const into = join(root, 'dist/package');
rmSync(into, { recursive: true, force: true });
mkdirSync(into, { recursive: true });
stage({ root, ...buildParts(root, scratch), platform, into });
