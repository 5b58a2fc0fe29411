/** Puts a release for this machine into dist/package, which is what the npm package holds. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildParts } from './bundle.mjs';
import { OWN_PLATFORM } from './platforms.mjs';
import { stage } from './stage.mjs';

const root = resolve(import.meta.dirname, '../..');
const scratch = mkdtempSync(join(tmpdir(), 'coffer-release-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

const into = join(root, 'dist/package');
rmSync(into, { recursive: true, force: true });
mkdirSync(into, { recursive: true });
stage({ root, ...buildParts(root, scratch), platform: OWN_PLATFORM, into });
