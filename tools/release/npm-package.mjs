/** Puts a release into dist/package, for the npm package. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pinnedNode } from '../node-runtime.mjs';
import { buildParts } from './bundle.mjs';
import { OWN_PLATFORM } from './platforms.mjs';
import { inspectRuntime } from './runtime.mjs';
import { stage } from './stage.mjs';

const root = resolve(import.meta.dirname, '../..');
const scratch = mkdtempSync(join(tmpdir(), 'coffer-release-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

const into = join(root, 'dist/package');
rmSync(into, { recursive: true, force: true });
mkdirSync(into, { recursive: true });
// The machine's Node is never copied: it may need libraries that a later update removes.
const pinned = pinnedNode(root);
const runtime = pinned && inspectRuntime(pinned, OWN_PLATFORM, 'npm');
stage({ root, ...buildParts(root, scratch), platform: OWN_PLATFORM, into, runtime });
